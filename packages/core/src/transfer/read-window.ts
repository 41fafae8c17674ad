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
/** Small blocks may fill this much whatever the window, up to what a lane requests at once. */
const SMALL_BLOCKS = { bytes: 256 * 1024, max: 256 }
/** The window for small blocks grows by this many for each that arrives. */
const SMALL_GROWTH = 4

export interface Window {
  /** The limit on blocks in flight. */
  blocks: number
  /** A higher limit during a run of small blocks, whose latency says nothing about a queue. */
  smallBlocks: number
  /** The minimum observed latency, ms. Undefined before the first block. */
  minLatencyMs: number | undefined
  atMs: number
}

export function createWindow(): Window {
  return { blocks: WINDOW_INITIAL, smallBlocks: 0, minLatencyMs: undefined, atMs: 0 }
}

export function recordBlockSize(window: Window, meanBytes: number, count: number): void {
  const fitting = Math.min(SMALL_BLOCKS.max, Math.floor(SMALL_BLOCKS.bytes / meanBytes))
  window.smallBlocks = Math.min(fitting, window.smallBlocks + SMALL_GROWTH * count)
}

export function blocksAllowed({ blocks, smallBlocks }: Window): number {
  return Math.max(blocks, smallBlocks)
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
