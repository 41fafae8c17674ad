/** Conversion of a node's peer list into placement input, from which holders and voters are computed. */
import { isOnline, type PlacementMember, weightOf } from '@cairn/core'
import type { PeerInfo } from './types.ts'

/**
 * The nodes that take part in placement, as in core's `applyMember`: in a public network, those with a seat.
 */
export function placementMembers(peers: readonly PeerInfo[]): PlacementMember[] {
  const online = peers.filter(({ state }) => isOnline(state) && state !== 'leaving')
  const seated = online.flatMap(({ id, seat }) => {
    return seat == null ? [] : [{ id, weight: weightOf(seat.bytes), zone: seat.range }]
  })
  if (seated.length > 0) return seated
  return online.map(({ id, capacity, zone }) => ({ id, weight: weightOf(capacity), zone: zone ?? undefined }))
}

/** The candidates for a name's voters: in a public network the older half, if there are enough. */
export function votersAmong(peers: readonly PeerInfo[], count: number): PlacementMember[] {
  const elders = placementMembers(peers.filter(({ seat }) => seat?.isElder))
  return elders.length < count ? placementMembers(peers) : elders
}

/**
 * Whether the node is offline, and no count or read knows its copies. One that has announced a limit is
 * asleep, and has left an inventory, or is gone.
 */
export function isUncounted({ state, maxOfflineMs }: PeerInfo): boolean {
  return state === 'suspect' || (state === 'dead' && maxOfflineMs === undefined)
}
