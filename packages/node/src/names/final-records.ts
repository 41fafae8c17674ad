/**
 * Final records: those that no settlement can supersede. Only they may release blocks, because a settlement
 * would need the blocks that any other record had released.
 */
import { CairnError, isFinal, type RefEntry, type RefRecord, storedRef } from '@cairn/core'
import type { FinalRecords } from '../shell/names.ts'
import { readLatest } from './ref-reads.ts'
import { ask, type RefsState } from './ref-state.ts'

/** See `NodeRefs.finalRecord`. */
export async function finalRecord(state: RefsState, record: RefRecord): Promise<RefRecord | undefined> {
  const best = storedRef(state.shell.core.refs.table, record.id)?.entry.best
  if (best?.record.hash === record.hash && isFinal(best)) return record
  try {
    return await readLatest(state, record, (entry) => entry.best?.record)
  } catch (error) {
    if (CairnError.is(error, 'TOO_FEW_REPLICAS')) return undefined
    throw error
  }
}

/**
 * A ref's entry with a final record as its best. Undefined if it is unknown or has no quorum. Without
 * `latest`, a final record that this node stores needs none, and may be outdated.
 */
export async function finalEntry(
  state: RefsState,
  id: string,
  latest: boolean
): Promise<RefEntry | undefined> {
  const { entry, quorum } = await ask<'ref-read-finished'>(state, { type: 'ref-read', id, latest })
  if (latest && !quorum) return undefined
  const { best } = entry
  const record = best && (await finalRecord(state, best.record))
  if (best === undefined || record === undefined) return undefined
  // The receipts of an earlier record say nothing about a later one.
  return { ...entry, best: record.hash === best.record.hash ? best : { record, receipts: new Map() } }
}

/** See `NodeRefs.isAbsent`. */
export async function isAbsent(state: RefsState, id: string): Promise<boolean> {
  const { entry, quorum } = await ask<'ref-read-finished'>(state, { type: 'ref-read', id, latest: true })
  return quorum && entry.best === undefined && entry.rivals.length === 0
}

/** See `NodeRefs.finalRecords`. */
export async function finalRecords(
  state: RefsState,
  id: string,
  { latest = false } = {}
): Promise<FinalRecords | undefined> {
  const entry = await finalEntry(state, id, latest)
  return entry?.best && { best: entry.best.record, forks: entry.forks.map(({ record }) => record) }
}
