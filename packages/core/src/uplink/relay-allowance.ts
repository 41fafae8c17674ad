/**
 * A relay's allowance for gossip and votes. A relay sees only ciphertext, so it recognises them by their low
 * rate: a token bucket for each receiver, and one for all. Bytes within the allowance always pass, and do not
 * count towards the owner's limit on volume. All others count, and are refused at that limit.
 */
import type { PeerId } from '../base/block.ts'
import { createLru, type Lru } from '../base/lru.ts'

interface Rate {
  bytesPerMs: number
  burstBytes: number
}

/** About ten times the gossip that an idle node receives. The burst holds a few new connections and votes. */
const PER_RECEIVER: Rate = { bytesPerMs: 4, burstBytes: 128 * 1024 }
/** Enough for about a hundred idle nodes. It bounds what strangers can take beyond the owner's limit. */
const TOTAL: Rate = { bytesPerMs: 32, burstBytes: 1024 * 1024 }
/** The connections of a node. */
const RECEIVERS_MAX = 1_024

interface Bucket {
  bytes: number
  atMs: number
}

/** A missing bucket is full. */
export interface RelayAllowance {
  isAtLimit: boolean
  total: Bucket | undefined
  receivers: Lru<PeerId, Bucket>
}

export function createRelayAllowance(): RelayAllowance {
  return { isAtLimit: false, total: undefined, receivers: createLru({ max: RECEIVERS_MAX }) }
}

/**
 * Records whether the owner's limit is reached, and returns true if that has just happened. The allowance is
 * then refilled, because the transfers that reached the limit have emptied it.
 */
export function recordLimit(allowance: RelayAllowance, isAtLimit: boolean): boolean {
  const isNew = isAtLimit && !allowance.isAtLimit
  Object.assign(allowance, isNew ? createRelayAllowance() : {}, { isAtLimit })
  return isNew
}

/** Decides about bytes for a receiver, and takes them from the allowance if it covers them. */
export function judgeRelayed(
  allowance: RelayAllowance,
  to: PeerId,
  bytes: number,
  nowMs: number
): 'exempt' | 'counted' | 'refused' {
  const own = levelOf(allowance.receivers.get(to), PER_RECEIVER, nowMs) - bytes
  const total = levelOf(allowance.total, TOTAL, nowMs) - bytes
  if (own < 0 || total < 0) return allowance.isAtLimit ? 'refused' : 'counted'
  allowance.receivers.set(to, { bytes: own, atMs: nowMs })
  allowance.total = { bytes: total, atMs: nowMs }
  return 'exempt'
}

function levelOf(bucket: Bucket | undefined, { bytesPerMs, burstBytes }: Rate, nowMs: number): number {
  if (bucket === undefined) return burstBytes
  return Math.min(burstBytes, bucket.bytes + bytesPerMs * (nowMs - bucket.atMs))
}
