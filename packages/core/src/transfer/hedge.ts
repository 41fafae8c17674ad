/**
 * Hedged reads (Dean and Barroso, "The Tail at Scale", 2013): a second member is asked once the first exceeds
 * the recent p95 latency. At most one block in twenty is hedged, so that slow members do not get twice the
 * load.
 */

export interface Hedge {
  /** Estimated p95 of the time to the first reply, ms. Undefined before the first sample. */
  p95Ms: number | undefined
  /** The remaining hedge budget, in twentieths of a block. */
  allowance: number
}

/** At most one block in this many is hedged. */
const ONE_IN = 20
/** Maximum accumulated budget, which limits a burst of hedges. An estimate. */
const BUDGET_MAX = 16 * ONE_IN
/** The initial estimate as a multiple of the first sample, and the step size per sample. Estimates. */
const FIRST_FACTOR = 3
const STEP = 0.05
/** Minimum hedge delay, ms. Shorter times only measure local scheduling. */
const DELAY_MIN_MS = 10

export function createHedge(): Hedge {
  return { p95Ms: undefined, allowance: ONE_IN }
}

/** Records a primary request for `blocks` blocks, which earns budget. */
export function recordPrimary(hedge: Hedge, blocks: number): void {
  hedge.allowance = Math.min(BUDGET_MAX, hedge.allowance + blocks)
}

/**
 * Records a time to first reply. A sample above the estimate raises it by 19 steps; one below lowers it by
 * one.
 */
export function recordFirstReply(hedge: Hedge, elapsedMs: number): void {
  if (hedge.p95Ms === undefined) hedge.p95Ms = FIRST_FACTOR * elapsedMs
  else if (elapsedMs > hedge.p95Ms) hedge.p95Ms += STEP * (1 - 1 / ONE_IN) * elapsedMs
  else hedge.p95Ms -= (STEP / ONE_IN) * hedge.p95Ms
}

/** The delay before hedging a request for `blocks` blocks. Undefined without an estimate or enough budget. */
export function hedgeAfter(hedge: Hedge, blocks: number): number | undefined {
  if (hedge.p95Ms === undefined || hedge.allowance < blocks * ONE_IN) return undefined
  return Math.max(DELAY_MIN_MS, hedge.p95Ms)
}

/** Records a hedged request for `blocks` blocks, which spends budget. */
export function recordHedge(hedge: Hedge, blocks: number): void {
  hedge.allowance -= blocks * ONE_IN
}
