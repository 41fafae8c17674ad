/**
 * Rules of the sweep, which ends leaked claims: live claims on blocks that no record retains. It does not
 * depend on any node's memory of what it has claimed or must release.
 *
 * Invariant: a claim ends only on the evidence of its own name's final record, and with a tombstone that a
 * release for that record could have written. So the sweep cannot end the claim of a later update.
 */
import type { BlockKey } from '../base/block.ts'
import type { Change } from '../claims/claim.ts'
import type { TreeClaims } from '../refs/rules/claims.ts'
import { collectionHorizon } from '../refs/rules/horizon.ts'
import { adoptedUploads, UPLOAD_TOMBSTONE_SEQUENCE } from '../refs/rules/pin-claims.ts'
import { MARK_COST_FACTOR } from './mark.ts'
import type { Retention } from './retention.ts'

/** Leaked claims that one sweep hands over, at about 100 bytes each. The next day's takes the others. */
export const LEAKS_MAX = 131_072
/** A sweep that has found something is repeated after this part of the weekly interval: a day. */
const REPEATS_PER_INTERVAL = 7

/** The claims of one claimant. Their sequence is the highest among them. */
export type LeakedClaim = Pick<Change, 'kind' | 'owner' | 'id' | 'sequence'>

export interface Leak {
  /** The id of the name or pin to which the claims belong. */
  readonly ref: string
  readonly claim: LeakedClaim
  readonly keys: readonly BlockKey[]
}

/** What a node remembers of its last sweep. */
export interface SweepHistory {
  /** When the next one is due, ms since 1970. */
  readonly dueMs: number
  /** The claimants with claims on unreached blocks, each with the highest sequence among those. */
  readonly suspects: ReadonlyMap<string, number>
}

/**
 * Whether the sweep may end this claim on a block that the name does not retain. A fork's blocks are known
 * only in part, and a recovery finds the remains of a damaged bucket by their claims.
 */
export function isReleasable(claim: LeakedClaim, { record, forks, damage }: Retention): boolean {
  if (forks.length > 0 || damage === 'unaccepted') return false
  if (claim.kind === 'ref') return claim.id === record.id && claim.sequence <= collectionHorizon(record)
  const { uploads, past } = adoptedUploads(record, claim.owner)
  return uploads.includes(claim.id) ? record.root === undefined : past.includes(claim.id)
}

/**
 * Whether the last sweep has already suspected such a claim. It is then at least a day old, so the ordinary
 * release has had its time.
 */
export function wasSuspected(
  { suspects }: SweepHistory,
  { claimant, sequence }: { claimant: string; sequence: number }
): boolean {
  return sequence <= (suspects.get(claimant) ?? -1)
}

/** The tombstones for a releasable leak. The collector leaves out the blocks of `except`. */
export function leakTombstones({ claim, keys }: Leak, { record, trees }: Retention): TreeClaims {
  const common = { id: claim.id, live: false, replicas: record.replicas, roots: [], blocks: keys }
  if (claim.kind !== 'ref')
    return { ...common, kind: 'upload', sequence: UPLOAD_TOMBSTONE_SEQUENCE, except: [] }
  const except = trees.map(({ root }) => root)
  return { ...common, kind: 'ref', sequence: collectionHorizon(record), except }
}

/** A clock that has been set back must not postpone the sweep. */
export function isSweepDue({ dueMs }: SweepHistory, nowMs: number, intervalMs: number): boolean {
  return nowMs >= dueMs || dueMs - nowMs > intervalMs
}

/**
 * The time until the next sweep. Like marks, sweeps take at most 2 % of a core.
 * @param isClean the sweep has seen everything, and suspects nothing
 */
export function sweepDelayMs(intervalMs: number, last: { durationMs: number; isClean: boolean }): number {
  if (last.isClean) return intervalMs
  return Math.min(intervalMs, Math.max(intervalMs / REPEATS_PER_INTERVAL, MARK_COST_FACTOR * last.durationMs))
}
