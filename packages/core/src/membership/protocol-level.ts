/**
 * Protocol levels. A level stands for all wire formats of one release, and a node gossips the highest that it
 * supports. A private network also stores a level, which all its nodes support and which is never lowered
 * (`admission/level-agreement.ts`). In other networks, two peers use the lower of their own levels.
 */
import type { PeerId } from '../base/block.ts'
import type { Membership } from './state.ts'

export const LEVEL_0_4 = 4
/** The levels that this release speaks. */
export const LEVEL_MIN = 3
export const LEVEL_MAX = LEVEL_0_4

type Node = { membership: Pick<Membership, 'level' | 'table'> }

/** The level of a gossiped version: the number that ends its build metadata, or else N for release 0.N. */
export function levelOfVersion(version: string): number {
  return Number((/\+\D*(\d+)$/.exec(version) ?? /^0\.([12])\./.exec(version))?.[1] ?? LEVEL_MIN)
}

/** The level that every node supports. A peer may learn of a raise later, and must understand it before. */
export function networkLevel({ membership }: Node): number {
  return membership.level
}

/** The highest level that a peer is known to support. */
export function peerLevel({ membership: { level, table } }: Node, peer: PeerId): number {
  if (level === LEVEL_MAX) return level
  return Math.max(level, levelOfVersion(table.known.get(peer)?.member.version ?? ''))
}
