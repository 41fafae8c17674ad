/**
 * A node's state as a voter on all names: its run history, what its peers have answered, and its catch-up.
 */
import type { PeerId } from '../base/block.ts'
import { decode, encode, text } from '../base/codec.ts'
import { CairnError } from '../base/errors.ts'
import { evictOldest } from '../base/lru.ts'
import {
  type Counter,
  type SignedCounter,
  VOTER_STATE_VERSION,
  voterStateCodec,
  withCounter
} from './rules/rollback-detection.ts'

/** Peers to which a node announces its counters. */
const WITNESSES_MAX = 4_096
/** Follows the stored state of a node that has ever caught up. */
const lineageCodec = text(32)

/** Whether this node counts in a quorum. `checking`: online peers have yet to answer its counter. */
export type Eligibility = 'counts' | 'checking' | 'abstains'

/** A peer that stores this node's counters. */
export interface Witness {
  /** When the first announcement of this run was sent to it. */
  firstSentMs: number | undefined
  /** Whether it has answered in this run. */
  hasAnswered: boolean
  /** When to send the latest counter again. Infinite once it has stored it. */
  sendAtMs: number
  /** Whether its own last announcement said that it is catching up. */
  isBehind: boolean
}

/** Progress of copying the entries of one node. */
export interface PeerCopy {
  token: number
  /** The cursor of the listing, or null after its last page. */
  after: string | undefined | null
  readonly wanted: Set<string>
  againAtMs: number
  /** The names for which the source does not count in quorums itself. */
  abstained: Set<string> | 'all'
}

export interface CatchUp {
  /** Undefined until the first tick. */
  startedMs: number | undefined
  checkAtMs: number
  /** The earliest time at which owners are asked for new records again. */
  requestAtMs: number
  readonly running: Map<PeerId, PeerCopy>
  readonly finished: Map<PeerId, PeerCopy>
  /** Whether every node of the roster was copied, so that no earlier proposal is unknown. */
  knowsProposals: boolean
  /** Names on whose next record this node may not vote. Filled once the node is no longer behind. */
  readonly blocked: Set<string>
  /** Names for which this node has voted for a recovery since. */
  readonly recovered: Set<string>
  /** The highest epoch of each name on the disk or in the copies, if above 0. */
  readonly epochs: Map<string, number>
}

export interface VoterState {
  /** Random id of this run. */
  readonly start: string
  /** Ends with this run's latest counter, which may not be durable yet. */
  history: Counter[]
  readonly counters: Map<PeerId, SignedCounter>
  /** Whether this node has lost state and not caught up yet. It then counts in no quorum. */
  isBehind: boolean
  /** Names the end of the last catch-up. What was stored in another lineage may be incomplete. */
  lineage: string
  /** The latest durable counter. */
  announcement: Announcement | undefined
  /** When the state is to be written next. Infinite if it is unchanged. */
  saveAtMs: number
  isSaving: boolean
  /** Whether this node has voted since its last counter, and the earliest time of the next. */
  hasVoted: boolean
  advanceAtMs: number
  readonly witnesses: Map<PeerId, Witness>
  /** When to check for due announcements, and the membership version at the last check. */
  announceAtMs: number
  view: number
  catchUp: CatchUp | undefined
}

export interface Announcement {
  history: Counter[]
  signature: Uint8Array
  isBehind: boolean
}

/** @param hasLostState whether the storage has found damage */
export function createVoterState(
  { boot, start, voter: bytes }: { boot: number; start: string; voter?: Uint8Array | undefined },
  hasLostState: boolean,
  nowMs: number
): VoterState {
  const from = bytes && { bytes, offset: 0 }
  const stored = from && voterStateCodec.read(from)
  if (stored !== undefined && stored.version !== VOTER_STATE_VERSION) {
    throw new CairnError('NEWER_VERSION', 'refs/voter was written by a newer version of Cairn', {
      hint: 'run that version'
    })
  }
  const { history = [], counters = [], isBehind = false } = stored ?? {}
  const lineage =
    from && from.offset < from.bytes.length ? decode(lineageCodec, from.bytes.subarray(from.offset)) : ''
  return {
    start,
    lineage,
    isBehind: isBehind || hasLostState,
    history: withCounter(history, { start, count: Math.max(boot, (history.at(-1)?.count ?? 0) + 1) }),
    counters: new Map(counters.map(({ peer, counter }) => [peer, counter])),
    announcement: undefined,
    saveAtMs: nowMs,
    isSaving: false,
    hasVoted: false,
    advanceAtMs: nowMs,
    witnesses: new Map(),
    announceAtMs: nowMs,
    view: -1,
    catchUp: undefined
  }
}

export function voterStateBytes({ isBehind, lineage, history, counters }: VoterState): Uint8Array {
  const stored = [...counters].map(([peer, counter]) => ({ peer, counter }))
  const state = encode(voterStateCodec, { version: VOTER_STATE_VERSION, isBehind, history, counters: stored })
  return lineage === '' ? state : encode(lineageCodec, lineage, state)
}

export const latestCounter = ({ history }: Pick<VoterState, 'history'>): Counter => history.at(-1) as Counter

/** Adds a counter, above `minCount` too, which is announced once it is durable. */
export function advanceCounter(voter: VoterState, minCount = 0): void {
  const count = Math.max(latestCounter(voter).count, minCount) + 1
  voter.history = withCounter(voter.history, { start: voter.start, count })
  voter.saveAtMs = 0
}

/** Takes this node out of all quorums. What it has copied earlier does not cover the new loss. */
export function fallBehind(voter: VoterState): void {
  if (voter.isBehind) return
  voter.isBehind = true
  voter.catchUp = undefined
  advanceCounter(voter)
}

/** Returns the witness, adding the peer if necessary. */
export function witnessOf(voter: VoterState, peer: PeerId): Witness {
  const known = voter.witnesses.get(peer)
  if (known !== undefined) return known
  const added = { firstSentMs: undefined, hasAnswered: false, sendAtMs: 0, isBehind: false }
  voter.witnesses.set(peer, added)
  evictOldest(voter.witnesses, WITNESSES_MAX)
  voter.announceAtMs = 0
  return added
}
