/** The choice of a ref's voters by placement. */
import type { PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { type Holders, isPeerOnline, onlineMembers, onlyCounted } from '../placement/holders.ts'
import { votersIn } from '../placement/seating.ts'
import { replicasOf } from './learners.ts'
import { ELECTORATE_MAX, ELECTORATE_MIN, type RefRecord, refSlot } from './rules/record.ts'
import type { RefTable } from './table.ts'

/**
 * The next configuration of a pin, or of a ref in a public network: the first online nodes of its slot. If
 * too few are online and their number is even, an offline one is added, which leaves the majority unchanged.
 */
export function electorateOf(
  holders: Holders,
  id: string,
  replicas: number,
  before: readonly PeerId[] = []
): PeerId[] {
  const voterCount = voterCountFor(replicas)
  if (holders.everyone.size === 0) return []
  const order = (count: number) => votersIn(holders, refSlot(id), count)
  const online = (count: number) => order(count).filter((peer) => isPeerOnline(holders, peer))
  const nearest = online(voterCount + LIMITS.standIns)
  const chosen = (nearest.length < voterCount ? online(holders.everyone.size) : nearest).slice(0, voterCount)
  if (chosen.length === voterCount || chosen.length % 2 === 1) return chosen
  const offline = [...order(holders.everyone.size), ...before].find((peer) => !chosen.includes(peer))
  return offline === undefined || chosen.length === 0 ? chosen : [...chosen, offline]
}

const voterCountFor = (replicas: number) => Math.min(ELECTORATE_MAX, Math.max(ELECTORATE_MIN, replicas))

/**
 * Whether `electorateOf` would give more online voters, after a failure or a join. With
 * `countsRecentlyOffline`, a voter that is within the repair delay still counts.
 */
export function mayHaveMoreVoters(
  holders: Holders,
  { electorate, replicas }: Pick<RefRecord, 'electorate' | 'replicas'>,
  countsRecentlyOffline: boolean
): boolean {
  const remaining = electorate.filter((peer) =>
    countsRecentlyOffline ? holders.standing.has(peer) : isPeerOnline(holders, peer)
  )
  return (
    remaining.length < Math.min(voterCountFor(replicas), onlyCounted(holders, onlineMembers(holders)).length)
  )
}

/**
 * Other nodes that may have voted on an unknown first record, given that N - 1 may have been offline then.
 */
export function firstVoters(table: RefTable, holders: Holders, id: string): readonly PeerId[] {
  const order = votersIn(holders, refSlot(id), 2 * replicasOf(table, undefined) - 1)
  return order.filter((peer) => peer !== table.self)
}
