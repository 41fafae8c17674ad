import { createServer } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { newNetwork } from '../../src/home/network.ts'
import { openPair, openPeer } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const reach = suite('dial probe')

reach(
  'a peer is reachable only at its listen address',
  scoped(async (use) => {
    const { server, client } = use(await openPair())
    const other = use(await openPeer(newNetwork({ open: true })))
    assert.ok(await server.transport.canDial(client.id))
    server.transport.setAddresses(client.id, ['/ip4/127.0.0.1/tcp/1'])
    assert.not(await server.transport.canDial(client.id), 'nothing listens there')
    server.transport.setAddresses(client.id, [other.transport.addresses()[0] as string])
    assert.not(await server.transport.canDial(client.id), 'another node answers there')
  })
)

reach(
  'a peer that accepts connections but is too busy to answer counts as reachable',
  scoped(async (use) => {
    const { server, client } = use(await openPair())
    const busy = createServer(() => {})
    await new Promise<void>((resolve) => busy.listen(0, '127.0.0.1', resolve))
    try {
      const { port } = busy.address() as { port: number }
      server.transport.setAddresses(client.id, [`/ip4/127.0.0.1/tcp/${port}`])
      assert.ok(await server.transport.canDial(client.id))
    } finally {
      busy.close()
    }
  })
)

reach(
  'a peer is not reachable where another program answers',
  scoped(async (use) => {
    const { server, client } = use(await openPair())
    const other = createServer((socket) => {
      socket.on('error', () => {}) // the prober has disconnected
      socket.end('HTTP/1.1 400 Bad Request\r\n\r\n')
    })
    await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve))
    try {
      const { port } = other.address() as { port: number }
      server.transport.setAddresses(client.id, [`/ip4/127.0.0.1/tcp/${port}`])
      assert.not(await server.transport.canDial(client.id))
    } finally {
      other.close()
    }
  })
)

reach(
  'repeated probes leave no connection behind, and block no other peer',
  scoped(async (use) => {
    const { server, client } = use(await openPair())
    const [address = ''] = client.transport.addresses()
    for (let time = 0; time < 80; time++) {
      assert.ok(await server.transport.probeAddresses(client.id, [address]), `time ${time}`)
    }
    assert.equal(client.transport.connectedPeers(), [server.id])
    assert.is(
      await server.transport.probeAddresses(server.id, [address]),
      undefined,
      'another one answers there'
    )
  })
)

reach.run()
