/**
 * The age of a lock, as the median of three independent clocks: this node's running time, its wall clock, and
 * the wall clock of a peer. Each is compared only with its own earlier reading, so they need not agree.
 *
 * Invariant: whatever one clock shows, and however often it is set, an age never exceeds the true one.
 */
import type { PeerId } from '../base/block.ts'
import { EARLIEST_TIME_MS } from '../base/clock.ts'

/** The running time for which a reading counts, ms. A peer that has gone then gives way to the others. */
export const READING_LIFETIME_MS = 86_400_000
/** The wall clocks in one stamp. No node sleeps in a larger network, so there the running time suffices. */
const STAMP_CLOCKS_MAX = 64

export interface LockClocks {
  readonly self: PeerId
  /** How long this node has run in all, by the monotonic clock, ms. */
  runMs: number
  /**
   * The latest reading of each wall clock, this node's included, and the running time at which it was made.
   */
  readonly readings: Map<PeerId, { readonly wallMs: number; readonly runMs: number }>
}

/** A moment on all clocks. A wall clock that could not be read then is entered when it is. */
export interface Stamp {
  readonly runMs: number
  readonly wallMs: Map<PeerId, number>
}

/** The readings of peers are left out, because they are older than this moment. */
export function stampNow({ self, runMs, readings }: LockClocks): Stamp {
  const own = readings.get(self)
  return { runMs, wallMs: new Map(own === undefined ? [] : [[self, own.wallMs]]) }
}

/**
 * Records a reading, and enters it in the stamps that lack this clock. It also replaces a later time in a
 * stamp, which would otherwise keep a corrected clock from counting.
 * @returns whether a stamp has got another clock
 */
export function recordReading(
  clocks: LockClocks,
  stamps: Iterable<Stamp>,
  { node, wallMs }: { node: PeerId; wallMs: number }
): boolean {
  if (wallMs < EARLIEST_TIME_MS) {
    clocks.readings.delete(node) // that clock has lost its time
    return false
  }
  clocks.readings.set(node, { wallMs, runMs: clocks.runMs })
  let isNew = false
  for (const stamp of stamps) {
    const stampedMs = stamp.wallMs.get(node)
    if (stampedMs === undefined && stamp.wallMs.size >= STAMP_CLOCKS_MAX) continue
    isNew ||= stampedMs === undefined
    stamp.wallMs.set(node, Math.min(stampedMs ?? wallMs, wallMs))
  }
  return isNew
}

export function addRunningTime(clocks: LockClocks, elapsedMs: number): void {
  clocks.runMs += elapsedMs
  for (const [node, { runMs }] of clocks.readings)
    if (clocks.runMs - runMs > READING_LIFETIME_MS) clocks.readings.delete(node)
}

/** The peers whose clocks were read lately. */
export function witnessesOf({ self, readings }: LockClocks): PeerId[] {
  return [...readings.keys()].filter((node) => node !== self)
}

function wallAgeMs({ readings }: LockClocks, stamp: Stamp, node: PeerId): number {
  const [thenMs, nowMs] = [stamp.wallMs.get(node), readings.get(node)?.wallMs]
  return thenMs === undefined || nowMs === undefined ? 0 : nowMs - thenMs
}

/** The witnesses together are one clock, so no number of them outvotes this node. */
export function confirmedAgeMs(clocks: LockClocks, stamp: Stamp, witnesses: readonly PeerId[]): number {
  const byWitness = Math.max(0, ...witnesses.map((node) => wallAgeMs(clocks, stamp, node)))
  const ages = [clocks.runMs - stamp.runMs, wallAgeMs(clocks, stamp, clocks.self), byWitness]
  return ages.sort((a, b) => a - b)[1] as number
}

/** The age by this node's clocks alone. It may be too high, so nothing may end by it. */
export function unconfirmedAgeMs(clocks: LockClocks, stamp: Stamp): number {
  return Math.max(clocks.runMs - stamp.runMs, wallAgeMs(clocks, stamp, clocks.self))
}
