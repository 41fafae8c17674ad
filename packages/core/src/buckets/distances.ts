/** Distances between nodes, as the commit path needs them for its timeouts, its pipelines and its leaders. */
import type { PeerId } from '../base/block.ts'
import {
  isDistant,
  ROUTER_QUEUE_MS,
  requestSlackMs,
  roundTripMs,
  shortestRoundTripMs
} from '../membership/round-trips.ts'
import type { Membership } from '../membership/state.ts'
import { type Uplink, uplinkBytesPerMs } from '../uplink/uplink.ts'

/** What a leader sends for one entry: an inlined payload of 16 KiB to four members. */
const COMMIT_BYTES = 64 * 1024

export interface Distances {
  /** Whether some node is at another site. */
  isDistant(): boolean
  roundTripMs(peer: PeerId): number
  /** The round trip without queues. */
  shortestMs(peer: PeerId): number
  /** What to add to the timeout of a request that waits behind this many bytes. */
  slackMs(bytes?: number): number
  /** The time that this node would need as a leader to reach a majority of all nodes, without load. */
  commitMs(probedBytesPerMs: number): number
}

export interface Measurements {
  readonly membership?: Membership
  readonly uplink?: Uplink
}

export function distancesOf({ membership, uplink }: Measurements): Distances {
  if (membership === undefined || uplink === undefined)
    return {
      isDistant: () => false,
      roundTripMs: () => 0,
      shortestMs: () => 0,
      slackMs: () => 0,
      commitMs: () => 0
    }
  const trips = membership.probing.roundTrips
  const isAnyDistant = (): boolean => {
    for (const peer of trips.byPeer.keys()) if (isDistant(trips, peer)) return true
    return false
  }
  return {
    isDistant: isAnyDistant,
    roundTripMs: (peer) => roundTripMs(trips, peer),
    shortestMs: (peer) => shortestRoundTripMs(trips, peer) ?? roundTripMs(trips, peer),
    slackMs: (bytes = 0) =>
      requestSlackMs(trips) +
      (isAnyDistant() ? ROUTER_QUEUE_MS + Math.ceil(bytes / uplinkBytesPerMs(uplink)) : 0),
    commitMs(probedBytesPerMs) {
      const others = [...trips.byPeer.values()]
        .flatMap(({ shortestMs }) => shortestMs ?? [])
        .sort((a, b) => a - b)
      const rate = Math.max(
        uplinkBytesPerMs(uplink),
        Math.min(probedBytesPerMs, uplink.limitBytesPerSecond / 1_000)
      )
      return Math.round((others[(others.length - 1) >> 1] ?? 0) + COMMIT_BYTES / rate)
    }
  }
}
