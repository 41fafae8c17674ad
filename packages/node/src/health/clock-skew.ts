/**
 * Clocks that differ by minutes. Receipts carry the time at which they were signed, and what is kept for a
 * time ends by the clock of each member: the owner should know when one is wrong.
 */
import type { PeerId } from '@cairn/core'
import type { Shell } from '../shell/shell.ts'
import type { Clocks } from '../shell/subsystems.ts'

/**
 * Clocks that differ by more than this are told of, ms. An answer takes less, and so do clocks differ that
 * are set by the network.
 */
const APART_MS = 2 * 60_000
/** How long until the same member is told of again, ms. */
const AGAIN_MS = 24 * 3_600_000
/** How many members are remembered. The one that was told of longest ago goes first. */
const TOLD_MAX = 1_000

export function createClockSkewMonitor({ nameOf, log }: Pick<Shell, 'nameOf' | 'log'>): Clocks {
  const told = new Map<PeerId, number>()
  return {
    heard(peer, timeMs, nowMs = Date.now()) {
      const aheadMs = timeMs - nowMs
      if (Math.abs(aheadMs) < APART_MS) {
        told.delete(peer)
        return
      }
      if (nowMs - (told.get(peer) ?? Number.NEGATIVE_INFINITY) < AGAIN_MS) return
      told.delete(peer)
      told.set(peer, nowMs)
      if (told.size > TOLD_MAX) told.delete(told.keys().next().value as PeerId)
      const way = aheadMs > 0 ? 'ahead of' : 'behind'
      const what = `the clock of ${nameOf(peer)} is ${apart(Math.abs(aheadMs))} ${way} this machine's`
      log('warn', `${what}: set whichever is wrong, or what is kept for a time ends at the wrong one`)
    }
  }
}

function apart(ms: number): string {
  const minutes = Math.round(ms / 60_000)
  if (minutes < 120) return `${minutes} minutes`
  const hours = Math.round(minutes / 60)
  return hours < 48 ? `${hours} hours` : `${Math.round(hours / 24)} days`
}
