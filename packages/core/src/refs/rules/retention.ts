/**
 * Retained roots of a ref, which determine what an update claims before its proposal and releases after its
 * commit.
 * A ref has one claim per block, live or ended at a record's sequence. A block that both a record and its
 * successor need keeps its claim; one that only the successor needs is claimed at the successor's sequence. A
 * tombstone has the horizon of a committed record (`horizon.ts`), never a later sequence. So a node that
 * collects for an older record ends no claim that a newer one made, nor one that it inherited, because the
 * older record needs those blocks too.
 */
import { toHex } from '../../base/bytes.ts'
import type { RefRecord } from './record.ts'

/** Claims of a new epoch outrank all tombstones of older epochs. */
const SEQUENCES_PER_EPOCH = 2 ** 32

type Roots = Pick<RefRecord, 'root' | 'history' | 'keep'>

/** The sequence of the claims that are made or ended for a record. */
export function claimSequence({ epoch, sequence }: Pick<RefRecord, 'epoch' | 'sequence'>): number {
  return epoch * SEQUENCES_PER_EPOCH + sequence
}

/**
 * The roots that a record retains: the current one, and the last `keep` distinct ones before it. A removed
 * ref retains nothing, and roots from before a removal are never retained again.
 */
export function keptRoots({ root, history, keep }: Roots): Uint8Array[] {
  if (root === undefined) return []
  const retained = new Map([[toHex(root), root]])
  for (const past of history) {
    if (past.root === undefined || retained.size > keep) break
    retained.set(toHex(past.root), past.root)
  }
  return [...retained.values()]
}

/** The roots that an update claims, and the roots whose trees are already claimed. */
export interface ToClaim {
  /**
   * The first must be complete. The others were released earlier, so only their remaining blocks are claimed.
   */
  readonly roots: readonly Uint8Array[]
  readonly claimed: readonly Uint8Array[]
}

/**
 * @param before the latest known committed record. Its claims are reused only if it is the new record's only
 * predecessor, has at least its N, and cannot expire meanwhile.
 */
export function toClaim(record: RefRecord, before: RefRecord | undefined): ToClaim {
  const roots = keptRoots(record)
  const isReusable =
    before !== undefined &&
    record.predecessors.length === 1 &&
    record.predecessors[0] === before.hash &&
    hasReusableClaims(record, before)
  return { roots, claimed: isReusable ? keptRoots(before) : [] }
}

/** Whether the claims of `other` have the record's epoch and at least its N, and cannot expire. */
export function hasReusableClaims(record: RefRecord, other: RefRecord): boolean {
  return other.epoch === record.epoch && other.replicas >= record.replicas && other.lifetimeMs === 0
}

/** Roots whose blocks are released at the record's own sequence, except those that a retained root needs. */
export interface ToEnd {
  readonly roots: readonly Uint8Array[]
  readonly retained: readonly Uint8Array[]
}

/** @param expired a majority of the holders agrees that the record has expired, so it retains nothing */
export function toEnd(record: RefRecord, expired: boolean): ToEnd {
  const retained = expired ? [] : keptRoots(record)
  const retainedIds = new Set(retained.map(toHex))
  const all = [record.root, ...record.history.map((past) => past.root)]
  const roots = new Map<string, Uint8Array>()
  for (const root of all)
    if (root !== undefined && !retainedIds.has(toHex(root))) roots.set(toHex(root), root)
  return { roots: [...roots.values()], retained }
}
