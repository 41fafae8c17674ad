/**
 * The sums of the partitions that this node shares with one peer. Adding up 65,536 partitions takes longer
 * than several puts, and each write starts a comparison. So the sum of each group of slots is cached until
 * one of its partitions changes.
 */
import { SLOTS } from '../base/block.ts'
import { addToSum } from './archive-comparison.ts'
import type { RefPartition } from './rules/partitions.ts'

export const GROUP_SLOTS = 16
export const SLOT_GROUPS = SLOTS / GROUP_SLOTS

export interface SummedPartition extends RefPartition {
  readonly sum: number
}

export interface SummedPartitions {
  /** Those of the slots from `first` up to, but without, `end`. */
  within(first: number, end: number): Iterable<SummedPartition>
  /** Changes with each partition of a group of slots. It is 0 while the group has never had one. */
  versionOf(group: number): number
}

/**
 * Returns the sum of a range of slots, which is one slot or whole groups. The cache takes 64 KiB.
 * @param isShared must not change its answers
 */
export function createSharedSums(
  partitions: SummedPartitions,
  isShared: (partition: RefPartition) => boolean
): (first: number, end: number) => number {
  const sums = new Float64Array(SLOT_GROUPS)
  const versions = new Float64Array(SLOT_GROUPS)
  const addUp = (first: number, end: number): number => {
    let sum = 0
    for (const partition of partitions.within(first, end))
      if (isShared(partition)) sum = addToSum(sum, partition.sum)
    return sum
  }
  const sumOfGroup = (group: number): number => {
    const version = partitions.versionOf(group)
    if (versions[group] !== version) sums[group] = addUp(group * GROUP_SLOTS, (group + 1) * GROUP_SLOTS)
    versions[group] = version
    return sums[group] as number
  }
  return (first, end) => {
    if (end - first < GROUP_SLOTS) return addUp(first, end)
    let sum = 0
    for (let group = first / GROUP_SLOTS; group < end / GROUP_SLOTS; group++)
      sum = addToSum(sum, sumOfGroup(group))
    return sum
  }
}
