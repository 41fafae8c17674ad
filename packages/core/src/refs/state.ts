/**
 * State, events and actions of the ref protocol on one node, and the learner that merges and persists
 * records. The decisions are in `voter.ts`, `proposer.ts` and `quorum-read.ts`.
 */

import type { PeerId } from '../base/block.ts'
import type { Holders } from '../placement/holders.ts'
import type { Loads } from '../transfer/peer-load.ts'
import type { RtoEstimator } from '../transfer/rto.ts'
import type { AntiEntropy, AntiEntropyAction } from './anti-entropy.ts'
import type { ArchiveRow, ScanResult } from './archive.ts'
import { firstDueMs, rowOf } from './archive-rows.ts'
import type { ArchiveState } from './archive-state.ts'
import type { NameDirectory } from './directory-state.ts'
import type { ForksClaimed } from './fork-claims.ts'
import type { Friends } from './friends.ts'
import type { RefCollected } from './gc.ts'
import type { RefGc, RefGcAction } from './gc-state.ts'
import { isStoredBy } from './learners.ts'
import type { ListRequest } from './listing-state.ts'
import { type LocalRef, stateBytes } from './local-ref.ts'
import type { RefMessage } from './messages.ts'
import type { NodeRoster } from './roster.ts'
import { isListed } from './rules/directory.ts'
import type { Draft, RefWant } from './rules/draft.ts'
import { flagForks, type KnownRef, type RefEntry, type RefEntryBytes } from './rules/entry.ts'
import { isUnanimous } from './rules/finality.ts'
import type { GoneSet } from './rules/gone-set.ts'
import { compareRefs, type RefRecord } from './rules/record.ts'
import type { Counter } from './rules/rollback-detection.ts'
import type { Update, UpdateOutcome } from './rules/update.ts'
import { withoutVoid } from './rules/void-pins.ts'
import { activateRef, applyRecords, ensureRef, knownRef, type RefTable, verifyEntry } from './table.ts'
import { type Eligibility, fallBehind, type VoterState } from './voter-state.ts'
import type { RefWorklist } from './worklist.ts'

/**
 * Write-back delay for learned records, which can be fetched again, ms. By then all receipts have arrived,
 * even under load, so a new name costs one more write instead of five.
 */
const WRITE_BACK_MS = 5_000

export type RefEvent =
  /** Reads a ref by id. `latest` makes it a quorum read. `own`: this node's key owns the ref. */
  | { type: 'ref-read'; request: number; id: string; latest: boolean; own?: boolean; owner?: PeerId }
  /** Requests the next record of a ref, for its owner to sign. */
  | { type: 'ref-draft'; request: number; want: RefWant }
  /** Proposes a signed record whose blocks are stored. */
  | { type: 'ref-propose'; request: number; record: RefRecord }
  | ({ type: 'ref-list' } & ListRequest)
  /** The state of a `persist-ref` or `persist-boot` is on disk, or could not be written. */
  | { type: 'ref-persisted'; token: number; atMs: number; failed?: string }
  /** The work of a `collect-ref` is done, or failed. */
  | ({ type: 'ref-collected' } & RefCollected)
  | ({ type: 'forks-claimed' } & ForksClaimed)
  /** A node has proven that it has the keys of these siblings. It may be this node. */
  | { type: 'ref-siblings'; node: PeerId; siblings: readonly PeerId[] }
  /** Periodic reading of the wall clock. */
  | { type: 'ref-clock'; atMs: number }
  /** The archive has the row of the `persist-ref` with this token, and all earlier ones. */
  | { type: 'ref-archived'; token: number }
  | { type: 'ref-archive-scanned'; token: number; result: ScanResult }
  /** A state in the archive is lost. */
  | { type: 'ref-archive-damaged' }
  /** These archived refs are due, or their partition needs work. */
  | { type: 'ref-wake'; ids: readonly string[] }
  /** These puts have been added to the gone set on the disk. */
  | { type: 'ref-gone'; added: GoneSet }
  /** A peer's entries of refs whose archived states differ. `refs-merged` answers. */
  | { type: 'ref-merge'; request: number; entries: readonly RefEntryBytes[] }

export interface RefWrite {
  readonly token: number
  readonly id: string
  readonly bytes: Uint8Array
  /** Set if the state belongs in the archive, and not in a file. */
  readonly row?: ArchiveRow | undefined
}

export type RefAction =
  | AntiEntropyAction
  | RefGcAction
  /**
   * Replace the ref's stored state. With `awaited`, answer `ref-persisted` once it is durable; otherwise the
   * write may be delayed. With `barrier`, all earlier states of all refs must be durable by then, too.
   */
  | ({ type: 'persist-ref'; awaited: boolean; barrier?: boolean } & RefWrite)
  /**
   * Periodic. Wake the refs that are due, and compare archives.
   * @param view see `archiveView`
   * @param retired removals whose puts may enter the gone set, and expired pins that are to be removed
   */
  | { type: 'tend-archive'; view: string; retired: readonly RefRecord[] }
  | { type: 'refs-merged'; request: number; hasChanged: boolean }
  /**
   * Store the boot counter and the voter state once all earlier ref writes are durable, and answer
   * `ref-persisted`. The next start increments the counter.
   */
  | { type: 'persist-boot'; token: number; boot: number; bytes: Uint8Array; isBehind: boolean }
  /**
   * `begun`: rivals that silent voters may have committed. Before answering, a `latest` reader proposes a
   * single one again, or has several settled.
   */
  | {
      type: 'ref-read-finished'
      request: number
      entry: RefEntry
      quorum: boolean
      begun: readonly RefRecord[]
    }
  | { type: 'ref-drafted'; request: number; draft: Draft | { type: 'unknown' } }
  | { type: 'ref-updated'; request: number; outcome: UpdateOutcome | { type: 'failed'; reason: string } }
  /** Reconfigure this ref by the update that `reconfigurationOf` describes. */
  | { type: 'renew-ref'; owner: PeerId; name: string; proposal?: RefRecord }
  | { type: 'ref-changed'; record: RefRecord; forks: RefRecord[] }

export interface QuorumRead {
  readonly request: number
  readonly id: string
  /** Undefined if the caller knows only the id. */
  readonly owner?: PeerId | undefined
  /** Undefined for a read. */
  readonly want: RefWant | undefined
  readonly latest: boolean
  /** When each node was first asked, ms. */
  readonly requestedAt: Map<PeerId, number>
  readonly responders: Set<PeerId>
  /** Nodes that have answered, but do not count. */
  readonly abstained: Set<PeerId>
  /** Whether this node's own entry counts, and whether the node should have one. */
  own: Eligibility
  readonly isLearner: boolean
  /** For an unknown name: the registrars that have answered under the directory record with this hash. */
  lookup?: { directoryHash: string; answered: Set<PeerId> }
  /** This node's entry when the read began, if it had a record. Nodes with the same need not send theirs. */
  readonly known: { entry: RefEntry; digest: string } | undefined
  /** When to ask beyond the first majority. Undefined once that has happened. */
  widenAtMs: number | undefined
  retryAtMs: number
  readonly startedMs: number
  untilMs: number
}

export type AfterPersist =
  | { type: 'vote'; id: string; hash: string; to: PeerId; token: number }
  /** `voted`: the same write holds this node's vote for it. */
  | { type: 'update'; request: number; id: string; hash: string; voted: boolean }
  | { type: 'taken'; to: PeerId; token: number }
  | { type: 'reply'; to: PeerId; message: RefMessage }
  /** The directory record with this hash is durable; if `adopted`, so are all names. */
  | { type: 'directory' | 'adopted'; hash: string }
  | { type: 'voter'; history: Counter[]; isBehind: boolean; replies: RefAction[] }

/** A request that waits for the rollback check. */
export interface DeferredRequest {
  eligibility(context: RefContext): Eligibility
  respond(context: LoopbackContext, isEligible: boolean): RefAction[]
  readonly untilMs: number
}

export interface Refs {
  readonly table: RefTable
  /** The core's roster, if its nodes share their names. Otherwise `friends` or placement decides. */
  readonly roster: NodeRoster | undefined
  /** Set in a network of friends, where a name's voters depend on its owner. */
  friends?: Friends | undefined
  /** Undefined where there is no roster. */
  readonly directory: NameDirectory | undefined
  readonly antiEntropy: AntiEntropy
  readonly gc: RefGc
  readonly archiving: ArchiveState<LoopbackContext, RefAction>
  readonly voter: VoterState
  readonly deferred: DeferredRequest[]
  /** Answers to counters, which are sent after the next write of the voter state. */
  readonly counterReplies: RefAction[]
  readonly startedMs: number
  readonly updates: Map<number, Update>
  readonly reads: Map<number, QuorumRead>
  /** Each node's response time for reads, and the timeout estimate. */
  readonly loads: Loads
  readonly rto: RtoEstimator
  readonly afterPersist: Map<number, AfterPersist>
  /** Refs with unwritten changes, and when each is to be written. */
  readonly dirty: Map<string, number>
  /** Refs whose last update was committed from here. The next one skips the quorum read. */
  readonly committedHere: Set<string>
  nextToken: number
  renewAtMs: number
  /** Backoff of reconfigurations: the next attempt, the wait after it, and the open proposal's hash. */
  readonly renewals: Map<string, { atMs: number; waitMs: number; open: string | undefined }>
  /** The refs that may need other voters. */
  readonly toReconfigure: RefWorklist
}

/** The rest of the node's state that a step depends on. */
export interface RefContext {
  holders: Holders
  nowMs: number
  /** Whether gossip has a node as online. `holders` lacks one that has no seat in a public network. */
  isAlive?(peer: PeerId): boolean
  /** False for a peer of `OLDEST_RELEASE`. */
  hasArchive?(peer: PeerId): boolean
  /** Whether the member table has such a peer, online or not. */
  hasOlderMember?(): boolean
  /** What to add to timeouts because the nodes are far apart. */
  slackMs?: number
  /** This node has no work (`../membership/idle.ts`). */
  isIdle?: boolean
  /** Other nodes exist, but none has been reached since the start. */
  isIsolated: boolean
  /** This node has just started, and may not know all other nodes yet. */
  isStarting: boolean
}

/** The context inside this module, where a message to the node itself is delivered at once. */
export interface LoopbackContext extends RefContext {
  receive(from: PeerId, message: RefMessage): RefAction[]
}

/** Sends a message to a node, which may be this one. */
export function sendTo(refs: Refs, context: LoopbackContext, to: PeerId, message: RefMessage): RefAction[] {
  return to === refs.table.self ? context.receive(to, message) : [{ type: 'send', to, message }]
}

/** @param due replaces the due time of a state that has just changed */
export function persist(
  refs: Refs,
  local: LocalRef,
  after?: AfterPersist,
  due?: { dueMs: number | undefined }
): RefAction[] {
  refs.dirty.delete(local.entry.id)
  const write = writeOf(refs, local, due)
  if (after !== undefined) refs.afterPersist.set(write.token, after)
  const barrier = after?.type === 'adopted' ? { barrier: true } : {}
  return [{ type: 'persist-ref', ...write, awaited: after !== undefined, ...barrier }]
}

function writeOf(refs: Refs, local: LocalRef, due?: { dueMs: number | undefined }): RefWrite {
  const { table } = refs
  const { id } = local.entry
  const write = { token: refs.nextToken++, id, bytes: stateBytes(local) }
  activateRef(table, local)
  local.row = undefined
  if (!table.archivable.has(id)) return write
  const row = rowOf(table, local, due === undefined ? firstDueMs(local, table) : due.dueMs)
  local.row = { token: write.token, digest: row.digest, dueMs: row.dueMs }
  return { ...write, row }
}

/** Schedules a write that nobody waits for. */
export function persistSoon(
  { dirty, table }: Refs,
  { nowMs }: Pick<RefContext, 'nowMs'>,
  local: LocalRef
): void {
  activateRef(table, local)
  if (!dirty.has(local.entry.id)) dirty.set(local.entry.id, nowMs + WRITE_BACK_MS)
}

/**
 * Like `persistSoon`, but an archivable ref that has all its receipts does not wait. Its state then usually
 * replaces that of its vote before either has reached the archive.
 */
export function writeBack(refs: Refs, context: Pick<RefContext, 'nowMs'>, local: LocalRef): RefAction[] {
  const { id, best, rivals } = local.entry
  if (refs.table.archivable.has(id) && best !== undefined && rivals.length === 0 && isUnanimous(best))
    return persist(refs, local)
  persistSoon(refs, context, local)
  return []
}

/** The states that must still be written before the node stops. */
export function unkeptRefs(refs: Refs): RefWrite[] {
  const all = [...refs.dirty.keys()].flatMap((id) => refs.table.stored.get(id) ?? [])
  return all.map((local) => writeOf(refs, local))
}

/** Writes the states whose write-back delay has passed. */
export function persistDue(refs: Refs, nowMs: number): RefAction[] {
  const actions: RefAction[] = []
  for (const [id, atMs] of refs.dirty) {
    if (atMs > nowMs) break // sorted by time
    refs.dirty.delete(id)
    const local = refs.table.stored.get(id)
    if (local !== undefined) actions.push(...persist(refs, local))
  }
  return actions
}

/** Merges a peer's entry for a ref that is known here or was requested. */
export function mergePeerEntry(
  refs: Refs,
  context: RefContext,
  id: string,
  received: RefEntryBytes
): RefAction[] {
  if (received.records.length === 0) return []
  const { table } = refs
  const local = ensureRef(table, id, false)
  return mergeRecords(refs, context, local, readPeerEntry(refs, received))
}

/** Merges records and schedules their write. */
export function mergeRecords(
  refs: Refs,
  context: Pick<RefContext, 'nowMs'>,
  local: LocalRef,
  records: readonly KnownRef[]
): RefAction[] {
  const actions = learnRecords(refs, local, records)
  if (actions === undefined) return []
  return local.stored ? [...actions, ...writeBack(refs, context, local)] : actions
}

/** Merges records and returns the resulting actions. Undefined if nothing changed. */
export function learnRecords(
  refs: Refs,
  local: LocalRef,
  received: readonly KnownRef[]
): RefAction[] | undefined {
  const records = withoutVoid(refs.table.gone, received)
  const before = local.entry.best?.record
  const forks = local.entry.forks.length
  const hasRestoredVote = restoreVote(refs, local, records)
  if (!applyRecords(refs.table, local, records) && !hasRestoredVote) return undefined
  const { id, best } = local.entry
  if (id === refs.table.directoryId) return []
  if (best === undefined || (best.record === before && local.entry.forks.length === forks)) return []
  const changed = { record: best.record, forks: local.entry.forks.map(({ record }) => record) }
  return [{ type: 'ref-changed', ...changed }]
}

/**
 * Takes a receipt of this node's own for its vote, if it is later. Unless the floor allows for it, such a
 * receipt proves a loss that no counter shows, such as the end of the write-ahead log.
 */
function restoreVote({ table, voter, roster }: Refs, local: LocalRef, records: readonly KnownRef[]): boolean {
  const { ballot, entry } = local
  const before = ballot.vote
  for (const { record, receipts } of records) {
    if (record.id !== entry.id || !receipts.has(table.self)) continue
    if (ballot.vote !== undefined && compareRefs(record, ballot.vote) <= 0) continue
    const { epoch, sequence, hash } = record
    ballot.vote = { epoch, sequence, hash }
    const isUnknown = entry.best === undefined || compareRefs(record, entry.best.record) > 0
    if (isUnknown && sequence >= ballot.floor && roster !== undefined && isListed(record)) fallBehind(voter)
  }
  return ballot.vote !== before
}

/** Merges a pushed entry, and starts to store the ref if this node should. */
export function mergePushedEntry(
  refs: Refs,
  context: RefContext,
  received: RefEntryBytes,
  after: AfterPersist | undefined
): RefAction[] {
  const { table } = refs
  const records = readPeerEntry(refs, received)
  const id = records[0]?.record.id
  if (id === undefined) return []
  const known = knownRef(table, id) ?? ensureRef(table, id, false)
  const merged = mergeRecords(refs, context, known, records)
  if (known.stored ? after === undefined : !isStoredBy(table, context.holders, id, table.self)) return merged
  const local = ensureRef(table, id, true)
  if (after !== undefined) return [...merged, ...persist(refs, local, after)]
  return [...merged, ...writeBack(refs, context, local)]
}

/** Verifies a peer's entry. Only in a private network is the peer trusted on which records are forks. */
function readPeerEntry({ table, roster }: Refs, entry: RefEntryBytes): KnownRef[] {
  const records = withoutVoid(table.gone, verifyEntry(table, entry))
  return roster === undefined ? [...records] : flagForks(records)
}
