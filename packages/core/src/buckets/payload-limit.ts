/**
 * The size limit of inlined payloads. They go to the leader and to every voter, and bypass the windows of the
 * send scheduler. Any larger payload is stored on its holders before its commit.
 */
import type { Holders } from '../placement/holders.ts'
import type { Refs } from '../refs/state.ts'
import { isConstrained, type Uplink } from '../uplink/uplink.ts'

/** Below 16 KiB, the extra copies cost less than another round trip. */
const BYTES_MAX = 16 * 1024 - 1

/** Infinite where inlining makes no extra copy, because every node is a holder, and no line is slow. */
export function inlinedBytesMax(
  { holders, refs, uplink }: { holders: Holders; refs: Refs; uplink: Uplink },
  replicas: number
): number {
  if (refs.roster === undefined || holders.standing.size > replicas) return BYTES_MAX
  for (const peer of uplink.reporting) if (isConstrained(uplink, peer)) return BYTES_MAX
  return Number.POSITIVE_INFINITY
}
