/**
 * Delay-based read window per peer, as in TCP Vegas (Brakmo and Peterson 1994). It grows while latency stays
 * near the minimum and shrinks when blocks queue, which keeps the link busy without holding back blocks that
 * another member could send.
 */

/** The number to begin with, while nothing is known of the member's speed. An estimate. */
const WINDOW_FIRST = 16
/** Enough for two requests of two blocks each, whatever the delay. */
const WINDOW_LEAST = 4
/** If blocks wait longer than this for each other, ms, fewer are asked for: 3 MiB at 20 MB/s. An estimate. */
const QUEUE_MS = 150
/** After this long without a block, ms, what was learned of a member's speed is forgotten. */
const FORGET_MS = 10_000

export interface Window {
  /** How many blocks may be under way. */
  blocks: number
  /** How long the fastest block took, ms. Undefined before the first. */
  quickestMs: number | undefined
  atMs: number
}

export function createWindow(): Window {
  return { blocks: WINDOW_FIRST, quickestMs: undefined, atMs: 0 }
}

/** A block came this long after it was asked for. So many were under way. */
export function adaptWindow(
  window: Window,
  { tookMs, underWay }: { tookMs: number; underWay: number },
  mostBlocks: number,
  nowMs: number
): void {
  if (nowMs - window.atMs > FORGET_MS) {
    window.blocks = Math.max(window.blocks, WINDOW_FIRST)
    window.quickestMs = undefined
  }
  window.atMs = nowMs
  window.quickestMs = Math.min(window.quickestMs ?? tookMs, tookMs)
  if (tookMs > window.quickestMs + QUEUE_MS) window.blocks = Math.max(WINDOW_LEAST, window.blocks - 1)
  else if (underWay >= window.blocks) window.blocks = Math.min(mostBlocks, window.blocks + 1)
}
