/**
 * Plausibility of a wall clock. A machine without a battery boots in 1970, or at some other past date. While
 * its clock is provably behind, it must not decide that something has yet to expire, nor date anything that
 * is later deleted by age. A clock that is ahead is no fault here: expiry by it refuses too much, not too
 * little, and deletions need several clocks.
 */

/** 2025-01-01, which precedes every Cairn version, in ms since 1970. */
export const EARLIEST_TIME_MS = 1_735_689_600_000
/** A clock may be this far behind another, ms. S3 tolerates as much in signatures. */
export const CLOCK_TOLERANCE_MS = 15 * 60_000
/**
 * For how long after a start the stored time is evidence, ms. It may itself come from a wrong clock, and must
 * not lock out for good a node without peers. An estimate: time synchronisation has succeeded by then.
 */
export const STORED_TIME_TRUST_MS = 6 * 3_600_000

export interface ClockEvidence {
  /** The clock that is judged. */
  nowMs: number
  /** The latest time that an earlier run has stored. */
  storedMs?: number | undefined
  /** The monotonic time since the start. */
  uptimeMs?: number
  /** The present time on the clocks of trusted peers. */
  peersMs?: readonly number[]
}

export interface ClockFault {
  evidence: 'peers' | 'stored' | 'release'
  /** The present is no earlier than this. */
  earliestMs: number
}

/** Undefined if the clock is plausible. A majority of clocks overrules the stored time. */
export function clockFault({
  nowMs,
  storedMs,
  uptimeMs = 0,
  peersMs = []
}: ClockEvidence): ClockFault | undefined {
  const isBehind = (timeMs: number): boolean => timeMs - nowMs > CLOCK_TOLERANCE_MS
  const clocks = [nowMs, ...peersMs].sort((a, b) => a - b)
  const majorityMs = clocks[Math.floor((clocks.length - 1) / 2)] as number
  if (majorityMs >= EARLIEST_TIME_MS && isBehind(majorityMs))
    return { evidence: 'peers', earliestMs: majorityMs }
  const agreeing = clocks.filter((timeMs) => Math.abs(timeMs - nowMs) <= CLOCK_TOLERANCE_MS).length
  const isConfirmed = agreeing > 1 && 2 * agreeing > clocks.length
  const isOverruled = isConfirmed || uptimeMs >= STORED_TIME_TRUST_MS
  const isLost = nowMs < EARLIEST_TIME_MS
  if (storedMs !== undefined && isBehind(storedMs) && (isLost || !isOverruled))
    return { evidence: 'stored', earliestMs: storedMs + uptimeMs }
  return isLost ? { evidence: 'release', earliestMs: EARLIEST_TIME_MS + uptimeMs } : undefined
}

/** Whether a date gives no age, because its clock had lost its time and has been set since. */
export function predatesCorrection(dateMs: number, nowMs: number): boolean {
  return dateMs < EARLIEST_TIME_MS && nowMs >= EARLIEST_TIME_MS
}
