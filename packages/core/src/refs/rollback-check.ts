/**
 * The exchange of rollback counters (`rules/rollback-detection.ts`). A node announces its history after each
 * start, and again from time to time while it votes, so that a snapshot of a running node is detected too. A
 * witness syncs the counter before it answers. Requests that arrive before the answers are deferred.
 */
import type { PeerId } from '../base/block.ts'
import { evictOldest } from '../base/lru.ts'
import { onlineMembers } from '../placement/holders.ts'
import { canWitness, STRAGGLER_WAIT_MS } from './eligibility.ts'
import type { RefMessage } from './messages.ts'
import { COUNTERS_MAX, counterStatement, includesCounter, withCounter } from './rules/rollback-detection.ts'
import { nextRetryMs } from './rules/update.ts'
import type { AfterPersist, DeferredRequest, LoopbackContext, RefAction, RefContext, Refs } from './state.ts'
import { advanceCounter, fallBehind, latestCounter, voterStateBytes, witnessOf } from './voter-state.ts'

/** Interval between the counters of a node that votes, ms. Each costs a sync on every witness. */
export const COUNTER_INTERVAL_MS = 10_000
/** In a large network the interval grows by witness instead, which bounds the syncs of each node, ms. */
const COUNTER_MS_PER_WITNESS = 1_000
/** Up to this size, every node of a private network is a witness. Beyond it only fellow voters are. */
const ALL_WITNESS_NODES = 32
/** Delay after a failed write, ms. */
const SAVE_RETRY_MS = 1_000
/** Limits on deferred requests and on answers that await a sync. Senders repeat what is dropped. */
const DEFERRED_MAX = 1_024
const DEFERRED_MS = 4_000

/** Calls `respond` once the check has ended, which is usually at once. */
export function afterCheck(
  refs: Refs,
  context: LoopbackContext,
  request: Pick<DeferredRequest, 'eligibility' | 'respond'>
): RefAction[] {
  const eligibility = request.eligibility(context)
  if (eligibility !== 'checking') return request.respond(context, eligibility === 'counts')
  if (refs.deferred.length < DEFERRED_MAX)
    refs.deferred.push({ ...request, untilMs: context.nowMs + DEFERRED_MS })
  return announce(refs, context)
}

function resumeDeferred(refs: Refs, context: LoopbackContext): RefAction[] {
  return refs.deferred.splice(0).flatMap((request) => {
    const eligibility = request.eligibility(context)
    if (eligibility !== 'checking') return request.respond(context, eligibility === 'counts')
    if (context.nowMs < request.untilMs) refs.deferred.push(request)
    return []
  })
}

export function rollbackCheckTick(refs: Refs, context: LoopbackContext): RefAction[] {
  const { voter } = refs
  if (voter.hasVoted && context.nowMs >= voter.advanceAtMs) {
    voter.hasVoted = false
    if (voter.witnesses.size > 0) advanceCounter(voter)
  }
  return [...announce(refs, context), ...resumeDeferred(refs, context)]
}

export function rollbackCheckDeadline({ voter }: Refs): number {
  const saveAtMs = voter.isSaving ? Number.POSITIVE_INFINITY : voter.saveAtMs
  return Math.min(saveAtMs, voter.announceAtMs, voter.hasVoted ? voter.advanceAtMs : Number.POSITIVE_INFINITY)
}

/** Writes the state if it has changed, and sends the latest durable counter to the witnesses that lack it. */
export function announce(refs: Refs, context: RefContext): RefAction[] {
  const { voter, table, roster } = refs
  const { holders, nowMs } = context
  const actions = save(refs, context)
  if (voter.view === holders.version && nowMs < voter.announceAtMs) return actions
  if (roster !== undefined && holders.standing.size <= ALL_WITNESS_NODES) {
    for (const peer of onlineMembers(holders)) if (peer !== table.self) witnessOf(voter, peer)
  }
  voter.view = holders.version
  voter.announceAtMs = Number.POSITIVE_INFINITY
  if (voter.announcement === undefined) return actions
  for (const [to, witness] of voter.witnesses) {
    if (!canWitness(context, to)) continue
    if (nowMs >= witness.sendAtMs) {
      witness.firstSentMs ??= nowMs
      witness.sendAtMs = nextRetryMs({ startedMs: witness.firstSentMs }, STRAGGLER_WAIT_MS, nowMs)
      actions.push({ type: 'send', to, message: { type: 'ref-mark', ...voter.announcement } })
    }
    voter.announceAtMs = Math.min(voter.announceAtMs, witness.sendAtMs)
  }
  return actions
}

function save(refs: Refs, { nowMs }: RefContext): RefAction[] {
  const { voter } = refs
  if (voter.isSaving || nowMs < voter.saveAtMs) return []
  voter.isSaving = true
  voter.saveAtMs = Number.POSITIVE_INFINITY
  const { history, isBehind } = voter
  const token = refs.nextToken++
  refs.afterPersist.set(token, { type: 'voter', history, isBehind, replies: refs.counterReplies.splice(0) })
  return [
    { type: 'persist-boot', token, boot: latestCounter(voter).count, bytes: voterStateBytes(voter), isBehind }
  ]
}

/** A witness that cannot write answers too: it cannot vote either, but its peers need it for reads. */
export function onVoterSaved(
  refs: Refs,
  context: LoopbackContext,
  { history, isBehind, replies }: AfterPersist & { type: 'voter' },
  isDurable: boolean
): RefAction[] {
  const { voter, table } = refs
  const { nowMs } = context
  const counter = latestCounter({ history })
  voter.isSaving = false
  if (!isDurable) voter.saveAtMs = nowMs + SAVE_RETRY_MS
  else if (voter.announcement === undefined || latestCounter(voter.announcement).count < counter.count) {
    const signature = table.crypto.sign(counterStatement(table.network, counter))
    voter.announcement = { history, isBehind, signature }
    voter.advanceAtMs = nowMs + Math.max(COUNTER_INTERVAL_MS, COUNTER_MS_PER_WITNESS * voter.witnesses.size)
    voter.announceAtMs = nowMs
    for (const witness of voter.witnesses.values()) witness.sendAtMs = nowMs
  }
  return [...replies, ...rollbackCheckTick(refs, context)]
}

/** Stores a peer's counter if its history includes the previous one. Answers with the previous one. */
export function onCounter(
  refs: Refs,
  context: RefContext,
  from: PeerId,
  { history, signature, isBehind }: RefMessage & { type: 'ref-mark' }
): RefAction[] {
  const { voter, counterReplies } = refs
  const counter = history.at(-1)
  if (counter === undefined || counterReplies.length >= DEFERRED_MAX) return []
  const previous = voter.counters.get(from)
  const witness = witnessOf(voter, from)
  // A peer that has just started may have dropped this node's counter, or lost it.
  if (!witness.hasAnswered || previous?.start !== counter.start) witness.sendAtMs = voter.announceAtMs = 0
  const reply = { type: 'send', to: from, message: { type: 'ref-marked', counter, previous } } as const
  if (previous !== undefined && !includesCounter(history, previous))
    return [reply, ...announce(refs, context)]
  witness.isBehind = isBehind
  if (previous?.start !== counter.start || previous.count !== counter.count) {
    voter.counters.delete(from)
    voter.counters.set(from, { ...counter, signature })
    evictOldest(voter.counters, COUNTERS_MAX)
  }
  voter.saveAtMs = 0
  counterReplies.push(reply)
  return announce(refs, context)
}

export function onCounterStored(
  refs: Refs,
  context: LoopbackContext,
  from: PeerId,
  { counter, previous }: RefMessage & { type: 'ref-marked' }
): RefAction[] {
  const { voter, table } = refs
  const witness = voter.witnesses.get(from)
  if (witness === undefined || voter.announcement === undefined || counter.start !== voter.start) return []
  const isRolledBack =
    previous !== undefined &&
    !includesCounter(voter.history, previous) &&
    table.crypto.verify(table.self, counterStatement(table.network, previous), previous.signature)
  if (isRolledBack) {
    // The lost run joins the history in the same write that records the rollback.
    const { count } = latestCounter(voter)
    fallBehind(voter)
    voter.history = withCounter(voter.history, previous)
    advanceCounter(voter, count)
  }
  witness.hasAnswered = true
  if (counter.count === latestCounter(voter.announcement).count) witness.sendAtMs = Number.POSITIVE_INFINITY
  return rollbackCheckTick(refs, context)
}
