/**
 * Expiry of names with a lifetime. Each node measures a lifetime on its own clock, so a name expires only
 * once a majority of the holders agrees in a poll, and none of those knows a later record.
 */
import type { PeerId } from '../base/block.ts'
import { predatesCorrection } from '../base/clock.ts'
import { type Context, progressOf, type RefGc, type RefGcAction } from './gc-state.ts'
import { onlineSlotLearners } from './learners.ts'
import type { RefMessage } from './messages.ts'
import type { KnownRef } from './rules/entry.ts'
import { majorityOf, type RefRecord } from './rules/record.ts'
import { hasOutlived } from './siblings.ts'
import { type RefTable, storedRef } from './table.ts'

/** Added to a lifetime that is measured from the clocks of other nodes, ms. It covers any wrong time zone. */
export const SKEW_MARGIN_MS = 26 * 3_600_000
/** Timeout of an expiry poll, ms. */
const POLL_TIMEOUT_MS = 5_000

export function setClock(state: RefGc, atMs: number, nowMs: number): void {
  state.clock = { atMs, nowMs }
}

export function isPolled({ polls }: RefGc, id: string): boolean {
  return [...polls.values()].some((poll) => poll.id === id)
}

/** Whether a record has expired by this node's clock. */
export function isOver(state: RefGc, table: RefTable, known: KnownRef, nowMs: number): boolean {
  const { record, receipts } = known
  if (record.lifetimeMs === 0) return false
  // A clock set back must not extend the lifetime for ever. A clock set forward is only one vote of several.
  if (hasRunOut(state, record, nowMs)) return true
  const wallMs = wallTimeOf(state, nowMs)
  if (wallMs === undefined) return false
  const vote = receipts.get(table.self)
  // A learner that did not vote may never run for a whole lifetime, so it goes by the times of the votes.
  if (vote === undefined) return hasOutlived(known, wallMs, SKEW_MARGIN_MS)
  return !predatesCorrection(vote.timeMs, wallMs) && wallMs - vote.timeMs >= record.lifetimeMs
}

/** The wall time from which `isOver` holds, if the clock is not set meanwhile. */
export function lifetimeEndMs({ record, receipts }: KnownRef, self: PeerId): number {
  const latestMs = Math.max(...receipts.values().map(({ timeMs }) => timeMs))
  const endMs = (receipts.get(self)?.timeMs ?? latestMs + SKEW_MARGIN_MS) + record.lifetimeMs
  return Math.min(endMs, Number.MAX_SAFE_INTEGER)
}

/** Whether the lifetime has passed by the monotonic clock, which cannot be set. */
function hasRunOut({ seen }: RefGc, record: RefRecord, nowMs: number): boolean {
  const progress = seen.get(record.id)
  return progress?.hash === record.hash && nowMs - progress.sinceMs >= record.lifetimeMs
}

export function wallTimeOf({ clock }: RefGc, nowMs: number): number | undefined {
  return clock && clock.atMs + (nowMs - clock.nowMs)
}

/** Whether this node leaves a record out of listings. That deletes nothing, so it needs no margin. */
export function isUnlisted(state: RefGc, table: RefTable, known: KnownRef, nowMs: number): boolean {
  if (known.record.lifetimeMs === 0) return false
  if (isOver(state, table, known, nowMs)) return true
  const wallMs = wallTimeOf(state, nowMs)
  return wallMs !== undefined && !known.receipts.has(table.self) && hasOutlived(known, wallMs)
}

export function startExpiryPoll(
  state: RefGc,
  table: RefTable,
  context: Context,
  record: RefRecord
): RefGcAction[] {
  const { id, hash } = record
  const polled = onlineSlotLearners(table, context.holders, id)
  // With one replica this node is a majority, but its wall clock alone ends nothing while there is another.
  const hasOtherLearners = () =>
    [...context.holders.standing].some(([peer, { isStoring }]) => isStoring && peer !== table.self)
  if (polled.length === 1 && hasOtherLearners() && !hasRunOut(state, record, context.nowMs)) return []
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
  const best = storedRef(table, id)?.entry.best
  if (best?.record.hash !== hash) return []
  progressOf(state, id, best.record, nowMs)
  if (!isOver(state, table, best, nowMs)) return []
  return [{ type: 'send', to: from, message: { type: 'ref-expiry-vote', token } }]
}
