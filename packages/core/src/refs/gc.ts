/**
 * Schedule for releasing the blocks of a name's old, removed or expired versions. A name protects its blocks
 * by claims, and a tombstone ends a claim. This file decides when tombstones are due and which node writes
 * them: the first online holder of the name's slot, whichever node made the update.
 * The same node polls for the name's expiry (`expiry.ts`), and claims its forks (`fork-claims.ts`).
 * Due names are served first in, first out, because a busy bucket is due again at every scan.
 */
import { isOver, isPolled, startExpiryPoll } from './expiry.ts'
import { claimForks } from './fork-claims.ts'
import {
  type Context,
  type Progress,
  progressOf,
  type RefGc,
  type RefGcAction,
  removalWaitMs,
  SCAN_MS
} from './gc-state.ts'
import { onlineSlotLearners } from './learners.ts'
import type { KnownRef } from './rules/entry.ts'
import { decodePin } from './rules/meaning.ts'
import type { RefRecord } from './rules/record.ts'
import { toEnd } from './rules/retention.ts'
import type { RefTable } from './table.ts'
import { refsToVisit } from './worklist.ts'

/** Refs collected concurrently. Each may take 40 MB of memory. */
const CONCURRENT_MAX = 2
/** A pin of up to so many blocks counts as this share of one, because its time goes to round trips. */
const SMALL_PIN = { blocksMax: 256, weight: 1 / 32 }
/** Pause before the scan that follows a collection, ms. Those that end meanwhile share it. */
const RESCAN_MS = 20
/** Retry delay after a failure caused by offline nodes, ms. A guess. */
const RETRY_MS = 60_000
/** Concurrent expiry polls. */
const POLLS_MAX = 16

export function refGcDeadline({ pollAtMs }: RefGc): number {
  return pollAtMs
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
    if (record.root === undefined) {
      progress.isDue ||= nowMs >= progress.sinceMs + removalWaitMs(table)
      if (!progress.isDue) continue
    }
    if (progress.busy || nowMs < progress.retryAtMs) continue
    const needsPoll =
      expires && progress.done === 'kept' && isOver(state, table, best, nowMs) && !isPolled(state, id)
    if (progress.done !== 'no' && !needsPoll) continue
    progress.queuedMs ??= nowMs
    due.push({ record, progress, queuedMs: progress.queuedMs })
  }
  return due.length === 0 ? actions : [...actions, ...startDue(state, table, context, due)]
}

/** Skips the waits for a record whose due time has come. */
export function collectAtOnce(state: RefGc, record: RefRecord, nowMs: number): void {
  if (record.root === undefined) progressOf(state, record.id, record, nowMs).isDue = true
  state.pollAtMs = nowMs
}

/** Whether this node has yet to end claims of a record. `failed`: it will try again later. */
export function collectionOf(
  state: RefGc,
  table: RefTable,
  context: Context,
  best: KnownRef
): 'none' | 'running' | 'failed' {
  const { record } = best
  const seen = state.seen.get(record.id)
  const progress = seen?.hash === record.hash ? seen : undefined
  const hasExpired = record.root !== undefined && isOver(state, table, best, context.nowMs)
  const isPending = hasExpired
    ? progress?.done !== 'expired'
    : record.root === undefined && mayNeedRelease(state, record)
  if (!isPending || !isRefCollector(state, table, context, record)) return 'none'
  return context.nowMs < (progress?.retryAtMs ?? 0) ? 'failed' : 'running'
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

function weightOf(record: RefRecord): number {
  const blocks = decodePin(record)?.blocks ?? 0
  return blocks > 0 && blocks <= SMALL_PIN.blocksMax ? SMALL_PIN.weight : 1
}

function startDue(state: RefGc, table: RefTable, context: Context, due: DueRef[]): RefGcAction[] {
  const actions: RefGcAction[] = []
  let inFlight = state.seen.values().reduce((sum, { busy, weight = 1 }) => sum + (busy ? weight : 0), 0)
  for (const { record, progress } of due.sort((a, b) => a.queuedMs - b.queuedMs)) {
    if (progress.done === 'no' ? inFlight >= CONCURRENT_MAX : state.polls.size >= POLLS_MAX) continue
    progress.queuedMs = undefined
    if (progress.done === 'no') {
      progress.weight = weightOf(record)
      inFlight += progress.weight
      progress.busy = true
      actions.push({ type: 'collect-ref', id: record.id, record, expired: false })
    } else actions.push(...startExpiryPoll(state, table, context, record))
  }
  return actions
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
  // Others that were woken with it wait for their turn.
  if (progress.isDue === true) state.pollAtMs = Math.min(state.pollAtMs, nowMs + RESCAN_MS)
  if (progress.hash !== hash) return
  if (failed) progress.retryAtMs = nowMs + RETRY_MS
  else progress.done = expired ? 'expired' : 'kept'
}
