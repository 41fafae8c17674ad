/** The race among a peer's addresses, between real transports. */
// limit: 120 s
import { once } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import os from 'node:os'
import { mock } from 'node:test'
import { multiaddr } from '@multiformats/multiaddr'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { advertisable } from '../../src/channels/address.ts'
import { createDialPolicy } from '../../src/channels/public-addresses.ts'
import { newNetwork } from '../../src/home/network.ts'
import { connectTo, createDialPermits } from '../../src/net/connect.ts'
import { createOwnAddresses } from '../../src/net/own-addresses.ts'
import type { LinkState } from '../../src/net/peers.ts'
import { race } from '../../src/net/race.ts'
import { fakeHosts } from '../support/hosts.ts'
import { openPeer, until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const PEER = '12D3KooWJzDj6Ly5pmdqNWD3XhGmXZ8nDqZoVfu8KhVFfNSDfjTQ'

/** Accepts connections, and never answers. */
async function openSilent(host: string, port = 0) {
  const sockets: Socket[] = []
  const server = createServer((socket) => sockets.push(socket.on('error', () => {}).resume()))
  await once(server.listen(port, host), 'listening')
  return {
    sockets,
    address: `/ip4/${host}/tcp/${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      server.close()
      for (const socket of sockets) socket.destroy()
    }
  }
}

test(
  'a peer is reached behind silent addresses, also those of its name, and the losers are closed',
  scoped(async (use) => {
    use(fakeHosts()).set('server.test', '127.0.1.1 127.0.0.1')
    const network = newNetwork({ open: false })
    const [server, client] = [use(await openPeer(network)), use(await openPeer(network))]
    const [port] = server.transport.ports()
    const silent = [use(await openSilent('127.0.0.1')), use(await openSilent('127.0.0.1'))]
    const names = silent.map(({ address }) => address.replace('ip4/127.0.0.1', 'dns/server.test'))
    silent.push(use(await openSilent('127.0.1.1', port)))
    await client.transport.dial([...names, `/dns/server.test/tcp/${port}`], server.id)
    assert.is(client.transport.hostOf(server.id), '/ip4/127.0.0.1')
    const isClosed = ({ sockets }: (typeof silent)[number]) => sockets[0]?.closed === true
    await until(() => silent.every(isClosed), 'each was dialled, and is closed')
  })
)

test(
  'concurrent dials of one peer make one connection',
  scoped(async (use) => {
    const network = newNetwork({ open: false })
    const [server, client] = [use(await openPeer(network)), use(await openPeer(network))]
    const seed = `/ip4/127.0.0.1/tcp/${server.transport.ports()[0]}`
    // More than the connections that one peer may have.
    const found = await Promise.all(Array.from({ length: 9 }, () => client.transport.dial([seed])))
    assert.equal([...new Set(found), await client.transport.dial([seed])], [server.id, server.id])
  })
)

/** Dials from a node on port 4001 of a container bridge and of loopback. Nothing is sent, and all fail. */
async function failedDial(addresses: string[], isRemote?: boolean) {
  const dialled: string[] = []
  const state = {
    timeoutFactor: 1,
    dialPermits: createDialPermits(),
    gate: createDialPolicy(() => false),
    peers: new Map([[PEER, { isRemote }]]),
    bound: () => ['172.17.0.1', '127.0.0.1'].map((host) => multiaddr(`/ip4/${host}/tcp/4001`)),
    async dial(address: unknown) {
      dialled.push(`${address}`.split('/')[2] as string)
      throw new Error(`${address}`.includes('192.0.2.1') ? 'EHOSTUNREACH' : 'ECONNREFUSED')
    }
  } as unknown as LinkState
  const known = addresses.map((one) => multiaddr(`/ip4/${one.replace(':', '/tcp/')}/p2p/${PEER}`))
  const { message } = await connectTo(state, known, 'control').catch((error) => error)
  return { dialled, message }
}

test('loopback is dialled last, only where the peer can be, and is not blamed', async () => {
  assert.equal(await failedDial(['192.0.2.1:4001', '172.17.0.1:4001', '192.0.2.2:4001', '127.0.0.1:4001']), {
    dialled: ['192.0.2.1', '192.0.2.2'],
    message: '/ip4/192.0.2.1/tcp/4001: no answer; /ip4/192.0.2.2/tcp/4001: nothing listens there'
  })
  const otherPort = ['127.0.0.1:4002', '192.0.2.1:4002']
  assert.equal(await failedDial(otherPort), {
    dialled: ['192.0.2.1', '127.0.0.1'],
    message: '/ip4/192.0.2.1/tcp/4002: no answer'
  })
  assert.equal((await failedDial(otherPort, true)).dialled, ['192.0.2.1'])
  assert.equal(await failedDial(['127.0.0.1:4002'], true), {
    dialled: [],
    message: `${PEER} has no address that this machine can dial`
  })
})

test('a VPN address is advertised before container bridges', () => {
  const hosts = { lo: '127.0.0.1', docker0: '172.17.0.1', 'br-0123456789ab': '172.18.0.1', wg0: '10.0.0.1' }
  const interfaces = Object.entries(hosts).map(([name, address]) => [name, [{ address }]])
  const listing = mock.method(os, 'networkInterfaces', () => Object.fromEntries(interfaces))
  syncBuiltinESMExports()
  try {
    const sorted = advertisable(Object.values(hosts).map((host) => multiaddr(`/ip4/${host}/tcp/1`)))
    assert.equal(
      sorted.map((address) => `${address}`.split('/')[2]),
      ['10.0.0.1', '172.17.0.1', '172.18.0.1', '127.0.0.1']
    )
  } finally {
    listing.mock.restore()
    syncBuiltinESMExports()
  }
})

test('an address of the router is advertised before those of the LAN, and one of this machine alone', () => {
  const bound = ['127.0.0.1', '192.168.201.2', '11.0.0.9'].map((host) => multiaddr(`/ip4/${host}/tcp/1`))
  const hostsWith = (host: string) =>
    createOwnAddresses({
      bindings: [],
      advertise: [`/ip4/${host}/tcp/1`],
      bound: () => bound,
      isPublicNetwork: () => false,
      isStrict: () => false
    })
      .all()
      .map((address) => `${address}`.split('/')[2])
  assert.equal(hostsWith('11.0.0.1'), ['11.0.0.1', '192.168.201.2'])
  assert.equal(hostsWith('127.0.0.1'), ['127.0.0.1'])
})

test('a race gives up on an attempt at its limit, and discards a late success', async () => {
  const late = Promise.withResolvers<string>()
  const discarded: string[] = []
  const options = { staggerMs: 60_000, limitMs: 1, discard: (result: string) => void discarded.push(result) }
  let winner: string | undefined
  void race([late.promise, Promise.resolve('second')], (one) => one, options).then((one) => (winner = one))
  await until(() => winner === 'second', 'the second wins')
  late.resolve('first')
  await until(() => discarded.join() === 'first', 'the first is discarded')
})

test.run()
