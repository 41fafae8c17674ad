/**
 * Voting rules. A voter votes once per (epoch, sequence), and only for a record that follows a committed one
 * or that settles everything this voter may have helped to commit. So at most one record per rank is
 * committed, and every later one descends from it.
 */
import type { PeerId } from '../../base/block.ts'
import { type Decoded, hex, list, optional, struct, text, u8, varint } from '../../base/codec.ts'
import { SHA256_BYTES } from '../../base/crypto.ts'
import { skipsGuard } from './bucket-guard.ts'
import { type KnownRef, knownAcknowledged, type RefEntry, recordsOf, refEntryCodec } from './entry.ts'
import { supersedes } from './finality.ts'
import { compareRefs, majorityOf, type RefRecord, votersAfter } from './record.ts'

/** Bytes of the random id of one start. A restored disk must not repeat one. */
export const START_BYTES = 8

/** Limit on the boot counters in the stored state of a ref. They are read and dropped. */
const BOOTS_MAX = 64

/** The floor of a voter that has lost state, until it has copied the name from enough of the other voters. */
export const LOST_FLOOR = Number.MAX_SAFE_INTEGER

/** A voter's durable state for one ref. */
export interface Ballot {
  /** Its highest vote. */
  vote: { epoch: number; sequence: number; hash: string } | undefined
  /** It does not vote below this sequence, because it may have done so before its disk was restored. */
  floor: number
}

/** The entry and the ballot of one ref, as they are on disk. */
export const refStateCodec = struct({
  version: u8,
  entry: refEntryCodec,
  vote: optional(struct({ epoch: varint, sequence: varint, hash: hex(SHA256_BYTES) })),
  floor: varint,
  boots: list(struct({ peer: text(64), boot: varint }), BOOTS_MAX)
})
export const REF_STATE_VERSION = 1
export type RefState = Decoded<typeof refStateCodec>

export function newBallot(): Ballot {
  return { vote: undefined, floor: 0 }
}

/** Reason for a refusal. `unproven` is temporary; with the others, the voter knows conflicting records. */
export type Refusal = 'not-a-voter' | 'stale' | 'rival' | 'bad-ancestry' | 'unproven'
export type VoteDecision = { type: 'vote' } | { type: 'again' } | { type: 'refuse'; why: Refusal }

const refuse = (why: Refusal): VoteDecision => ({ type: 'refuse', why })

/** A proposed record, with its predecessors and their receipts. */
export interface Proposal {
  record: RefRecord
  chain: readonly KnownRef[]
}

export function decideVote(ballot: Ballot, entry: RefEntry, proposal: Proposal, self: PeerId): VoteDecision {
  const { record } = proposal
  if (!record.voters.some((group) => group.includes(self))) return refuse('not-a-voter')
  if (supersedesBest(entry, proposal)) return refuse('stale')
  const { vote } = ballot
  if (vote?.hash === record.hash) return { type: 'again' }
  if (vote !== undefined) {
    const order = compareRefs(record, vote)
    if (order === 0) return refuse('rival')
    if (order < 0) return refuse('stale')
  }
  const best = entry.best?.record
  if (best !== undefined && best.hash !== record.hash && compareRefs(record, best) <= 0)
    return refuse('stale')
  if (!hasValidAncestry(ballot, entry, proposal)) return refuse('bad-ancestry')
  if (skipsGuard(best, record)) return refuse('bad-ancestry')
  if (record.sequence < ballot.floor && !isSafeToJoin(entry, record, self)) return refuse('unproven')
  return { type: 'vote' }
}

/** Whether a settlement would supersede a record that has been committed meanwhile. */
function supersedesBest({ best, rivals }: RefEntry, { record, chain }: Proposal): boolean {
  return best !== undefined && supersedes(record, best.record, [...rivals, ...chain])
}

/** Whether so many others voted for the record that no other of its rank can get a majority. */
function isSafeToJoin(entry: RefEntry, record: RefRecord, self: PeerId): boolean {
  const receipts = recordsOf(entry).find((one) => one.record.hash === record.hash)?.receipts
  if (receipts === undefined) return false
  return record.voters.every((group) => {
    if (!group.includes(self)) return true
    const others = group.filter((peer) => peer !== self && receipts.has(peer)).length
    return others >= group.length - majorityOf(group) + 1
  })
}

/** Whether a record begins an epoch. Its voters accept it whatever came before. */
export function isRecovery({ epoch, sequence, since }: RefRecord): boolean {
  return epoch > 0 && sequence === since
}

/** Whether a record follows a committed one, or settles all that this voter may have helped to commit. */
export function hasValidAncestry(ballot: Ballot, entry: RefEntry, { record, chain }: Proposal): boolean {
  const isFirst = record.predecessors.length === 0
  if (isFirst || isRecovery(record)) return sameGroups(record.voters, [record.electorate])
  const known = new Map([...recordsOf(entry), ...chain].map((one) => [one.record.hash, one]))
  const predecessors = record.predecessors.map((hash) => known.get(hash))
  if (!predecessors.every((one) => one !== undefined)) return false
  const before = predecessors.map((one) => (one as KnownRef).record)
  const maxSequence = Math.max(...before.map(({ sequence }) => sequence))
  if (record.sequence !== maxSequence + 1 || before.some(({ epoch }) => epoch !== record.epoch)) return false
  if (before.some(({ since }) => since !== record.since)) return false
  if (!sameGroups(record.voters, votersAfter(before))) return false
  if (predecessors.length === 1) return knownAcknowledged(predecessors[0] as KnownRef)
  return coversLastVote(ballot, known, record)
}

/** Whether this voter's last vote is an ancestor of the record, or is no later than a committed ancestor. */
function coversLastVote({ vote }: Ballot, known: ReadonlyMap<string, KnownRef>, record: RefRecord): boolean {
  if (vote === undefined) return true
  const seen = new Set<string>()
  const pending = [...record.predecessors]
  for (let hash = pending.pop(); hash !== undefined; hash = pending.pop()) {
    if (hash === vote.hash) return true
    const one = known.get(hash)
    if (one === undefined || seen.has(hash)) continue
    seen.add(hash)
    if (knownAcknowledged(one) && compareRefs(vote, one.record) <= 0) return true
    pending.push(...one.record.predecessors)
  }
  return false
}

function sameGroups(a: readonly (readonly PeerId[])[], b: readonly (readonly PeerId[])[]): boolean {
  const canonical = (groups: readonly (readonly PeerId[])[]) =>
    [...new Set(groups.map((group) => [...group].sort().join(' ')))].sort().join('\n')
  return canonical(a) === canonical(b)
}
