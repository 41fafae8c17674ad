/** Round-trip times of peers, measured from a ping to its ack. */
import type { Message, PeerId } from '@cairn/core'

export interface RoundTrips {
  sent(to: PeerId, message: Message, nowMs: number): void
  onMessage(from: PeerId, message: Message, nowMs: number): void
  /** The round-trip time of the last answered probe, ms. Undefined before the first. */
  lastMs(peer: PeerId): number | undefined
}

/** Keeps one entry per node. A new probe replaces an unanswered one. */
export function roundTrips(): RoundTrips {
  const pings = new Map<PeerId, { seq: number; atMs: number }>()
  const last = new Map<PeerId, number>()
  return {
    sent(to, message, nowMs) {
      if (message.type === 'ping') pings.set(to, { seq: message.seq, atMs: nowMs })
    },
    onMessage(from, message, nowMs) {
      if (message.type !== 'ack') return
      const ping = pings.get(from)
      if (ping?.seq !== message.seq) return
      pings.delete(from)
      last.set(from, nowMs - ping.atMs)
    },
    lastMs: (peer) => last.get(peer)
  }
}
