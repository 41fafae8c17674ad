/** Space accounting: the effect of a row change on each segment's live bytes and on the store's totals. */
import { type BlockKey, isUnclaimed, isUnsigned } from '@cairn/core'
import { sectionHeadBytes } from '../segments/format.ts'
import type { Position } from '../segments/record.ts'
import { logicalSize, type Row, type RowBlock, type RowClaim } from './row.ts'

/** Bytes of a deletion in a record, with its key. */
export const DELETION_WEIGHT_BYTES = 10 + 35
/** Bytes of a claim in a record, with its key and without its share of the proof. */
export const CLAIM_WEIGHT_BYTES = 15 + 33 + 35
/** The same for a claim that repeats the preceding one in its record. */
const REPEAT_WEIGHT_BYTES = 3 + 35

/** Live bytes that a claim accounts for in its segment. Unsigned claims also share their other fields. */
export function claimWeight(proof: Uint8Array, sharers: number): number {
  const own = isUnsigned(proof) ? REPEAT_WEIGHT_BYTES : CLAIM_WEIGHT_BYTES
  return own + Math.ceil((CLAIM_WEIGHT_BYTES - own + proof.length) / sharers)
}

export interface Totals {
  blocks: number
  /** Of the uncompressed blocks. */
  bytes: number
  /** The part of `bytes` that compression saves. Absent until a block is compressed. */
  savedBytes?: number
}

export interface RowChange {
  key: BlockKey
  before: Row | undefined
  after: Row | undefined
  /** A deletion marker written to the active segment, if any. */
  deletion?: unknown
}

/** Live bytes that a block accounts for in its segment. */
export function blockWeight(key: BlockKey, size: number): number {
  return sectionHeadBytes(key.length / 2, size) + size
}

/** Reports the change in live bytes of each affected segment. */
export function weigh(change: RowChange, at: Position, add: (segment: number, weight: number) => void): void {
  const { key, before, after, deletion } = change
  if (before?.block !== after?.block) {
    if (before?.block) add(before.block.segment, -blockWeight(key, before.block.size))
    if (after?.block) add(after.block.segment, blockWeight(key, after.block.size))
  }
  const [old, current] = [before?.claims ?? NONE, after?.claims ?? NONE]
  if (old !== current) {
    for (const claim of without(old, current)) add(claim.segment, -claim.weight)
    for (const claim of without(current, old)) add(claim.segment, claim.weight)
  }
  if (deletion !== undefined) add(at.segment, DELETION_WEIGHT_BYTES)
}

/** Updates the bytes of blocks that have left their position, and of those that await collection. */
export function countGarbage(
  { key, before, after }: RowChange,
  segments: ReadonlyMap<number, { dead?: number; unclaimed?: number }>
): void {
  const from = before?.block && segments.get(before.block.segment)
  if (from && before?.block) {
    if (before.block !== after?.block) from.dead = (from.dead ?? 0) + before.block.size
    if (from.unclaimed && isUnclaimed(before.claims))
      from.unclaimed = Math.max(0, from.unclaimed - blockWeight(key, before.block.size))
  }
  if (after?.block === undefined || !isUnclaimed(after.claims)) return
  const to = segments.get(after.block.segment)
  if (to) to.unclaimed = (to.unclaimed ?? 0) + blockWeight(key, after.block.size)
}

const NONE: readonly RowClaim[] = []
/** Most blocks have a claim or two, for which a linear search beats a set. */
const SEARCHED_MAX = 8

function without(claims: readonly RowClaim[], others: readonly RowClaim[]): readonly RowClaim[] {
  if (others.length <= SEARCHED_MAX) return claims.filter((claim) => !others.includes(claim))
  const known = new Set(others)
  return claims.filter((claim) => !known.has(claim))
}

export function count({ before, after }: RowChange, totals: Totals): void {
  totals.blocks += (after?.block ? 1 : 0) - (before?.block ? 1 : 0)
  const [old, current] = [before?.block ?? NO_BLOCK, after?.block ?? NO_BLOCK]
  const bytes = logicalSize(current) - logicalSize(old)
  const saved = bytes - (current.size - old.size)
  totals.bytes += bytes
  if (saved !== 0) totals.savedBytes = (totals.savedBytes ?? 0) + saved
}

const NO_BLOCK: Pick<RowBlock, 'size'> = { size: 0 }
