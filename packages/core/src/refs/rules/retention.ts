/**
 * Retained roots of a ref, which determine what an update claims before its proposal and releases after its
 * commit.
 * A ref has one claim per block, live or ended at a record's sequence. A block that both a record and its
 * successor need keeps its claim; one that only the successor needs is claimed at the successor's sequence. A
 * tombstone has the sequence of a committed record, never a later one. So a node that collects for an older
 * record ends no claim that a newer one made, nor one that it inherited, because the older record needs those
 * blocks too.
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
 * The roots that a record keeps: the one that it points to, and the last different ones before it. A removed
 * ref keeps nothing, and what it had before does not come back.
 */
export function keptRoots({ root, history, keep }: Roots): Uint8Array[] {
  if (root === undefined) return []
  const kept = new Map([[toHex(root), root]])
  for (const past of history) {
    if (past.root === undefined || kept.size > keep) break
    kept.set(toHex(past.root), past.root)
  }
  return [...kept.values()]
}

/** The roots that an update claims, and those below which everything is claimed already. */
export interface ToClaim {
  /** The first must be complete. Of the others, which were released earlier, what remains is claimed. */
  readonly roots: readonly Uint8Array[]
  readonly claimed: readonly Uint8Array[]
}

/**
 * @param before the latest acknowledged record, as far as is known. Its claims are relied on only if it is
 * the only one that the new record follows, has the same N, and its claims can't lapse meanwhile.
 */
export function toClaim(record: RefRecord, before: RefRecord | undefined): ToClaim {
  const roots = keptRoots(record)
  const counts =
    before !== undefined &&
    before.epoch === record.epoch &&
    record.predecessors.length === 1 &&
    record.predecessors[0] === before.hash &&
    before.replicas === record.replicas &&
    before.lifetimeMs === 0
  return { roots, claimed: counts ? keptRoots(before) : [] }
}

/** Roots whose blocks are released at the record's own sequence, except those that a retained root needs. */
export interface ToEnd {
  readonly roots: readonly Uint8Array[]
  readonly kept: readonly Uint8Array[]
}

/**
 * @param expired its lifetime has ended, as a majority of its carriers counts, so it keeps nothing any more
 */
export function toEnd(record: RefRecord, expired: boolean): ToEnd {
  const kept = expired ? [] : keptRoots(record)
  const names = new Set(kept.map(toHex))
  const all = [record.root, ...record.history.map((past) => past.root)]
  const roots = new Map<string, Uint8Array>()
  for (const root of all) if (root !== undefined && !names.has(toHex(root))) roots.set(toHex(root), root)
  return { roots: [...roots.values()], kept }
}
