// limit: 120 s
import { once } from 'node:events'
import { createServer } from 'node:net'
import { decode, encode, type PeerId } from '@cairn/core'
import { noise } from '@chainsafe/libp2p-noise'
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { Connection, Stream } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { lpStream } from '@libp2p/utils'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { streamChannel } from '../../src/channels/stream.ts'
import { DIAL_BACK_PROTOCOL, TICKET_PROTOCOL, ticketCodec } from '../../src/channels/ticket.ts'
import { connectChannel } from '../../src/channels/tls.ts'
import { type Network, newNetwork } from '../../src/home/network.ts'
import { serveBulk, serverBudgets } from '../../src/net/bulk-server.ts'
import { BULK_PROTOCOL } from '../../src/net/streams.ts'
import { codeOf, keyOf, openPair, openPeer, until } from '../support/peers.ts'
import { handshakeOf, openRaw } from '../support/raw.ts'
import { scoped } from '../support/scope.ts'

const block = new Uint8Array(100_000).fill(3)
const key = keyOf(block)

/** Requests a ticket. Returns the response, or undefined if the stream was reset. */
async function askOn(connection: Connection) {
  try {
    const stream = await connection.newStream(TICKET_PROTOCOL)
    const answer = await lpStream(stream).read({ signal: AbortSignal.timeout(30_000) })
    return decode(ticketCodec, answer.subarray())
  } catch {
    return undefined
  }
}

/** Requests a reverse dial. Returns whether it happened. */
async function callOn(connection: Connection, port: number): Promise<boolean> {
  try {
    const stream = await connection.newStream(DIAL_BACK_PROTOCOL)
    const frames = lpStream(stream)
    await frames.write(encode(ticketCodec, { port, identity: '00'.repeat(16), key: new Uint8Array(32) }))
    return (await frames.read({ signal: AbortSignal.timeout(30_000) })).subarray()[0] === 1
  } catch {
    return false
  }
}

/** A node whose tickets name a closed port, as behind a firewall or NAT. */
async function openBehindWall(network: Network, port: number, called?: (stream: Stream) => void) {
  const privateKey = await generateKeyPair('Ed25519')
  const node = await createLibp2p({
    privateKey,
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionMonitor: { enabled: false }
  })
  const self = node.peerId.toString() as PeerId
  const requested = { calls: 0, tickets: 0, streams: 0 }
  const handshake = await handshakeOf(network, privateKey)
  await node.handle(handshake.protocol, (stream, connection) => {
    const peer = connection.remotePeer.toString() as PeerId
    const signal = AbortSignal.timeout(30_000)
    return handshake.accept(stream, { self, peer, credentials: network, addresses: [], signal }, () => {})
  })
  if (called !== undefined)
    await node.handle(DIAL_BACK_PROTOCOL, (stream) => {
      requested.calls++
      called(stream)
    })
  await node.handle(TICKET_PROTOCOL, async (stream) => {
    requested.tickets++
    const ticket = { port, identity: '00'.repeat(16), key: new Uint8Array(32) }
    await lpStream(stream).write(encode(ticketCodec, ticket))
  })
  const server = {
    receive: async () => ({ items: [] }),
    sizes: async () => [block.length],
    read: async () => ({ bytes: block, proofs: [] }),
    claims: async () => []
  }
  await node.handle(BULK_PROTOCOL, async (stream) => {
    requested.streams++
    const channel = streamChannel(stream, 'asker', { stallMs: 5_000 })
    await serveBulk(channel, self, { server, budgets: serverBudgets() }).catch(() => {}) // the test is over
  })
  const addresses = () => node.getMultiaddrs().map(String)
  return { id: self, requested, addresses, [Symbol.asyncDispose]: async () => node.stop() }
}

const secure = suite('TLS bulk channels')

secure(
  'tickets are issued only on admitted control connections',
  scoped(async (use) => {
    const network = newNetwork({ open: false })
    const member = use(await openPeer(network))
    const raw = use(await openRaw())
    const control = await raw.enter(member, network, 'control')
    const bulk = await raw.enter(member, network, 'bulk')
    assert.is(await askOn(bulk), undefined)
    const ticket = await askOn(control)
    assert.is(ticket?.key.length, 32)
    const stranger = await createLibp2p({
      transports: [tcp()],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
      connectionMonitor: { enabled: false }
    })
    try {
      const connection = await stranger.dial(multiaddr(member.transport.addresses()[0]))
      assert.is(await askOn(connection), undefined)
    } finally {
      await stranger.stop()
    }
    const limits = { stallMs: 5_000 }
    const to = { host: '127.0.0.1', ...(ticket as NonNullable<typeof ticket>) }
    const dial = () => connectChannel(to, { peer: member.id, limits, signal: AbortSignal.timeout(30_000) })
    const channel = await dial()
    await until(() => member.transport.tlsChannels().accepted === 1, 'the ticket admits')
    assert.is(await codeOf(dial()), 'UNREACHABLE', 'once')
    channel.abort(new Error('done'))
  })
)

secure(
  'a closed or silent port falls back to libp2p, and TLS is backed off',
  scoped(async (use) => {
    const mute = createServer((socket) => void socket.on('error', () => undefined).resume())
    mute.listen(0, '127.0.0.1')
    await once(mute, 'listening')
    try {
      const { port: mutePort } = mute.address() as { port: number }
      for (const port of [1, mutePort]) {
        const network = newNetwork({ open: false })
        const member = use(await openBehindWall(network, port))
        const asker = use(await openPeer(network))
        await asker.transport.dial(member.addresses())
        for (let i = 0; i < 2; i++) {
          let got = 0
          const onBlock = ({ bytes }: { bytes?: Uint8Array }) => {
            got += bytes?.length ?? 0
          }
          await asker.transport.fetchBlocks(member.id, [key], { onBlock })
          assert.is(got, block.length)
        }
        const pushing = asker.transport.sendBlocks(member.id, [{ key, proofs: [] }], { onAnswer: () => {} })
        await pushing
        assert.equal(member.requested, { calls: 0, tickets: 1, streams: 2 })
        assert.equal(asker.transport.tlsChannels(), { dialled: 0, accepted: 0 })
      }
    } finally {
      mute.close()
    }
  })
)

secure(
  'the receiver of blocks dials the sender, so that it reads without copying',
  scoped(async (use) => {
    const { server, client } = use(await openPair())
    await client.transport.sendBlocks(server.id, [{ key, bytes: block, proofs: [] }], { onAnswer: () => {} })
    assert.equal(Buffer.from(server.blocks.get(key)?.bytes ?? []), Buffer.from(block))
    assert.equal(client.transport.tlsChannels(), { dialled: 0, accepted: 1 })
    assert.equal(server.transport.tlsChannels(), { dialled: 1, accepted: 0 })
    client.transport.disconnect(server.id)
    await until(() => server.transport.tlsChannels().dialled === 0, 'the channel is closed')
  })
)

secure(
  'a node dialled by DNS name is also reached by that name for blocks',
  scoped(async (use) => {
    const network = newNetwork({ open: false })
    const giver = use(await openPeer(network))
    const getter = use(await openPeer(network))
    await getter.transport.dial(
      giver.transport.addresses().map((address) => address.replace('/ip4/127.0.0.1', '/dns4/localhost'))
    )
    const items = [{ key, bytes: block, proofs: [] }]
    await giver.transport.sendBlocks(getter.id, items, { onAnswer: () => {} })
    assert.equal(Buffer.from(getter.blocks.get(key)?.bytes ?? []), Buffer.from(block))
    assert.equal(getter.transport.tlsChannels(), { dialled: 1, accepted: 0 })
  })
)

for (const [how, called] of [
  ['says that it can not', (stream: Stream) => void stream.abort(new Error('no way there'))],
  ['is silent', () => {}]
] as const)
  secure(
    `a node that is asked to dial back and ${how} is dialled instead`,
    scoped(async (use) => {
      const network = newNetwork({ open: false })
      const member = use(await openBehindWall(network, 1, called))
      const giver = use(await openPeer(network))
      await giver.transport.dial(member.addresses())
      let answers = 0
      const onAnswer = () => void answers++
      await giver.transport.sendBlocks(member.id, [{ key, proofs: [] }], { onAnswer })
      assert.is(answers, 1)
      assert.equal(member.requested, { calls: 1, tickets: 1, streams: 1 })
      assert.equal(giver.transport.tlsChannels(), { dialled: 0, accepted: 0 })
    })
  )

secure(
  'only an admitted node can request a reverse dial, and only to a port that knows the key',
  scoped(async (use) => {
    const network = newNetwork({ open: false })
    const member = use(await openPeer(network))
    const raw = use(await openRaw())
    const { port } = (await askOn(await raw.enter(member, network, 'control'))) ?? { port: 0 }
    let dialled = 0
    const server = createServer(() => dialled++).listen(0, '127.0.0.1')
    await once(server, 'listening')
    try {
      const { port: open } = server.address() as { port: number }
      assert.is(await callOn(await raw.enter(member, network, 'bulk'), open), false)
      assert.is(dialled, 0)
      assert.is(await callOn(await raw.enter(member, network, 'control'), port), false)
      assert.equal(member.transport.tlsChannels(), { dialled: 0, accepted: 0 })
    } finally {
      server.close()
    }
  })
)

secure(
  'a node with TLS bulk disabled, or whose peer has it disabled, uses libp2p',
  scoped(async (use) => {
    for (const options of [{ server: { bulkPort: false } }, { client: { bulkPort: false } }] as const) {
      const { server, client } = use(await openPair(options))
      server.blocks.set(key, { key, bytes: block, proofs: [] })
      let got = 0
      await client.transport.fetchBlocks(server.id, [key], {
        onBlock: ({ bytes }) => {
          got += bytes?.length ?? 0
        }
      })
      assert.is(got, block.length)
      assert.is(client.transport.tlsChannels().dialled, 0)
    }
  })
)

secure(
  'disconnecting a peer closes its channels, and the next transfer opens a new one',
  scoped(async (use) => {
    const { server, client } = use(await openPair())
    server.blocks.set(key, { key, bytes: block, proofs: [] })
    const fetch = () => client.transport.fetchBlocks(server.id, [key], { onBlock: () => {} })
    await fetch()
    assert.equal(client.transport.tlsChannels(), { dialled: 1, accepted: 0 })
    server.transport.disconnect(client.id)
    await until(() => client.transport.tlsChannels().dialled === 0, 'the channel is closed')
    await until(() => client.transport.connectedPeers().length === 0, 'and the connection')
    await client.transport.dial(server.transport.addresses())
    await fetch()
    assert.equal(server.transport.tlsChannels(), { dialled: 0, accepted: 1 })
  })
)

secure(
  'a bulk port in use is reported by name',
  scoped(async (use) => {
    const network = newNetwork({ open: true })
    const taken = createServer().listen(0, '127.0.0.1')
    await once(taken, 'listening')
    const { port } = taken.address() as { port: number }
    try {
      assert.is(await codeOf(openPeer(network, { bulkPort: port })), 'PORT_IN_USE')
    } finally {
      taken.close()
    }
    const listen = ['/ip4/127.0.0.1/tcp/0', '/ip4/127.0.0.2/tcp/0', '/ip6/::1/tcp/0']
    use(await openPeer(network, { listen }))
  })
)

secure.run()
