/**
 * Schedule for releasing the blocks of a name's old, removed or expired versions. A name protects its blocks
 * by claims, and a tombstone ends a claim. This file decides when tombstones are due and which node writes
 * them: the first online holder of the name's slot, whichever node made the update.
 * Each node measures a lifetime on its own clock, so a name expires only once a majority of the holders
 * agrees, and none of those knows a later record.
 * The same node claims the blocks of a name's forks, which another node may have released unawares.
 */
import type { PeerId } from '../base/block.ts'
import type { Holders } from '../placement/holders.ts'
import type { RefMessage } from './messages.ts'
import type { KnownRef, RefEntry } from './rules/entry.ts'
import { majorityOf, type RefRecord } from './rules/record.ts'
import { toEnd } from './rules/retention.ts'
import { onlineSlotCarriers, type RefTable } from './table.ts'

/** Interval between scans for claims to end, ms. */
const SCAN_MS = 2_000
/** Refs collected concurrently. Each may take 40 MB of memory. */
const UNDER_WAY_MAX = 2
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
const FORKS_AGAIN_MS = 120_000
/** Timeout of an expiry poll, ms. */
const ASK_MS = 5_000
/** Concurrent expiry polls. */
const ASKS_MAX = 16

export type UpkeepAction =
  | { type: 'send'; to: PeerId; message: RefMessage }
  /** Write tombstones for everything that this record does not retain. Answer with `ref-collected`. */
  | { type: 'collect-ref'; id: string; record: RefRecord; expired: boolean }
  /** Make the claims of `toHoldForks`. Answer with `forks-claimed`. */
  | { type: 'claim-forks'; best: RefRecord; forks: RefRecord[] }

interface ForkClaims {
  /** The hashes of the forks. */
  readonly forks: string
  /** The hash of the record that their claims outrank. Undefined after a failure. */
  above: string | undefined
  /** Infinite while the claims are being made. */
  againAtMs: number
}

interface Seen {
  hash: string
  /** When this node learned the record, in this run. */
  readonly sinceMs: number
  /** Progress: nothing yet, unretained roots collected (`kept`), or the current root as well (`expired`). */
  done: 'no' | 'kept' | 'expired'
  busy: boolean
  againAtMs: number
}

interface Ask {
  readonly id: string
  readonly hash: string
  readonly polled: readonly PeerId[]
  readonly agreed: Set<PeerId>
  readonly untilMs: number
}

export interface RefGc {
  /** The key that ends the claims of all refs. Without one, each owner's node ends its own. */
  readonly shared: PeerId | undefined
  readonly seen: Map<string, Seen>
  readonly asks: Map<number, Ask>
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
    asks: new Map(),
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

export function refGcTick(state: RefGc, table: RefTable, context: Context): UpkeepAction[] {
  const { nowMs } = context
  if (nowMs < state.pollAtMs) return []
  state.pollAtMs = nowMs + SCAN_MS
  for (const [token, { untilMs }] of state.asks) if (nowMs >= untilMs) state.asks.delete(token)
  for (const id of state.seen.keys()) if (!table.stored.has(id)) state.seen.delete(id)
  for (const id of state.forks.keys()) if (!table.stored.get(id)?.entry.forks.length) state.forks.delete(id)
  const actions: UpkeepAction[] = []
  let underWay = [...state.seen.values()].filter(({ busy }) => busy).length
  for (const [id, { entry }] of table.stored) {
    const { best } = entry
    if (best === undefined) continue
    const { record } = best
    if (entry.forks.length > 0 && isRefCollector(state, table, context, record))
      actions.push(...claimForks(state, record, entry, nowMs))
    const expires = record.lifetimeMs > 0 && record.root !== undefined
    if (!expires && (record.history.length === 0 || toEnd(record, false).roots.length === 0)) continue
    const seen = seenOf(state, id, record, nowMs)
    if (record.root === undefined && nowMs < seen.sinceMs + REMOVED_MS) continue
    if (seen.busy || nowMs < seen.againAtMs || !isRefCollector(state, table, context, record)) continue
    if (seen.done === 'no' && underWay < UNDER_WAY_MAX) {
      underWay++
      seen.busy = true
      actions.push({ type: 'collect-ref', id, record, expired: false })
    } else if (expires && seen.done === 'kept' && isOver(state, table, best, nowMs)) {
      actions.push(...askExpired(state, table, context, record))
    }
  }
  return actions
}

function claimForks(state: RefGc, best: RefRecord, entry: RefEntry, nowMs: number): UpkeepAction[] {
  const forks = entry.forks.map(({ record }) => record)
  const hashes = forks.map(({ hash }) => hash).join()
  const last = state.forks.get(best.id)
  if (last?.forks === hashes && (last.above === best.hash || nowMs < last.againAtMs)) return []
  state.forks.set(best.id, { forks: hashes, above: best.hash, againAtMs: Number.POSITIVE_INFINITY })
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
  claims.againAtMs = nowMs + FORKS_AGAIN_MS
  if (!complete) claims.above = undefined
}

function seenOf(state: RefGc, id: string, { hash }: RefRecord, nowMs: number): Seen {
  const known = state.seen.get(id)
  if (known?.hash === hash) return known
  const seen: Seen = { hash, sinceMs: nowMs, done: 'no', busy: known?.busy ?? false, againAtMs: 0 }
  state.seen.set(id, seen)
  return seen
}

/** Whether this node is the one that releases what a name no longer retains. */
export function isRefCollector(
  { shared }: RefGc,
  table: RefTable,
  { holders }: Pick<Context, 'holders'>,
  record: RefRecord
): boolean {
  if (shared === undefined) return record.owner === table.self
  return onlineSlotCarriers(table, holders, record.id)[0] === table.self
}

/** Whether a record has expired by this node's clock. */
export function isOver(
  state: RefGc,
  table: RefTable,
  { record, receipts }: KnownRef,
  nowMs: number
): boolean {
  const { clock, seen } = state
  const vote = receipts.get(table.self)
  const known = seen.get(record.id)
  const here = known?.hash === record.hash ? nowMs - known.sinceMs : 0
  // A clock set back must not extend the lifetime for ever. A clock set forward is only one vote of several.
  const byClock = vote && clock && clock.atMs + (nowMs - clock.nowMs) - vote.timeMs
  return record.lifetimeMs > 0 && Math.max(here, byClock ?? 0) >= record.lifetimeMs
}

function askExpired(state: RefGc, table: RefTable, context: Context, record: RefRecord): UpkeepAction[] {
  const { id, hash } = record
  if (state.asks.size >= ASKS_MAX || [...state.asks.values()].some((ask) => ask.id === id)) return []
  const polled = onlineSlotCarriers(table, context.holders, id)
  const token = state.nextToken++
  const ask = { id, hash, polled, agreed: new Set<PeerId>(), untilMs: context.nowMs + ASK_MS }
  state.asks.set(token, ask)
  const message = { type: 'ref-expiry-poll' as const, token, id, hash }
  const sent = polled
    .filter((to) => to !== table.self)
    .map((to): UpkeepAction => ({ type: 'send', to, message }))
  return [...sent, ...agree(state, table, token, table.self)]
}

/** Needs a majority of N, not only of the online holders, so that a minority partition expires nothing. */
function agree(state: RefGc, table: RefTable, token: number, from: PeerId): UpkeepAction[] {
  const ask = state.asks.get(token)
  const best = ask && table.stored.get(ask.id)?.entry.best?.record
  if (ask === undefined || best?.hash !== ask.hash || !ask.polled.includes(from)) return []
  ask.agreed.add(from)
  const seats = Math.max(ask.polled.length, best.replicas)
  if (ask.agreed.size < majorityOf(Array(seats).fill(0))) return []
  state.asks.delete(token)
  const seen = state.seen.get(ask.id)
  if (seen === undefined || seen.busy || seen.hash !== ask.hash) return []
  seen.busy = true
  return [{ type: 'collect-ref', id: ask.id, record: best, expired: true }]
}

export function onRefGcMessage(
  state: RefGc,
  table: RefTable,
  { nowMs }: Context,
  from: PeerId,
  message: RefMessage & { type: 'ref-expiry-poll' | 'ref-expiry-vote' }
): UpkeepAction[] {
  if (message.type === 'ref-expiry-vote') return agree(state, table, message.token, from)
  const { token, id, hash } = message
  const best = table.stored.get(id)?.entry.best
  if (best?.record.hash !== hash) return []
  seenOf(state, id, best.record, nowMs)
  if (!isOver(state, table, best, nowMs)) return []
  return [{ type: 'send', to: from, message: { type: 'ref-expiry-vote', token } }]
}

export interface Tidied {
  id: string
  hash: string
  expired: boolean
  /** Whether it failed and must be retried. */
  failed: boolean
}

export function onTidied(state: RefGc, { id, hash, expired, failed }: Tidied, nowMs: number): void {
  const seen = state.seen.get(id)
  if (seen === undefined) return
  seen.busy = false
  if (seen.hash !== hash) return
  if (failed) seen.againAtMs = nowMs + RETRY_MS
  else seen.done = expired ? 'expired' : 'kept'
}

export function setClock(state: RefGc, atMs: number, nowMs: number): void {
  state.clock = { atMs, nowMs }
}
