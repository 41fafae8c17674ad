/**
 * Quotas among friends. All copies of a person's data may take as much space as that person's nodes offer.
 * If the offers are so unequal that the copies would not fit on distinct nodes, the largest quotas are cut
 * first (max-min fairness), so everybody can fill their quota at once.
 */
import type { PeerId } from '../base/block.ts'
import { sized } from '../base/format.ts'
import { offersSpace } from '../membership/member.ts'
import type { Membership } from '../membership/state.ts'
import type { Holders } from '../placement/holders.ts'
import { WEIGHT_QUANTUM_BYTES } from '../placement/rendezvous.ts'
import { type Persons, personsAmong } from './persons.ts'

/** A person's nodes, the bytes that they offer, and the quota in bytes of content, before replication. */
export interface FairShare {
  readonly nodes: readonly PeerId[]
  readonly offeredBytes: number
  readonly quotaBytes: number
}

/** A person's part in a network of friends, as users see it. */
export interface PersonUsage {
  nodes: { id: PeerId; name: string }[]
  /** Whether the answering node is one of them. */
  isSelf: boolean
  offeredBytes: number
  /** All copies of the person's data. Undefined if no holder has reported it. */
  usedBytes?: number | undefined
}

interface Network {
  roster: { nodes: ReadonlyMap<PeerId, { weight: number; offersNoSpace?: true }> } | undefined
  membership: Pick<Membership, 'table'>
  holders: Pick<Holders, 'standing'>
}

/**
 * The bytes that each node of the roster offers. Of one that was not seen in this run, only the weight is
 * known, unless it is asleep and has announced its capacity.
 */
export function offersOf({ roster, membership, holders }: Network): Map<PeerId, number> {
  const offers = new Map<PeerId, number>()
  for (const [id, { weight, offersNoSpace }] of roster?.nodes ?? []) {
    const member = membership.table.known.get(id)?.member ?? holders.standing.get(id)
    if (member !== undefined) offers.set(id, offersSpace(member) ? member.capacity : 0)
    else offers.set(id, offersNoSpace ? 0 : weight * WEIGHT_QUANTUM_BYTES)
  }
  return offers
}

/** The most content that these disks hold, with its copies on distinct ones as far as there are enough. */
function usableBytes(offers: Iterable<number>, replicas: number): number {
  const disks = [...offers].filter((bytes) => bytes > 0).sort((a, b) => b - a)
  let total = disks.reduce((sum, bytes) => sum + bytes, 0)
  let copies = Math.min(replicas, disks.length)
  for (const bytes of disks) {
    if (bytes <= total / copies) return total / copies
    // This disk can hold one copy of everything, and no more.
    total -= bytes
    copies--
  }
  return 0
}

/** The shares of all persons that have a node among the offers, the smallest first. */
export function fairShares(
  offers: ReadonlyMap<PeerId, number>,
  persons: Persons,
  replicas: number
): FairShare[] {
  const offering = personsAmong(persons, offers.keys())
    .map((nodes) => ({ nodes, offeredBytes: nodes.reduce((sum, id) => sum + (offers.get(id) ?? 0), 0) }))
    .sort((a, b) => a.offeredBytes - b.offeredBytes)
  let left = usableBytes(offers.values(), replicas)
  return offering.map(({ nodes, offeredBytes }, i) => {
    const quotaBytes = Math.floor(Math.min(offeredBytes / replicas, left / (offering.length - i)))
    left -= quotaBytes
    return { nodes, offeredBytes, quotaBytes }
  })
}

/** A key that is no node's, or that of an expelled person, has a share without space. */
export function shareOf(shares: readonly FairShare[], owner: PeerId): FairShare {
  return (
    shares.find(({ nodes }) => nodes.includes(owner)) ?? { nodes: [owner], offeredBytes: 0, quotaBytes: 0 }
  )
}

/** `ann, ann-nas (you)`. */
export function personName({ nodes, isSelf }: PersonUsage): string {
  return `${[...new Set(nodes.map(({ name }) => name))].join(', ')}${isSelf ? ' (you)' : ''}`
}

/** `offers 100 GB, uses 36 GB with all copies`. */
export function personUsageText({ offeredBytes, usedBytes }: PersonUsage): string {
  const used = usedBytes === undefined ? '' : `, uses ${sized(usedBytes)} with all copies`
  return `offers ${sized(offeredBytes)}${used}`
}
