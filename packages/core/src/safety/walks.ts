/**
 * Rules for the walk of all retained trees, which finds the blocks that have no copy. `healthy` needs a walk
 * that found every block at the current loss token (`loss-token.ts`), unless no node knows of any event.
 */
import type { PeerId } from '../base/block.ts'
import { NO_LOSSES } from './loss-token.ts'

const DAY_MS = 24 * 3_600_000
/** Age at which the background walk is due, ms. Like a scrub, it is a day early to allow for downtime. */
export const WALK_INTERVAL_MS = 6 * DAY_MS
/** Verified tokens that a node remembers. One is enough for each set of nodes that is often online. */
export const VERIFIED_TOKENS_MAX = 8

/** What a node reports of its walks. */
export interface WalkRecord {
  /** Tokens at which a walk found every block, least recently used first. */
  readonly verifiedTokens: readonly string[]
  /** Time since the last background walk that it knows of. */
  readonly walkAgeMs: number | undefined
}

export function isVerified(token: string, records: readonly WalkRecord[]): boolean {
  return token === NO_LOSSES || records.some(({ verifiedTokens }) => verifiedTokens.includes(token))
}

/** Call whenever a token is found to be verified, so that one that returns every day is never dropped. */
export function withVerified(tokens: readonly string[], token: string): string[] {
  return [...tokens.filter((one) => one !== token), token].slice(-VERIFIED_TOKENS_MAX)
}

export interface WalkOutlook {
  /** Whether the counts alone would make the verdict `healthy`. */
  isCountHealthy: boolean
  /** Whether a node or disk is offline, and has not been given up. */
  isAnyOffline: boolean
  /** Whether a recovery or an earlier walk has found a loss, or a lease may have expired. */
  isLossLikely: boolean
}

/**
 * Whether a token that is not verified calls for a walk now. On an ordinary night it does not: the verdict
 * already shows the shortage, and the walk would report blocks as lost that return in the morning.
 */
export function needsWalkNow({ isCountHealthy, isAnyOffline, isLossLikely }: WalkOutlook): boolean {
  return isCountHealthy || isLossLikely || !isAnyOffline
}

/** One node walks for all: that with the largest capacity, which finds most blocks on its own disk. */
export function walkerAmong(nodes: readonly { id: PeerId; capacity: number }[]): PeerId | undefined {
  return nodes.toSorted((a, b) => b.capacity - a.capacity || (a.id < b.id ? -1 : 1))[0]?.id
}

/** Time since the last background walk of any node. Infinite if there was none. */
export function walkAgeMs(records: readonly WalkRecord[]): number {
  return records.reduce((least, one) => Math.min(least, one.walkAgeMs ?? least), Number.POSITIVE_INFINITY)
}
