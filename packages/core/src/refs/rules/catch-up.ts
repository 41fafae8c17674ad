/**
 * Rules of a voter's catch-up after a rollback. It has forgotten votes, so it needs the entries of enough
 * others to see every commit that it was part of, and then abstains wherever a forgotten vote may still
 * count.
 */
import type { PeerId } from '../../base/block.ts'
import { type Ballot, LOST_FLOOR } from './ballot.ts'
import type { RefEntry } from './entry.ts'
import { majorityOf } from './record.ts'

type Group = readonly PeerId[]

/** The nodes whose entries were copied. */
export interface Sources {
  readonly self: PeerId
  isCopied(peer: PeerId): boolean
  /** Whether it was copied while it counted in the name's quorums itself. */
  isReliable(peer: PeerId): boolean
}

/** The groups that may have committed a record above `best`. */
export function openGroups({ best, rivals }: RefEntry): Group[] {
  const later = rivals.flatMap(({ record }) => [...record.voters, record.electorate])
  return best === undefined ? later : [best.record.electorate, ...later]
}

/**
 * Whether the sources intersect every majority of each group in a node other than this one. If all others
 * were copied, nothing more can be learned, whatever they have lost themselves.
 */
export function isCovered(groups: readonly Group[], { self, isCopied, isReliable }: Sources): boolean {
  return groups.every((group) => {
    const others = group.filter((peer) => peer !== self)
    return others.filter(isReliable).length > group.length - majorityOf(group) || others.every(isCopied)
  })
}

/**
 * The lowest sequence at which this node cannot have a forgotten vote.
 * @param knowsProposals whether every node that could have proposed a record was copied. Any other node may
 *   hold this one's vote for the successor of the highest record.
 */
export function floorOf(entry: RefEntry, sources: Sources, knowsProposals: boolean): number {
  const { best, rivals } = entry
  const groups = openGroups(entry)
  if (!isCovered(groups, sources)) return LOST_FLOOR
  if (!groups.some((group) => group.includes(sources.self))) return 0
  const highest = Math.max(best?.record.sequence ?? 0, ...rivals.map(({ record }) => record.sequence))
  if (!knowsProposals) return highest + 2
  return rivals.length > 0 ? highest + 1 : 0
}

/** Whether the floor bars this node from voting on the name's next record. */
export function isBelowFloor({ entry, ballot }: { entry: RefEntry; ballot: Ballot }): boolean {
  return (entry.best?.record.sequence ?? 0) + 1 < ballot.floor
}
