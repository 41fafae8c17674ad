/**
 * Voter configurations of names in a private network: max(3, 2N - 1) voters, so that a name survives the same
 * N - 1 losses as its blocks. An offline voter is replaced when another node can take its place, and is
 * never dropped unless it has left or was forgotten. Only online nodes raise the size of the majority, so a
 * change never lowers the number of further failures that a name survives. Pins and public networks use
 * `electorateOf` instead.
 */
import type { PeerId } from '../base/block.ts'
import { type Holders, isPeerOnline } from '../placement/holders.ts'
import { type NodeRoster, rosterOrder } from './roster.ts'
import { ELECTORATE_MAX, ELECTORATE_MIN, majorityOf, type RefRecord, refSlot } from './rules/record.ts'

interface View {
  holders: Holders
  roster: NodeRoster
  /** Nodes that are catching up. They cannot vote yet, so they displace no voter that can. */
  behind?: readonly PeerId[]
}

/**
 * Size of a configuration. It is odd where possible, because an even one needs one more vote and tolerates no
 * more failures. Clients that sign for themselves refuse fewer than max(3, N) voters.
 */
export function voterCount(replicas: number, nodes: number): number {
  const max = Math.min(ELECTORATE_MAX, nodes)
  const target = Math.min(max, 2 * replicas - 1)
  const odd = target % 2 === 1 ? target : target - 1
  return Math.max(odd, Math.min(max, Math.max(ELECTORATE_MIN, replicas)))
}

/** The voters on a name's first record. They depend on the roster alone, not on which nodes are online. */
export function firstConfiguration(roster: NodeRoster, id: string, replicas: number): PeerId[] {
  return rosterOrder(roster, refSlot(id)).slice(0, voterCount(replicas, roster.nodes.size))
}

/** The configuration after `current`: online nodes in preference order, then its offline voters. */
export function nextConfiguration(
  { holders, roster, behind = [] }: View,
  id: string,
  replicas: number,
  current: readonly PeerId[]
): PeerId[] {
  const offline = current.filter((peer) => !isPeerOnline(holders, peer) && !roster.removed.has(peer))
  const order = rosterOrder(roster, refSlot(id))
  const isLastChoice = (peer: PeerId) => behind.includes(peer) && !current.includes(peer)
  const online = order
    .filter((peer) => isPeerOnline(holders, peer))
    .sort((a, b) => Number(isLastChoice(a)) - Number(isLastChoice(b)))
  const remaining = offline.length + current.filter((peer) => online.includes(peer)).length
  const voters = [...online, ...offline].slice(0, voterCount(replicas, Math.max(online.length, remaining)))
  if (voters.length % 2 === 1 || voters.length === ELECTORATE_MAX) return voters
  // An extra offline voter leaves the majority size unchanged, and counts once it is online.
  return [...voters, ...[...offline, ...order].filter((peer) => !voters.includes(peer)).slice(0, 1)]
}

/** Whether the next configuration would have more voters online, or a smaller majority after a removal. */
export function needsReconfiguration(
  view: View,
  { id, electorate }: Pick<RefRecord, 'id' | 'electorate'>,
  replicas: number
): boolean {
  const online = (voters: readonly PeerId[]) =>
    voters.filter((peer) => isPeerOnline(view.holders, peer)).length
  const onlineNow = online(electorate)
  if (onlineNow === electorate.length && onlineNow >= voterCount(replicas, view.roster.nodes.size))
    return false
  const next = nextConfiguration(view, id, replicas, electorate)
  return online(next) > onlineNow || (next.length > 0 && majorityOf(next) < majorityOf(electorate))
}
