/**
 * Finality. A majority commits a record, but its voters need not know that, and a settlement may still
 * supersede it. Only a final record is reported to a writer or reader: every later commit is built on it.
 */
import { isListed } from './directory.ts'
import type { KnownRef, RefEntry } from './entry.ts'
import { compareRefs, type RefRecord } from './record.ts'

/**
 * Whether the votes of all voters make a record final. Such a record must always be finishable, which a
 * settlement is not, nor a first record that the registrars may refuse.
 */
export function hasFastPath(record: RefRecord): boolean {
  return record.predecessors.length === 1 || (record.predecessors.length === 0 && !isListed(record))
}

/** Whether the record is final by its votes alone. No draft supersedes such a record. */
export function isUnanimous({ record, receipts }: KnownRef): boolean {
  return hasFastPath(record) && record.voters.every((group) => group.every((peer) => receipts.has(peer)))
}

export function isFinal(known: KnownRef): boolean {
  return known.confirmed === true || isUnanimous(known)
}

/** Whether a rival can no longer become unanimous, because one of its voters chose another. */
export function isContested({ rivals }: RefEntry, { record }: KnownRef): boolean {
  const voters = record.voters.flat()
  const others = rivals.filter((one) => one.record !== record && compareRefs(one.record, record) >= 0)
  return !hasFastPath(record) || others.some(({ receipts }) => voters.some((peer) => receipts.has(peer)))
}

/**
 * Whether a settlement was drafted without knowing that `best` is committed: it has a predecessor, other than
 * `best`, that is not among the known records above `best`.
 */
export function supersedes(settlement: RefRecord, best: RefRecord, known: readonly KnownRef[]): boolean {
  if (settlement.predecessors.length < 2 || compareRefs(settlement, best) <= 0) return false
  const above = known.filter(({ record }) => compareRefs(record, best) > 0).map(({ record }) => record.hash)
  return settlement.predecessors.some((hash) => hash !== best.hash && !above.includes(hash))
}
