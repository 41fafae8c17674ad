/** Circuits between real transports that know no direct address of each other. */
import { randomBytes } from 'node:crypto'
import { mock } from 'node:test'
import type { DialRoute } from '@cairn/core'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { lpStream } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createRelayClient } from '../../src/channels/circuit-relay.ts'
import { makeLibp2p } from '../../src/channels/libp2p.ts'
import { newNetwork } from '../../src/home/network.ts'
import { OBSERVE_PROTOCOL } from '../../src/net/observe.ts'
import { RESERVATION_MS } from '../../src/net/relay-server.ts'
import { codeOf, entryOf, openPeer, type TestPeer, until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const MIB = 1024 * 1024

/** Two peers and their relay. The loopback addresses that they exchange over a circuit are discarded. */
async function openRelayed(use: (peer: TestPeer) => TestPeer) {
  const network = newNetwork({ open: false })
  const account = { bytes: 0, bytesMax: Number.POSITIVE_INFINITY }
  const egress = {
    refusal: () => (account.bytes < account.bytesMax ? undefined : 'over the limit'),
    sent(bytes: number) {
      account.bytes += bytes
    }
  }
  const relay = use(await openPeer(network, { egress: () => egress }))
  const routesTo = (peer: string): DialRoute[] => [
    peer === relay.id ? { type: 'direct' } : { type: 'relay', relay: relay.id }
  ]
  const [a, b] = [use(await openPeer(network, { routesTo })), use(await openPeer(network, { routesTo }))]
  for (const { transport } of [a, b]) await transport.dial(relay.transport.addresses())
  a.transport.setAddresses(b.id, ['/p2p-circuit'], true)
  assert.ok(await b.transport.reserve(relay.id))
  const push = (bytes: Uint8Array) => a.transport.sendBlocks(b.id, [entryOf(bytes)], { onAnswer() {} })
  return { relay, a, b, account, push }
}

const relaying = suite('relay server')

relaying(
  'carries frames and blocks, counts them as egress, and shows neither end an address',
  scoped(async (use) => {
    const { relay, a, b, account, push } = await openRelayed(use)
    const bytes = randomBytes(MIB)
    await push(bytes)
    assert.ok(bytes.equals(b.blocks.get(entryOf(bytes).key)?.bytes ?? new Uint8Array()))
    assert.ok(account.bytes > 0.5 * MIB && account.bytes < 1.1 * MIB, `${account.bytes}`)
    b.transport.send(a.id, Buffer.from('back'))
    await until(() => a.messages.length === 1, 'a frame arrives')
    assert.equal([relay.messages, relay.blocks.size], [[], 0])
    assert.equal([await a.transport.observeHost(b.id), b.transport.hostOf(a.id)], [undefined, undefined])
    assert.not(await a.transport.canDial(b.id))
    assert.not(a.transport.uplink.isLocal(b.id), 'only the relay is on this machine')
    assert.not(await a.transport.reserve(b.id), 'circuits do not nest')
    await b.transport.close()
    await until(() => !a.transport.connectedPeers().includes(b.id), 'the circuit closes with its end')
  })
)

relaying(
  "keeps to the owner's rate, and passes only frames at the owner's volume",
  scoped(async (use) => {
    const { relay, a, b, account, push } = await openRelayed(use)
    relay.transport.uplink.limitBytesPerSecond = MIB / 4
    const startMs = performance.now()
    await push(randomBytes(MIB / 4))
    assert.ok(performance.now() - startMs > 700, 'a second, less the burst')
    relay.transport.uplink.limitBytesPerSecond = Number.POSITIVE_INFINITY
    account.bytesMax = account.bytes + 1_000
    assert.is.not(await codeOf(push(randomBytes(MIB))), 'resolved')
    await until(() => [a, b].every(({ log }) => log.join().includes('disconnected')), 'both notice')
    const counted = account.bytes
    assert.ok(await b.transport.reserve(relay.id))
    const refusal = await push(randomBytes(100)).catch((error) => error)
    assert.is(refusal.message, `the relay ${relay.id} passes no blocks: over the limit`)
    a.transport.send(b.id, Buffer.from('a vote'))
    await until(() => b.messages.length === 1, 'a frame arrives')
    assert.is(account.bytes, counted)
    account.bytesMax = Number.POSITIVE_INFINITY
    await push(randomBytes(100))
  })
)

relaying(
  'a better path takes new transfers and frames, while the circuit finishes its own',
  scoped(async (use) => {
    const { relay, a, b, push } = await openRelayed(use)
    await push(randomBytes(100))
    a.transport.send(b.id, Buffer.from('relayed'))
    await until(() => b.messages.length === 1, 'a frame arrives')
    relay.transport.uplink.limitBytesPerSecond = 4_000
    const slow = push(randomBytes(MIB))
    a.transport.improvePath(b.id, [{ type: 'direct', addresses: b.transport.addresses() }])
    await until(() => a.transport.hostOf(b.id) !== undefined, 'they are connected directly')
    await push(randomBytes(MIB))
    a.transport.send(b.id, Buffer.from('direct'))
    await until(() => b.messages.length === 2, 'a frame arrives')
    assert.is(b.blocks.size, 2, 'both have overtaken the relayed block')
    relay.transport.uplink.limitBytesPerSecond = Number.POSITIVE_INFINITY
    await slow
    assert.is(b.blocks.size, 3)
    assert.not(a.log.join().includes('disconnected'))
  })
)

relaying(
  'a circuit avoids a relay at its limit if there is another',
  scoped(async (use) => {
    const network = newNetwork({ open: false })
    const egress = { refusal: () => 'over the limit', sent() {} }
    const relays = [use(await openPeer(network, { egress: () => egress })), use(await openPeer(network))]
    const routesTo = (): DialRoute[] => relays.map(({ id }) => ({ type: 'relay', relay: id }))
    const [a, b] = [use(await openPeer(network, { routesTo })), use(await openPeer(network))]
    for (const relay of relays) {
      for (const { transport } of [a, b]) await transport.dial(relay.transport.addresses())
      assert.ok(await b.transport.reserve(relay.id))
    }
    await a.transport.dial([], b.id)
    await a.transport.sendBlocks(b.id, [entryOf(randomBytes(100))], { onAnswer() {} })
    assert.is(b.blocks.size, 1)
  })
)

relaying(
  'serves no peer that has not passed the handshake, and any connected target without a reservation',
  scoped(async (use) => {
    const { relay, a, b } = await openRelayed(use)
    assert.is(await b.transport.dial([], a.id), a.id)
    const stranger = await makeLibp2p({ privateKey: await generateKeyPair('Ed25519'), listen: [] })
    await stranger.start()
    try {
      const client = createRelayClient(stranger.services.relaying.components, 60_000)
      const connection = await stranger.dial(multiaddr(relay.transport.addresses()[0]))
      assert.is.not(await codeOf(client.reserve(connection)), 'resolved')
      assert.is.not(await codeOf(client.dial(connection, b.id)), 'resolved')
      const observation = connection.newStream(OBSERVE_PROTOCOL).then((stream) => lpStream(stream).read())
      assert.is.not(await codeOf(observation), 'resolved')
    } finally {
      await stranger.stop()
    }
  })
)

relaying(
  'a circuit lasts until the last renewal of its reservation expires',
  scoped(async (use) => {
    const expiries: AbortController[] = []
    const timeout = AbortSignal.timeout.bind(AbortSignal)
    const timeouts = mock.method(AbortSignal, 'timeout', (ms: number) => {
      if (ms !== RESERVATION_MS) return timeout(ms)
      const expiry = new AbortController()
      expiries.push(expiry)
      return expiry.signal
    })
    try {
      const { relay, a, b, push } = await openRelayed(use)
      await a.transport.dial([], b.id)
      for (let i = 0; i < 2; i++) assert.ok(await b.transport.reserve(relay.id))
      const last = expiries.pop()
      for (const earlier of expiries) earlier.abort()
      await push(randomBytes(100))
      assert.not(a.log.join().includes('disconnected'))
      last?.abort()
      await until(() => a.log.join().includes('disconnected'), 'the circuit ends')
    } finally {
      timeouts.mock.restore()
    }
  })
)

relaying.run()
