/**
 * Per-peer latency and load for replica selection: the smoothed time to first block, and the number of
 * outstanding blocks. A timeout or broken transfer raises a peer's latency until it responds faster.
 */
import type { PeerId } from '../base/block.ts'
import type { Lines } from '../uplink/uplink.ts'
import { createMeter, type Meter, rateOf } from './throughput.ts'

export interface Load {
  /** Outstanding blocks. */
  pending: number
  /** Of these, the blocks that only a read waits for. */
  reading: number
  /** The bytes of its repairs that occupy the window. */
  repairingBytes: number
  /** The newest read that it has begun to answer. Later ones are still in its queue. */
  answeredRead: number
  /** The time of its last reply, or of the request that ended its idle period. */
  lastReplyMs: number
  /** When it last showed that it is working on a request that takes long. */
  aliveMs: number
  /** Its latest run of slowly arriving blocks, and their smoothed rate (`fetch-progress.ts`). */
  arrival?: { firstMs: number; lastMs: number; bytes: number; elapsedMs: number }
  bytesPerMs?: number
  /** Smoothed time from a request to its first block, ms (RFC 6298's 1/8). Undefined before the first. */
  latencyMs: number | undefined
  /** Queued repairs that it reported, counted against its share of the repair queue. */
  reported: number
  /** The repairs that it delivers. */
  readonly repaired: Meter
}

export type Loads = Map<PeerId, Load>

export function loadOf(loads: Loads, peer: PeerId): Load {
  let load = loads.get(peer)
  if (load === undefined) {
    const none = {
      pending: 0,
      reading: 0,
      repairingBytes: 0,
      lastReplyMs: 0,
      latencyMs: undefined,
      reported: 0
    }
    load = { ...none, aliveMs: Number.NEGATIVE_INFINITY, answeredRead: 0, repaired: createMeter() }
    loads.set(peer, load)
  }
  return load
}

/** Records the time to the first block of a transfer. */
export function recordLatency(loads: Loads, peer: PeerId, elapsedMs: number): void {
  const load = loadOf(loads, peer)
  load.latencyMs =
    load.latencyMs === undefined ? elapsedMs : load.latencyMs + (elapsedMs - load.latencyMs) / 8
}

/** Raises a member's latency estimate to the time already spent waiting for it. */
export function raiseLatency(loads: Loads, peer: PeerId, atLeastMs: number): void {
  const load = loadOf(loads, peer)
  load.latencyMs = Math.max(load.latencyMs ?? 0, atLeastMs)
}

/** Outstanding blocks that double a member's score. An estimate: a quarter of the window. */
const DOUBLING_PENDING = 16

/** A member's selection score; lower is better. Unmeasured members come first, so that all are tried. */
export function latencyScore(loads: Loads, peer: PeerId): number {
  const load = loads.get(peer)
  if (load?.latencyMs === undefined) return load?.pending ?? 0
  return load.latencyMs * (1 + load.pending / DOUBLING_PENDING)
}

/** A measured rate is used for this long, ms. After that a slow member is tried again. */
const RATE_LIFETIME_MS = 60_000

/** The rate of a member whose line has recently limited its blocks, bytes per ms. */
export function slowRateOf(
  { loads, lines }: { loads: Loads; lines: Lines },
  peer: PeerId,
  nowMs: number
): number | undefined {
  const load = loads.get(peer)
  const isRecent = load?.arrival !== undefined && nowMs < load.arrival.lastMs + RATE_LIFETIME_MS
  return isRecent && !lines.uplink.isLocal(peer) ? load.bytesPerMs : undefined
}

/** The repairs that a source is asked for in advance: this much of its time, or a small request. */
const SOURCE_WINDOW = { ms: 2_000, bytesMin: 256 * 1024 }

/**
 * Whether a source has enough repairs to keep its line busy. A request cannot be reordered, so any more would
 * delay a block that turns out to be more urgent, and would take the window of a source that has just woken.
 */
export function hasEnoughRepairs(
  { loads, lines }: { loads: Loads; lines: Lines },
  peer: PeerId,
  nowMs: number
): boolean {
  const load = loads.get(peer)
  if (load === undefined || lines.uplink.isLocal(peer)) return false
  const bytesPerMs = Math.max(load.bytesPerMs ?? 0, rateOf(load.repaired, nowMs) / 1_000)
  return load.repairingBytes >= Math.max(SOURCE_WINDOW.bytesMin, SOURCE_WINDOW.ms * bytesPerMs)
}

/** Discards the statistics of a member that died or left. */
export function forgetLoad(loads: Loads, peer: PeerId): void {
  loads.delete(peer)
}
