import { randomBytes } from 'node:crypto'
import { connect } from 'node:net'
import { type Decoded, decode, encode, type PeerId, PROTOCOL_VERSION, struct, u16 } from '@cairn/core'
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
import { newNetwork } from '../../src/home/network.ts'
import { CONTROL_PROTOCOL } from '../../src/net/control.ts'
import { openHandshake } from '../../src/net/open-handshake.ts'
import { privateMessages } from '../../src/net/private-handshake.ts'
import { BULK_PROTOCOL } from '../../src/net/streams.ts'
import { codeOf, openPeer, type TestPeer, until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

/** An outsider: plain libp2p that knows only the names of Cairn's protocols. */
async function openStranger(keyType: 'Ed25519' | 'secp256k1' = 'Ed25519') {
  const privateKey =
    keyType === 'Ed25519' ? await generateKeyPair('Ed25519') : await generateKeyPair('secp256k1')
  const node = await createLibp2p({
    privateKey,
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionMonitor: { enabled: false }
  })
  return Object.assign(node, { [Symbol.asyncDispose]: async () => node.stop() })
}

const addressOf = (peer: TestPeer) => multiaddr(peer.transport.addresses()[0])

/** Returns undefined if the connection has already timed out, as on a slow machine. */
async function openOn(connection: Connection, protocol: string): Promise<Stream | undefined> {
  try {
    return await connection.newStream(protocol)
  } catch (cause) {
    if (connection.status === 'open') throw cause
    return undefined
  }
}

/** Resolves with the number of bytes received before the peer reset or closed the stream. */
async function silence(stream: Stream | undefined): Promise<number> {
  if (stream === undefined) return 0
  let received = 0
  let gone = stream.status !== 'open'
  stream.addEventListener('message', ({ data }) => {
    received += data.byteLength
  })
  stream.addEventListener('close', () => {
    gone = true
  })
  await until(() => gone || stream.status !== 'open', 'the stream is refused')
  return received
}

const admission = suite('admission')

admission(
  'the right secret admits, and the joiner learns the network',
  scoped(async (use) => {
    const network = newNetwork({ open: false, replicas: 2 })
    const member = use(await openPeer(network))
    const { id, secret } = network
    const joiner = use(await openPeer({ id, ...(secret === undefined ? {} : { secret }) }))
    assert.is(joiner.transport.network(), undefined)
    assert.is(await joiner.transport.dial(member.transport.addresses()), member.id)
    assert.equal(joiner.transport.network(), network)
    await until(() => member.log.length === 1, 'the member hears of it')
    assert.equal(member.log, [`connected ${joiner.id.slice(-4)}`])
    assert.equal(joiner.log, [`connected ${member.id.slice(-4)}`])
    assert.ok((joiner.transport.rttMs(member.id) ?? -1) >= 0)
  })
)

admission(
  'a wrong secret or network is refused with its error code on both sides',
  scoped(async (use) => {
    const network = newNetwork({ open: false })
    const member = use(await openPeer(network))
    const other = newNetwork({ open: false })
    const cases = [
      [{ ...network, secret: other.secret as string }, 'WRONG_SECRET'],
      // The open handshake with a private network's id is what a node sends that is too old for the others.
      [{ id: network.id }, 'WRONG_VERSION'],
      [{}, 'WRONG_SECRET'],
      [other, 'WRONG_NETWORK'],
      [newNetwork({ open: true }), 'WRONG_NETWORK'],
      [{ id: network.id, open: true, replicas: 3 }, 'WRONG_VERSION']
    ] as const
    for (const [credentials, code] of cases) {
      const outsider = use(await openPeer(credentials))
      assert.is(await codeOf(outsider.transport.dial(member.transport.addresses())), code)
      await until(() => member.log.at(-1) === `${code} ${outsider.id.slice(-4)}`, `the member notes ${code}`)
      assert.equal(outsider.log, [`${code} ${member.id.slice(-4)}`])
    }
    assert.equal(member.transport.connectedPeers(), [])
  })
)

admission(
  'a dialler with no proof, a random proof or a reflected proof is refused',
  scoped(async (use) => {
    const network = newNetwork({ open: false })
    const member = use(await openPeer(network))
    const stranger = use(await openStranger())
    const codec = struct({ version: u16, hello: privateMessages })
    const proofs: ((theirs: Uint8Array[]) => Uint8Array[])[] = [
      () => [],
      () => [randomBytes(32)],
      (theirs) => theirs
    ]
    for (const proofOf of proofs) {
      const connection = await stranger.dial(addressOf(member), { force: true })
      const line = lpStream(await connection.newStream('/cairn/hello/4'))
      const report = (hello: Decoded<typeof privateMessages>) =>
        line.write(encode(codec, { version: PROTOCOL_VERSION, hello }))
      const receive = async () => decode(codec, (await line.read()).subarray()).hello
      await report({
        type: 'opening',
        role: 'control',
        network: network.id,
        nonce: randomBytes(32),
        terms: undefined
      })
      const challenge = await receive()
      assert.is(challenge.type, 'challenge')
      if (challenge.type !== 'challenge') return
      await report({
        type: 'answer',
        proofs: proofOf(challenge.proofs),
        addresses: [],
        digest: '00'.repeat(32)
      })
      assert.equal(await receive(), { type: 'refusal', reason: 'secret', network: undefined })
      await until(() => connection.status !== 'open', 'the connection is closed')
    }
    await until(() => member.log.length === 3, 'the member notes each')
    assert.equal(member.log, Array(3).fill(`WRONG_SECRET ${stranger.peerId.toString().slice(-4)}`))
  })
)

admission(
  'a node that claims to be open does not admit a holder of the secret without proof',
  scoped(async (use) => {
    const network = newNetwork({ open: false })
    const pretender = use(await openPeer({ id: network.id, open: true, replicas: 1 }))
    const member = use(await openPeer(network))
    assert.is(await codeOf(member.transport.dial(pretender.transport.addresses())), 'WRONG_SECRET')
    assert.equal(member.transport.network(), network)
  })
)

admission(
  'one address is enough to join an open network, and a node without a network cannot admit',
  scoped(async (use) => {
    const network = newNetwork({ open: true, replicas: 5 })
    const member = use(await openPeer(network))
    const joiner = use(await openPeer({}))
    const lost = use(await openPeer({}))
    assert.is(await codeOf(lost.transport.dial(joiner.transport.addresses())), 'BUSY')
    await joiner.transport.dial(member.transport.addresses())
    assert.equal(joiner.transport.network(), network)
    await lost.transport.dial(joiner.transport.addresses())
    assert.equal(lost.transport.network(), network)
  })
)

admission(
  'no protocol is served before the handshake, and such a connection times out',
  scoped(async (use) => {
    const member = use(await openPeer(newNetwork({ open: true }), { limits: { handshakeMs: 500 } }))
    const stranger = use(await openStranger())
    const connection = await stranger.dial(addressOf(member))
    for (const protocol of [CONTROL_PROTOCOL, BULK_PROTOCOL]) {
      const stream = await openOn(connection, protocol)
      if (stream?.writeStatus === 'writable') stream.send(new Uint8Array(1_000))
      assert.is(await silence(stream), 0, protocol)
    }
    assert.equal(member.messages, [])
    await until(() => connection.status !== 'open', 'the silent connection is closed')
    await until(() => member.log.length > 0, 'and the member says why')
    assert.equal(member.log, [`TIMEOUT ${stranger.peerId.toString().slice(-4)}`])
  })
)

admission(
  'a truncated, oversized or invalid handshake admits nobody',
  scoped(async (use) => {
    const member = use(await openPeer(newNetwork({ open: true }), { limits: { handshakeMs: 500 } }))
    const stranger = use(await openStranger())
    for (const output of [
      new Uint8Array(),
      Uint8Array.of(0, 1, 9),
      new Uint8Array(60),
      new Uint8Array(1_000).fill(1)
    ]) {
      const connection = await stranger.dial(addressOf(member), { force: true })
      const hello = await openOn(connection, openHandshake.protocol)
      if (hello !== undefined) await lpStream(hello).write(output)
      const stream = await openOn(connection, CONTROL_PROTOCOL)
      assert.is(await silence(stream), 0)
      await until(() => connection.status !== 'open', 'the connection is closed')
    }
    const connection = await stranger.dial(addressOf(member), { force: true })
    const hello = await connection.newStream(openHandshake.protocol)
    hello.send(Uint8Array.of(255, 255, 255, 127))
    await until(() => connection.status !== 'open', 'the endless hello is closed')
    assert.equal(member.transport.connectedPeers(), [])
    assert.not.ok(member.log.some((line) => line.startsWith('connected')))
  })
)

admission(
  'only Ed25519 peers connect',
  scoped(async (use) => {
    const member = use(await openPeer(newNetwork({ open: true })))
    const stranger = use(await openStranger('secp256k1'))
    let finished = false
    const connection = await stranger.dial(addressOf(member)).catch(() => {
      finished = true
    })
    if (connection) await until(() => connection.status !== 'open', 'the connection is closed')
    assert.ok(finished || connection?.status !== 'open')
    assert.equal(member.log, [])
  })
)

admission(
  'non-libp2p bytes do no harm',
  scoped(async (use) => {
    const network = newNetwork({ open: true })
    const member = use(await openPeer(network))
    const port = Number(/tcp\/(\d+)/.exec(member.transport.addresses()[0] ?? '')?.[1])
    const socket = connect({ port, host: '127.0.0.1' })
    socket.on('error', () => {}) // a reset is as good as an end
    socket.resume().write(Buffer.alloc(100_000, 7))
    await until(() => socket.destroyed || socket.readableEnded, 'the socket is closed')
    socket.destroy()
    const joiner = use(await openPeer({}))
    assert.is(await joiner.transport.dial(member.transport.addresses()), member.id as PeerId)
  })
)

admission.run()
