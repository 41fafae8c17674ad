import { type BlockKey, isUnclaimed, pick, SLOTS, seeded, slotOf, toHex } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { SlotCache } from '../../src/catalog/slot-cache.ts'
import { type Fingerprinted, SlotChanges, type SlotSource } from '../../src/catalog/slot-changes.ts'
import { Sum } from '../../src/catalog/slot-digest.ts'
import { sampleClaim } from '../conformance/samples.ts'

const contents = suite('SlotCache')

const SLOTS_USED = 4
const CLAIMS = [
  [sampleClaim('01')],
  [sampleClaim('01'), sampleClaim('02')],
  [sampleClaim('01', { live: false })]
]

const oneOf = <T>(random: () => number, items: readonly T[]): T => items[pick(random, items.length)] as T

/** A key in one of a few slots. Some keys are longer than usual. */
function someKey(random: () => number): BlockKey {
  const isLong = random() < 0.02
  const rest = Uint8Array.from({ length: isLong ? 62 : 30 }, () => Math.floor(256 * random()))
  return `${isLong ? '1340' : '1220'}000${Math.floor(SLOTS_USED * random())}${toHex(rest)}` as BlockKey
}

/** A source that returns the disk's contents as of the start of each read. */
function diskOf(held: ReadonlyMap<BlockKey, Fingerprinted>, meanwhile: () => void): SlotSource {
  const inOrder = (): Fingerprinted[] => [...held.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
  return {
    async slots(slots, take) {
      const then = inOrder()
      for (const block of then.filter(({ key }) => slots.includes(slotOf(key)))) {
        await undefined
        meanwhile()
        take(slotOf(block.key), block)
      }
    },
    async run(from) {
      const end = from < 2 ? 2 : SLOTS
      const then = inOrder().filter(({ key }) => slotOf(key) >= from && slotOf(key) < end)
      await undefined
      meanwhile()
      return { slots: Map.groupBy(then, ({ key }) => slotOf(key)), end }
    }
  }
}

/** A slot's summary for N = 3, computed without the cache. */
function sumOf(held: ReadonlyMap<BlockKey, Fingerprinted>, slot: number) {
  const sum = new Sum(slot, 1 << 2)
  const blocks = [...held.values()].filter(({ key }) => slotOf(key) === slot)
  for (const block of blocks.sort((a, b) => (a.key < b.key ? -1 : 1))) sum.add(block)
  const empty = { slot, replicas: 3, blocks: 0, bytes: 0, fingerprint: '' }
  return { ...(sum.summaries().find(({ replicas }) => replicas === 3) ?? empty), unclaimed: sum.unclaimed }
}

contents('cached summaries equal those from disk, under concurrent changes', async () => {
  for (let seed = 1; seed <= 120; seed++) {
    const random = seeded(seed)
    const held = new Map<BlockKey, Fingerprinted>()
    const remembered = seed % 2 === 0 ? pick(random, 12) : 1_000
    const all = new SlotChanges({ sweep: true, remembered })
    const change = (): void => {
      const isKnown = held.size > 0 && random() < 0.6
      const key = isKnown ? oneOf(random, [...held.keys()]) : someKey(random)
      const before = held.get(key)
      const isGone = before !== undefined && random() < 0.4
      const mirrored = random() < 0.1
      const after = { key, size: 10, replicas: 3, claims: oneOf(random, CLAIMS), mirrored }
      if (isGone) held.delete(key)
      else held.set(key, after)
      all.changed(key, before, isGone ? undefined : after)
    }
    const disk = diskOf(held, () => {
      for (let i = pick(random, 3); i > 0; i--) change()
    })
    const reported = new Map<number, object>()
    const take = async (source: SlotSource): Promise<number> => {
      const some = await all.take(1 + Math.floor(3 * random()), source)
      for (const one of some) if (one.replicas === 3) reported.set(one.slot, one)
      return some.length
    }
    const still = diskOf(held, () => undefined)
    for (let round = 0; round < 60; round++) {
      for (let i = pick(random, 3); i > 0; i--) change()
      await take(disk)
      if (round % 4 > 0) continue
      while ((await take(still)) > 0);
      const tombstoned = { blocks: 0, bytes: 0 }
      for (let slot = 0; slot < SLOTS_USED; slot++) {
        const { unclaimed: here, ...expected } = sumOf(held, slot)
        tombstoned.blocks += here.blocks
        tombstoned.bytes += here.bytes
        const output = reported.get(slot) ?? { ...expected, blocks: 0, bytes: 0, fingerprint: '' }
        assert.equal(output, expected, `seed ${seed}, round ${round}, slot ${slot}`)
      }
      assert.equal(all.unclaimedTotal, tombstoned, `seed ${seed}, round ${round}`)
    }
    while ((await take(still)) > 0);
    const { read, unread } = all.unclaimedSlots({ fromSlot: 0, limit: 1_000 })
    const unclaimed = [...held.values()]
      .filter(
        ({ key, claims, mirrored }) => isUnclaimed(claims) && !mirrored && !unread.includes(slotOf(key))
      )
      .map(({ mirrored: _, ...block }) => block)
    assert.equal(
      read,
      unclaimed.sort((a, b) => (a.key < b.key ? -1 : 1)),
      `seed ${seed}: what is listed`
    )
  }
})

contents('the cache enforces its total and per-slot limits', () => {
  const all = new SlotCache()
  const block = (slot: number, i: number): Fingerprinted => {
    const key = `1220${slot.toString(16).padStart(4, '0')}${i.toString(16).padStart(60, '0')}` as BlockKey
    return { key, size: i, replicas: 3, claims: CLAIMS[0] as Fingerprinted['claims'] }
  }
  const blocks = (slot: number, count: number) => Array.from({ length: count }, (_, i) => block(slot, i))
  all.learn(1, blocks(1, 32))
  all.set(1, block(1, 40).key, block(1, 40))
  all.learn(2, blocks(2, 33))
  assert.equal([all.isKnown(1), all.isKnown(2)], [false, false])
  let slot = 10
  for (; !all.isFull; slot++) all.learn(slot, blocks(slot, 32))
  assert.is(32 * (slot - 10), 131_072)
  all.learn(1, blocks(1, 1))
  assert.not.ok(all.isKnown(1))
  assert.equal(
    [...all.blocks(slot - 1)].map(({ size }) => size),
    [...Array(32).keys()]
  )
  all.forget(10)
  all.learn(1, blocks(1, 1))
  assert.ok(all.isKnown(1), 'what is forgotten makes room')
})

contents.run()
