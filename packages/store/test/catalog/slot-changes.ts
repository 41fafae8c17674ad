// limit: 180 s
import { SLOTS, slotOf, TRACKED_BLOCKS_MIN, TRACKED_SLOT_KEYS_MAX } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { SAVED_BLOCKS_MIN, SlotChanges } from '../../src/catalog/slot-changes.ts'
import type { Fingerprinted } from '../../src/catalog/slot-digest.ts'
import { keyIn } from '../slots.ts'

const SUM = { scheme: 'sum', secret: 'a' } as const

function block(slot: number, index = 0, replicas = 3): Fingerprinted {
  return { key: keyIn(slot, index), size: 1, replicas, claims: [] }
}

/** A tracker over these blocks. `rig.during` runs before each read returns. */
function tracking(blocks: Fingerprinted[]) {
  const inSlot = (slot: number) => blocks.filter(({ key }) => slotOf(key) === slot)
  const summariesOf = (slot: number) =>
    [...new Set(inSlot(slot).map(({ replicas }) => replicas))].map((replicas) => {
      const count = inSlot(slot).filter((one) => one.replicas === replicas).length
      return { slot, replicas, blocks: count, bytes: count, fingerprint: 'ab' }
    })
  const occupied = new Set(blocks.map(({ key }) => slotOf(key)))
  const changes = new SlotChanges({
    blocksIn: (slot) => (occupied.has(slot) ? inSlot(slot).length : 0),
    saved: async () => new Map(),
    async summarize(slots) {
      const summaries = new Map(slots.map((slot) => [slot, summariesOf(slot)]))
      rig.during()
      return summaries
    }
  })
  const add = (one: Fingerprinted): void => {
    blocks.push(one)
    changes.changed(one.key, undefined, one)
  }
  const rig = { changes, add, during: (): void => undefined }
  return rig
}

const many = (slot: number, length: number) => Array.from({ length }, (_, i) => block(slot, i))

const test = suite('SlotChanges')

test('each slot is returned once at first', async () => {
  const { changes } = tracking([block(9), block(9, 1, 32), block(0, 0, 1), block(SLOTS - 1)])
  const seen: [number, number][] = []
  for (let some = await changes.take(1); some.length > 0; some = await changes.take(1)) {
    seen.push(...some.map(({ slot, replicas }): [number, number] => [slot, replicas]))
  }
  seen.sort(([a], [b]) => a - b)
  assert.equal(seen, [
    [0, 1],
    [9, 3],
    [9, 32],
    [SLOTS - 1, 3]
  ])
})

test('a slot that changes during a read is returned again', async () => {
  const rig = tracking([block(5)])
  rig.during = () => rig.add(block(5, 1))
  assert.is((await rig.changes.take(1))[0]?.blocks, 1)
  assert.is((await rig.changes.take(1))[0]?.blocks, 2)
})

test('a failed read loses no change', async () => {
  const rig = tracking([block(5, 0, 32)])
  const failure = new Error('the disk')
  rig.during = () => {
    throw failure
  }
  assert.is(await rig.changes.take(10).catch((cause) => cause), failure)
  rig.during = () => undefined
  assert.is((await rig.changes.take(10)).length, 1)
})

test('a slot that changes during or after its summary is not saved', async () => {
  const rig = tracking([1, 2, 3].flatMap((slot) => many(slot, SAVED_BLOCKS_MIN)))
  rig.during = () => rig.add(block(1, 9))
  await rig.changes.take(3)
  rig.add(block(2, 9))
  assert.equal([...rig.changes.takeUnsaved().keys()], [3])
})

test('a slot that changes constantly does not starve higher ones', async () => {
  const rig = tracking([block(1), block(2), block(3)])
  rig.during = () => rig.add(block(1, 9))
  const order: unknown[] = []
  for (let i = 0; i < 4; i++) order.push((await rig.changes.take(1))[0]?.slot)
  assert.equal(order, [1, 2, 3, 1])
})

test('a large slot is returned with all keys that changed, or with none', async () => {
  const { changes, add } = tracking([block(1), ...[2, 3].flatMap((slot) => many(slot, TRACKED_BLOCKS_MIN))])
  const changedKeys = async () => (await changes.take(10, SUM)).map((summary) => summary.changedKeys)
  assert.equal(await changedKeys(), [undefined, undefined, undefined])
  for (const one of [block(1, 100), block(2, 100), block(2, 101)]) add(one)
  for (let i = 0; i < TRACKED_SLOT_KEYS_MAX + 2; i++) add(block(3, 100 + i))
  assert.equal(await changedKeys(), [undefined, [keyIn(2, 100), keyIn(2, 101)], undefined])
})

test('the keys of a mass deletion are not tracked, but those of later writes are', async () => {
  const slots = Array.from({ length: 1_100 }, (_, slot) => slot)
  const { changes, add } = tracking([...slots, 2_000].flatMap((slot) => many(slot, TRACKED_BLOCKS_MIN)))
  await changes.take(SLOTS, SUM)
  const claims = [{ claimant: '00', sequence: 1, live: false }]
  for (const one of slots.map((slot) => block(slot))) changes.changed(one.key, one, { ...one, claims })
  add(block(2_000, 100))
  const changedKeys = (await changes.take(SLOTS, SUM)).map((summary) => summary.changedKeys)
  assert.equal([changedKeys[0], ...changedKeys.slice(-2)], [[keyIn(0, 0)], undefined, [keyIn(2_000, 100)]])
})

test('a change of scheme returns every slot, and the unchanged ones say so', async () => {
  const { changes, add } = tracking([block(1), block(1, 1, 5), block(2)])
  await changes.take(10)
  add(block(2, 1))
  const all = [...(await changes.take(1, SUM)), ...(await changes.take(10, SUM))]
  const changedKeys = all.sort((a, b) => a.slot - b.slot).map((summary) => summary.changedKeys)
  assert.equal(changedKeys, [[], [], undefined])
})

test.run()
