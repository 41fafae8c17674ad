/**
 * Rules of the sweep, which ends leaked claims: live claims on blocks that no record retains. It does not
 * depend on any node's memory of what it has claimed or must release.
 *
 * Invariant: without the user's request, a claim ends only on the evidence of its own name's final record,
 * and with a tombstone that a release for that record could have written. So the sweep cannot end the claim
 * of a later update.
 */
import type { BlockKey } from '../base/block.ts'
import { type Change, isMirrorClaim, type Register } from '../claims/claim.ts'
import { isPooledClaim } from '../claims/pool.ts'
import type { TreeClaims } from '../refs/rules/claims.ts'
import { collectionHorizon } from '../refs/rules/horizon.ts'
import { adoptedUploads, UPLOAD_TOMBSTONE_SEQUENCE } from '../refs/rules/pin-claims.ts'
import { claimSequence } from '../refs/rules/retention.ts'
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

/** Mirrors end their own claims, and the review of `pool-review.ts` ends the pooled ones. */
export function isLeakable(claim: Register): boolean {
  return claim.live && !isMirrorClaim(claim) && !isPooledClaim(claim)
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
 * `unreleased`: the name's record has dropped the block. `abandoned`: the claim is for the next record, which
 * was never committed. `orphaned`: no record accounts for the claim. The record may still exist, on a
 * forgotten node or in a snapshot, so only `fsck --repair` ends such a claim.
 */
export type LeakKind = 'unreleased' | 'abandoned' | 'orphaned'

/**
 * The kind of leak that a claim on an unretained block is, provided that no write is using it. Undefined if
 * the claim must stay.
 * @param name undefined if no node has a record for the claim
 */
export function leakKindOf(claim: LeakedClaim, name: Retention | undefined): LeakKind | undefined {
  if (name === undefined) return 'orphaned'
  if (isReleasable(claim, name)) return 'unreleased'
  const { record, forks, damage } = name
  if (forks.length > 0 || damage === 'unaccepted') return undefined
  // The pin relies on this upload, whose tombstones no collector checks against the pin's tree.
  if (claim.kind !== 'ref') return 'orphaned'
  if (claim.id !== record.id) return undefined
  if (claim.sequence > claimSequence(record) + 1) return record.root === undefined ? 'orphaned' : undefined
  // It takes an empty commit, which only the owner can sign, and which would renew a lifetime.
  return claim.owner === record.owner && record.lifetimeMs === 0 ? 'abandoned' : undefined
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
export function isSweepDue(
  { dueMs }: Pick<SweepHistory, 'dueMs'>,
  nowMs: number,
  intervalMs: number
): boolean {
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
