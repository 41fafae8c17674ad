/**
 * The stream of all records with what they retain, for everything that walks the retained trees. A page is a
 * range of ids, and is listed when its reader asks for it. So memory does not depend on the number of pins.
 *
 * Invariant: each ref is in the range of exactly one page, with a record that was current after the stream
 * began. Names and pins share the pages, because an update can turn one into the other.
 */

import {
  CairnError,
  hasOutlived,
  isPeerOnline,
  LISTING_KEYS,
  listingKeysOf,
  type PeerId,
  type RefRecord,
  type Retention
} from '@cairn/core'
import { forksOf, readName } from '../claims/checked-names.ts'
import { retentionOf } from '../claims/trees.ts'
import { titleOf } from '../health/name-status.ts'
import type { RecordPage } from '../shell/names.ts'
import { CURRENT_KEYS, PAGE_RECORDS } from '../shell/ref-pages.ts'
import type { Shell } from '../shell/shell.ts'
import { hasOpenLog } from './log-headers.ts'

export type RecordListingDeps = Pick<Shell, 'refs' | 'claimer' | 'core'>

/** Buckets whose logs are folded at a time. */
const LOGS_AT_ONCE = 16
/** Attempts at a page, whose timeout is short for a busy node. One silent page would spoil a long walk. */
const ATTEMPTS_MAX = 4

/** The keys that also select removed names and pins. */
export const ALL_KEYS = [...CURRENT_KEYS, LISTING_KEYS.removedNames, LISTING_KEYS.removedPins]

export interface RecordQuery {
  /** By default all current records: names, pins, trash entries and claim groups that have not expired. */
  readonly keys?: readonly string[]
  /** By default all. */
  readonly owner?: PeerId
  readonly isWanted?: (record: RefRecord) => boolean
  /** The nodes for which the first page is repeated. For a later one, those that have answered the last. */
  readonly expected?: readonly PeerId[]
  readonly signal?: AbortSignal | undefined
}

export interface ListedPage {
  /** Each with the locally known forks. */
  readonly names: Retention[]
  /** The nodes that have listed all their records of this page. */
  readonly responders: readonly PeerId[]
  /** For each bucket whose latest objects are missing from its record: a message with the cause. */
  readonly unfolded: string[]
  /** The cursor of the next page. Undefined on the last. */
  readonly next: string | undefined
}

/** Yields at least one page. It folds the log of each bucket, which has its latest objects, into its root. */
export async function* listRecords(
  shell: RecordListingDeps,
  { keys = CURRENT_KEYS, owner, isWanted = () => true, expected = [], signal }: RecordQuery = {}
): AsyncGenerator<ListedPage, void> {
  const listedForks = new Set<string>()
  let page: RecordPage | undefined
  do {
    signal?.throwIfAborted()
    page = await readPage(shell, { owner, keys, after: page?.next }, page?.responders ?? expected)
    const { records, responders, next } = page
    for (const { id } of records) if (localForksOf(shell, id).length > 0) listedForks.add(id)
    const unlisted = next === undefined ? await unlistedForks(shell, { owner, keys }, listedForks) : []
    yield { ...(await describeAll(shell, [...records, ...unlisted].filter(isWanted))), responders, next }
  } while (page.next !== undefined)
}

async function readPage(
  { refs, core }: RecordListingDeps,
  { owner, ...range }: { owner: PeerId | undefined; keys: readonly string[]; after: string | undefined },
  expected: readonly PeerId[]
): Promise<RecordPage> {
  for (let attempt = 1; ; attempt++) {
    const page = await refs.recordPage(owner, { ...range, limit: PAGE_RECORDS })
    const isMissed = (peer: PeerId) => !page.responders.includes(peer) && isPeerOnline(core.holders, peer)
    if (attempt === ATTEMPTS_MAX || !expected.some(isMissed)) return page
  }
}

/** A ref with a fork never leaves memory. */
function localForksOf({ core }: RecordListingDeps, id: string): RefRecord[] {
  return forksOf(core.refs.table.stored.get(id)?.entry)
}

/** No key of a current record selects a removed name, but its forks still retain their trees. */
async function unlistedForks(
  shell: RecordListingDeps,
  { owner, keys }: { owner: PeerId | undefined; keys: readonly string[] },
  listed: ReadonlySet<string>
): Promise<RefRecord[]> {
  const isSelected = (record: RefRecord) =>
    record.owner === (owner ?? record.owner) && listingKeysOf(record).some((key) => keys.includes(key))
  const forked = [...shell.core.refs.table.stored.values()].filter(
    ({ entry }) => !listed.has(entry.id) && forksOf(entry).some(isSelected)
  )
  const records: RefRecord[] = []
  for (const { entry } of forked) {
    const { best } = entry
    if (best === undefined) continue
    // The forks of an expired record retain nothing, unless this node has missed a later one.
    const isExpired = hasOutlived(best, shell.core.refs.gc.clock?.atMs ?? 0)
    const { record } = isExpired ? await readName(shell, best.record) : best
    if (!isExpired || record.hash !== best.record.hash) records.push(record)
  }
  return records
}

async function describeAll(
  shell: RecordListingDeps,
  records: readonly RefRecord[]
): Promise<Pick<ListedPage, 'names' | 'unfolded'>> {
  const unfolded: string[] = []
  const describe = (record: RefRecord): Retention => retentionOf(record, localForksOf(shell, record.id))
  const fold = async (record: RefRecord): Promise<Retention> => {
    try {
      await shell.refs.get(record, { latest: true })
      const name = await readName(shell, record)
      if (name.state === 'no-quorum') throw new CairnError('TOO_FEW_REPLICAS', 'it has lost its quorum')
      return name
    } catch (error) {
      if (!CairnError.is(error)) throw error
      unfolded.push(`the latest writes to ${titleOf(record.name)} could not be read: ${error.message}`)
      return describe(record)
    }
  }
  const { logged = [], folded = [] } = Object.groupBy(records, (record) =>
    record.root !== undefined && hasOpenLog(shell, record) ? 'logged' : 'folded'
  )
  const names = folded.map(describe)
  while (logged.length > 0) names.push(...(await Promise.all(logged.splice(0, LOGS_AT_ONCE).map(fold))))
  return { names, unfolded }
}
