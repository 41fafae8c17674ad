/**
 * What is known of one ref: its latest acknowledged record, later ones that may still be acknowledged, and
 * acknowledged ones that the latest did not follow (forks). Two entries merge into the same one in whatever
 * order.
 */

import type { PeerId } from '../../base/block.ts'
import { equalBytes, toHex, toUtf8 } from '../../base/bytes.ts'
import { bytes, type Decoded, list, struct } from '../../base/codec.ts'
import type { Crypto } from '../../base/crypto.ts'
import { isResolvedFork } from './forks.ts'
import { type RefReceipt, readVote, refReceiptBytes } from './receipt.ts'
import { compareRefs, isAcknowledged, REF_BYTES_MAX, type RefRecord, readRef } from './record.ts'

/** Unacknowledged records that are kept: one for each of several devices that update the ref at once. */
export const RIVALS_MAX = 6
/** Forks that are kept, as evidence and to be shown. */
const FORKS_MAX = 3
/** Receipts of one record: as many as two electorates of the largest size have. */
const RECEIPTS_MAX = 64
/** Bytes of an entry in a message. The rest of the message is for its other fields. */
export const ENTRY_BYTES_MAX = 56 * 1024

const recordsCodec = list(
  struct({ record: bytes(REF_BYTES_MAX), receipts: list(refReceiptBytes, RECEIPTS_MAX) }),
  1 + RIVALS_MAX + FORKS_MAX
)
/** An entry as it is sent and written: its records, each with its receipts. */
export const refEntryCodec = struct({ records: recordsCodec })
export type RefEntryBytes = Decoded<typeof refEntryCodec>

/** A record with the receipts that are known here. */
export interface KnownRef {
  readonly record: RefRecord
  readonly receipts: Map<PeerId, RefReceipt>
  /** Set once the record was found to be a fork, because the bounded history soon cannot show it any more. */
  forked?: boolean
}

export interface RefEntry {
  readonly id: string
  /** The latest acknowledged record. */
  best: KnownRef | undefined
  /** Later records that are not acknowledged, as far as is known. Sorted by rank and then by hash. */
  rivals: KnownRef[]
  /** Acknowledged records that `best` does not build on. */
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
 * Reads what a peer or a disk has of a ref. Known bytes are not verified again. Receipts of others than the
 * voters are left out: anybody can sign some, and they would take the place of those that count.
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
    const same = before.get(toHex(crypto.sha256(raw)))
    const record = same?.record ?? readRef(raw, network, crypto)
    const receipts = new Map<PeerId, RefReceipt>()
    for (const bytes of votes) {
      const seen = same && [...same.receipts.values()].find((one) => equalBytes(one.bytes, bytes))
      const vote = seen ?? readVote(bytes, network, crypto)
      const isAsked = record.voters.some((group) => group.includes(vote.voter))
      if (isAsked && vote.hash === record.hash) receipts.set(vote.voter, vote)
    }
    return { record, receipts }
  })
}

/** The entry as bytes that fit a message. What matters least is left out first. */
export function writeEntry(entry: RefEntry, room = ENTRY_BYTES_MAX): RefEntryBytes {
  const records: RefEntryBytes['records'] = []
  let size = 0
  for (const { record, receipts } of recordsOf(entry)) {
    const votes = [...receipts.values()].map((vote) => vote.bytes).slice(0, RECEIPTS_MAX)
    size += record.bytes.length + votes.reduce((sum, vote) => sum + vote.length + 2, 8)
    if (size > room) break
    records.push({ record: record.bytes, receipts: votes })
  }
  return { records }
}

/**
 * Merges what another member knows. Returns whether anything changed.
 * @param spared the record that this member voted for, which is kept however many rivals there are
 */
export function mergeEntry(entry: RefEntry, more: readonly KnownRef[], spared?: string): boolean {
  const before = entryText(entry)
  const byHash = new Map(recordsOf(entry).map((one) => [one.record.hash, one]))
  for (const { record, receipts, forked } of more) {
    if (record.id !== entry.id) continue
    const known = byHash.get(record.hash)
    if (known === undefined) byHash.set(record.hash, { record, receipts: new Map(receipts) })
    else for (const [voter, vote] of receipts) if (!known.receipts.has(voter)) known.receipts.set(voter, vote)
    if (forked === true) (byHash.get(record.hash) as KnownRef).forked = true
  }
  arrange(entry, [...byHash.values()], spared)
  return entryText(entry) !== before
}

/**
 * If there are too many rivals, those stay that most voters voted for last. A voter only accepts a record
 * that settles its last vote, and by that its earlier ones. Of equal rivals the highest stay.
 */
function arrange(entry: RefEntry, all: readonly KnownRef[], spared: string | undefined): void {
  const ranked = [...all].sort((a, b) => compareRefs(b.record, a.record) || byHash(a, b))
  const acknowledged = ranked.filter(knownAcknowledged)
  const best = acknowledged[0]
  entry.best = best
  const open = ranked.filter(
    (one) => !knownAcknowledged(one) && (best === undefined || compareRefs(one.record, best.record) > 0)
  )
  const lastVotes = new Map<PeerId, string>()
  for (const { record, receipts } of open.toReversed())
    for (const voter of receipts.keys()) lastVotes.set(voter, record.hash)
  const support = ({ record: { hash } }: KnownRef): number =>
    [...lastVotes.values()].filter((one) => one === hash).length + (hash === spared ? Number.MAX_VALUE : 0)
  // `open` has the highest first, and the sort is stable
  entry.rivals = [...open].sort((a, b) => support(b) - support(a)).slice(0, RIVALS_MAX)
  entry.rivals.sort((a, b) => compareRefs(a.record, b.record) || byHash(a, b))
  entry.forks = acknowledged.filter((one) => best !== undefined && isFork(one, best)).slice(0, FORKS_MAX)
  for (const one of acknowledged) {
    if (entry.forks.includes(one)) one.forked = true
    else if (one.forked === true) one.forked = false
  }
}

/**
 * Whether an acknowledged record is a fork: it has the rank of `best`; or voters that a recovery replaced
 * acknowledged it later than that recovery; or the history of `best` has another root in its place. The
 * history does not name records that a rival had already settled: they share one sequence.
 */
function isFork({ record, forked = false }: KnownRef, { record: best }: KnownRef): boolean {
  if (record.hash === best.hash || isResolvedFork(best, record)) return false
  if (record.sequence >= (record.epoch === best.epoch ? best.sequence : best.since)) return true
  const line = best.history.filter(({ sequence }) => sequence === record.sequence)
  const later = best.history.map(({ sequence }) => sequence).filter((one) => one > record.sequence)
  const isWhole = new Set(later).size === later.length
  if (line.some(({ root }) => root?.join() === record.root?.join())) return false
  return forked || (isWhole && line.length > 0)
}

function byHash(a: KnownRef, b: KnownRef): number {
  return a.record.hash < b.record.hash ? -1 : a.record.hash > b.record.hash ? 1 : 0
}

/** 8 bytes as hex that are the same for the same records and receipts. */
export function entryDigest(entry: RefEntry, sha256: Crypto['sha256']): string {
  return toHex(sha256(toUtf8(entryText(entry))).subarray(0, 8))
}

/** The same for the same records and receipts. */
function entryText(entry: RefEntry): string {
  const lines = recordsOf(entry).map(
    ({ record, receipts }) => `${record.hash} ${[...receipts.keys()].sort()}`
  )
  return lines.sort().join('\n')
}

/** Marks the forks in a whole entry as `writeEntry` orders it: each acknowledged record after the first. */
export function markForks(records: readonly KnownRef[]): KnownRef[] {
  const [best] = records
  if (best === undefined || !knownAcknowledged(best)) return [...records]
  const isBehind = (one: KnownRef) => one !== best && compareRefs(one.record, best.record) <= 0
  return records.map((one) => (isBehind(one) && knownAcknowledged(one) ? { ...one, forked: true } : one))
}
