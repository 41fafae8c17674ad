/** Circuits between real transports that know no direct address of each other. */
import { randomBytes } from 'node:crypto'
import { mock } from 'node:test'
import type { DialRoute } from '@cairn/core'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { multiaddr } from '@multiformats/multiaddr'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createRelayClient } from '../../src/channels/circuit-relay.ts'
import { makeLibp2p } from '../../src/channels/libp2p.ts'
import { newNetwork } from '../../src/home/network.ts'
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
    assert.ok(account.bytes > MIB && account.bytes < 1.1 * MIB, `${account.bytes}`)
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
  "keeps to the owner's rate, and stops at the owner's volume",
  scoped(async (use) => {
    const { relay, a, b, account, push } = await openRelayed(use)
    relay.transport.uplink.limitBytesPerSecond = MIB / 4
    const startMs = performance.now()
    await push(randomBytes(MIB / 4))
    assert.ok(performance.now() - startMs > 700, 'a second, less the burst')
    account.bytesMax = account.bytes + 1_000
    assert.is.not(await codeOf(push(randomBytes(MIB))), 'resolved')
    assert.not(await b.transport.reserve(relay.id))
    await until(() => [a, b].every(({ transport }) => transport.connectedPeers().length === 1), 'both notice')
    account.bytesMax = Number.POSITIVE_INFINITY
    assert.ok(await b.transport.reserve(relay.id))
    assert.is(await a.transport.dial([], b.id), b.id)
  })
)

relaying(
  'serves no peer that has not passed the handshake, and no target without a reservation',
  scoped(async (use) => {
    const { relay, a, b } = await openRelayed(use)
    assert.is(await codeOf(b.transport.dial([], a.id)), 'UNREACHABLE')
    const stranger = await makeLibp2p({ privateKey: await generateKeyPair('Ed25519'), listen: [] })
    await stranger.start()
    try {
      const client = createRelayClient(stranger.services.relaying.components, 60_000)
      const connection = await stranger.dial(multiaddr(relay.transport.addresses()[0]))
      assert.is.not(await codeOf(client.reserve(connection)), 'resolved')
      assert.is.not(await codeOf(client.dial(connection, b.id)), 'resolved')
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
      assert.is(await codeOf(a.transport.dial([], b.id)), 'UNREACHABLE')
    } finally {
      timeouts.mock.restore()
    }
  })
)

relaying.run()
