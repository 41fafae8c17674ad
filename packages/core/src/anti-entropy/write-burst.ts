/**
 * Postponement of rounds during a burst of writes. Holders get a put's blocks at different moments, so a
 * round would list thousands of differences that the put is about to remove. Only a member that agreed with
 * its peers postpones, and once per burst, so neither repeated nor endless writes starve a repair.
 */
import type { Reconciler } from './state.ts'

/** Fewer blocks make too few differences to matter. */
const BURST_BLOCKS_MIN = 128
/** The pause that ends a burst and the longest postponement, as multiples of `compareChangedMs`. */
const PAUSE_FACTOR = 2
const POSTPONE_FACTOR = 10

export function recordWrites(state: Reconciler, blocks: number, nowMs: number): void {
  const { burst, config, peers } = state
  if (nowMs >= burst.endsMs) {
    const isAgreed = [...peers.values()].every(
      ({ differing, changed }) => differing.size + changed.size === 0
    )
    burst.blocks = 0
    burst.limitMs = isAgreed ? nowMs + POSTPONE_FACTOR * config.compareChangedMs : Number.NEGATIVE_INFINITY
  }
  burst.blocks += blocks
  burst.endsMs = nowMs + PAUSE_FACTOR * config.compareChangedMs
}

/** Call when a replica may be missing for another reason than a write. */
export function endPostponement({ burst }: Reconciler): void {
  burst.limitMs = Number.NEGATIVE_INFINITY
}

export function postponedUntilMs({ burst }: Reconciler): number {
  return burst.blocks < BURST_BLOCKS_MIN ? Number.NEGATIVE_INFINITY : Math.min(burst.endsMs, burst.limitMs)
}
