/**
 * Delay-based read window per peer, as in TCP Vegas (Brakmo and Peterson 1994). It grows while latency stays
 * near the minimum and shrinks when blocks queue, which keeps the link busy without holding back blocks that
 * another member could send.
 */

/** The initial window, in blocks. An estimate. */
const WINDOW_FIRST = 16
/** Enough for two requests of two blocks each, whatever the delay. */
const WINDOW_LEAST = 4
/** Queueing delay above which the window shrinks, ms: 3 MiB at 20 MB/s. An estimate. */
const QUEUE_MS = 150
/** Idle time after which the measurements are reset, ms. */
const FORGET_MS = 10_000

export interface Window {
  /** The limit on blocks in flight. */
  blocks: number
  /** The minimum observed latency, ms. Undefined before the first block. */
  quickestMs: number | undefined
  atMs: number
}

export function createWindow(): Window {
  return { blocks: WINDOW_FIRST, quickestMs: undefined, atMs: 0 }
}

/** Adapts the window to a block's latency and the number of blocks that were in flight. */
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
