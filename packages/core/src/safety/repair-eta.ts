/**
 * Repair ETA: missing bytes divided by the repair rate, plus the wait imposed by `repairDelayMs` and the
 * recovery circuit breaker.
 */

/** Assumed repair throughput of one node until a rate is measured. From `npm run bench -- repair`. */
const ASSUMED_BYTES_PER_MS = 20_000
const ASSUMED_BLOCKS_PER_MS = 1

/** Missing replicas and the known repair rate. */
export interface RepairBacklog {
  /** Copies, not blocks: a block that lacks two counts twice. */
  blocks: number
  bytes: number
  /** Total repair throughput, bytes per second; 0 before the first block arrives. */
  rate: number
  /** Nodes that accept new replicas. */
  writableNodes: number
  /** Delay before repair may begin, ms. */
  waitMs: number
  /** Time for anti-entropy before the first block and after the last, ms. */
  compareMs: number
}

/** Milliseconds until the backlog is repaired. */
export function etaOf({ blocks, bytes, rate, writableNodes, waitMs, compareMs }: RepairBacklog): number {
  if (blocks === 0) return 0
  if (rate > 0) return Math.ceil(waitMs + compareMs / 2 + (1_000 * bytes) / rate)
  const byteMs = bytes / (ASSUMED_BYTES_PER_MS * Math.max(1, writableNodes))
  const blockMs = blocks / (ASSUMED_BLOCKS_PER_MS * Math.max(1, writableNodes))
  return Math.ceil(waitMs + compareMs + Math.max(byteMs, blockMs))
}
