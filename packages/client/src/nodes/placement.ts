/** Conversion of a node's peer list into placement input, from which holders and voters are computed. */
import { isLiving, type PlacedMember, weightOf } from '@cairn/core'
import type { PeerInfo } from './types.ts'

/**
 * The nodes that take part in placement, as in core's `placeMember`: in a public network, those with a seat.
 */
export function placedAmong(peers: readonly PeerInfo[]): PlacedMember[] {
  const living = peers.filter(({ state }) => isLiving(state) && state !== 'leaving')
  const seated = living.flatMap(({ id, seat }) => {
    return seat == null ? [] : [{ id, weight: weightOf(seat.bytes), zone: seat.range }]
  })
  if (seated.length > 0) return seated
  return living.map(({ id, capacity, zone }) => ({ id, weight: weightOf(capacity), zone: zone ?? undefined }))
}

/** The candidates for a name's voters: in a public network the older half, if there are enough. */
export function votersAmong(peers: readonly PeerInfo[], count: number): PlacedMember[] {
  const elders = placedAmong(peers.filter(({ seat }) => seat?.isElder))
  return elders.length < count ? placedAmong(peers) : elders
}
