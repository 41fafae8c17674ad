/**
 * Completion of another node's inline proposal. Votes may be requested only once its blocks are stored.
 * The original proposer usually decides it within a moment, so this node first watches the voters.
 */
import { propose } from '../proposer.ts'
import { isFinal } from '../rules/finality.ts'
import type { InlineWait } from '../rules/inline.ts'
import { compareRefs, type RefRecord } from '../rules/record.ts'
import { UPDATES_MAX, type UpdateOutcome, votersOf } from '../rules/update.ts'
import type { LoopbackContext, RefAction, Refs } from '../state.ts'
import { knownRef } from '../table.ts'

/** Time that the original proposer gets, ms. */
const WATCH_MS = 500
/** First interval between polls of the voters, ms. It doubles. */
const POLL_MS = 10

export function watchInline(
  refs: Refs,
  context: LoopbackContext,
  request: number,
  record: RefRecord
): RefAction[] {
  const { waits } = refs.inline
  if (waits.size >= UPDATES_MAX) return [{ type: 'ref-unstored', request }]
  const wait = { record, startedMs: context.nowMs, queryAtMs: context.nowMs }
  waits.set(request, wait)
  return advanceWait(refs, context, request, wait)
}

export function advanceWait(
  refs: Refs,
  context: LoopbackContext,
  request: number,
  wait: InlineWait
): RefAction[] {
  const { inline, table } = refs
  const { record, startedMs } = wait
  const { nowMs } = context
  const best = knownRef(table, record.id)?.entry.best
  if (best !== undefined && compareRefs(best.record, record) >= 0) {
    inline.waits.delete(request)
    // The majority that has committed it has its blocks, so the confirmation needs none.
    if (best.record.hash === record.hash && !isFinal(best))
      return propose(refs, context, { type: 'ref-propose', request, record })
    const outcome: UpdateOutcome =
      best.record.hash === record.hash
        ? { type: 'acknowledged', record, receipts: [...best.receipts.values()] }
        : { type: 'refused', record, receipts: [], refusals: [] }
    return [{ type: 'ref-updated', request, outcome }]
  }
  if (nowMs < wait.queryAtMs) return []
  const voters = votersOf(record)
  if (nowMs < startedMs + WATCH_MS) {
    wait.queryAtMs = Math.min(startedMs + WATCH_MS, nowMs + Math.max(POLL_MS, nowMs - startedMs))
    const message = { type: 'ref-query', token: request, id: record.id } as const
    return voters.filter((peer) => peer !== table.self).map((to) => ({ type: 'send', to, message }))
  }
  inline.waits.delete(request)
  return [{ type: 'ref-unstored', request }]
}
