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
  left(): readonly T[]
  /** Time since the last progress, ms. */
  quietMs(): number
  /** Requests these from a second holder, if there is one. Returns the number requested. */
  ask(some: readonly T[]): number
}

/** Watches a response until the returned function is called, and hedges it at most once. */
export function hedgeWhenSlow<T>(hedge: Hedge, late: HedgedRequest<T>): () => void {
  let timer: ReturnType<typeof setTimeout>
  const check = (): void => {
    const left = late.left()
    if (left.length === 0) return
    const afterMs = hedgeAfter(hedge, 1)
    const waitMs = (afterMs ?? Number.POSITIVE_INFINITY) - late.quietMs()
    if (waitMs > 0) {
      timer = setTimeout(check, Math.min(waitMs, POLL_MS))
      return
    }
    let most = 1
    while (most < BLOCKS_MAX && hedgeAfter(hedge, most + 1) !== undefined) most++
    recordHedge(hedge, late.ask(left.slice(0, most)))
  }
  timer = setTimeout(check, hedgeAfter(hedge, 1) ?? POLL_MS)
  return () => clearTimeout(timer)
}
