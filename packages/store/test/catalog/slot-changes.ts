import { SLOTS, slotOf } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Fingerprinted, SlotChanges, type SlotSource } from '../../src/catalog/slot-changes.ts'
import { sampleBlock, sampleClaim } from '../conformance/samples.ts'

const changes = suite('Changes')

/** Blocks by slot. Here a key may be listed under any slot. */
function sourceOf(slots: Map<number, Fingerprinted[]>): SlotSource {
  return {
    async slots(wanted, take) {
      for (const slot of wanted) for (const one of slots.get(slot) ?? []) take(slot, one)
    },
    run: async (from) => {
      const end = Math.min(SLOTS, from + 20_000)
      const inRun = [...slots].filter(([slot]) => slot >= from && slot < end)
      return { slots: new Map(inRun.sort(([a], [b]) => a - b)), end }
    }
  }
}

function block(seed: number, replicas = 3): Fingerprinted {
  return { key: sampleBlock(seed).key, size: 100, replicas, claims: [sampleClaim('01')] }
}

changes('a sweep returns each slot once', async () => {
  const source = sourceOf(
    new Map([
      [9, [block(1), block(2, 32)]],
      [0, [block(3, 1)]],
      [SLOTS - 1, [block(4)]]
    ])
  )
  const all = new SlotChanges({ sweep: true })
  const seen: [number, number][] = []
  for (let some = await all.take(1, source); some.length > 0; some = await all.take(1, source)) {
    seen.push(...some.map(({ slot, replicas }): [number, number] => [slot, replicas]))
  }
  assert.equal(seen, [
    [0, 1],
    [9, 3],
    [9, 32],
    [SLOTS - 1, 3]
  ])
})

changes('a slot that changes during a read is returned again', async () => {
  const slots = new Map([[5, [block(1)]]])
  const all = new SlotChanges({ sweep: false })
  const source = sourceOf(slots)
  const racing: SlotSource = {
    ...source,
    async slots(wanted, take) {
      await source.slots(wanted, take)
      slots.set(5, [block(1), block(2)])
      all.mark(5, 3)
    }
  }
  all.mark(5, 3)
  assert.is((await all.take(10, racing))[0]?.blocks, 1)
  assert.is((await all.take(10, source))[0]?.blocks, 2)
})

changes('read-ahead does not hide a later change', async () => {
  const slots = new Map([
    [5, [block(1)]],
    [7, [block(2)]]
  ])
  const all = new SlotChanges({ sweep: true })
  const source = sourceOf(slots)
  const racing: SlotSource = {
    ...source,
    run: async (from) => {
      const run = await source.run(from)
      if (from === 0) {
        slots.set(5, [block(1), block(3)])
        all.mark(5, 3)
      }
      return run
    }
  }
  assert.equal(
    (await all.take(1, racing)).map(({ slot, blocks }) => [slot, blocks]),
    [[5, 2]]
  )
  slots.set(7, [])
  all.mark(7, 3)
  assert.equal(await all.take(10, racing), [])
})

changes('a failed read loses no change', async () => {
  const all = new SlotChanges({ sweep: false })
  all.mark(5, 32)
  const broken: SlotSource = {
    run: async () => ({ slots: new Map(), end: SLOTS }),
    async slots() {
      throw new Error('the disk')
    }
  }
  let failed = false
  await all.take(10, broken).catch(() => {
    failed = true
  })
  assert.ok(failed)
  assert.is((await all.take(10, sourceOf(new Map([[5, [block(1, 32)]]])))).length, 1)
})

changes(
  'tombstones with one date are listed from memory; with thousands of dates, some slots must be read',
  async () => {
    for (const isTogether of [true, false]) {
      const all = new SlotChanges({ sweep: true })
      const empty = sourceOf(new Map())
      await all.take(10, empty)
      const tombstoned = Array.from({ length: 10_000 }, (_, i): Fingerprinted => {
        const claim = { ...sampleClaim('01', { live: false }), tombstonedAtS: isTogether ? 1 : i }
        return { ...block(i), claims: [claim] }
      })
      for (const one of tombstoned) all.changed(one.key, undefined, one)
      await all.take(SLOTS, empty)
      const { read, unread } = all.unclaimedSlots({ fromSlot: 0, limit: 20_000 })
      assert.is(unread.length === 0, isTogether)
      const toRead = new Set(unread)
      const others = tombstoned.filter(({ key }) => !toRead.has(slotOf(key)))
      assert.ok(others.length > 500)
      assert.equal(
        read,
        others.sort((a, b) => (a.key < b.key ? -1 : 1))
      )
    }
  }
)

changes('blocks collected while other slots are read need no new summary', async () => {
  const claims = [sampleClaim('01', { live: false })]
  const tombstoned = (seed: number): Fingerprinted => ({ ...block(seed), claims })
  const [one, two, three] = [tombstoned(1), tombstoned(2), tombstoned(3)]
  const all = new SlotChanges({ sweep: false })
  const source = sourceOf(new Map([one, two, three].map((each) => [slotOf(each.key), [each]])))
  for (const { key } of [one, two]) all.mark(slotOf(key), 3)
  await all.take(10, source)
  const racing: SlotSource = {
    ...source,
    async slots(wanted, take) {
      await source.slots(wanted, take)
      all.changed(one.key, one, undefined)
    }
  }
  for (const { key } of [two, three]) all.mark(slotOf(key), 3)
  await all.take(10, racing)
  assert.is(all.unclaimedTotal.blocks, 2)
  const unasked: SlotSource = { ...source, slots: async () => assert.unreachable('a slot is read') }
  assert.equal(await all.take(10, unasked), [])
})

changes.run()
