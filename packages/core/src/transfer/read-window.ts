/**
 * Delay-based read window per peer, as in TCP Vegas (Brakmo and Peterson 1994). It grows while latency stays
 * near the minimum and shrinks when blocks queue, which keeps the link busy without holding back blocks that
 * another member could send.
 */

/** The initial window, in blocks. An estimate. */
const WINDOW_INITIAL = 16
/** Enough for two requests of two blocks each, whatever the delay. */
const WINDOW_MIN = 4
/** Queueing delay above which the window shrinks, ms: 3 MiB at 20 MB/s. An estimate. */
const QUEUE_MS = 150
/** Idle time after which the measurements are reset, ms. */
const IDLE_RESET_MS = 10_000

export interface Window {
  /** The limit on blocks in flight. */
  blocks: number
  /** The minimum observed latency, ms. Undefined before the first block. */
  minLatencyMs: number | undefined
  atMs: number
}

export function createWindow(): Window {
  return { blocks: WINDOW_INITIAL, minLatencyMs: undefined, atMs: 0 }
}

/** Adapts the window to a block's latency and the number of blocks that were in flight. */
export function adaptWindow(
  window: Window,
  { elapsedMs, inFlight }: { elapsedMs: number; inFlight: number },
  maxBlocks: number,
  nowMs: number
): void {
  if (nowMs - window.atMs > IDLE_RESET_MS) {
    window.blocks = Math.max(window.blocks, WINDOW_INITIAL)
    window.minLatencyMs = undefined
  }
  window.atMs = nowMs
  window.minLatencyMs = Math.min(window.minLatencyMs ?? elapsedMs, elapsedMs)
  if (elapsedMs > window.minLatencyMs + QUEUE_MS) window.blocks = Math.max(WINDOW_MIN, window.blocks - 1)
  else if (inFlight >= window.blocks) window.blocks = Math.min(maxBlocks, window.blocks + 1)
}
