/** Conversion of a node's peer list into placement input, from which holders and voters are computed. */
import { isLiving, type PlacedMember, weightOf } from '@cairn/core'
import type { PeerInfo } from './types.ts'

/**
 * The members that have a place, as in core's `placeMember`. In a public network these are the ones with a
 * seat.
 */
export function placedAmong(peers: readonly PeerInfo[]): PlacedMember[] {
  const living = peers.filter(({ state }) => isLiving(state) && state !== 'leaving')
  const seated = living.flatMap(({ id, seat }) => {
    return seat == null ? [] : [{ id, weight: weightOf(seat.bytes), zone: seat.range }]
  })
  if (seated.length > 0) return seated
  return living.map(({ id, capacity, zone }) => ({ id, weight: weightOf(capacity), zone: zone ?? undefined }))
}

/** Those of which so many vote on a name: in a public network its elders, if there are enough. */
export function votersAmong(peers: readonly PeerInfo[], count: number): PlacedMember[] {
  const elders = placedAmong(peers.filter(({ seat }) => seat?.isElder))
  return elders.length < count ? placedAmong(peers) : elders
}
