/**
 * Rules of the consistency check: compares the names that reach a block with the claims on it. Every block
 * that a name retains needs a live claim of that name, and every live claim needs a name that retains its
 * block, unless a write or a collection is still in progress.
 */
import type { PeerId } from '../base/block.ts'
import type { Crypto } from '../base/crypto.ts'
import { claimantOf, isRefClaim, type Register } from '../claims/claim.ts'
import { claimGroupOf } from '../refs/rules/claim-groups.ts'
import { collectionHorizon } from '../refs/rules/horizon.ts'
import { adoptedUploads } from '../refs/rules/pin-claims.ts'
import { type RefRecord, refId } from '../refs/rules/record.ts'

/** The tree in which a name reaches a block: its current root, an earlier root, or the root of a fork. */
export const REACHES = ['current', 'earlier', 'fork'] as const
export type Reach = (typeof REACHES)[number]

export interface NameClaimants {
  /** A live claim of any of these protects a block for the name. */
  readonly protecting: readonly string[]
  /** Also those that protected it earlier. */
  readonly all: readonly string[]
  /** The collection horizon. A claim above it may belong to a later update. */
  readonly sequence: number
}

export interface CheckedBlock<N> {
  /** Whether any node has a replica. */
  readonly held: boolean
  /** The claims of all nodes, merged. */
  readonly claims: readonly Register[]
  readonly reachedBy: ReadonlyMap<N, Reach>
}

export type BlockFinding<N> =
  /** `tombstone` is the name's own: a later record may have released the block. */
  | { type: 'missing' | 'unclaimed'; name: N; tombstone: Register | undefined }
  /** `uncommitted`: the claim is for an update that may still commit, so it must not be ended. */
  | { type: 'leaked' | 'uncommitted'; name: N | undefined; claim: Register }

export function claimantsOfName(record: RefRecord, owner: PeerId, sha256: Crypto['sha256']): NameClaimants {
  const { uploads, past, hasOwnClaims } = adoptedUploads(record, owner)
  const own = claimantOf({ kind: 'ref', owner, id: record.id }, sha256)
  const ofUploads = (ids: readonly string[]) =>
    ids.map((id) => claimantOf({ kind: 'upload', owner, id }, sha256))
  // The claims of a claim group protect its members, but belong to the group's own name.
  const ofGroups = uploads
    .flatMap((id) => claimGroupOf(id) ?? [])
    .map((name) => claimantOf({ kind: 'ref', owner, id: refId({ owner, name }, sha256) }, sha256))
  return {
    protecting: [...(hasOwnClaims ? [own] : []), ...ofUploads(uploads), ...ofGroups],
    all: [own, ...ofUploads([...uploads, ...past])],
    sequence: collectionHorizon(record)
  }
}

/** @param namesOf the names that a claimant belongs to */
export function checkBlock<N extends NameClaimants>(
  { held, claims, reachedBy }: CheckedBlock<N>,
  namesOf: (claimant: string) => readonly N[]
): BlockFinding<N>[] {
  const findings: BlockFinding<N>[] = []
  const byClaimant = new Map(claims.map((claim) => [claim.claimant, claim]))
  for (const [name, reach] of reachedBy) {
    if (reach === 'fork') continue // its blocks are claimed late, and only as far as they still exist
    const own = name.protecting.flatMap((claimant) => byClaimant.get(claimant) ?? [])
    if (held && own.some(({ live }) => live)) continue
    const tombstone = own.find(({ live }) => !live)
    // Raising `keep` retains earlier roots again, but not the blocks that were collected meanwhile.
    if (reach === 'earlier' && !held && tombstone !== undefined) continue
    findings.push({ type: held ? 'unclaimed' : 'missing', name, tombstone })
  }
  for (const claim of claims.filter(({ live }) => live)) {
    const names = namesOf(claim.claimant)
    if (names.some((name) => reachedBy.has(name))) continue
    const [name] = names
    const isAhead = isRefClaim(claim) && (name === undefined || claim.sequence > name.sequence)
    findings.push({ type: isAhead ? 'uncommitted' : 'leaked', name, claim })
  }
  return findings
}
