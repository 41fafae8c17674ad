/**
 * Keyed boundaries in a sequence of named items. Each name has a pseudorandom rank, and a group that is too
 * heavy is split before its item of the lowest rank, recursively. A sequence within the limit is therefore
 * one group, and adding, changing or removing an item alters groups of at most twice the limit in all.
 * Whether an item starts a group depends only on the items within the limit around it, so this can stream.
 */
import { concat } from '@cairn/core'
import { digest } from '#hash'
import { utf8 } from '../dag/dag-pb.ts'

export interface Grouper<Item> {
  /** Returns the groups that this item completes. */
  add(item: Item, name: string, weight: number): Item[][]
  /** Returns the remaining groups. */
  end(): Item[][]
}

/** @param weightMax the limit of a group, unless it has a single item */
export function createGrouper<Item>(key: Uint8Array, weightMax: number): Grouper<Item> {
  const ranks: number[] = []
  /** The total weight before each item, and after the last. */
  const offsets = [0]
  /** The last items, which are in no group yet. */
  const pending: Item[] = []
  /** The next item that may start a group. */
  let candidate = 1

  const weightOf = (from: number, to: number): number => (offsets[to] as number) - (offsets[from] as number)
  /** Whether the items between the nearest lower ranks on both sides are too heavy for one group. */
  const startsGroup = (index: number): boolean => {
    const isLower = (other: number): boolean => (ranks[other] as number) < (ranks[index] as number)
    let [from, to] = [index - 1, index + 1]
    while (from > 0 && !isLower(from) && weightOf(from, to) <= weightMax) from--
    while (to < ranks.length && !isLower(to) && weightOf(from, to) <= weightMax) to++
    return weightOf(from, to) > weightMax
  }
  const completeGroups = (isLast: boolean): Item[][] => {
    const groups: Item[][] = []
    for (; candidate < ranks.length && (isLast || weightOf(candidate, ranks.length) > weightMax); candidate++)
      if (startsGroup(candidate)) groups.push(pending.splice(0, pending.length - (ranks.length - candidate)))
    return groups
  }
  return {
    add(item, name, weight) {
      const hash = digest('sha2-256', concat([key, utf8.encode(name)]))
      ranks.push(new DataView(hash.buffer, hash.byteOffset).getUint32(0))
      offsets.push((offsets.at(-1) as number) + weight)
      pending.push(item)
      return completeGroups(false)
    },
    end: () => (pending.length === 0 ? [] : [...completeGroups(true), pending.splice(0)])
  }
}
