/**
 * Lost key ranges: the keys of index blocks that a recovery found lost. Each range is an internal entry that
 * links to its block. A key in a range that has no entry may have existed, so it is never reported as absent
 * until it has been deleted. The exception is a range that was *reverted* to a complete earlier state.
 */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { ObjectChange } from './change.ts'
import { HIDDEN } from './keys.ts'
import type { TreeNode } from './node.ts'
import { NO_ETAG, type StoredObject } from './object.ts'
import { contains, describeKeys, type KeyRange } from './range.ts'
import { VERSIONS_PREFIX } from './versions.ts'

/** Sorts before all keys but that of a base, so the root's first entry shows whether there may be ranges. */
export const RANGES_PREFIX = `${HIDDEN}\0lost\0`
/** Prefix of the entries that record the deletion of a key in a range. */
export const DELETED_PREFIX = `${HIDDEN}deleted\0`

export interface LostRange extends KeyRange {
  readonly cid: CID
  /** The objects that remain in the range may be of an earlier state. */
  readonly outdated: boolean
  /**
   * Set if the range has all objects of an earlier state, so that only later writes are missing. It is the
   * time of that state's last write, ms since 1970.
   */
  readonly revertedToMs?: number | undefined
}

/** Whether readers must treat the keys that the range lacks as unknown. */
export function hidesKeys({ revertedToMs }: LostRange): boolean {
  return revertedToMs === undefined
}

export function mayHaveLostRanges({ entries: [first] }: TreeNode): boolean {
  return first?.key === HIDDEN || first?.key.startsWith(RANGES_PREFIX) === true
}

export function encodeRange({ from, to, cid, outdated, revertedToMs }: LostRange): Required<ObjectChange> {
  const metadata = {
    from,
    ...(to !== undefined && { to }),
    ...(outdated && { outdated: '1' }),
    ...(revertedToMs !== undefined && { reverted: String(revertedToMs) })
  }
  return { key: RANGES_PREFIX + cid, object: { cid, size: 0, etag: NO_ETAG, modifiedMs: 0, metadata } }
}

export function decodeRange({ cid, metadata = {} }: StoredObject): LostRange {
  const { from = '', to, outdated, reverted } = metadata
  const range = { from, to, cid, outdated: outdated !== undefined }
  return reverted === undefined ? range : { ...range, revertedToMs: Number(reverted) }
}

/** Other internal entries, such as the settings, are read as absent. */
export function canBeLost(key: string): boolean {
  return !key.startsWith(HIDDEN) || key.startsWith(VERSIONS_PREFIX)
}

/** The entries to write with the deletion of these keys. */
export function deletionRecords(ranges: readonly LostRange[], keys: readonly string[]): ObjectChange[] {
  return keys.flatMap((key) => {
    const range = key.startsWith(HIDDEN) ? undefined : ranges.find((one) => contains(one, key))
    if (range === undefined) return []
    // Every entry needs a link, and this one is valid in an encrypted bucket too.
    return [{ key: DELETED_PREFIX + key, object: { cid: range.cid, size: 0, etag: NO_ETAG, modifiedMs: 0 } }]
  })
}

const DISCARD = 'accept the loss with: cairn recover --yes --discard-lost-ranges'

export function lostKeyError(key: string): CairnError {
  const what = key.startsWith(HIDDEN) ? 'this version' : JSON.stringify(key)
  return new CairnError('DATA_LOST', `if ${what} existed, it was lost with a part of the bucket's index`, {
    hint: `put or delete it without a condition, or ${DISCARD}`
  })
}

export function lostRangeError(range: KeyRange, prefix: string): CairnError {
  const what = prefix.startsWith(HIDDEN) ? 'some versions' : describeKeys(range)
  return new CairnError('DATA_LOST', `the listing is incomplete: the index of ${what} is lost`, {
    hint: `list other prefixes, download the rest of the bucket, or ${DISCARD}`
  })
}
