/** An inventory that is published, passed on late and compacted, against the store that it describes. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import {
  type BlockKey,
  blockIdOf,
  countDurable,
  encode,
  list,
  nextSequenceFor,
  type PeerId,
  pick,
  readBatch,
  seeded,
  slotOf,
  sourceCodec,
  struct,
  varint
} from '@cairn/core'
import { openCheckedTable } from '@cairn/store'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { batchesOfOldTable } from '../../src/migrations/inventory-table.ts'
import { batchKey, HEAD_KEY } from '../../src/sleep/inventory-keys.ts'
import { type InventoryTable, openInventoryTable } from '../../src/sleep/inventory-table.ts'
import { createPublisher, type PublisherDeps } from '../../src/sleep/publisher.ts'
import { temporary } from '../support/home.ts'
import { scoped, type Use } from '../support/scope.ts'

const ORIGIN = 'laptop' as PeerId
const NETWORK = '7'.repeat(32)
const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest()
const crypto = { sign: () => new Uint8Array(64), verify: () => true, sha256 }
const announcement = {
  maxOfflineMs: 1,
  name: undefined,
  capacity: 1,
  zone: undefined,
  full: false,
  lossDigest: '00'.repeat(16)
}
const SLOTS = Array.from({ length: 40 }, (_, slot) => slot)

const keyOf = (n: number): BlockKey => {
  const digest = createHash('sha256').update(`${n}`).digest('hex')
  return `1220${(n % SLOTS.length).toString(16).padStart(4, '0')}${digest.slice(4)}` as BlockKey
}

async function tableIn(use: Use, path: string): Promise<InventoryTable> {
  const table = await openInventoryTable(path, assert.unreachable, batchesOfOldTable)
  use({ [Symbol.asyncDispose]: table.close })
  return table
}

/** A publisher for a store with these blocks. */
function publisherOf(table: InventoryTable, stored: ReadonlySet<BlockKey>, continuesLog = true) {
  const headsIn = (slot: number) =>
    [...stored]
      .filter((key) => slotOf(key) === slot)
      .sort()
      .map((key) => ({ key, size: 10, replicas: 3, claims: [{ claimant: '01', sequence: 1, live: true }] }))
  const shell = {
    id: ORIGIN,
    crypto,
    claimer: { id: ORIGIN, shared: true },
    network: { id: NETWORK },
    core: { reconciler: { byGroup: [] } },
    store: {
      lists: async (slots: number[]) => new Map(slots.map((slot) => [slot, headsIn(slot)])),
      usage: () => ({ blocks: stored.size })
    },
    eventsProcessed: async () => undefined,
    summariesDelivered: async () => undefined
  } as unknown as PublisherDeps
  return createPublisher(shell, table, { announce: () => announcement, continuesLog })
}

async function passOn(from: InventoryTable, to: InventoryTable, batchesMax = Number.POSITIVE_INFINITY) {
  const source = from.sources().get(ORIGIN)!
  const first = nextSequenceFor(source, to.sources().get(ORIGIN))
  for (let sequence = first; sequence <= source.sequence && sequence < first + batchesMax; sequence++) {
    const signed = (await from.readBatch(source, sequence))!
    await to.apply(readBatch(signed, NETWORK, crypto), signed)
  }
}

async function listedIn(table: InventoryTable): Promise<number[]> {
  const rows = (await table.readSlots(SLOTS)).flat()
  const ids = rows.flatMap(({ parts }) => parts.flatMap((part) => part.ids)).sort()
  const states = new Map([[table.sources().get(ORIGIN)!.number, 'asleep' as const]])
  assert.is(countDurable(await table.censusWithout(new Map()), states).blocks, ids.length)
  return ids
}

test(
  'a copy lists no block that its origin had removed, and all once it is complete',
  scoped(async (use) => {
    const { path } = use(await temporary())
    const [origin, server, friend] = [
      await tableIn(use, join(path, 'origin')),
      await tableIn(use, join(path, 'server')),
      await tableIn(use, join(path, 'friend'))
    ]
    const random = seeded(1)
    const stored = new Set<BlockKey>()
    const publisher = publisherOf(origin, stored)
    /** The blocks of the store at each batch. */
    const history = new Map<number, number[]>()
    const sourceNumbers = new Set<number>()
    for (let day = 0; day < 150; day++) {
      for (let i = 0; i < 30; i++) {
        const key = keyOf(pick(random, 600))
        if (!stored.delete(key)) stored.add(key)
        publisher.flagChanged([slotOf(key)])
      }
      await publisher.publish()
      for (let sequence = history.size + 1; sequence <= origin.sources().get(ORIGIN)!.sequence; sequence++)
        history.set(sequence, [...stored].map(blockIdOf).sort())
      await passOn(origin, server)
      if (day >= 20 && day < 120) continue // a long absence
      await passOn(server, friend, 8)
      const { sequence, isComplete, number } = friend.sources().get(ORIGIN)!
      const [listed, expected] = [await listedIn(friend), history.get(sequence)!]
      assert.ok(listed.every((id) => expected.includes(id)))
      if (isComplete) assert.equal(listed, expected)
      sourceNumbers.add(number)
    }
    assert.ok(sourceNumbers.size > 1, 'the log was compacted during the absence')
    assert.equal(await listedIn(friend), [...stored].map(blockIdOf).sort())
    assert.ok(origin.ownLogBytes() < 100_000)
  })
)

test(
  'after an unclean stop the first batch voids the earlier inventory',
  scoped(async (use) => {
    const { path } = use(await temporary())
    const [origin, server] = [
      await tableIn(use, join(path, 'origin')),
      await tableIn(use, join(path, 'server'))
    ]
    const before = publisherOf(origin, new Set([keyOf(1)]))
    before.flagChanged(SLOTS)
    await before.publish()
    await passOn(origin, server)
    assert.is((await listedIn(server)).length, 1)

    await publisherOf(origin, new Set(), false).publish()
    await passOn(origin, server, 1)
    assert.equal(await listedIn(server), [])
    assert.not(server.sources().get(ORIGIN)!.isComplete)
  })
)

test(
  'a table of version 1 keeps the inventories of the sleepers',
  scoped(async (use) => {
    const { path } = use(await temporary())
    const origin = await tableIn(use, join(path, 'origin'))
    const publisher = publisherOf(origin, new Set([keyOf(1), keyOf(2)]))
    publisher.flagChanged(SLOTS)
    await publisher.publish()
    const source = origin.sources().get(ORIGIN)!
    const headCodec = struct({ nextSource: varint, ownLogBytes: varint, sources: list(sourceCodec, 1) })
    const head = encode(headCodec, { nextSource: 2, ownLogBytes: 0, sources: [source] })
    const old = openCheckedTable(join(path, 'inventories'), 1)
    await old.write([[HEAD_KEY, Buffer.from([...head, 0])]])
    for (let sequence = 1; sequence <= source.sequence; sequence++)
      await old.write([
        [batchKey(source, sequence), Buffer.from((await origin.readBatch(source, sequence))!)]
      ])
    await old.close()

    const upgraded = await tableIn(use, path)
    assert.equal(await listedIn(upgraded), await listedIn(origin))
    assert.ok(upgraded.sources().get(ORIGIN)!.isComplete)
  })
)

test.run()
