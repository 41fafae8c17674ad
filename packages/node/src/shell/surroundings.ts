/** What a node learns from its peers about its own clock and address. */
import type { PeerId } from '@cairn/core'
import type { NodeClock } from '../api/node.ts'

/** `NodeClock`, and its verdict by the last reading of the peers' clocks, for callers that cannot wait. */
export interface WallClock extends NodeClock {
  checkNow(action: string): void
  /** The time, or while the clock is implausible the earliest that it can be. */
  plausibleMs(): number
}

/** Clock skew monitor. */
export interface Clocks {
  /** Records a timestamp that a peer has just signed. */
  receive(peer: PeerId, timeMs: number, nowMs?: number): void
  /** Measures the peers' clocks in the background, unless that was done recently. */
  sample(): void
}

/** Discovery of the external address of a node behind NAT. */
export interface ExternalAddresses {
  /**
   * Has peers probe this node, maps a port on the router if they fail, and advertises the working address.
   */
  seek(): void
  /** Removes the port mappings. */
  close(): Promise<void>
}
