/** Per-peer rate limit for control frames. Reading pauses, so the excess stays in the sender's memory. */
import { setTimeout as wait } from 'node:timers/promises'

/**
 * Frames and bytes per peer and second, with a burst of the same size. Anti-entropy and repair of small
 * blocks need a few hundred frames and 1 MiB. Decoding at the limit takes a tenth of a CPU core.
 */
export const FRAMES_PER_SECOND = 1_000
export const FRAME_BYTES_PER_SECOND = 4 * 1024 * 1024

export interface RateLimit {
  /** Counts a frame. Resolves once the next one may be read. */
  consume(bytes: number): Promise<void> | undefined
}

/** A token bucket for all streams of one peer. `nowMs` must be monotonic. `factor` scales both limits. */
export function createRateLimit(nowMs: () => number, factor = 1): RateLimit {
  let frames = FRAMES_PER_SECOND
  let bytes = FRAME_BYTES_PER_SECOND
  let atMs = nowMs()
  const refill = (): void => {
    const seconds = (nowMs() - atMs) / 1_000
    atMs = nowMs()
    frames = Math.min(FRAMES_PER_SECOND, frames + seconds * FRAMES_PER_SECOND)
    bytes = Math.min(FRAME_BYTES_PER_SECOND, bytes + seconds * FRAME_BYTES_PER_SECOND)
  }
  return {
    consume(size) {
      refill()
      frames -= 1 / factor
      bytes -= size / factor
      const waitS = Math.max(-frames / FRAMES_PER_SECOND, -bytes / FRAME_BYTES_PER_SECOND)
      return waitS > 0 ? wait(Math.ceil(waitS * 1_000)) : undefined
    }
  }
}
