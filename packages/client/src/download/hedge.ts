/**
 * Hedged direct reads: when a holder exceeds the recent 95th percentile latency, a second holder is asked,
 * for at most one block in twenty. The first response wins.
 */
import { type Hedge, hedgeAfter, recordHedge } from '@cairn/core'

/** Recheck interval while the hedging budget is exhausted, ms. */
const POLL_MS = 100
/** Maximum blocks per hedged request. */
const BLOCKS_MAX = 8

export interface HedgedRequest<T> {
  /** The undelivered items, in response order. */
  undelivered(): readonly T[]
  /** Time since the last progress, ms. */
  idleMs(): number
  /** Requests these from a second holder, if there is one. Returns the number requested. */
  sendHedge(blocks: readonly T[]): number
}

/** Watches a response until the returned function is called, and hedges it at most once. */
export function hedgeWhenSlow<T>(hedge: Hedge, request: HedgedRequest<T>): () => void {
  let timer: ReturnType<typeof setTimeout>
  const check = (): void => {
    const undelivered = request.undelivered()
    if (undelivered.length === 0) return
    const afterMs = hedgeAfter(hedge, 1)
    const waitMs = (afterMs ?? Number.POSITIVE_INFINITY) - request.idleMs()
    if (waitMs > 0) {
      timer = setTimeout(check, Math.min(waitMs, POLL_MS))
      return
    }
    let max = 1
    while (max < BLOCKS_MAX && hedgeAfter(hedge, max + 1) !== undefined) max++
    recordHedge(hedge, request.sendHedge(undelivered.slice(0, max)))
  }
  timer = setTimeout(check, hedgeAfter(hedge, 1) ?? POLL_MS)
  return () => clearTimeout(timer)
}
