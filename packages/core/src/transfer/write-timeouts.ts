/**
 * Adaptive write timeouts, which trigger the sloppy quorum. A member counts as silent when it exceeds the
 * estimated timeout (`rto.ts`) while others respond, or after `standInAfterMs`. The time counts from the last
 * progress, so neither a slow line nor this node's own queue makes a member silent.
 */
import type { PeerId } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { distanceAllowanceMs, type Lines } from '../uplink/uplink.ts'
import { createRtoEstimator, type RtoEstimator, recordGap, rtoMs } from './rto.ts'

/**
 * When all members are slow, the timeout is this multiple of their median, up to the cap below, ms. Otherwise
 * each would stand in for the others and add to the overload.
 */
const SLOW_FACTOR = 2
const SLOW_MAX_MS = 10_000
/** Decay of a member's peak response time per reply: a half-life of about seven replies. */
const PEAK_DECAY = 0.9

/** How long a silent member is bypassed, ms. By then a stopped member has been declared dead. */
const SILENT_MS = 5_000

export interface WriteTimeouts {
  readonly config: Pick<DataConfig, 'standInLeastMs' | 'standInAfterMs'>
  readonly lines: Lines
  /** Each member's last reply to any transfer. A member working through a backlog is not silent. */
  readonly lastReplyMs: Map<PeerId, number>
  /** The last reply from any remote member. */
  lastRemoteReplyMs: number
  /** Estimator of the current response time. */
  readonly rto: RtoEstimator
  /** Each member's recent peak response time, ms, and the median of these. */
  readonly peakMs: Map<PeerId, number>
  medianPeakMs: number
  /** Bypassed members, and since when. They are asked last until they reply. */
  readonly bypassed: Map<PeerId, number>
}

/** The recipient of a transfer, its start, and its last progress. */
export interface Awaited {
  to: PeerId
  startedMs: number
  progressMs: number
}

export function createWriteTimeouts(config: WriteTimeouts['config'], lines: Lines): WriteTimeouts {
  const maps = { lastReplyMs: new Map(), peakMs: new Map(), bypassed: new Map() }
  return { config, lines, ...maps, lastRemoteReplyMs: 0, medianPeakMs: 0, rto: createRtoEstimator() }
}

/**
 * Records a reply. Replies of the local store (`isSelf`) say nothing about the network and are not sampled.
 */
export function recordReply(timeouts: WriteTimeouts, awaited: Awaited, isSelf: boolean, nowMs: number): void {
  const { to } = awaited
  if (!isSelf) {
    const elapsedMs = nowMs - quietSinceMs(timeouts, awaited)
    recordGap(timeouts.rto, elapsedMs)
    recordPeak(timeouts, to, elapsedMs)
    timeouts.lastRemoteReplyMs = nowMs
  }
  timeouts.lastReplyMs.set(to, nowMs)
  timeouts.bypassed.delete(to)
}

/** Marks a member as bypassed, so that others stand in for it. */
export function flagBypassed({ bypassed }: WriteTimeouts, peer: PeerId, nowMs: number): void {
  bypassed.set(peer, nowMs)
}

/** Whether a member was recently bypassed and has not replied since. */
export function isBypassed({ bypassed }: WriteTimeouts, peer: PeerId, nowMs: number): boolean {
  return nowMs < (bypassed.get(peer) ?? Number.NEGATIVE_INFINITY) + SILENT_MS
}

export function forgetWriteTimeouts({ lastReplyMs, peakMs, bypassed }: WriteTimeouts, peer: PeerId): void {
  for (const byPeer of [lastReplyMs, peakMs, bypassed]) byPeer.delete(peer)
}

/**
 * When an unresponsive member counts as silent. If several are unresponsive, the wait is longer, because the
 * fault may be local or in a shared disk. `isLast`: it is the only member still awaited.
 */
export function silentAtMs(timeouts: WriteTimeouts, awaited: Awaited, isLast: boolean): number {
  const { standInLeastMs, standInAfterMs } = timeouts.config
  const sinceMs = quietSinceMs(timeouts, awaited)
  const mayBeLocalFault = !isLast && timeouts.lastRemoteReplyMs <= sinceMs
  const waitMs = mayBeLocalFault ? standInAfterMs : rtoMs(timeouts.rto, standInLeastMs, standInAfterMs)
  const slowMs = Math.min(SLOW_FACTOR * timeouts.medianPeakMs, SLOW_MAX_MS)
  return sinceMs + Math.max(waitMs, slowMs) + distanceAllowanceMs(timeouts.lines, awaited.to)
}

function quietSinceMs({ lastReplyMs }: WriteTimeouts, { to, progressMs }: Awaited): number {
  return Math.max(progressMs, lastReplyMs.get(to) ?? 0)
}

function recordPeak(timeouts: WriteTimeouts, peer: PeerId, elapsedMs: number): void {
  const { peakMs } = timeouts
  peakMs.set(peer, Math.max(elapsedMs, PEAK_DECAY * (peakMs.get(peer) ?? 0)))
  const all = [...peakMs.values()].sort((a, b) => a - b)
  timeouts.medianPeakMs = all[Math.floor((all.length - 1) / 2)] as number
}
