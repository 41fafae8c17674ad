/**
 * Rules of the check for missing and unclaimed blocks: every block that a name retains needs a replica, and a
 * live claim of that name. `leaks.ts` has the rules for the other direction.
 */
import type { PeerId } from '../base/block.ts'
import type { Crypto } from '../base/crypto.ts'
import { claimantOf, type Register } from '../claims/claim.ts'
import { poolClaimant } from '../claims/pool.ts'
import { claimGroupOf } from '../refs/rules/claim-groups.ts'
import { collectionHorizon } from '../refs/rules/horizon.ts'
import { adoptedUploads } from '../refs/rules/pin-claims.ts'
import { type RefRecord, refId } from '../refs/rules/record.ts'
import { mayRelyOnPool } from './pool-review.ts'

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

export interface CheckedBlock {
  /** Whether any node has a replica. */
  readonly held: boolean
  /** The claims of all nodes, merged. */
  readonly claims: readonly Register[]
  readonly reach: Reach
}

export interface BlockFinding {
  readonly type: 'missing' | 'unclaimed'
  /** The name's own. A later record may have released the block. */
  readonly tombstone: Register | undefined
}

export function claimantsOfName(record: RefRecord, owner: PeerId, sha256: Crypto['sha256']): NameClaimants {
  const { uploads, past, hasOwnClaims } = adoptedUploads(record, owner)
  const own = claimantOf({ kind: 'ref', owner, id: record.id }, sha256)
  const ofUploads = (ids: readonly string[]) =>
    ids.map((id) => claimantOf({ kind: 'upload', owner, id }, sha256))
  // The claims of a claim group protect its members, but belong to the group's own name.
  const ofGroups = uploads
    .flatMap((id) => claimGroupOf(id) ?? [])
    .map((name) => claimantOf({ kind: 'ref', owner, id: refId({ owner, name }, sha256) }, sha256))
  const pool = mayRelyOnPool(record, owner)
    ? [poolClaimant({ owner, replicas: record.replicas }, sha256)]
    : []
  return {
    protecting: [...pool, ...(hasOwnClaims ? [own] : []), ...ofUploads(uploads), ...ofGroups],
    all: [own, ...ofUploads([...uploads, ...past])],
    sequence: collectionHorizon(record)
  }
}

/** Undefined if the block is in order. */
export function checkBlock(
  name: NameClaimants,
  { held, claims, reach }: CheckedBlock
): BlockFinding | undefined {
  if (reach === 'fork') return undefined // its blocks are claimed late, and only as far as they still exist
  const own = name.protecting.flatMap((claimant) => claims.find((one) => one.claimant === claimant) ?? [])
  if (held && own.some(({ live }) => live)) return undefined
  const tombstone = own.find(({ live }) => !live)
  // Raising `keep` retains earlier roots again, but not the blocks that were collected meanwhile.
  if (reach === 'earlier' && !held && tombstone !== undefined) return undefined
  return { type: held ? 'unclaimed' : 'missing', tombstone }
}
