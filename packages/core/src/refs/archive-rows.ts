/** The row under which a ref is archived, and the time at which it must be loaded again. */
import type { PeerId } from '../base/block.ts'
import { type ArchiveRow, DUE_AT_START } from './archive.ts'
import { lifetimeEndMs } from './expiry.ts'
import { removalWaitMs } from './gc-state.ts'
import type { LocalRef, Reading } from './local-ref.ts'
import { shortHashOf } from './messages.ts'
import { isBelowFloor } from './rules/catch-up.ts'
import type { KnownRef } from './rules/entry.ts'
import { listingKeysOf } from './rules/listing-keys.ts'
import { facetsOf } from './rules/meaning.ts'
import { classOf } from './rules/partitions.ts'
import { digestOf, type RefTable } from './table.ts'

const NO_HASH = '0'.repeat(16)

export function rowOf(
  table: Pick<Reading, 'crypto'>,
  local: LocalRef,
  dueMs: number | undefined
): ArchiveRow {
  const record = local.entry.best?.record
  return {
    digest: digestOf(table, local),
    hash: record === undefined ? NO_HASH : shortHashOf(record),
    refClass: classOf(local.entry, local.ballot),
    keys: record === undefined ? [] : listingKeysOf(record),
    dueMs
  }
}

/** The best record of a ref that has no open proposal, fork, floor or unaccepted loss. Others need memory. */
export function settledRecord(local: LocalRef): KnownRef | undefined {
  const { best, rivals, forks } = local.entry
  if (best === undefined || rivals.length + forks.length > 0) return undefined
  if (local.pendingVote !== undefined || isBelowFloor(local)) return undefined
  const { root, metadata } = best.record
  return root !== undefined && facetsOf(metadata).damage === 'unaccepted' ? undefined : best
}

/** The due time of a state that has just changed. It may lie in the past. */
export function firstDueMs(local: LocalRef, table: RefTable): number | undefined {
  const best = settledRecord(local)
  if (best === undefined) return DUE_AT_START
  const { record } = best
  if (record.root !== undefined) return record.lifetimeMs === 0 ? undefined : lifetimeEndMs(best, table.self)
  // By then any learner may have become the collector.
  return Math.min(committedMs(best, table.self) + removalWaitMs(table), Number.MAX_SAFE_INTEGER)
}

/** The wall time of a commit, by this node's clock if it has voted. */
export function committedMs({ receipts }: KnownRef, self: PeerId): number {
  return receipts.get(self)?.timeMs ?? Math.min(...receipts.values().map(({ timeMs }) => timeMs))
}
