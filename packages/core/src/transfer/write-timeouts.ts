/**
 * Adaptive write timeouts, which trigger the sloppy quorum. A member counts as silent when it exceeds the
 * estimated timeout (`rto.ts`) while others respond, or after `standInAfterMs`.
 */
import type { PeerId } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { createRtoEstimator, type RtoEstimator, recordGap, rtoMs } from './rto.ts'

/**
 * When all members are slow, the timeout is this multiple of their median, up to the cap below, ms. Otherwise
 * each would stand in for the others and add to the overload.
 */
const SLOW_FACTOR = 2
const SLOW_MOST_MS = 10_000
/** Decay of a member's peak response time per reply: a half-life of about seven replies. */
const SLOW_KEPT = 0.9

/** How long a silent member is bypassed, ms. By then a stopped member has been declared dead. */
const SILENT_MS = 5_000

export interface WriteTimeouts {
  readonly config: Pick<DataConfig, 'standInLeastMs' | 'standInAfterMs'>
  /** Each member's last reply to any transfer. A member working through a backlog is not silent. */
  readonly lastReplyMs: Map<PeerId, number>
  /** The last reply from any remote member. */
  lastRemoteReplyMs: number
  /** Estimator of the current response time. */
  readonly rto: RtoEstimator
  /** Each member's recent peak response time, ms, and the median of these. */
  readonly slowMs: Map<PeerId, number>
  usualMs: number
  /** Bypassed members, and since when. They are asked last until they reply. */
  readonly passed: Map<PeerId, number>
}

/** The recipient and start time of a transfer. */
export interface Awaited {
  to: PeerId
  startedMs: number
}

export function createWriteTimeouts(config: WriteTimeouts['config']): WriteTimeouts {
  const maps = { lastReplyMs: new Map(), slowMs: new Map(), passed: new Map() }
  return { config, ...maps, lastRemoteReplyMs: 0, usualMs: 0, rto: createRtoEstimator() }
}

/**
 * Records a reply. Replies of the local store (`isSelf`) say nothing about the network and are not sampled.
 */
export function recordReply(silence: WriteTimeouts, awaited: Awaited, isSelf: boolean, nowMs: number): void {
  const { to } = awaited
  if (!isSelf) {
    const tookMs = nowMs - quietSinceMs(silence, awaited)
    recordGap(silence.rto, tookMs)
    recordSlow(silence, to, tookMs)
    silence.lastRemoteReplyMs = nowMs
  }
  silence.lastReplyMs.set(to, nowMs)
  silence.passed.delete(to)
}

/** Marks a member as bypassed, so that others stand in for it. */
export function markBypassed({ passed }: WriteTimeouts, peer: PeerId, nowMs: number): void {
  passed.set(peer, nowMs)
}

/** Whether a member was recently bypassed and has not replied since. */
export function isBypassed({ passed }: WriteTimeouts, peer: PeerId, nowMs: number): boolean {
  return nowMs < (passed.get(peer) ?? Number.NEGATIVE_INFINITY) + SILENT_MS
}

export function forgetWriteTimeouts({ lastReplyMs, slowMs, passed }: WriteTimeouts, peer: PeerId): void {
  for (const known of [lastReplyMs, slowMs, passed]) known.delete(peer)
}

/**
 * When an unresponsive member counts as silent. If several are unresponsive, the wait is longer, because the
 * fault may be local or in a shared disk. `isLast`: it is the only member still awaited.
 */
export function silentAtMs(silence: WriteTimeouts, awaited: Awaited, isLast: boolean): number {
  const { standInLeastMs, standInAfterMs } = silence.config
  const sinceMs = quietSinceMs(silence, awaited)
  const isUs = !isLast && silence.lastRemoteReplyMs <= sinceMs
  const waitMs = isUs ? standInAfterMs : rtoMs(silence.rto, standInLeastMs, standInAfterMs)
  return sinceMs + Math.max(waitMs, Math.min(SLOW_FACTOR * silence.usualMs, SLOW_MOST_MS))
}

function quietSinceMs({ lastReplyMs }: WriteTimeouts, { to, startedMs }: Awaited): number {
  return Math.max(startedMs, lastReplyMs.get(to) ?? 0)
}

function recordSlow(silence: WriteTimeouts, peer: PeerId, tookMs: number): void {
  const { slowMs } = silence
  slowMs.set(peer, Math.max(tookMs, SLOW_KEPT * (slowMs.get(peer) ?? 0)))
  const all = [...slowMs.values()].sort((a, b) => a - b)
  silence.usualMs = all[Math.floor((all.length - 1) / 2)] as number
}
