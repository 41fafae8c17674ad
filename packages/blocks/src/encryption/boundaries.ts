/**
 * Keyed boundaries in a sequence of named items. Each name has a pseudorandom rank, and a group that is too
 * heavy is split before its item of the lowest rank, recursively. A sequence within the limit is therefore
 * one group, and adding, changing or removing an item alters groups of at most twice the limit in all.
 * Whether an item starts a group depends only on the items within the limit around it, so this can stream.
 */
import { digest } from '#hash'
import { utf8 } from '../dag/dag-pb.ts'
import { readUint32 } from './access.ts'

export interface Grouper<Item> {
  /** Returns the groups that this item completes. */
  add(item: Item, name: string, weight: number): Item[][]
  /** Returns the remaining groups. */
  end(): Item[][]
}

/** Holds the key and the name of one item after the other. It grows with the longest. */
let input = new Uint8Array(0)
/** The most bytes of UTF-8 for one unit of a string. */
const UNIT_BYTES_MAX = 3

function rankOf(key: Uint8Array, name: string): number {
  const bytesMax = key.length + UNIT_BYTES_MAX * name.length
  if (bytesMax > input.length) input = new Uint8Array(bytesMax)
  input.set(key)
  const { written } = utf8.encodeInto(name, input.subarray(key.length))
  return readUint32(digest('sha2-256', input.subarray(0, key.length + written)), 0)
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
      ranks.push(rankOf(key, name))
      offsets.push((offsets.at(-1) as number) + weight)
      pending.push(item)
      return completeGroups(false)
    },
    end: () => (pending.length === 0 ? [] : [...completeGroups(true), pending.splice(0)])
  }
}
