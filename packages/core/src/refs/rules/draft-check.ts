/**
 * Validation of a node's draft before the key's owner signs it. The record must follow its stated
 * predecessors, have the voters that they named, change only what was requested, and name voters that
 * placement would give. A dishonest node can delay an update, but cannot take the ref over.
 */

import type { PeerId } from '../../base/block.ts'
import { equalBytes } from '../../base/bytes.ts'
import { DATA_LIMITS as LIMITS } from '../../base/limits.ts'
import { holders } from '../../placement/placement.ts'
import type { PlacementMember } from '../../placement/rendezvous.ts'
import { hasValidAncestry, newBallot } from './ballot.ts'
import { guardRefUpdate } from './bucket-guard.ts'
import { draftRef, type RefWant } from './draft.ts'
import { emptyEntry, type KnownRef, mergeEntry } from './entry.ts'
import {
  ELECTORATE_MAX,
  ELECTORATE_MIN,
  majorityOf,
  type RefBody,
  refId,
  refSigned,
  refSlot
} from './record.ts'

/**
 * The reason not to sign a draft, or undefined. `chain` must be verified already. Drafts the record again
 * from `want`, which determines all fields but the electorate and a first record's N.
 */
export function draftProblem(
  body: RefBody,
  { want, chain, network, sha256 }: DraftEvidence
): string | undefined {
  if (body.owner !== want.owner || body.name !== want.name || body.network !== network) return 'another ref'
  if (chain.some(({ record }) => record.owner !== want.owner || record.name !== want.name))
    return 'the history of another ref'
  const recovers = body.epoch > 0 && body.since === body.sequence
  if (recovers && want.recover !== true) return 'a recovery that was not asked for'
  if (body.predecessors.length === 0 && (body.sequence !== 1 || body.epoch !== 0))
    return 'it has no predecessor'
  const record = { ...body, id: '', hash: '', bytes: new Uint8Array() }
  if (!hasValidAncestry(newBallot(), emptyEntry(''), { record, chain })) return 'unauthorized voters'
  const entry = emptyEntry(refId(want, sha256))
  mergeEntry(entry, chain)
  const { replicas, electorate } = body
  const draft = draftRef(entry, want, { network, replicas, electorate: () => electorate })
  if (draft.type !== 'draft') return `a new record, but the expected result is: ${draft.type}`
  // The node has checked the rules of a guarded bucket, and says so in the metadata.
  return firstDifference(body, guardRefUpdate(draft.chain.at(-1)?.record, draft.body, true))
}

interface DraftEvidence {
  want: RefWant
  chain: readonly KnownRef[]
  network: string
  sha256: Sha256
}

function firstDifference(body: RefBody, expected: RefBody): string | undefined {
  const isExpected = (other: RefBody): boolean => equalBytes(refSigned(other), refSigned(expected))
  if (isExpected(body)) return undefined
  const fields = Object.keys(expected) as (keyof RefBody)[]
  return `another ${fields.find((field) => !isExpected({ ...expected, [field]: body[field] }))}`
}

/**
 * Whether the electorate matches placement in another node's view. Membership may change between the two
 * views, so only a majority must be among the first nodes of the slot.
 */
export function hasExpectedVoters(
  body: RefBody,
  members: readonly PlacementMember[],
  sha256: Sha256
): boolean {
  const { electorate, replicas } = body
  const voterCount = Math.min(ELECTORATE_MAX, Math.max(ELECTORATE_MIN, replicas))
  if (electorate.length < Math.min(voterCount, members.length)) return false
  const candidates = new Set<PeerId>(
    holders(refSlot(refId(body, sha256)), members, voterCount + LIMITS.standIns)
  )
  return electorate.filter((peer) => candidates.has(peer)).length >= majorityOf(electorate)
}

type Sha256 = Parameters<typeof refId>[1]
