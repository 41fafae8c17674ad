/**
 * Per-peer latency and load for replica selection: the smoothed time to first block, and the number of
 * outstanding blocks. A timeout or broken transfer raises a peer's latency until it responds faster.
 */
import type { PeerId } from '../base/block.ts'
import { createWindow, type Window } from './read-window.ts'

interface Load {
  /** Blocks that it was asked for and has not sent. */
  pending: number
  /** Of these, the blocks that only a read waits for. */
  reading: number
  /** How many blocks reads may ask it for at a time. */
  readonly window: Window
  /** When it last answered. If it had nothing to answer before, when it was asked. */
  heardMs: number
  /** Smoothed time from a request to its first block, ms (RFC 6298's 1/8). Undefined before the first. */
  latencyMs: number | undefined
  /** Missing blocks that it told us of and that are still wanted. Each member has a limit. */
  told: number
}

export type Loads = Map<PeerId, Load>

export function loadOf(loads: Loads, peer: PeerId): Load {
  let load = loads.get(peer)
  if (load === undefined) {
    const none = { pending: 0, reading: 0, heardMs: 0, latencyMs: undefined, told: 0 }
    load = { ...none, window: createWindow() }
    loads.set(peer, load)
  }
  return load
}

/** The first block of a transfer took this long. */
export function recordLatency(loads: Loads, peer: PeerId, tookMs: number): void {
  const load = loadOf(loads, peer)
  load.latencyMs = load.latencyMs === undefined ? tookMs : load.latencyMs + (tookMs - load.latencyMs) / 8
}

/** The member has taken at least this long, and not answered yet. */
export function raiseLatency(loads: Loads, peer: PeerId, atLeastMs: number): void {
  const load = loadOf(loads, peer)
  load.latencyMs = Math.max(load.latencyMs ?? 0, atLeastMs)
}

/** A member with this many blocks under way counts as twice as far away. A guess: a quarter of the window. */
const FAR_PENDING = 16

/** The nearest member has the lowest value. Members that were never asked come first, so all are tried. */
export function latencyScore(loads: Loads, peer: PeerId): number {
  const load = loads.get(peer)
  if (load?.latencyMs === undefined) return load?.pending ?? 0
  return load.latencyMs * (1 + load.pending / FAR_PENDING)
}

/** The member is gone, and will send nothing more. */
export function forgetLoad(loads: Loads, peer: PeerId): void {
  loads.delete(peer)
}
