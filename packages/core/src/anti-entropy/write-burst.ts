/**
 * Postponement of rounds during a burst of writes. Holders get a put's blocks at different moments, so a
 * round would list thousands of differences that the put is about to remove. Only a member that agreed with
 * its peers postpones, and once per burst, so neither repeated nor endless writes starve a repair.
 */
import type { Partition } from '../placement/partition.ts'
import type { Reconciler, RoundContext } from './state.ts'

/** Fewer blocks make too few differences to matter. */
const BURST_BLOCKS_MIN = 128
/** The pause that ends a burst and the longest postponement, as multiples of `compareChangedMs`. */
const PAUSE_FACTOR = 2
const POSTPONE_FACTOR = 10
/** The time for a put's batch to reach its last holder on a slow line, in the same unit. An estimate. */
const DELIVERY_FACTOR = 20
/** The longest that one difference is left to a put, so that endless writes starve no repair. */
const DELIVERY_FACTOR_MAX = 120

export function recordWrites(state: Reconciler, blocks: number, nowMs: number): void {
  const { burst, config, peers } = state
  if (nowMs >= burst.endsMs) {
    const isAgreed = [...peers.values()].every(
      ({ differing, changed }) => differing.size + changed.size === 0
    )
    burst.blocks = 0
    burst.isUndisturbed ||= isAgreed
    burst.limitMs = isAgreed ? nowMs + POSTPONE_FACTOR * config.compareChangedMs : Number.NEGATIVE_INFINITY
  }
  burst.blocks += blocks
  burst.endsMs = nowMs + PAUSE_FACTOR * config.compareChangedMs
  if (burst.blocks >= BURST_BLOCKS_MIN)
    burst.explainsUntilMs = nowMs + DELIVERY_FACTOR * config.compareChangedMs
}

/**
 * Whether a difference with a distant peer is left to the put that probably causes it. On a slow line a put
 * outlasts the postponement, and repair would fetch the blocks and claims that it is about to deliver.
 */
export function awaitsDelivery({ state, peer, nowMs }: RoundContext, partition: Partition): boolean {
  const { burst, config } = state
  const { differsSinceMs } = peer
  if (!burst.isUndisturbed || nowMs >= burst.explainsUntilMs || !state.isDistant(peer.id)) {
    differsSinceMs.clear()
    return false
  }
  const sinceMs = differsSinceMs.get(partition) ?? nowMs
  differsSinceMs.set(partition, sinceMs)
  return nowMs < sinceMs + DELIVERY_FACTOR_MAX * config.compareChangedMs
}

/** Call when a replica may be missing for another reason than a write. */
export function endPostponement({ burst }: Reconciler): void {
  burst.limitMs = Number.NEGATIVE_INFINITY
  burst.isUndisturbed = false
}

export function postponedUntilMs({ burst }: Reconciler): number {
  return burst.blocks < BURST_BLOCKS_MIN ? Number.NEGATIVE_INFINITY : Math.min(burst.endsMs, burst.limitMs)
}
