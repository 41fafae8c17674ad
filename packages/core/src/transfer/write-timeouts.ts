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

/** A silent member is not asked again for this long, ms. By then one that has stopped is known to be dead. */
const SILENT_MS = 5_000

export interface WriteTimeouts {
  readonly config: Pick<DataConfig, 'standInLeastMs' | 'standInAfterMs'>
  /** When each member last answered anything. One that has much to answer is not silent. */
  readonly heardMs: Map<PeerId, number>
  /** When any other member last answered. */
  lastHeardMs: number
  /** How long members take to answer now. */
  readonly pace: RtoEstimator
  /** Each member's recent peak response time, ms, and the median of these. */
  readonly slowMs: Map<PeerId, number>
  usualMs: number
  /** Members that others stand in for, since when. They are asked last until they answer. */
  readonly passed: Map<PeerId, number>
}

/** What a member was sent, and when. */
export interface Awaited {
  to: PeerId
  startedMs: number
}

export function createWriteTimeouts(config: WriteTimeouts['config']): WriteTimeouts {
  const maps = { heardMs: new Map(), slowMs: new Map(), passed: new Map() }
  return { config, ...maps, lastHeardMs: 0, usualMs: 0, pace: createRtoEstimator() }
}

/** A member has answered. `isSelf`: our own disk does not show how long others take over a slow link. */
export function noteReply(silence: WriteTimeouts, awaited: Awaited, isSelf: boolean, nowMs: number): void {
  const { to } = awaited
  if (!isSelf) {
    const tookMs = nowMs - quietSinceMs(silence, awaited)
    recordGap(silence.pace, tookMs)
    noteSlow(silence, to, tookMs)
    silence.lastHeardMs = nowMs
  }
  silence.heardMs.set(to, nowMs)
  silence.passed.delete(to)
}

/** Others stand in for a member from now on. */
export function markBypassed({ passed }: WriteTimeouts, peer: PeerId, nowMs: number): void {
  passed.set(peer, nowMs)
}

/** Whether others stood in for a member a moment ago, and it has not answered since. */
export function isBypassed({ passed }: WriteTimeouts, peer: PeerId, nowMs: number): boolean {
  return nowMs < (passed.get(peer) ?? Number.NEGATIVE_INFINITY) + SILENT_MS
}

export function forgetWriteTimeouts({ heardMs, slowMs, passed }: WriteTimeouts, peer: PeerId): void {
  for (const known of [heardMs, slowMs, passed]) known.delete(peer)
}

/**
 * When a member that has not answered counts as silent. If none of several answers, the fault may be with
 * this node, or with a disk that all share. `isLast`: only this one is awaited.
 */
export function silentAtMs(silence: WriteTimeouts, awaited: Awaited, isLast: boolean): number {
  const { standInLeastMs, standInAfterMs } = silence.config
  const sinceMs = quietSinceMs(silence, awaited)
  const isUs = !isLast && silence.lastHeardMs <= sinceMs
  const waitMs = isUs ? standInAfterMs : rtoMs(silence.pace, standInLeastMs, standInAfterMs)
  return sinceMs + Math.max(waitMs, Math.min(SLOW_FACTOR * silence.usualMs, SLOW_MOST_MS))
}

function quietSinceMs({ heardMs }: WriteTimeouts, { to, startedMs }: Awaited): number {
  return Math.max(startedMs, heardMs.get(to) ?? 0)
}

function noteSlow(silence: WriteTimeouts, peer: PeerId, tookMs: number): void {
  const { slowMs } = silence
  slowMs.set(peer, Math.max(tookMs, SLOW_KEPT * (slowMs.get(peer) ?? 0)))
  const all = [...slowMs.values()].sort((a, b) => a - b)
  silence.usualMs = all[Math.floor((all.length - 1) / 2)] as number
}
