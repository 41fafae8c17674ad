/**
 * Adaptive timeouts of block requests. If the client's line is slow, every response has long gaps, and
 * another node would be no faster. If the node's line is slow, the node sends heartbeats while it waits.
 */

/** Timeout multiplier for the last remaining node. Giving up on it fails the read. */
const LAST_NODE_FACTOR = 6
/** A response has stalled after this multiple of the recent gaps. TCP shares a full line unevenly. */
const GAP_FACTOR = 8
/** The most that slowness can raise a stall timeout to, ms. */
const STALL_MS_MAX = 60_000
/** The longest recent gap halves in this time, ms. */
const HALVING_MS = 10_000
/** The longest wait for a node that sends heartbeats, ms: twice its read-ahead at 256 kbit/s. */
const WAIT_MS_MAX = 30 * 60_000
const BACKOFF_FACTOR = 4

export interface Timeouts {
  /** Records a gap in the progress of a configured node. Other holders could abuse it to stall. */
  recordGap(ms: number): void
  /** The stall timeout of a configured node, ms. */
  ofNode(isLast: boolean): number
  /** The same for a direct read that is usually late after `lateMs`, and whose longest gap was `gapMs`. */
  ofHolder(lateMs: number, gapMs: number): number
  /** How long a node may send only heartbeats, ms. Short at first, in case the next node is faster. */
  waitMs(isLast: boolean): number
  /** Lengthens that wait after it has expired. Returns false if it was the longest. */
  backOff(expiredMs: number): boolean
}

export function createTimeouts(stallMs: number, nowMs = () => performance.now()): Timeouts {
  let longest = { ms: 0, atMs: 0 }
  let latestMs = 0
  let waitMs = stallMs
  // It decays only while responses arrive, so a silence does not shorten its own timeout.
  const recentGapMs = (): number => longest.ms / 2 ** ((latestMs - longest.atMs) / HALVING_MS)
  const atLeast = (ms: number): number => Math.max(ms, Math.min(STALL_MS_MAX, GAP_FACTOR * recentGapMs()))
  return {
    recordGap(ms) {
      latestMs = nowMs()
      if (ms > recentGapMs()) longest = { ms, atMs: latestMs }
    },
    ofNode: (isLast) => atLeast(isLast ? LAST_NODE_FACTOR * stallMs : stallMs),
    ofHolder: (lateMs, gapMs) => atLeast(Math.min(stallMs, Math.max(lateMs, GAP_FACTOR * gapMs))),
    waitMs: (isLast) => (isLast ? WAIT_MS_MAX : waitMs),
    backOff(expiredMs) {
      waitMs = Math.min(WAIT_MS_MAX, Math.max(waitMs, BACKOFF_FACTOR * expiredMs))
      return expiredMs < WAIT_MS_MAX
    }
  }
}
