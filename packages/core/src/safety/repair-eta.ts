/**
 * When all blocks will have N copies again: the missing bytes over the rate at which they arrive, after the
 * wait that the rule itself imposes (`repairDelayMs`, the mass-loss brake). This can be checked: whoever
 * asked is told later how long it took.
 */

/** What one member takes in until a rate is known, by bytes and by blocks. From `npm run bench -- repair`. */
const ASSUMED_BYTES_PER_MS = 20_000
const ASSUMED_BLOCKS_PER_MS = 1

/** The copies that are to be made, and what is known about how fast they are. */
export interface RepairBacklog {
  /** Copies, not blocks: a block that lacks two counts twice. */
  blocks: number
  bytes: number
  /** Bytes a second that all members together take in; 0 if nothing has arrived yet. */
  rate: number
  /** Members that can take copies. */
  able: number
  /** How long until repair may begin, ms. */
  waitMs: number
  /** How long members then take to compare what they have, before the first block and after the last, ms. */
  compareMs: number
}

/** Milliseconds until all is made. */
export function etaOf({ blocks, bytes, rate, able, waitMs, compareMs }: RepairBacklog): number {
  if (blocks === 0) return 0
  if (rate > 0) return Math.ceil(waitMs + compareMs / 2 + (1_000 * bytes) / rate)
  const byteMs = bytes / (ASSUMED_BYTES_PER_MS * Math.max(1, able))
  const blockMs = blocks / (ASSUMED_BLOCKS_PER_MS * Math.max(1, able))
  return Math.ceil(waitMs + compareMs + Math.max(byteMs, blockMs))
}
