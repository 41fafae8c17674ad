/**
 * Table of the refs that a node knows. Those that it stores (as a learner or voter) are on disk; those that
 * it only read for callers are cached. Placement and each ref's electorate decide which nodes store it.
 */

import type { PeerId } from '../base/block.ts'
import { toHex } from '../base/bytes.ts'
import { decode, encode } from '../base/codec.ts'
import type { Crypto } from '../base/crypto.ts'
import { CairnError } from '../base/errors.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { evictOldest } from '../base/lru.ts'
import {
  type Holders,
  isPeerOnline,
  onlineMembers,
  onlyCounted,
  reachableHolders
} from '../placement/holders.ts'
import { votersIn } from '../placement/seating.ts'
import { linkSiblings, nodesOfPerson, type Persons } from '../seats/persons.ts'
import { type Ballot, newBallot, REF_STATE_VERSION, refStateCodec } from './rules/ballot.ts'
import { isListedEntry, isRegistrar } from './rules/directory.ts'
import {
  emptyEntry,
  entryDigest,
  flagForks,
  type KnownRef,
  mergeEntry,
  type RefEntry,
  type RefEntryBytes,
  readEntry,
  recordsOf,
  writeEntry
} from './rules/entry.ts'
import type { RefReceipt } from './rules/receipt.ts'
import {
  claimedRefId,
  compareRefs,
  ELECTORATE_MAX,
  ELECTORATE_MIN,
  type RefRecord,
  refSlot
} from './rules/record.ts'
import { votersOf } from './rules/update.ts'

/** Refs that one node stores, at about 2 KiB of memory each. */
export const REFS_MAX = 100_000
const WARNING_PERCENT = 80
const COUNTED_REFS = 'names and pins, including removed ones'
export const TABLE_FULL_TEXT = `this node has reached its limit of ${REFS_MAX} ${COUNTED_REFS}`
const TABLE_FULL_HINT = 'store new data under existing names, or as objects of a bucket'
/** Cached refs that were read for callers and are not carried. */
const CACHED_REFS_MAX = 1_024

/** Recent record hashes mapped to ref ids. Each record is soon received again. */
const RECENT_MAX = 4_096

/** Changes that the table remembers: those of many seconds on a busy node. */
const CHANGES_MAX = 4_096

export interface LocalRef {
  readonly entry: RefEntry
  readonly ballot: Ballot
  /** Whether it is on this node's disk. */
  stored: boolean
  /** This node's signed vote, withheld until it is durable. */
  pendingVote?: RefReceipt | undefined
  /** Whether this is only the state from disk: no other node has been asked since the start. */
  isUnconfirmed?: boolean
  /** Cached until the entry or the membership changes. */
  digest?: string | undefined
  learners?: { view: number; peers: readonly PeerId[] } | undefined
}

export interface RefTable {
  readonly self: PeerId
  readonly network: string
  readonly crypto: Crypto
  /** The network's replication factor, which places refs that are not known yet. */
  readonly replicas: number
  /** The id of the ref that names the directory's registrars. Undefined if there can be no directory. */
  readonly directoryId?: string | undefined
  /** The nodes that are proven to be siblings. They store each other's refs. */
  readonly persons: Persons
  readonly stored: Map<string, LocalRef>
  readonly read: Map<string, LocalRef>
  /** Ref ids by the hashes of recent records. */
  readonly recent: Map<string, string>
  /** Incremented on each change of a carried ref. */
  version: number
  /** A ring buffer with the id that has changed in each recent version. */
  readonly changes: string[]
  /** The ids of all carried refs, sorted. Undefined after one was added or dropped. */
  order: readonly string[] | undefined
}

export function createRefTable(
  options: Pick<RefTable, 'self' | 'network' | 'crypto' | 'replicas' | 'directoryId'>
): RefTable {
  const none = { persons: new Map(), stored: new Map(), read: new Map(), recent: new Map() }
  return { ...options, ...none, version: 0, changes: [], order: undefined }
}

/** Loads a ref from disk. @throws CairnError BAD_MESSAGE if it is damaged */
export function loadRef(table: RefTable, bytes: Uint8Array, isVerified = false): void {
  const crypto = isVerified ? { ...table.crypto, verify: () => true } : table.crypto
  const local = readState(bytes, { network: table.network, crypto })
  table.stored.set(local.entry.id, local)
  recordChange(table, local.entry.id)
  table.order = undefined
}

function readState(bytes: Uint8Array, table: Pick<RefTable, 'network' | 'crypto'>): LocalRef {
  const state = decode(refStateCodec, bytes)
  const records = flagForks(readEntry(state.entry, table.network, table.crypto))
  const [first] = records
  if (state.version !== REF_STATE_VERSION || first === undefined) {
    throw new CairnError('BAD_MESSAGE', 'refused ref: its file holds no record')
  }
  const entry = emptyEntry(first.record.id)
  mergeEntry(entry, records, state.vote?.hash)
  const ballot = { vote: state.vote, floor: state.floor }
  return { entry, ballot, stored: true, isUnconfirmed: true }
}

/**
 * Merges two stored states of a ref. Either may be ahead in part; no vote or receipt is lost.
 * @throws CairnError BAD_MESSAGE if one is damaged
 */
export function joinStates(
  one: Uint8Array,
  other: Uint8Array,
  options: Pick<RefTable, 'network' | 'crypto'>
): Uint8Array {
  const local = readState(one, options)
  const { entry, ballot } = readState(other, options)
  const { vote, floor } = local.ballot
  const isLater = vote === undefined || (ballot.vote !== undefined && compareRefs(ballot.vote, vote) > 0)
  local.ballot.vote = isLater ? ballot.vote : vote
  // A vote for a recovery removes the floor.
  const epochs = (ballot.vote?.epoch ?? 0) - (vote?.epoch ?? 0)
  local.ballot.floor = Math.max(epochs > 0 ? 0 : floor, epochs < 0 ? 0 : ballot.floor)
  mergeEntry(local.entry, recordsOf(entry), local.ballot.vote?.hash)
  return stateBytes(local)
}

/** Whether a stored state is undamaged. */
export function checkRefState(bytes: Uint8Array, network: string, crypto: Crypto): boolean {
  try {
    loadRef(createRefTable({ self: '' as PeerId, network, crypto, replicas: 1 }), bytes)
    return true
  } catch (error) {
    if (CairnError.is(error)) return false
    throw error
  }
}

/** The records in a stored state. @throws CairnError BAD_MESSAGE if it is damaged */
export function recordsInState(
  bytes: Uint8Array,
  network: string,
  crypto: Pick<Crypto, 'sha256' | 'verify'>
): RefRecord[] {
  return readEntry(decode(refStateCodec, bytes).entry, network, crypto).map(({ record }) => record)
}

/** Encodes a ref's state for the disk, including the pending vote. */
export function stateBytes({ entry, ballot, pendingVote }: LocalRef): Uint8Array {
  const { vote, floor } = ballot
  return encode(refStateCodec, {
    version: REF_STATE_VERSION,
    entry: writeEntry(pendingVote === undefined ? entry : withVote(entry, pendingVote)),
    vote,
    floor,
    boots: []
  })
}

function withVote({ id, best, rivals, forks }: RefEntry, vote: RefReceipt): RefEntry {
  const add = ({ record, receipts }: KnownRef): KnownRef => {
    const isFor = record.hash === vote.hash && !receipts.has(vote.voter)
    return { record, receipts: isFor ? new Map([...receipts, [vote.voter, vote]]) : receipts }
  }
  return { id, best: best && add(best), rivals: rivals.map(add), forks: forks.map(add) }
}

/** Whether a rival may have been committed before this start, which only other nodes would know. */
export function mayBeBehind({ entry, isUnconfirmed = false }: LocalRef): boolean {
  return isUnconfirmed && entry.rivals.length > 0
}

export function knownRef({ stored, read }: RefTable, id: string): LocalRef | undefined {
  return stored.get(id) ?? read.get(id)
}

/**
 * Verifies a peer's entry, skipping the records that are already known.
 * @throws CairnError BAD_MESSAGE, WRONG_NETWORK
 */
export function verifyEntry(table: RefTable, received: RefEntryBytes): KnownRef[] {
  const { network, crypto } = table
  const [first] = received.records
  const id = first && idOf(table, first.record)
  return readEntry(received, network, crypto, id === undefined ? undefined : knownRef(table, id)?.entry)
}

function idOf({ recent, crypto: { sha256 } }: RefTable, record: Uint8Array): string {
  return recent.get(toHex(sha256(record))) ?? claimedRefId(record, sha256)
}

export function canStoreRef({ stored, directoryId }: RefTable, id: string): boolean {
  return stored.size < REFS_MAX || stored.has(id) || id === directoryId
}

/** @throws CairnError FULL if the ref would exceed the limit */
export function checkRefLimit(table: RefTable, id: string): void {
  if (!canStoreRef(table, id))
    throw new CairnError('FULL', `nothing was created: ${TABLE_FULL_TEXT}`, { hint: TABLE_FULL_HINT })
}

/** A warning from 80 % of the limit on. */
export function tableWarning({ stored }: RefTable): string | undefined {
  if (100 * stored.size < WARNING_PERCENT * REFS_MAX) return undefined
  return `this node has ${stored.size} of at most ${REFS_MAX} ${COUNTED_REFS}: ${TABLE_FULL_HINT}`
}

/**
 * Returns the ref, adding it to the table if necessary. `mustStore` stores it on disk. @throws CairnError
 * FULL
 */
export function ensureRef(table: RefTable, id: string, isStored: boolean): LocalRef {
  const mustStore = isStored || id === table.directoryId
  const known = knownRef(table, id)
  if (known !== undefined && (known.stored || !mustStore)) return known
  const local = known ?? { entry: emptyEntry(id), ballot: newBallot(), stored: mustStore }
  if (!mustStore) {
    table.read.set(id, local)
    evictOldest(table.read, CACHED_REFS_MAX)
    return local
  }
  checkRefLimit(table, id)
  table.read.delete(id)
  local.stored = true
  table.stored.set(id, local)
  recordChange(table, id)
  table.order = undefined
  return local
}

/** Stops carrying a ref after its handover. */
export function dropRef(table: RefTable, id: string): void {
  table.stored.delete(id)
  recordChange(table, id)
  table.order = undefined
}

function recordChange(table: RefTable, id: string): void {
  table.changes[table.version++ % CHANGES_MAX] = id
}

/**
 * The ids of the refs that were added, changed or dropped since a version. Undefined if that is too old, or
 * if the directory has changed, which decides who stores all others.
 */
export function changedSince(
  { version, changes, directoryId = '' }: RefTable,
  since: number
): readonly string[] | undefined {
  if (version - since > CHANGES_MAX) return undefined
  const ids = new Set<string>()
  for (let at = since; at < version; at++) ids.add(changes[at % CHANGES_MAX] as string)
  return ids.has(directoryId) ? undefined : [...ids]
}

export function storedIds(table: RefTable): readonly string[] {
  table.order ??= [...table.stored.keys()].sort()
  return table.order
}

/** Merges records into a ref's entry. Returns whether anything changed. */
export function applyRecords(table: RefTable, local: LocalRef, records: readonly KnownRef[]): boolean {
  const changed = mergeEntry(local.entry, records, local.ballot.vote?.hash)
  if (changed) local.digest = local.learners = undefined
  for (const { record } of records) {
    table.recent.set(record.hash, record.id)
    evictOldest(table.recent, RECENT_MAX)
  }
  if (changed && local.stored) recordChange(table, local.entry.id)
  return changed
}

export function digestOf(table: RefTable, local: LocalRef): string {
  local.digest ??= entryDigest(local.entry, table.crypto.sha256)
  return local.digest
}

/** A ref's replication factor as far as it is known, at least three. */
export function replicasOf(table: RefTable, entry: RefEntry | undefined): number {
  return Math.max(ELECTORATE_MIN, entry?.best?.record.replicas ?? table.replicas)
}

export function slotLearners(table: RefTable, holders: Holders, id: string): readonly PeerId[] {
  return reachableHolders(holders, refSlot(id), replicasOf(table, knownRef(table, id)?.entry))
}

export function onlineSlotLearners(table: RefTable, holders: Holders, id: string): readonly PeerId[] {
  return slotLearners(table, holders, id).filter((peer) => isPeerOnline(holders, peer))
}

/**
 * The nodes that must store the ref: the holders of its slot, its voters, and its owner if that is a node.
 * Without the ref, an isolated owner would take its next record for the first and commit it alone.
 */
export function learnersOf(table: RefTable, holders: Holders, id: string): readonly PeerId[] {
  const local = knownRef(table, id)
  if (local === undefined) return slotLearners(table, holders, id)
  if (local.learners?.view === holders.version) return local.learners.peers
  const { entry } = local
  const voters = recordsOf(entry).flatMap(({ record }) => [record.owner, ...record.electorate])
  const rivals = entry.rivals.flatMap(({ record }) => votersOf(record))
  const peers = [...new Set([...slotLearners(table, holders, id), ...voters, ...rivals])]
  local.learners = { view: holders.version, peers }
  return peers
}

/** The latest committed record of the directory that this node knows. */
export function directoryRecord({ stored, directoryId }: RefTable): RefRecord | undefined {
  return directoryId === undefined ? undefined : stored.get(directoryId)?.entry.best?.record
}

/** Records a node's proven siblings. Their refs count as changed, because other nodes now store them. */
export function addSiblings(table: RefTable, node: PeerId, siblings: readonly PeerId[]): void {
  if (!linkSiblings(table.persons, node, siblings)) return
  for (const id of table.stored.keys()) if (ownerNodes(table, id).includes(node)) recordChange(table, id)
}

/** The owner of a ref and its siblings. Empty if it has none, or if the ref is unknown. */
export function ownerNodes(table: RefTable, id: string): readonly PeerId[] {
  const entry = table.persons.size === 0 ? undefined : knownRef(table, id)?.entry
  const owner = (entry?.best ?? entry?.rivals[0])?.record.owner
  return (owner && table.persons.get(owner)) ?? []
}

export function isSiblingOf({ persons }: RefTable, node: PeerId, other: PeerId): boolean {
  return other !== node && nodesOfPerson(persons, node).includes(other)
}

/**
 * Whether a node must store the ref: as a learner, as a sibling of its owner, or as a registrar. The last two
 * may get updates only by anti-entropy, so they ask the learners when they read. Every node stores the
 * directory's own record.
 */
export function isStoredBy(table: RefTable, holders: Holders, id: string, peer: PeerId): boolean {
  if (id === table.directoryId || learnersOf(table, holders, id).includes(peer)) return true
  if (ownerNodes(table, id).includes(peer)) return true
  const directory = directoryRecord(table)
  const entry = knownRef(table, id)?.entry
  return (
    directory !== undefined && entry !== undefined && isRegistrar(directory, peer) && isListedEntry(entry)
  )
}

/**
 * The next configuration of a pin, or of a ref in a public network: the first online nodes of its slot. If
 * too few are online and their number is even, an offline one is added, which leaves the majority unchanged.
 */
export function electorateOf(
  holders: Holders,
  id: string,
  replicas: number,
  before: readonly PeerId[] = []
): PeerId[] {
  const voterCount = voterCountFor(replicas)
  if (holders.everyone.size === 0) return []
  const order = (count: number) => votersIn(holders, refSlot(id), count)
  const online = (count: number) => order(count).filter((peer) => isPeerOnline(holders, peer))
  const nearest = online(voterCount + LIMITS.standIns)
  const chosen = (nearest.length < voterCount ? online(holders.everyone.size) : nearest).slice(0, voterCount)
  if (chosen.length === voterCount || chosen.length % 2 === 1) return chosen
  const offline = [...order(holders.everyone.size), ...before].find((peer) => !chosen.includes(peer))
  return offline === undefined || chosen.length === 0 ? chosen : [...chosen, offline]
}

const voterCountFor = (replicas: number) => Math.min(ELECTORATE_MAX, Math.max(ELECTORATE_MIN, replicas))

/**
 * Whether `electorateOf` would give more online voters, after a failure or a join. With
 * `countsRecentlyOffline`, a voter that is within the repair delay still counts.
 */
export function mayHaveMoreVoters(
  holders: Holders,
  { electorate, replicas }: Pick<RefRecord, 'electorate' | 'replicas'>,
  countsRecentlyOffline: boolean
): boolean {
  const remaining = electorate.filter((peer) =>
    countsRecentlyOffline ? holders.standing.has(peer) : isPeerOnline(holders, peer)
  )
  return (
    remaining.length < Math.min(voterCountFor(replicas), onlyCounted(holders, onlineMembers(holders)).length)
  )
}

/**
 * Other nodes that may have voted on an unknown first record, given that N - 1 may have been offline then.
 */
export function firstVoters(table: RefTable, holders: Holders, id: string): readonly PeerId[] {
  const order = votersIn(holders, refSlot(id), 2 * replicasOf(table, undefined) - 1)
  return order.filter((peer) => peer !== table.self)
}

/** Online learners other than this node. */
export function onlineLearners(table: RefTable, holders: Holders, id: string): PeerId[] {
  const online = new Set(onlineMembers(holders))
  return learnersOf(table, holders, id).filter((peer) => peer !== table.self && online.has(peer))
}
