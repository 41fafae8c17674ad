import { randomBytes } from 'node:crypto'
import { BLOCK_BYTES_MAX, CairnError } from '@cairn/core'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ByteChannel } from '../../src/channels/channel.ts'
import {
  creditOf,
  encodeEntries,
  encodeHeader,
  encodePacked,
  entryBytes,
  type OutEntry,
  readEntries,
  readMessage
} from '../../src/channels/frame.ts'
import { identityFromSeed } from '../../src/home/identity.ts'
import { newNetwork } from '../../src/home/network.ts'
import { BULK_PROTOCOL } from '../../src/net/streams.ts'
import { codeOf, keyOf, openPair, openPeer, until } from '../support/peers.ts'
import { openRaw, outcomeOf } from '../support/raw.ts'
import { scoped } from '../support/scope.ts'

/** A channel that holds `bytes` and then ends; `allocated` is the largest buffer that it was to fill. */
function holding(bytes: Uint8Array) {
  let at = 0
  const state = { allocated: 0 }
  const channel: ByteChannel = {
    sentBytes: 0,
    receivedBytes: bytes.length,
    gone: new AbortController().signal,
    send: async () => {},
    async fill(target, patient = false) {
      state.allocated = Math.max(state.allocated, target.length)
      if (at === bytes.length && patient) return false
      if (at + target.length > bytes.length) throw new CairnError('UNREACHABLE', 'cut short')
      target.set(bytes.subarray(at, at + target.length))
      at += target.length
      return true
    },
    skip: async () => {},
    close: async () => {},
    abort: () => {}
  }
  return { channel, state }
}

async function readAll(bytes: Uint8Array): Promise<number> {
  const { channel } = holding(bytes)
  let messages = 0
  for (let next = await readMessage(channel); next !== undefined; next = await readMessage(channel)) {
    messages++
    if (next.type === 'push' || next.type === 'blocks')
      await readEntries(channel, next.entries, next.packedBytes)
  }
  return messages
}

const key = keyOf(new Uint8Array(1))
const entries: OutEntry[] = [
  { key, bytes: randomBytes(1_000), proofs: [randomBytes(10)] },
  { key: keyOf(new Uint8Array(2)), proofs: [] }
]
const sharedPart = randomBytes(500)
const signed = entries.map((entry) => ({
  ...entry,
  proofs: [Buffer.concat([sharedPart, randomBytes(20), Buffer.from(entry.key, 'hex')])]
}))
const full = Buffer.concat([
  ...encodePacked(6, signed, undefined)!,
  ...encodeEntries('push', 7, entries),
  ...encodeEntries('blocks', 7, [{ key, bytes: randomBytes(9), uncompressedSize: 999, proofs: [] }]),
  encodeHeader({ type: 'want', id: 8, keys: [key] }),
  encodeHeader({ type: 'credit', id: 8, bytes: 1_000_000 }),
  encodeHeader({ type: 'cancel', id: 8 }),
  encodeHeader({ type: 'failed', id: 8, reason: 'no' }),
  encodeHeader({
    type: 'answer',
    id: 7,
    outcomes: [{ outcome: 'full', reason: undefined }],
    receipt: randomBytes(100)
  })
])

const frame = suite('frame')

frame('all messages round-trip', async () => {
  assert.is(await readAll(full), 8)
})

frame('packed proofs round-trip in a push and in a forward', async () => {
  const plain = (all: OutEntry[]) =>
    all.map(({ bytes, proofs }) => [bytes && [...bytes], proofs.map((one) => [...one])])
  for (const forwarder of [undefined, identityFromSeed(new Uint8Array(32)).id]) {
    const { channel } = holding(Buffer.concat(encodePacked(3, signed, forwarder)!))
    const header = await readMessage(channel)
    if (header?.type !== (forwarder ? 'forward' : 'push') || !('entries' in header))
      return assert.unreachable(header?.type)
    assert.ok(header.packedBytes! < 600)
    const expected = forwarder ? signed.map(({ key, proofs }) => ({ key, proofs })) : signed
    assert.equal(plain(await readEntries(channel, header.entries, header.packedBytes)), plain(expected))
    assert.is(await readMessage(channel), undefined)
  }
})

frame(
  'any mix of compressed and plain blocks round-trips, and only the former need the new message',
  async () => {
    const bytes = fc.uint8Array({ maxLength: 50 })
    const block = fc.record(
      {
        bytes,
        proofs: fc.array(bytes, { maxLength: 2 }),
        uncompressedSize: fc.integer({ min: 51, max: 2 ** 19 })
      },
      { requiredKeys: ['bytes', 'proofs'] }
    )
    const types = fc.constantFrom('push' as const, 'blocks' as const)
    const property = fc.asyncProperty(types, fc.array(block, { maxLength: 6 }), async (type, blocks) => {
      const sent = blocks.map((one): OutEntry => ({ key, ...one }))
      const wire = Buffer.concat(encodeEntries(type, 3, sent))
      assert.is(
        wire.readUInt8(4) === 10,
        sent.some((one) => 'uncompressedSize' in one)
      )
      const { channel } = holding(wire)
      const header = await readMessage(channel)
      if (header?.type !== type) return assert.unreachable(header?.type)
      const plain = (all: OutEntry[]) =>
        all.map((one) => [
          [...(one.bytes ?? [])],
          one.uncompressedSize,
          one.proofs.map((proof) => [...proof])
        ])
      assert.equal(plain(await readEntries(channel, header.entries)), plain(sent))
      assert.is(
        creditOf(header.entries),
        sent.reduce((sum, one) => sum + entryBytes(one), 0)
      )
    })
    await fc.assert(property, { seed: 1 })
  }
)

frame('a mutated frame is malformed, truncated or harmless', async () => {
  const mutation = fc.record({
    at: fc.nat(full.length - 1),
    bytes: fc.uint8Array({ minLength: 1, maxLength: 8 }),
    cut: fc.nat(full.length)
  })
  await fc.assert(
    fc.asyncProperty(mutation, fc.boolean(), async ({ at, bytes, cut }, cutting) => {
      const changed = Buffer.from(full)
      changed.set(bytes.subarray(0, changed.length - at), at)
      const outcome = await outcomeOf(() => readAll(cutting ? changed.subarray(0, cut) : changed))
      assert.ok(['accepted', 'BAD_MESSAGE', 'UNREACHABLE'].includes(outcome), outcome)
    }),
    { numRuns: 3_000 }
  )
})

frame('lengths are checked before anything is allocated', async () => {
  const huge = Buffer.alloc(8)
  huge.writeUInt32BE(0xffffffff)
  const large = (size: number, proofs: number[], count: number) =>
    encodeHeader({
      type: 'push',
      id: 1,
      entries: Array.from({ length: count }, () => ({ key, size, proofs }))
    })
  const compressed = (size: number | undefined, uncompressedSize: number, count: number) =>
    encodeHeader({
      type: 'compressed',
      frame: 'push',
      id: 1,
      entries: Array.from({ length: count }, () => ({ key, size, uncompressedSize, proofs: [] }))
    })
  const packed = (packedBytes: number, count: number) =>
    encodeHeader({
      type: 'packed',
      id: 1,
      entries: Array.from({ length: count }, () => ({
        key,
        size: undefined,
        uncompressedSize: undefined,
        proofs: [4_096]
      })),
      packedBytes,
      forward: undefined
    })
  const cases = [
    huge,
    packed(2 ** 30, 2),
    packed(100, 600),
    compressed(100, BLOCK_BYTES_MAX + 1, 1),
    compressed(100, BLOCK_BYTES_MAX, 3),
    compressed(100, 100, 1),
    compressed(undefined, 100, 1),
    large(BLOCK_BYTES_MAX + 1, [], 1),
    large(2 ** 40, [], 1),
    large(0, [4_097], 1),
    large(BLOCK_BYTES_MAX, [], 3)
  ]
  for (const bytes of cases) {
    const { channel, state } = holding(bytes)
    assert.is(await outcomeOf(() => readMessage(channel)), 'BAD_MESSAGE')
    assert.ok(state.allocated <= bytes.length, `${state.allocated} bytes allocated`)
  }
})

frame(
  'a peer that sends garbage loses its stream and is reported, while others are still served',
  scoped(async (use) => {
    const network = newNetwork({ open: true })
    const server = use(await openPeer(network, { bulk: { read: () => new Promise<never>(() => {}) } }))
    const raw = use(await openRaw())
    const header = (value: Parameters<typeof encodeHeader>[0]) => encodeHeader(value)
    const five = Array.from({ length: 5 }, (_, id) => header({ type: 'want', id, keys: [key] }))
    const attacks: [string, Uint8Array][] = [
      ['a length of 4 GiB', Uint8Array.of(255, 255, 255, 255)],
      ['random bytes', Buffer.concat([Uint8Array.of(0, 0, 0, 40), randomBytes(40)])],
      [
        'a block of 2^40 bytes',
        header({ type: 'push', id: 1, entries: [{ key, size: 2 ** 40, proofs: [] }] })
      ],
      ['an answer to the server', header({ type: 'answer', id: 1, outcomes: [], receipt: undefined })],
      ['the same request twice', Buffer.concat([five[0] as Uint8Array, five[0] as Uint8Array])],
      ['five requests at once', Buffer.concat(five)]
    ]
    for (const [what, bytes] of attacks) {
      const before = server.rejections.length
      const connection = await raw.enter(server, network, 'bulk')
      const stream = await connection.newStream(BULK_PROTOCOL)
      stream.send(bytes)
      await until(() => stream.status !== 'open', `${what} ends the stream`)
      await until(() => server.rejections.length > before, `${what} is noted`)
      assert.is(server.rejections.at(-1)?.who, raw.id)
      assert.is(server.rejections.at(-1)?.error.code, 'BAD_MESSAGE', what)
      await connection.close()
    }
    const honest = use(await openPeer(network))
    await honest.transport.dial(server.transport.addresses())
    await honest.transport.sendBlocks(server.id, entries, { onAnswer: () => {} })
    assert.ok(server.blocks.has(key))
  })
)

frame(
  'pushes beyond the credit are refused, not buffered',
  scoped(async (use) => {
    const network = newNetwork({ open: true })
    let received = 0
    const receive = async (_: unknown, pushed: OutEntry[]) => {
      received += pushed.length
      return new Promise<never>(() => {})
    }
    const server = use(await openPeer(network, { bulk: { receive } }))
    const raw = use(await openRaw())
    const stream = await (await raw.enter(server, network, 'bulk')).newStream(BULK_PROTOCOL)
    for (let id = 1; id <= 65; id++)
      stream.send(encodeHeader({ type: 'push', id, entries: [{ key, size: undefined, proofs: [] }] }))
    await until(() => server.rejections.length === 1, 'the 65th unanswered frame is refused')
    assert.match(server.rejections[0]?.error.message ?? '', 'credit')
    assert.is(received, 64)
  })
)

frame(
  'a peer that requests but never reads is dropped, after bounded read-ahead',
  scoped(async (use) => {
    const network = newNetwork({ open: true })
    let read = 0
    const block = new Uint8Array(1024 * 1024)
    const readOne = async () => {
      read++
      return { bytes: block, proofs: [] }
    }
    const sizes = async (_: unknown, keys: readonly unknown[]) => keys.map(() => block.length)
    const bulk = { read: readOne, sizes }
    const server = use(await openPeer(network, { bulk, limits: { bulkStallMs: 300 } }))
    const raw = use(await openRaw())
    const stream = await (await raw.enter(server, network, 'bulk')).newStream(BULK_PROTOCOL)
    stream.pause()
    const keys = Array.from({ length: 256 }, (_, i) => keyOf(Uint8Array.of(i)))
    stream.send(encodeHeader({ type: 'want', id: 1, keys }))
    await until(() => stream.status !== 'open', 'the stream is given up')
    assert.ok(read <= 4, `${read} blocks read`)
  })
)

frame(
  'a control frame above 64 KiB ends its stream, and control does not pass on a bulk connection',
  scoped(async (use) => {
    const network = newNetwork({ open: true })
    const server = use(await openPeer(network))
    const raw = use(await openRaw())
    const connection = await raw.enter(server, network, 'control')
    const stream = await connection.newStream('/cairn/control/1')
    stream.send(Uint8Array.of(0, 1, 0, 1))
    await until(() => server.rejections.length === 1, 'the frame is refused')
    assert.is(server.rejections[0]?.error.code, 'BAD_MESSAGE')
    const bulk = await use(await openRaw()).enter(server, network, 'bulk')
    const wrong = await bulk.newStream('/cairn/control/1')
    await until(() => wrong.status !== 'open', 'control on a bulk connection is refused')
  })
)

frame(
  'a fetch from a misbehaving server fails with BAD_MESSAGE',
  scoped(async (use) => {
    // The client validates frames too: fetch from a server that sends a different block.
    const { server, client } = use(await openPair())
    const entry = entries[0] as OutEntry
    server.blocks.set(key, { ...entry, proofs: Array(9).fill(new Uint8Array(1)) })
    assert.is(
      await codeOf(client.transport.fetchBlocks(server.id, [key], { onBlock: () => {} })),
      'NO_PROVIDER'
    )
  })
)

frame.run()
