/** The row under which a ref is archived, and the time at which it must be loaded again. */
import type { PeerId } from '../base/block.ts'
import { type ArchiveRow, DUE_AT_START } from './archive.ts'
import { lifetimeEndMs } from './expiry.ts'
import { REMOVED_MS } from './gc-state.ts'
import type { LocalRef, Reading } from './local-ref.ts'
import { shortHashOf } from './messages.ts'
import { isBelowFloor } from './rules/catch-up.ts'
import type { KnownRef } from './rules/entry.ts'
import { listingKeysOf } from './rules/listing-keys.ts'
import { facetsOf } from './rules/meaning.ts'
import { classOf } from './rules/partitions.ts'
import { digestOf } from './table.ts'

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
export function firstDueMs(local: LocalRef, self: PeerId): number | undefined {
  const best = settledRecord(local)
  if (best === undefined) return DUE_AT_START
  const { record, receipts } = best
  if (record.root !== undefined) return record.lifetimeMs === 0 ? undefined : lifetimeEndMs(best, self)
  // By then any learner may have become the collector.
  const removedMs = receipts.get(self)?.timeMs ?? Math.min(...receipts.values().map(({ timeMs }) => timeMs))
  return Math.min(removedMs + REMOVED_MS, Number.MAX_SAFE_INTEGER)
}
