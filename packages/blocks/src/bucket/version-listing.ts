/** Listing of all versions: a merge of the current objects with the version entries, in key order. */
import { compareKeys, HIDDEN } from './keys.ts'
import type { LostRange } from './lost-ranges.ts'
import type { StoredObject } from './object.ts'
import type { Page, PageOptions } from './read.ts'
import {
  asVersion,
  type BucketView,
  keyOfVersion,
  type ObjectVersion,
  rankOf,
  versionKey,
  versionsBelow
} from './versions.ts'

/** Entries per read. The size doubles from the first to the largest, and starts again after a skip. */
const FIRST_PAGE = 16
const PAGE_MAX = 1_024
/** The highest code point. A prefix that is followed by it sorts after nearly all keys with that prefix. */
const LAST = '\u{10ffff}'

/** One committed version of a bucket. */
export interface BucketSnapshot {
  get(key: string): Promise<StoredObject | undefined>
  page(options: PageOptions): Promise<Page>
  /** For writes to a bucket that may have lost key ranges: these, and a lookup that ignores them. */
  readonly lost?: { ranges(): Promise<LostRange[]>; find(key: string): Promise<StoredObject | undefined> }
}

export interface VersionListOptions {
  prefix?: string
  /** Exclusive lower bound: a whole key, or with `rank` its versions from the newest to that rank. */
  after?: { key: string; rank?: number }
}

export function viewOfSnapshot(snapshot: BucketSnapshot): BucketView {
  return {
    get: (key) => snapshot.get(key),
    range: (options) => fullPage((one) => snapshot.page(one), options)
  }
}

/** A page that is short only if it is the last. @throws CairnError DATA_LOST if it ends at a lost range */
export async function fullPage(
  read: BucketSnapshot['page'],
  options: Omit<PageOptions, 'delimiter'>
): Promise<StoredObject[]> {
  const { entries, more } = await read(options)
  const objects = entries.filter((entry) => 'key' in entry)
  const [after, limit] = [objects.at(-1)?.key, options.limit - objects.length]
  if (!more || after === undefined || limit <= 0) return objects
  return [...objects, ...(await fullPage(read, { ...options, after, limit }))]
}

/** Keys in order, and the versions of each key from the newest to the oldest. */
export function listVersions(
  snapshot: BucketSnapshot,
  options: VersionListOptions = {}
): AsyncGenerator<ObjectVersion, void> {
  return groupVersions(snapshot, options) as AsyncGenerator<ObjectVersion, void> // no delimiter, no groups
}

/** Like `listVersions`, but keys with the delimiter after the prefix are replaced by their common prefix. */
export async function* groupVersions(
  snapshot: BucketSnapshot,
  { prefix = '', delimiter = '', after }: VersionListOptions & { delimiter?: string }
): AsyncGenerator<ObjectVersion | { prefix: string }, void> {
  if (prefix.startsWith(HIDDEN)) return
  const groupOf = (key: string): string | undefined => {
    const at = delimiter !== '' && key.startsWith(prefix) ? key.indexOf(delimiter, prefix.length) : -1
    return at < 0 ? undefined : key.slice(0, at + delimiter.length)
  }
  const versions = mergedVersions(viewOfSnapshot(snapshot), prefix, after)
  let lastGroup = after && groupOf(after.key)
  for (let version = await versions.next(); version !== undefined; version = await versions.next()) {
    const group = groupOf(version.key)
    if (group === undefined) yield version
    else if (group !== lastGroup) yield { prefix: group }
    if (group !== undefined) versions.skip(group)
    lastGroup = group
  }
}

/** The objects as they were at a time, ms since 1970, as far as their versions still exist. */
export async function* objectsAt(
  snapshot: BucketSnapshot,
  timeMs: number,
  prefix = ''
): AsyncGenerator<ObjectVersion, void> {
  let done: string | undefined
  for await (const version of listVersions(snapshot, { prefix })) {
    if (version.key === done || version.modifiedMs > timeMs) continue
    done = version.key
    if (!version.deleteMarker) yield version
  }
}

function mergedVersions(view: BucketView, prefix: string, after: VersionListOptions['after']) {
  const current = cursor(view, prefix, after?.key)
  const older = cursor(view, versionsBelow(prefix), after && versionKey(after.key, after.rank ?? 0))
  let lastKey = after?.key
  let resumed = after?.key.startsWith(prefix) && !after.key.startsWith(HIDDEN) ? after : undefined
  return {
    async next(): Promise<ObjectVersion | undefined> {
      if (resumed?.rank !== undefined) {
        // An older version is current now if the listed ones were deleted since the last page.
        const { key, rank } = resumed
        resumed = undefined
        const object = await view.get(key)
        if (object !== undefined && rankOf(object) < rank) return asVersion(object, key, true)
      }
      const [object, entry] = [await current.peek(), await older.peek()]
      const olderKey = entry && keyOfVersion(entry.key)
      const isCurrent = olderKey === undefined || (object && compareKeys(object.key, olderKey) <= 0)
      const [found, key] = isCurrent ? [object, object?.key] : [entry, olderKey]
      if (found === undefined || key === undefined) return undefined
      ;(isCurrent ? current : older).skipTo(found.key)
      const isLatest = key !== lastKey
      lastKey = key
      return asVersion(found, key, isLatest)
    },
    skip(group: string): void {
      current.skipTo(group + LAST)
      older.skipTo(versionsBelow(group) + LAST)
    }
  }
}

function cursor(view: BucketView, prefix: string, start: string | undefined) {
  let after = start
  let entries: readonly StoredObject[] = []
  let at = 0
  let limit = FIRST_PAGE
  let isLastPage = false
  return {
    async peek(): Promise<StoredObject | undefined> {
      if (at < entries.length || isLastPage) return entries[at]
      const hasSkipped = after !== entries.at(-1)?.key
      limit = hasSkipped ? FIRST_PAGE : Math.min(PAGE_MAX, 2 * limit)
      entries = await view.range({ prefix, limit, ...(after === undefined ? {} : { after }) })
      at = 0
      isLastPage = entries.length < limit
      return entries[0]
    },
    /** Drops all entries up to this key. */
    skipTo(key: string): void {
      if (after === undefined || compareKeys(after, key) < 0) after = key
      while (at < entries.length && compareKeys((entries[at] as StoredObject).key, key) <= 0) at++
    }
  }
}
