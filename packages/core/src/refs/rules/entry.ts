/**
 * A node's knowledge of one ref: the latest committed record, later uncommitted proposals (rivals), and
 * committed records that the latest does not descend from (forks). Entries merge in any order.
 */

import type { PeerId } from '../../base/block.ts'
import { equalBytes, toHex, toUtf8 } from '../../base/bytes.ts'
import { bytes, type Decoded, list, struct } from '../../base/codec.ts'
import type { Crypto } from '../../base/crypto.ts'
import { isOtherPin, isResolvedFork, isSupersededFork, precedesResolvedFork } from './forks.ts'
import { recordType } from './meaning.ts'
import { hasDivergedPut } from './pin-puts.ts'
import { type RefReceipt, readVote, refReceiptBytes } from './receipt.ts'
import { compareRefs, isAcknowledged, REF_BYTES_MAX, type RefRecord, readRef } from './record.ts'
import { hasDiverged } from './recoveries.ts'
import { isAbandonedState } from './set-back.ts'

/** Rivals kept per ref: one for each of several concurrent writers. */
export const RIVALS_MAX = 6
/** Records of an entry in a message or on disk. Every Cairn version decodes this many. */
const RECORDS_MAX = 10
/** Forks kept per ref. They share the encoding with the rivals, which last only moments. */
const FORKS_MAX = RECORDS_MAX - 1
/** Maximum receipts per record: enough for two electorates of the largest size. */
const RECEIPTS_MAX = 64
/** Bytes of an entry in a message. The rest of the message is for its other fields. */
export const ENTRY_BYTES_MAX = 56 * 1024

const recordsCodec = list(
  struct({ record: bytes(REF_BYTES_MAX), receipts: list(refReceiptBytes, RECEIPTS_MAX) }),
  RECORDS_MAX
)
/** Wire and disk encoding of an entry: its records, each with its receipts. */
export const refEntryCodec = struct({ records: recordsCodec })
export type RefEntryBytes = Decoded<typeof refEntryCodec>

/** A record with the receipts that are known here. */
export interface KnownRef {
  readonly record: RefRecord
  readonly receipts: Map<PeerId, RefReceipt>
  /** Set once the record was found to be a fork, because the bounded history soon cannot show it any more. */
  forked?: boolean
  /** Set once this node has had the record confirmed (`confirmation.ts`). Not stored. */
  confirmed?: boolean
}

export interface RefEntry {
  readonly id: string
  /** The latest committed record. */
  best: KnownRef | undefined
  /** Later records that are not known to be committed. Sorted by rank, then by hash. */
  rivals: KnownRef[]
  /** Committed records that `best` does not descend from. */
  forks: KnownRef[]
}

export function emptyEntry(id: string): RefEntry {
  return { id, best: undefined, rivals: [], forks: [] }
}

export function recordsOf({ best, rivals, forks }: RefEntry): KnownRef[] {
  return [...(best === undefined ? [] : [best]), ...rivals, ...forks]
}

export function knownAcknowledged({ record, receipts }: KnownRef): boolean {
  return isAcknowledged(record, receipts)
}

/**
 * Verifies an entry from a peer or the disk, skipping known bytes. Receipts of non-voters are dropped:
 * anybody can sign those, and they would displace the ones that count.
 * @throws CairnError BAD_MESSAGE, WRONG_NETWORK
 */
export function readEntry(
  from: RefEntryBytes,
  network: string,
  crypto: Pick<Crypto, 'sha256' | 'verify'>,
  known?: RefEntry
): KnownRef[] {
  const before = new Map((known === undefined ? [] : recordsOf(known)).map((one) => [one.record.hash, one]))
  return from.records.map(({ record: raw, receipts: votes }) => {
    const existing = before.get(toHex(crypto.sha256(raw)))
    const record = existing?.record ?? readRef(raw, network, crypto)
    const receipts = new Map<PeerId, RefReceipt>()
    for (const bytes of votes) {
      const seen = existing && [...existing.receipts.values()].find((one) => equalBytes(one.bytes, bytes))
      const vote = seen ?? readVote(bytes, network, crypto)
      const isVoter = record.voters.some((group) => group.includes(vote.voter))
      if (isVoter && vote.hash === record.hash) receipts.set(vote.voter, vote)
    }
    return { record, receipts }
  })
}

/** Encodes an entry to fit a message. Forks are left out first, then rivals. */
export function writeEntry(entry: RefEntry, bytesMax = ENTRY_BYTES_MAX): RefEntryBytes {
  const records: RefEntryBytes['records'] = []
  let size = 0
  for (const { record, receipts } of recordsOf(entry).slice(0, RECORDS_MAX)) {
    const votes = [...receipts.values()].map((vote) => vote.bytes).slice(0, RECEIPTS_MAX)
    size += record.bytes.length + votes.reduce((sum, vote) => sum + vote.length + 2, 8)
    if (size > bytesMax) break
    records.push({ record: record.bytes, receipts: votes })
  }
  return { records }
}

/**
 * Merges records and receipts into an entry. Returns whether anything changed.
 * @param ownVote the record that this node voted for, which is kept however many rivals there are
 */
export function mergeEntry(entry: RefEntry, incoming: readonly KnownRef[], ownVote?: string): boolean {
  const before = entryText(entry)
  const byHash = new Map(recordsOf(entry).map((one) => [one.record.hash, one]))
  for (const { record, receipts, forked } of incoming) {
    if (record.id !== entry.id) continue
    const known = byHash.get(record.hash)
    if (known === undefined) byHash.set(record.hash, { record, receipts: new Map(receipts) })
    else for (const [voter, vote] of receipts) if (!known.receipts.has(voter)) known.receipts.set(voter, vote)
    if (forked === true) (byHash.get(record.hash) as KnownRef).forked = true
  }
  classifyRecords(entry, [...byHash.values()], ownVote)
  return entryText(entry) !== before
}

/**
 * Sorts records into best, rivals and forks. Of too many rivals, those with the most latest votes stay,
 * because a voter only accepts a settlement that covers its last vote. Ties go to the higher rank.
 */
function classifyRecords(entry: RefEntry, all: readonly KnownRef[], ownVote: string | undefined): void {
  const ranked = [...all].sort((a, b) => compareRefs(b.record, a.record) || byHash(a, b))
  const acknowledged = ranked.filter(knownAcknowledged)
  const best = acknowledged[0]
  entry.best = best
  const uncommitted = ranked.filter(
    (one) => !knownAcknowledged(one) && (best === undefined || compareRefs(one.record, best.record) > 0)
  )
  const lastVotes = new Map<PeerId, string>()
  for (const { record, receipts } of uncommitted.toReversed())
    for (const voter of receipts.keys()) lastVotes.set(voter, record.hash)
  const support = ({ record: { hash } }: KnownRef): number =>
    [...lastVotes.values()].filter((one) => one === hash).length + (hash === ownVote ? Number.MAX_VALUE : 0)
  // Without a commit, every settlement also follows the first records, and is refused if one was evicted.
  const rivalsMax = best === undefined ? RECORDS_MAX : RIVALS_MAX
  // `uncommitted` is sorted by descending rank, and the sort is stable
  entry.rivals = [...uncommitted].sort((a, b) => support(b) - support(a)).slice(0, rivalsMax)
  entry.rivals.sort((a, b) => compareRefs(a.record, b.record) || byHash(a, b))
  entry.forks = latestForksFirst(acknowledged.filter((one) => best !== undefined && isFork(one, best))).slice(
    0,
    FORKS_MAX
  )
  for (const one of acknowledged) {
    if (entry.forks.includes(one)) one.forked = true
    else if (one.forked === true) one.forked = false
  }
}

/** The latest record of each side comes first, so that the earlier records of one side evict no other. */
function latestForksFirst(forks: KnownRef[]): KnownRef[] {
  if (forks.length < 2) return forks
  const records = forks.map(({ record }) => record)
  const superseded = forks.filter(({ record }) => isSupersededFork(record, records))
  return [...forks.filter((one) => !superseded.includes(one)), ...superseded]
}

/**
 * Whether a committed record is an unresolved fork: it has the rank of `best`; or an older epoch committed it
 * after the recovery point; or it follows another recovery; or the history of `best` has another root at its
 * sequence; or a recovery took its state for lost; or it is another pin, or has a put that `best` lacks; or
 * it was found to be one earlier. A history with settled rivals, which share a sequence, is incomplete and
 * proves nothing.
 */
function isFork({ record, forked = false }: KnownRef, { record: best }: KnownRef): boolean {
  if (record.hash === best.hash || isResolvedFork(best, record) || precedesResolvedFork(best, record))
    return false
  if (isAbandonedState(record, best) || isOtherPin(record, best)) return true
  if (record.sequence >= (record.epoch === best.epoch ? best.sequence : best.since)) return true
  const sameSequence = best.history.filter(({ sequence }) => sequence === record.sequence)
  if (sameSequence.length < 2 && recordType(best) === 'pin' && hasDivergedPut(record, best)) return true
  const later = best.history.map(({ sequence }) => sequence).filter((one) => one > record.sequence)
  const isComplete = new Set(later).size === later.length
  if (sameSequence.some(({ root }) => root?.join() === record.root?.join())) return false
  return forked || hasDiverged(record, best) || (isComplete && sameSequence.length > 0)
}

function byHash(a: KnownRef, b: KnownRef): number {
  return a.record.hash < b.record.hash ? -1 : a.record.hash > b.record.hash ? 1 : 0
}

/** Digest of an entry's records and receipts: 8 bytes as hex. */
export function entryDigest(entry: RefEntry, sha256: Crypto['sha256']): string {
  return toHex(sha256(toUtf8(entryText(entry))).subarray(0, 8))
}

/** Canonical text of an entry's records and receipts. */
function entryText(entry: RefEntry): string {
  const lines = recordsOf(entry).map(
    ({ record, receipts }) => `${record.hash} ${[...receipts.keys()].sort()}`
  )
  return lines.sort().join('\n')
}

/** Marks the forks in a whole entry as `writeEntry` orders it: each acknowledged record after the first. */
export function flagForks(records: readonly KnownRef[]): KnownRef[] {
  const [best] = records
  if (best === undefined || !knownAcknowledged(best)) return [...records]
  const isBehind = (one: KnownRef) => one !== best && compareRefs(one.record, best.record) <= 0
  return records.map((one) => (isBehind(one) && knownAcknowledged(one) ? { ...one, forked: true } : one))
}
