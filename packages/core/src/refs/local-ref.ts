/** The state of one ref on a node, and its encoding on the disk. */

import type { PeerId } from '../base/block.ts'
import { decode, encode } from '../base/codec.ts'
import type { Crypto } from '../base/crypto.ts'
import { CairnError } from '../base/errors.ts'
import { type Ballot, REF_STATE_VERSION, refStateCodec } from './rules/ballot.ts'
import {
  emptyEntry,
  flagForks,
  type KnownRef,
  mergeEntry,
  type RefEntry,
  readEntry,
  recordsOf,
  writeEntry
} from './rules/entry.ts'
import type { GoneSet } from './rules/gone-set.ts'
import type { RefReceipt } from './rules/receipt.ts'
import { compareRefs, type RefRecord } from './rules/record.ts'
import { pruneEntry } from './rules/void-pins.ts'

export interface LocalRef {
  readonly entry: RefEntry
  readonly ballot: Ballot
  /** Whether it is on this node's disk. */
  stored: boolean
  /** Whether it was only read from the archive. The periodic scans do not see it, until it changes. */
  isCold?: boolean
  /** The row that was last sent to the archive, by the `persist-ref` with this token. */
  row?: { token: number; digest: string; dueMs: number | undefined } | undefined
  /** This node's signed vote, withheld until it is durable. */
  pendingVote?: RefReceipt | undefined
  /** Whether this is only the state from disk: no other node has been asked since the start. */
  isUnconfirmed?: boolean
  /** Cached until the entry or the membership changes. */
  digest?: string | undefined
  learners?: { view: number; peers: readonly PeerId[] } | undefined
}

export interface Reading {
  readonly network: string
  readonly crypto: Pick<Crypto, 'sha256' | 'verify'>
}

/** @throws CairnError BAD_MESSAGE if it is damaged */
export function readState(bytes: Uint8Array, { network, crypto }: Reading): LocalRef {
  const state = decode(refStateCodec, bytes)
  const records = flagForks(readEntry(state.entry, network, crypto))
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
export function joinStates(one: Uint8Array, other: Uint8Array, options: Reading): Uint8Array {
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
    readState(bytes, { network, crypto })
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

/** Forgets the void records of a pin, and a vote for one of them. Returns whether there were any. */
export function pruneRef(gone: GoneSet, self: PeerId, local: LocalRef): boolean {
  const { entry, ballot } = local
  const hashes = pruneEntry(gone, entry).map(({ hash }) => hash)
  if (hashes.length === 0) return false
  local.digest = local.learners = undefined
  if (hashes.includes(local.pendingVote?.hash ?? '')) local.pendingVote = undefined
  if (!hashes.includes(ballot.vote?.hash ?? '')) return true
  const voted = recordsOf(entry).flatMap(({ record, receipts }) => (receipts.has(self) ? record : []))
  const last = voted.sort(compareRefs).at(-1)
  ballot.vote = last && { epoch: last.epoch, sequence: last.sequence, hash: last.hash }
  return true
}

export const hasRecords = ({ entry }: LocalRef): boolean => recordsOf(entry).length > 0
