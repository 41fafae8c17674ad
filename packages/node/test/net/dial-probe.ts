import { createServer } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { newNetwork } from '../../src/home/network.ts'
import { openPair, openPeer } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const reach = suite('who can be dialled')

reach(
  'a peer that dialled can be dialled where it listens, and nowhere else',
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
  'one that accepts connections and is too busy to say who it is can be dialled',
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
  'where another program answers, the peer can not be dialled',
  scoped(async (use) => {
    const { server, client } = use(await openPair())
    const other = createServer((socket) => {
      socket.on('error', () => {}) // whoever asked has gone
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
  'each look ends by itself: many in a row leave no connection, and keep nobody out',
  scoped(async (use) => {
    const { server, client } = use(await openPair())
    const [address = ''] = client.transport.addresses()
    for (let time = 0; time < 80; time++) {
      assert.ok(await server.transport.reach(client.id, [address]), `time ${time}`)
    }
    assert.equal(client.transport.connectedPeers(), [server.id])
    assert.is(await server.transport.reach(server.id, [address]), undefined, 'another one answers there')
  })
)

reach.run()
