/** Versions and deleted objects of a bucket, read from its tree, so that an encrypted one works too. */
import {
  type GetBlock,
  getObject,
  listVersions,
  type ObjectVersion,
  pageOf,
  type VersionListOptions
} from '@cairn/blocks'
import type { Cid } from './listing.ts'
import { connected, reader } from './unlock.ts'

/** Limits of one listing: results, and versions that are searched for them. */
const FOUND_MAX = 200
const SEARCHED_MAX = 20_000

export interface Found<T> {
  all: T[]
  /** The search stopped at a limit. */
  more: boolean
}

/** The last version with content of a key that was deleted. */
export interface DeletedObject extends ObjectVersion {
  deletedMs: number
}

function versionsIn(root: Cid, options: VersionListOptions, signal: AbortSignal) {
  const getBlock: GetBlock = (cid) => connected(reader).getBlock(cid, { signal, decrypt: true })
  return listVersions(
    { get: (key) => getObject(root, key, getBlock), page: (range) => pageOf(root, getBlock, range) },
    options
  )
}

/** Newest first. */
export async function versionsOf(root: Cid, key: string, signal: AbortSignal): Promise<Found<ObjectVersion>> {
  const all: ObjectVersion[] = []
  for await (const version of versionsIn(root, { prefix: key }, signal)) {
    if (version.key !== key) break
    if (all.length === FOUND_MAX) return { all, more: true }
    all.push(version)
  }
  return { all, more: false }
}

export async function deletedBelow(
  root: Cid,
  prefix: string,
  signal: AbortSignal
): Promise<Found<DeletedObject>> {
  const all: DeletedObject[] = []
  let marker: ObjectVersion | undefined
  let searched = 0
  for await (const version of versionsIn(root, { prefix }, signal)) {
    if (all.length === FOUND_MAX || ++searched > SEARCHED_MAX) return { all, more: true }
    if (version.isLatest) marker = version.deleteMarker && version
    if (marker === undefined || version.deleteMarker) continue
    all.push({ ...version, deletedMs: marker.modifiedMs })
    marker = undefined
  }
  return { all, more: false }
}
