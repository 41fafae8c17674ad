/**
 * Hedged reads (Dean and Barroso, "The Tail at Scale", 2013): a second member is asked once the first exceeds
 * the recent p95 latency. At most one block in twenty is hedged, so that slow members do not get twice the
 * load.
 */

export interface Hedge {
  /** 19 of 20 first answers come within this, ms, as far as was seen. Undefined before the first. */
  p95Ms: number | undefined
  /** How many more blocks a second member may be asked for, in twentieths. */
  allowance: number
}

/** One block in so many may be asked for twice. */
const ONE_IN = 20
/** How many at once, after a time without any. An estimate. */
const ALLOWANCE_MAX = 16 * ONE_IN
/**
 * The first estimate, as a multiple of the first answer's time; and how far each answer moves it. Estimates.
 */
const FIRST_FACTOR = 3
const STEP = 0.05
/** Shorter times only measure how this machine schedules its work. */
const LEAST_MS = 10

export function createHedge(): Hedge {
  return { p95Ms: undefined, allowance: ONE_IN }
}

/** A first member was asked for this many blocks. */
export function askedOnce(hedge: Hedge, blocks: number): void {
  hedge.allowance = Math.min(ALLOWANCE_MAX, hedge.allowance + blocks)
}

/**
 * A first answer took this long. A longer time raises the estimate by 19 steps, a shorter lowers it by one.
 */
export function answeredAfter(hedge: Hedge, tookMs: number): void {
  if (hedge.p95Ms === undefined) hedge.p95Ms = FIRST_FACTOR * tookMs
  else if (tookMs > hedge.p95Ms) hedge.p95Ms += STEP * (1 - 1 / ONE_IN) * tookMs
  else hedge.p95Ms -= (STEP / ONE_IN) * hedge.p95Ms
}

/** How long to wait before a second member is asked for this many blocks. Undefined if none may be. */
export function hedgeAfter(hedge: Hedge, blocks: number): number | undefined {
  if (hedge.p95Ms === undefined || hedge.allowance < blocks * ONE_IN) return undefined
  return Math.max(LEAST_MS, hedge.p95Ms)
}

/** A second member was asked for this many blocks. */
export function askedTwice(hedge: Hedge, blocks: number): void {
  hedge.allowance -= blocks * ONE_IN
}
