/** The cached sums of partitions, against a plain addition, on generated changes. */
import {
  addToSum,
  createSharedSums,
  type PeerId,
  type RefClass,
  type RefPartition,
  SLOTS,
  seeded
} from '@cairn/core'
import type { SortedTable } from '@cairn/store'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { classIdOf, type Summary, slotPrefixOf } from '../../src/home/archive-format.ts'
import { createPartitions } from '../../src/home/archive-partitions.ts'

const STEPS = 400
/** Few, so that changes meet in a slot and in a group. */
const USED_SLOTS = [0, 1, 15, 16, 17, 4_095, 4_096, 40_000, SLOTS - 1]
const EMPTY_TABLE = { range: async () => [] } as unknown as SortedTable

const classOf = (replicas: number): RefClass => ({
  kind: 'pin',
  owner: 'owner' as PeerId,
  replicas,
  electorate: [],
  hasVoted: true,
  isRemoved: false,
  expires: false
})
const isShared = ({ slot, refClass }: RefPartition): boolean => (slot + refClass.replicas) % 3 > 0

test('the cached sums follow every write, deletion and reload', async () => {
  const random = seeded(1)
  const draw = (count: number): number => Math.floor(random() * count)
  const partitions = createPartitions()
  const sumOfSlots = createSharedSums(partitions, isShared)
  const stored = new Map<string, Summary>()
  for (let step = 1; step <= STEPS; step++) {
    const slot = USED_SLOTS[draw(USED_SLOTS.length)] as number
    const id = `${slotPrefixOf(slot)}${draw(3)}`.padEnd(64, '0')
    const refClass = classOf(1 + draw(3))
    const digest = draw(2 ** 32)
      .toString(16)
      .padEnd(16, '0')
    const summary = {
      stateChecksum: 0,
      digest,
      hash: digest,
      classId: classIdOf(refClass),
      dueMs: 0,
      keys: []
    }
    const after = draw(3) === 0 ? undefined : { ...summary, refClass }
    partitions.plan([{ id, before: stored.get(id), after }]).commit()
    if (after === undefined) stored.delete(id)
    else stored.set(id, after)
    if (step % 100 === 0) {
      await partitions.load(EMPTY_TABLE)
      stored.clear()
    }
    for (const width of [1, 16, 4_096, SLOTS]) {
      const first = slot - (slot % width)
      const shared = [...partitions.within(first, first + width)].filter(isShared)
      const expected = shared.map(({ sum }) => sum).reduce(addToSum, 0)
      assert.is(sumOfSlots(first, first + width), expected, `step ${step}, ${width} slots`)
    }
  }
})

test.run()
