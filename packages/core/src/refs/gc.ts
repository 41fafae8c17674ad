/**
 * Schedule for releasing the blocks of a name's old, removed or expired versions. A name protects its blocks
 * by claims, and a tombstone ends a claim. This file decides when tombstones are due and which node writes
 * them: the first online holder of the name's slot, whichever node made the update.
 * Each node measures a lifetime on its own clock, so a name expires only once a majority of the holders
 * agrees, and none of those knows a later record.
 * The same node claims the blocks of a name's forks, which another node may have released unawares.
 * Due names are served first in, first out, because a busy bucket is due again at every scan.
 */
import type { PeerId } from '../base/block.ts'
import { predatesCorrection } from '../base/clock.ts'
import type { Holders } from '../placement/holders.ts'
import type { RefMessage } from './messages.ts'
import type { KnownRef, RefEntry } from './rules/entry.ts'
import { majorityOf, type RefRecord } from './rules/record.ts'
import { toEnd } from './rules/retention.ts'
import { hasOutlived } from './siblings.ts'
import { onlineSlotLearners, type RefTable } from './table.ts'
import { createRefWorklist, type RefWorklist, refsToVisit } from './worklist.ts'

/** Interval between scans for claims to end, ms. */
const SCAN_MS = 2_000
/** Refs collected concurrently. Each may take 40 MB of memory. */
const CONCURRENT_MAX = 2
/** Retry delay after a failure caused by offline nodes, ms. A guess. */
const RETRY_MS = 60_000
/**
 * The node that removes a name ends its claims at once. After this delay, ms, the responsible node ends what
 * is left. Half of the grace period for removed data.
 */
const REMOVED_MS = 300_000
/**
 * Least interval between two claims on the same forks, ms. They are repeated after each later record, whose
 * tombstones may come from a node that has not learned of the forks. Well within the grace period.
 */
const FORKS_RECLAIM_MS = 120_000
/** Added to a lifetime that is measured from the clocks of other nodes, ms. It covers any wrong time zone. */
export const SKEW_MARGIN_MS = 26 * 3_600_000
/** Timeout of an expiry poll, ms. */
const POLL_TIMEOUT_MS = 5_000
/** Concurrent expiry polls. */
const POLLS_MAX = 16

export type RefGcAction =
  | { type: 'send'; to: PeerId; message: RefMessage }
  /** Write tombstones for everything that this record does not retain. Answer with `ref-collected`. */
  | { type: 'collect-ref'; id: string; record: RefRecord; expired: boolean }
  /** Make the claims of `forkClaimsToMake`. Answer with `forks-claimed`. */
  | { type: 'claim-forks'; best: RefRecord; forks: RefRecord[] }

interface ForkClaims {
  readonly forks: string
  /** The hash of the record that their claims outrank. Undefined after a failure. */
  above: string | undefined
  /** Infinite while the claims are being made. */
  retryAtMs: number
}

interface Progress {
  hash: string
  /** When this node learned the record, in this run. */
  readonly sinceMs: number
  /** Progress: nothing yet, unretained roots collected (`kept`), or the current root as well (`expired`). */
  done: 'no' | 'kept' | 'expired'
  busy: boolean
  /** Since when the name has waited for a collection or a poll. A later record inherits it. */
  queuedMs: number | undefined
  retryAtMs: number
}

interface ExpiryPoll {
  readonly id: string
  readonly hash: string
  readonly polled: readonly PeerId[]
  readonly agreed: Set<PeerId>
  readonly untilMs: number
}

export interface RefGc {
  /** The key that ends the claims of all refs. Without one, each owner's node ends its own. */
  readonly shared: PeerId | undefined
  readonly seen: Map<string, Progress>
  readonly worklist: RefWorklist
  readonly polls: Map<number, ExpiryPoll>
  readonly forks: Map<string, ForkClaims>
  /**
   * The wall clock, and the monotonic time at which it was read. Lifetimes run on while the node is stopped.
   */
  clock: { atMs: number; nowMs: number } | undefined
  nextToken: number
  pollAtMs: number
}

export function createRefGc(shared: PeerId | undefined, nowMs: number): RefGc {
  const pollAtMs = nowMs + SCAN_MS
  return {
    shared,
    seen: new Map(),
    worklist: createRefWorklist(),
    polls: new Map(),
    forks: new Map(),
    clock: undefined,
    nextToken: 1,
    pollAtMs
  }
}

export function refGcDeadline({ pollAtMs }: RefGc): number {
  return pollAtMs
}

interface Context {
  holders: Holders
  nowMs: number
}

export function refGcTick(state: RefGc, table: RefTable, context: Context): RefGcAction[] {
  const { nowMs } = context
  if (nowMs < state.pollAtMs) return []
  state.pollAtMs = nowMs + SCAN_MS
  for (const [token, { untilMs }] of state.polls) if (nowMs >= untilMs) state.polls.delete(token)
  for (const id of state.seen.keys()) if (!table.stored.has(id)) state.seen.delete(id)
  for (const id of state.forks.keys()) if (!table.stored.get(id)?.entry.forks.length) state.forks.delete(id)
  const actions: RefGcAction[] = []
  const due: DueRef[] = []
  for (const { entry } of refsToVisit(state.worklist, table, context.holders.version)) {
    const { id, best, forks } = entry
    if (best === undefined) continue
    const { record } = best
    const isCollector = isRefCollector(state, table, context, record)
    if (forks.length > 0 && isCollector) actions.push(...claimForks(state, record, entry, nowMs))
    const expires = record.lifetimeMs > 0 && record.root !== undefined
    const progress =
      expires || mayNeedRelease(state, record) ? progressOf(state, id, record, nowMs) : undefined
    if (progress === undefined || !isCollector) {
      if (forks.length === 0) state.worklist.ids.delete(id)
      continue
    }
    if (record.root === undefined && nowMs < progress.sinceMs + REMOVED_MS) continue
    if (progress.busy || nowMs < progress.retryAtMs) continue
    const needsPoll =
      expires && progress.done === 'kept' && isOver(state, table, best, nowMs) && !isPolled(state, id)
    if (progress.done !== 'no' && !needsPoll) continue
    progress.queuedMs ??= nowMs
    due.push({ record, progress, queuedMs: progress.queuedMs })
  }
  return due.length === 0 ? actions : [...actions, ...startDue(state, table, context, due)]
}

function mayNeedRelease({ seen }: RefGc, record: RefRecord): boolean {
  const progress = seen.get(record.id)
  if (progress?.hash === record.hash) return progress.done === 'no'
  return record.history.length > 0 && toEnd(record, false).roots.length > 0
}

interface DueRef {
  record: RefRecord
  progress: Progress
  queuedMs: number
}

function startDue(state: RefGc, table: RefTable, context: Context, due: DueRef[]): RefGcAction[] {
  const actions: RefGcAction[] = []
  let inFlight = [...state.seen.values()].filter(({ busy }) => busy).length
  for (const { record, progress } of due.sort((a, b) => a.queuedMs - b.queuedMs)) {
    if (progress.done === 'no' ? inFlight >= CONCURRENT_MAX : state.polls.size >= POLLS_MAX) continue
    progress.queuedMs = undefined
    if (progress.done === 'no') {
      inFlight++
      progress.busy = true
      actions.push({ type: 'collect-ref', id: record.id, record, expired: false })
    } else actions.push(...startExpiryPoll(state, table, context, record))
  }
  return actions
}

function isPolled({ polls }: RefGc, id: string): boolean {
  return [...polls.values()].some((poll) => poll.id === id)
}

function claimForks(state: RefGc, best: RefRecord, entry: RefEntry, nowMs: number): RefGcAction[] {
  const forks = entry.forks.map(({ record }) => record)
  const hashes = forks.map(({ hash }) => hash).join()
  const last = state.forks.get(best.id)
  if (last?.forks === hashes && (last.above === best.hash || nowMs < last.retryAtMs)) return []
  state.forks.set(best.id, { forks: hashes, above: best.hash, retryAtMs: Number.POSITIVE_INFINITY })
  return [{ type: 'claim-forks', best, forks }]
}

export interface ForksClaimed {
  id: string
  /** Whether all their blocks were found and claimed. Others may be on a node that is still offline. */
  complete: boolean
}

export function onForksClaimed(state: RefGc, { id, complete }: ForksClaimed, nowMs: number): void {
  const claims = state.forks.get(id)
  if (claims === undefined) return
  claims.retryAtMs = nowMs + FORKS_RECLAIM_MS
  if (!complete) claims.above = undefined
}

function progressOf(state: RefGc, id: string, { hash }: RefRecord, nowMs: number): Progress {
  const known = state.seen.get(id)
  if (known?.hash === hash) return known
  const { busy = false, queuedMs } = known ?? {}
  const progress: Progress = { hash, sinceMs: nowMs, done: 'no', busy, queuedMs, retryAtMs: 0 }
  state.seen.set(id, progress)
  return progress
}

/** Whether this node is the one that releases what a name no longer retains. */
export function isRefCollector(
  { shared }: RefGc,
  table: RefTable,
  { holders }: Pick<Context, 'holders'>,
  record: RefRecord
): boolean {
  if (shared === undefined) return record.owner === table.self
  return onlineSlotLearners(table, holders, record.id)[0] === table.self
}

/** Whether a record has expired by this node's clock. */
function isOver(state: RefGc, table: RefTable, known: KnownRef, nowMs: number): boolean {
  const { record, receipts } = known
  if (record.lifetimeMs === 0) return false
  const progress = state.seen.get(record.id)
  // A clock set back must not extend the lifetime for ever. A clock set forward is only one vote of several.
  if (progress?.hash === record.hash && nowMs - progress.sinceMs >= record.lifetimeMs) return true
  const wallMs = wallTimeOf(state, nowMs)
  if (wallMs === undefined) return false
  const vote = receipts.get(table.self)
  // A learner that did not vote may never run for a whole lifetime, so it goes by the times of the votes.
  if (vote === undefined) return hasOutlived(known, wallMs, SKEW_MARGIN_MS)
  return !predatesCorrection(vote.timeMs, wallMs) && wallMs - vote.timeMs >= record.lifetimeMs
}

function wallTimeOf({ clock }: RefGc, nowMs: number): number | undefined {
  return clock && clock.atMs + (nowMs - clock.nowMs)
}

/** Whether this node leaves a record out of listings. That deletes nothing, so it needs no margin. */
export function isUnlisted(state: RefGc, table: RefTable, known: KnownRef, nowMs: number): boolean {
  if (known.record.lifetimeMs === 0) return false
  if (isOver(state, table, known, nowMs)) return true
  const wallMs = wallTimeOf(state, nowMs)
  return wallMs !== undefined && !known.receipts.has(table.self) && hasOutlived(known, wallMs)
}

function startExpiryPoll(state: RefGc, table: RefTable, context: Context, record: RefRecord): RefGcAction[] {
  const { id, hash } = record
  const polled = onlineSlotLearners(table, context.holders, id)
  const token = state.nextToken++
  const ask = { id, hash, polled, agreed: new Set<PeerId>(), untilMs: context.nowMs + POLL_TIMEOUT_MS }
  state.polls.set(token, ask)
  const message = { type: 'ref-expiry-poll' as const, token, id, hash }
  const sent = polled
    .filter((to) => to !== table.self)
    .map((to): RefGcAction => ({ type: 'send', to, message }))
  return [...sent, ...recordExpiryVote(state, table, token, table.self)]
}

/** Needs a majority of N, not only of the online holders, so that a minority partition expires nothing. */
function recordExpiryVote(state: RefGc, table: RefTable, token: number, from: PeerId): RefGcAction[] {
  const expiryPoll = state.polls.get(token)
  const best = expiryPoll && table.stored.get(expiryPoll.id)?.entry.best?.record
  if (expiryPoll === undefined || best?.hash !== expiryPoll.hash || !expiryPoll.polled.includes(from))
    return []
  expiryPoll.agreed.add(from)
  const groupSize = Math.max(expiryPoll.polled.length, best.replicas)
  if (expiryPoll.agreed.size < majorityOf(Array(groupSize).fill(0))) return []
  state.polls.delete(token)
  const progress = state.seen.get(expiryPoll.id)
  if (progress === undefined || progress.busy || progress.hash !== expiryPoll.hash) return []
  progress.busy = true
  return [{ type: 'collect-ref', id: expiryPoll.id, record: best, expired: true }]
}

export function onRefGcMessage(
  state: RefGc,
  table: RefTable,
  { nowMs }: Context,
  from: PeerId,
  message: RefMessage & { type: 'ref-expiry-poll' | 'ref-expiry-vote' }
): RefGcAction[] {
  if (message.type === 'ref-expiry-vote') return recordExpiryVote(state, table, message.token, from)
  const { token, id, hash } = message
  const best = table.stored.get(id)?.entry.best
  if (best?.record.hash !== hash) return []
  progressOf(state, id, best.record, nowMs)
  if (!isOver(state, table, best, nowMs)) return []
  return [{ type: 'send', to: from, message: { type: 'ref-expiry-vote', token } }]
}

export interface RefCollected {
  id: string
  hash: string
  expired: boolean
  /** Whether it failed and must be retried. */
  failed: boolean
}

export function onRefCollected(
  state: RefGc,
  { id, hash, expired, failed }: RefCollected,
  nowMs: number
): void {
  const progress = state.seen.get(id)
  if (progress === undefined) return
  progress.busy = false
  if (progress.hash !== hash) return
  if (failed) progress.retryAtMs = nowMs + RETRY_MS
  else progress.done = expired ? 'expired' : 'kept'
}

export function setClock(state: RefGc, atMs: number, nowMs: number): void {
  state.clock = { atMs, nowMs }
}
