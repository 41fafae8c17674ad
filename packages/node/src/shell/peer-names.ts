/** Lists of node names for messages. */
import { isOnline, members, type PeerId } from '@cairn/core'
import type { Shell } from './shell.ts'

type PeerNamesDeps = Pick<Shell, 'core' | 'nameOf'>

const NAMES_MAX = 8

export function namesOf(shell: PeerNamesDeps, peers: readonly PeerId[]): string {
  const names = peers.slice(0, NAMES_MAX).map(shell.nameOf).join(', ')
  return peers.length > NAMES_MAX ? `${names} and ${peers.length - NAMES_MAX} others` : names
}

/** Live nodes of a permissionless network whose replicas do not count yet, because they have no seat. */
export function newcomersOf({ core: { membership, holders } }: PeerNamesDeps): PeerId[] {
  if (holders.seating === undefined) return []
  const unplaced = members(membership).filter(({ id }) => !holders.everyone.has(id))
  return unplaced.filter(({ state }) => isOnline(state) && state !== 'leaving').map(({ id }) => id)
}
