/**
 * Ends the claims that a ref no longer needs. The first living holder of the ref's slot does this, whoever
 * made the update. If it disappears, the next one looks again.
 *
 * Each carrier counts a record's lifetime by itself, from when it voted for the record or heard of it. The
 * record's claims end once a majority of the slot's holders says that the time is over, and none of them
 * knows a later record.
 */
import type { PeerId } from '../base/block.ts'
import type { Holders } from '../placement/holders.ts'
import type { RefMessage } from './messages.ts'
import type { KnownRef } from './rules/entry.ts'
import { majorityOf, type RefRecord } from './rules/record.ts'
import { toEnd } from './rules/retention.ts'
import { livingSlotCarriers, type RefTable } from './table.ts'

/** How often to look which refs have claims to end, ms. */
const LOOK_MS = 2_000
/** Refs whose claims are being ended at a time. Each takes a walk over what its roots share. A guess. */
const UNDER_WAY_MAX = 2
/** If it failed because members are away, it is tried again after this, ms. A guess. */
const RETRY_MS = 60_000
/**
 * Whoever removes a name ends its claims at once. After this, ms, another member sees to what is left. Half
 * of the time for which what is removed is kept anyway.
 */
const REMOVED_MS = 300_000
/** How long others have to say whether a lifetime is over, ms. */
const ASK_MS = 5_000
/** Lifetimes that others are being asked about. */
const ASKS_MAX = 16

export type UpkeepAction =
  | { type: 'send'; to: PeerId; message: RefMessage }
  /** End the claims on everything that this record does not keep. Answer with `ref-tidied`. */
  | { type: 'tidy-ref'; id: string; record: RefRecord; expired: boolean }

interface Seen {
  hash: string
  /** When this member heard of the record, in this run. */
  readonly sinceMs: number
  /** What was done: nothing, or all that the record does not keep, or its own root, too (`expired`). */
  done: 'no' | 'kept' | 'expired'
  busy: boolean
  againAtMs: number
}

interface Ask {
  readonly id: string
  readonly hash: string
  readonly asked: readonly PeerId[]
  readonly agreed: Set<PeerId>
  readonly untilMs: number
}

export interface RefGc {
  /** The key that ends the claims of all refs. Without one, each owner's node ends its own. */
  readonly shared: PeerId | undefined
  readonly seen: Map<string, Seen>
  readonly asks: Map<number, Ask>
  /** The time of day, and when it was said. Lifetimes go on while this member is stopped. */
  clock: { atMs: number; nowMs: number } | undefined
  nextToken: number
  lookAtMs: number
}

export function createRefGc(shared: PeerId | undefined, nowMs: number): RefGc {
  const lookAtMs = nowMs + LOOK_MS
  return { shared, seen: new Map(), asks: new Map(), clock: undefined, nextToken: 1, lookAtMs }
}

export function refGcDeadline({ lookAtMs }: RefGc): number {
  return lookAtMs
}

interface Scene {
  holders: Holders
  nowMs: number
}

export function refGcTick(state: RefGc, table: RefTable, scene: Scene): UpkeepAction[] {
  const { nowMs } = scene
  if (nowMs < state.lookAtMs) return []
  state.lookAtMs = nowMs + LOOK_MS
  for (const [token, { untilMs }] of state.asks) if (nowMs >= untilMs) state.asks.delete(token)
  for (const id of state.seen.keys()) if (!table.carried.has(id)) state.seen.delete(id)
  const actions: UpkeepAction[] = []
  let underWay = [...state.seen.values()].filter(({ busy }) => busy).length
  for (const [id, { entry }] of table.carried) {
    const { best } = entry
    if (best === undefined) continue
    const { record } = best
    const lapses = record.lifetimeMs > 0 && record.root !== undefined
    if (!lapses && (record.history.length === 0 || toEnd(record, false).roots.length === 0)) continue
    const seen = seenOf(state, id, record, nowMs)
    if (record.root === undefined && nowMs < seen.sinceMs + REMOVED_MS) continue
    if (seen.busy || nowMs < seen.againAtMs || !isOurs(state, table, scene, record)) continue
    if (seen.done === 'no' && underWay < UNDER_WAY_MAX) {
      underWay++
      seen.busy = true
      actions.push({ type: 'tidy-ref', id, record, expired: false })
    } else if (lapses && seen.done === 'kept' && isOver(state, table, best, nowMs)) {
      actions.push(...askExpired(state, table, scene, record))
    }
  }
  return actions
}

function seenOf(state: RefGc, id: string, { hash }: RefRecord, nowMs: number): Seen {
  const known = state.seen.get(id)
  if (known?.hash === hash) return known
  const seen: Seen = { hash, sinceMs: nowMs, done: 'no', busy: known?.busy ?? false, againAtMs: 0 }
  state.seen.set(id, seen)
  return seen
}

function isOurs({ shared }: RefGc, table: RefTable, { holders }: Scene, record: RefRecord): boolean {
  if (shared === undefined) return record.owner === table.self
  return livingSlotCarriers(table, holders, record.id)[0] === table.self
}

/** Whether a record's lifetime is over as this member counts. */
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
  // A clock that was set back must not make it last for ever. One that was set forward is one vote among
  // several.
  const byClock = vote && clock && clock.atMs + (nowMs - clock.nowMs) - vote.timeMs
  return record.lifetimeMs > 0 && Math.max(here, byClock ?? 0) >= record.lifetimeMs
}

function askExpired(state: RefGc, table: RefTable, scene: Scene, record: RefRecord): UpkeepAction[] {
  const { id, hash } = record
  if (state.asks.size >= ASKS_MAX || [...state.asks.values()].some((ask) => ask.id === id)) return []
  const asked = livingSlotCarriers(table, scene.holders, id)
  const token = state.nextToken++
  const ask = { id, hash, asked, agreed: new Set<PeerId>(), untilMs: scene.nowMs + ASK_MS }
  state.asks.set(token, ask)
  const message = { type: 'ref-over' as const, token, id, hash }
  const sent = asked
    .filter((to) => to !== table.self)
    .map((to): UpkeepAction => ({ type: 'send', to, message }))
  return [...sent, ...agree(state, table, token, table.self)]
}

/** A majority of N must agree, and not only of those that live. So a part that is cut off ends nothing. */
function agree(state: RefGc, table: RefTable, token: number, from: PeerId): UpkeepAction[] {
  const ask = state.asks.get(token)
  const best = ask && table.carried.get(ask.id)?.entry.best?.record
  if (ask === undefined || best?.hash !== ask.hash || !ask.asked.includes(from)) return []
  ask.agreed.add(from)
  const seats = Math.max(ask.asked.length, best.replicas)
  if (ask.agreed.size < majorityOf(Array(seats).fill(0))) return []
  state.asks.delete(token)
  const seen = state.seen.get(ask.id)
  if (seen === undefined || seen.busy || seen.hash !== ask.hash) return []
  seen.busy = true
  return [{ type: 'tidy-ref', id: ask.id, record: best, expired: true }]
}

export function onRefGcMessage(
  state: RefGc,
  table: RefTable,
  { nowMs }: Scene,
  from: PeerId,
  message: RefMessage & { type: 'ref-over' | 'ref-over-too' }
): UpkeepAction[] {
  if (message.type === 'ref-over-too') return agree(state, table, message.token, from)
  const { token, id, hash } = message
  const best = table.carried.get(id)?.entry.best
  if (best?.record.hash !== hash) return []
  seenOf(state, id, best.record, nowMs)
  if (!isOver(state, table, best, nowMs)) return []
  return [{ type: 'send', to: from, message: { type: 'ref-over-too', token } }]
}

export interface Tidied {
  id: string
  hash: string
  expired: boolean
  /** Whether it could not be done now. */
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
