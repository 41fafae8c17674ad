/**
 * Coverage: the time since which every partition has been compared with a peer. Each round reports only as
 * many differences as fit a message, so a cycle over all slots takes minutes on a slow line. Until then, a
 * partition that the peer has not reported says nothing about what it has.
 */
import type { Span } from './messages.ts'
import type { Peer } from './state.ts'

/** Call when all differences with the peer are known, or there are none. */
export function recordFullCoverage(peer: Peer, nowMs: number): void {
  peer.cycledMs = nowMs
}

/** Call with the spans of each round. They ascend in a cycle, so a lower slot begins the next pass. */
export function recordCoverage(
  peer: Peer,
  rounds: keyof Peer['passes'],
  spans: readonly Span[],
  nowMs: number
): void {
  const pass = peer.passes[rounds]
  for (const { from, to } of spans) {
    if (from < pass.nextSlot) {
      peer.cycledMs = Math.max(peer.cycledMs, pass.beganMs)
      pass.beganMs = nowMs
    }
    pass.nextSlot = to + 1
  }
}
