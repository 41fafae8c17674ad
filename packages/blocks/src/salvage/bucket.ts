/**
 * Salvage of a bucket that has lost blocks: a tree that can be read and written again, in which every loss is
 * recorded. The records keep their links to the lost blocks. So nothing that may return is released, and a
 * later salvage restores what has returned.
 */

import { type FieldChanges, facetsOf, includesFields, isGuardedBucket } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { ObjectChange } from '../bucket/change.ts'
import { compareKeys, FIRST_KEY, HIDDEN } from '../bucket/keys.ts'
import { findObject } from '../bucket/lookup.ts'
import {
  canBeLost,
  DELETED_PREFIX,
  encodeRange,
  hidesKeys,
  type LostRange,
  RANGES_PREFIX
} from '../bucket/lost-ranges.ts'
import { NO_ETAG, type ObjectAttributes, type StoredObject } from '../bucket/object.ts'
import { refFieldsOf } from '../bucket/protection.ts'
import { contains } from '../bucket/range.ts'
import { lostRangesOf, ownChanges, pageOf } from '../bucket/read.ts'
import { type BucketSettings, decodeSettings, encodeSettings, SETTINGS_KEY } from '../bucket/settings.ts'
import { type Counters, countersChange, countMore, USAGE_KEY } from '../bucket/usage.ts'
import { viewOfSnapshot } from '../bucket/version-listing.ts'
import {
  createVersionId,
  keyOfVersion,
  RANKS_PREFIX,
  rankOf,
  VERSION_ID_RANDOM_BYTES,
  VERSIONS_PREFIX,
  versionIdOf
} from '../bucket/versions.ts'
import type { Block } from '../dag/cid.ts'
import { addLost, isDamagedFile, type Losses, type LostKeys, noLosses } from './damage.ts'
import { createDraft, type Draft } from './draft.ts'
import { type BucketRemains, rebuildIndex } from './index-blocks.ts'
import { revertRanges } from './revert.ts'

/** Entries that are counted per step. */
const COUNT_BATCH_ENTRIES = 10_000
/** The first key after all entries of versions. */
const VERSIONS_END = `${VERSIONS_PREFIX.slice(0, -1)}\x01`

export interface SalvageOptions {
  /** The metadata of the bucket's ref. Its fields show which protections lost settings had. */
  readonly metadata: Readonly<Record<string, string>>
  readonly secret: Uint8Array | undefined
  /** The file of entries without content. In an encrypted bucket it is encrypted. */
  readonly emptyFile: CID
  /** `ranges` drops the lost ranges, so that their keys are absent. `all` deletes the lost objects too. */
  readonly discard?: 'ranges' | 'all' | undefined
  readonly nowMs: number
  /** Awaited regularly, to yield to other work. */
  pause(): Promise<void>
}

export interface Salvaged {
  readonly root: CID
  /** The new nodes by CID. The root need not reach all of them. */
  readonly nodes: ReadonlyMap<string, Block>
  /** Changes to the ref's metadata. */
  readonly fields: FieldChanges
  readonly losses: Losses
  /** Whether a loss was not recorded before. */
  readonly isNew: boolean
}

interface Salvage extends SalvageOptions {
  readonly surviving: BucketRemains
  readonly draft: Draft
  readonly losses: Losses
  /** The current state. */
  tree: CID
  isNew: boolean
}

export async function salvageBucket(
  root: CID,
  surviving: BucketRemains,
  options: SalvageOptions
): Promise<Salvaged> {
  const draft = createDraft(surviving.getBlock, options.secret, options.pause)
  const { tree, ranges: found } = await rebuildIndex(root, surviving, draft)
  const state: Salvage = { ...options, surviving, draft, losses: noLosses(), tree, isNew: found.length > 0 }
  const reverted = await revertRanges(tree, found, { surviving, draft })
  state.tree = reverted.tree
  const recorded = await lostRangesOf(state.tree, draft.getBlock)
  const lost = [...reverted.ranges]
  for (const range of recorded)
    lost.push(...(surviving.isLost(range.cid) ? [range] : await restoreRange(state, range)))
  const overSettings = reverted.ranges.filter((range) => contains(range, SETTINGS_KEY))
  const hasSettings =
    !overSettings.some(hidesKeys) && (overSettings.length === 0 || (await areSettingsLatest(state)))
  const fields = hasSettings ? {} : await resetSettings(state)
  const isVersioned = decodeSettings(await find(state, SETTINGS_KEY)).versioning !== undefined
  const ranges = lost.flatMap((range) => visiblePart(range, isVersioned))
  state.losses.ranges = ranges.flatMap(describeRange)
  const remaining = options.discard === undefined ? ranges : []
  await write(state, [
    ...recorded.map((range) => ({ key: encodeRange(range).key })),
    ...remaining.map(encodeRange)
  ])
  await write(state, flagObjects(state, remaining))
  if (!state.tree.equals(tree) || found.length > 0) await recount(state)
  return { root: state.tree, nodes: draft.nodes, fields, losses: state.losses, isNew: state.isNew }
}

const find = ({ tree, draft }: Salvage, key: string) => findObject(tree, key, draft.getBlock)

async function write(state: Salvage, changes: Parameters<Draft['apply']>[1]): Promise<void> {
  state.tree = await state.draft.apply(state.tree, changes)
}

/** Adds the objects below a block that has returned, unless written since. Returns what is still lost. */
async function restoreRange(state: Salvage, { cid, outdated }: LostRange): Promise<readonly LostRange[]> {
  const { draft, surviving } = state
  const { tree, ranges } = await rebuildIndex(cid, surviving, draft)
  const restored = async function* (): AsyncGenerator<ObjectChange, void> {
    for await (const change of ownChanges(tree, draft.getBlock)) {
      // Other internal entries leave no record when they are deleted.
      if (!canBeLost(change.key) && !change.key.startsWith(RANKS_PREFIX)) continue
      const present = await find(state, change.key)
      if (present === undefined) {
        if ((await find(state, DELETED_PREFIX + change.key)) === undefined) yield change
      } else if (
        isPlaceholder(present) ||
        (outdated && present.modifiedMs < (change.object?.modifiedMs ?? 0))
      )
        yield change
    }
  }
  await write(state, restored())
  return [...ranges, ...(await lostRangesOf(tree, draft.getBlock))]
}

/** Whether the settings of an earlier state are those that the ref's fields describe. */
async function areSettingsLatest(state: Salvage): Promise<boolean> {
  const { rules, settingsMs } = await refFieldsOf({ get: (key) => find(state, key) })
  return includesFields(state.metadata, { rules, settingsMs })
}

/**
 * Replaces settings that are lost or may be outdated. Versioning and object lock stay on, and whatever could
 * publish or delete objects is turned off.
 */
async function resetSettings(state: Salvage): Promise<Salvaged['fields']> {
  const {
    policy: _policy,
    acl: _acl,
    lifecycle: _lifecycle,
    ...rest
  } = decodeSettings(await find(state, SETTINGS_KEY))
  const rules = facetsOf(state.metadata).bucket?.rules
  const settings: BucketSettings = {
    ...rest,
    ...((rules === 'lock' || rules === 'versioning') && { versioning: 'enabled' }),
    ...(rules === 'lock' && { objectLock: rest.objectLock ?? {} })
  }
  const object = { ...encodeSettings(settings, state.nowMs), cid: state.emptyFile, size: 0 }
  await write(state, [{ key: SETTINGS_KEY, object }])
  state.losses.settings = true
  return await refFieldsOf({ get: (key) => find(state, key) })
}

/** The range without the internal keys that no reader would miss. */
function visiblePart(range: LostRange, isVersioned: boolean): LostRange[] {
  const first = isVersioned && compareKeys(range.from, VERSIONS_END) < 0 ? VERSIONS_PREFIX : FIRST_KEY
  if (range.to !== undefined && compareKeys(range.to, first) <= 0) return []
  return [compareKeys(range.from, first) < 0 ? { ...range, from: first } : range]
}

/** A range in terms of the user's keys. An empty `from` is the start of the bucket. */
function describeRange({ from, to, outdated, revertedToMs }: LostRange): LostKeys[] {
  const reverted = revertedToMs === undefined ? {} : { revertedToMs }
  const parts: LostKeys[] = []
  if (from.startsWith(VERSIONS_PREFIX)) {
    const first = from === VERSIONS_PREFIX ? '' : keyOfVersion(from)
    // Newer versions of the last key sort before `to`.
    const end = to?.startsWith(VERSIONS_PREFIX) ? { to: `${keyOfVersion(to)}\0` } : {}
    parts.push({ of: 'versions', from: first, ...end, outdated, ...reverted })
  }
  if (!to?.startsWith(HIDDEN)) {
    const first = compareKeys(from, FIRST_KEY) <= 0 ? '' : from
    parts.push({ of: 'objects', from: first, ...(to !== undefined && { to }), outdated, ...reverted })
  }
  return parts
}

/** Sets or clears the `lost` flag of each object, and drops the records of deletions outside all ranges. */
async function* flagObjects(
  state: Salvage,
  ranges: readonly LostRange[]
): AsyncGenerator<ObjectChange, void> {
  const { surviving, draft, losses } = state
  let lastVersioned: string | undefined
  for await (const { key, object } of ownChanges(state.tree, draft.getBlock)) {
    if (object === undefined || key.startsWith(RANGES_PREFIX)) continue
    if (key.startsWith(DELETED_PREFIX)) {
      if (!ranges.some((range) => contains(range, key.slice(DELETED_PREFIX.length)))) yield { key }
      continue
    }
    const versioned = key.startsWith(VERSIONS_PREFIX) ? keyOfVersion(key) : undefined
    if (versioned !== undefined && versioned !== lastVersioned) yield* lostLatest(state, versioned, object)
    lastVersioned = versioned
    const { lost = false, ...intact } = object
    const isLost = isPlaceholder(object) || (await isDamagedFile(surviving, object.cid))
    if (isLost && versioned !== undefined) addLost(losses, { key: versioned, versionId: versionIdOf(object) })
    else if (isLost && !key.startsWith(HIDDEN)) addLost(losses, { key })
    // Other internal entries, such as the parts of uploads, are read for their attributes.
    if (isLost && state.discard === 'all') yield { key }
    else if (isLost === lost || !canBeLost(key)) continue
    else yield { key, object: isLost ? { ...intact, lost: true } : intact }
    state.isNew ||= isLost
  }
}

/**
 * A key whose newest noncurrent version is no delete marker had a later one. If that is lost, a placeholder
 * takes its place: the rules of versioning rely on it.
 */
async function* lostLatest(
  state: Salvage,
  key: string,
  newest: Omit<StoredObject, 'key'>
): AsyncGenerator<ObjectChange, void> {
  if (newest.deleteMarker || (await find(state, key)) !== undefined) return
  const rank = rankOf(newest) + 1
  const version = { id: createVersionId(rank, new Uint8Array(VERSION_ID_RANDOM_BYTES)), rank }
  addLost(state.losses, { key })
  yield {
    key,
    object: { cid: state.emptyFile, size: 0, etag: NO_ETAG, modifiedMs: state.nowMs, version, lost: true }
  }
}

const isPlaceholder = ({ lost, etag }: ObjectAttributes): boolean => lost === true && etag === NO_ETAG

/** A bucket without counters gets them when they are first needed, unless its rules rely on them. */
async function recount(state: Salvage): Promise<void> {
  const { tree, draft, metadata } = state
  if (!(isGuardedBucket(metadata) || (await find(state, USAGE_KEY)))) return
  const view = viewOfSnapshot({
    get: (key) => find(state, key),
    page: (options) => pageOf(tree, draft.getBlock, { ...options, ignoreLost: true })
  })
  let counters: Counters | undefined
  do counters = await countMore(view, counters, COUNT_BATCH_ENTRIES)
  while (counters.cursor !== undefined)
  await write(state, [countersChange(counters, state.emptyFile)])
}
