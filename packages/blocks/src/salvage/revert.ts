/**
 * Reversion of a bucket's lost key ranges to an earlier state that it still retains. Whatever has survived of
 * the later writes stays: an earlier object never replaces a later one, nor a recorded deletion.
 */
import type { CID } from 'multiformats/cid'
import type { ObjectChange } from '../bucket/change.ts'
import { findObject } from '../bucket/lookup.ts'
import { canBeLost, DELETED_PREFIX, type LostRange, RANGES_PREFIX } from '../bucket/lost-ranges.ts'
import { baseOf } from '../bucket/overlay.ts'
import { contains, type KeyRange } from '../bucket/range.ts'
import { ownChanges } from '../bucket/read.ts'
import { SETTINGS_KEY } from '../bucket/settings.ts'
import { RANKS_PREFIX } from '../bucket/versions.ts'
import type { Draft } from './draft.ts'
import { type BucketRemains, type FoundRange, rebuildIndex } from './index-blocks.ts'

interface Reverting {
  readonly surviving: BucketRemains
  readonly draft: Draft
}

/** Returns all ranges. One for which no earlier state has a complete index remains as it was found. */
export async function revertRanges(
  start: CID,
  found: readonly FoundRange[],
  { surviving, draft }: Reverting
): Promise<{ tree: CID; ranges: LostRange[] }> {
  const alone: BucketRemains = { ...surviving, rootBefore: async () => undefined, orphans: async () => [] }
  const reverted: LostRange[] = []
  const revert = async (ranges: readonly LostRange[], earlier: CID): Promise<void> => {
    const revertedToMs = await lastWriteMs(earlier, draft)
    for (const range of ranges) reverted.push({ ...range, outdated: true, revertedToMs })
  }
  for (const { replacedBy, ...range } of found)
    if (replacedBy !== undefined) await revert([range], (await rebuildIndex(replacedBy, alone, draft)).tree)

  let tree = start
  let remaining = found.filter(({ replacedBy }) => replacedBy === undefined)
  for await (const root of remaining.length === 0 ? [] : surviving.retainedRoots()) {
    const earlier = await rebuildIndex(root, alone, draft)
    // The entry of a base is not copied, so an overlay can only take the place of a whole tree.
    if ((await baseOf({ cid: earlier.tree }, draft.getBlock)) !== undefined) continue
    const covered = remaining.filter((range) => !earlier.ranges.some((lost) => intersect(lost, range)))
    if (covered.length === 0) continue
    tree = await draft.apply(tree, missingEntries({ tree, from: earlier.tree }, covered, draft))
    await revert(covered, earlier.tree)
    remaining = remaining.filter((range) => !covered.includes(range))
    if (remaining.length === 0) break
  }
  return { tree, ranges: [...reverted, ...remaining] }
}

function intersect(one: KeyRange, other: KeyRange): boolean {
  return contains(one, other.from) || contains(other, one.from)
}

/** Other internal entries, such as unfinished uploads, leave no record when they are deleted. */
function isRestored(key: string): boolean {
  const prefixes = [RANKS_PREFIX, RANGES_PREFIX, DELETED_PREFIX]
  return canBeLost(key) || key === SETTINGS_KEY || prefixes.some((prefix) => key.startsWith(prefix))
}

async function* missingEntries(
  { tree, from }: Record<'tree' | 'from', CID>,
  ranges: readonly KeyRange[],
  { getBlock }: Draft
): AsyncGenerator<ObjectChange, void> {
  for await (const change of ownChanges(from, getBlock)) {
    const { key, object } = change
    if (object === undefined || !isRestored(key) || !ranges.some((range) => contains(range, key))) continue
    const present = await findObject(tree, key, getBlock)
    const isMissing =
      present === undefined
        ? (await findObject(tree, DELETED_PREFIX + key, getBlock)) === undefined
        : present.modifiedMs < object.modifiedMs
    if (isMissing) yield change
  }
}

async function lastWriteMs(tree: CID, { getBlock }: Draft): Promise<number> {
  let latestMs = (await baseOf({ cid: tree }, getBlock))?.modifiedMs ?? 0
  for await (const { object } of ownChanges(tree, getBlock))
    latestMs = Math.max(latestMs, object?.modifiedMs ?? 0)
  return latestMs
}
