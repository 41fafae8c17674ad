/**
 * Voter configurations among friends, where most machines are off for part of each day. A name has three
 * voters: its owner's machine, the server, and one more. The first two are a majority, so the owner needs no
 * friend to be online. The last two are one as well, so the name outlives the owner's machine.
 *
 * No node declares itself the server. Each owner takes the steadiest of the nodes that can be dialled.
 */
import type { PeerId } from '../base/block.ts'
import type { KeptMember } from '../membership/state.ts'
import { type Holders, isAsleep, isPeerOnline, onlineMembers } from '../placement/holders.ts'
import { isSiblingOf } from './learners.ts'
import { type NodeRoster, rosterOrder } from './roster.ts'
import { hasMajorities } from './rules/directory.ts'
import { recordType } from './rules/meaning.ts'
import { ELECTORATE_MIN, type RefRecord, refSlot } from './rules/record.ts'
import type { RefTable } from './table.ts'

/** Observed downtime halves in this much running time, ms. A week covers the habits of a household. */
const DOWNTIME_HALVING_MS = 7 * 86_400_000
/** Less downtime counts as none, ms. A restart of a node takes about this long. */
const DOWNTIME_UNIT_MS = 10_000
/** Downtimes within about this factor count as equal, so that small changes move no voters. */
const DOWNTIME_FACTOR = 4

export interface Friends {
  readonly roster: NodeRoster
  /** How long each node was offline while this one reached others, with exponential decay, ms. */
  readonly downtimeMs: Map<PeerId, number>
  /** Whether a node's record shows that it is not behind NAT. False without a record. */
  isDialable(peer: PeerId): boolean
  /** The best guess for the server in a new network, where no node has been offline yet. */
  readonly inviter?: PeerId | undefined
}

export interface FriendsView {
  readonly friends: Friends
  readonly table: RefTable
  readonly holders: Holders
}

type OwnedRef = Pick<RefRecord, 'id' | 'owner'>

/** Undefined in other networks. */
export function friendsView(
  { friends, table }: { readonly friends?: Friends | undefined; readonly table: RefTable },
  holders: Holders
): FriendsView | undefined {
  return friends && { friends, table, holders }
}

/** Adds an interval to the downtime of the offline nodes. A node that is alone may be cut off itself. */
export function recordDowntime({ friends, holders }: FriendsView, intervalMs: number): void {
  if (onlineMembers(holders).length < 2) return
  const { roster, downtimeMs } = friends
  const decay = 0.5 ** (intervalMs / DOWNTIME_HALVING_MS)
  for (const peer of downtimeMs.keys()) if (!roster.nodes.has(peer)) downtimeMs.delete(peer)
  for (const peer of roster.nodes.keys())
    downtimeMs.set(peer, decay * (downtimeMs.get(peer) ?? 0) + (isPeerOnline(holders, peer) ? 0 : intervalMs))
}

/** The members to store for the next run, with their downtime. */
export function withDowntime({ downtimeMs }: Friends, members: readonly KeptMember[]): KeptMember[] {
  return members.map((member) => ({ ...member, downtimeMs: Math.round(downtimeMs.get(member.id) ?? 0) }))
}

export function restoreDowntime(friends: Friends, members: readonly KeptMember[]): void {
  for (const { id, downtimeMs } of members)
    if (downtimeMs !== undefined) friends.downtimeMs.set(id, downtimeMs)
}

/** Orders nodes: dialable ones first, then those that only relay and vote, then by their downtime. */
function bySteadiness({ friends, holders }: FriendsView): (a: PeerId, b: PeerId) => number {
  const isStoring = (peer: PeerId) => holders.standing.get(peer)?.isStoring !== false
  const downtimeClass = (peer: PeerId) =>
    Math.floor(
      Math.log(1 + (friends.downtimeMs.get(peer) ?? 0) / DOWNTIME_UNIT_MS) / Math.log(DOWNTIME_FACTOR)
    )
  return (a, b) =>
    Number(friends.isDialable(b)) - Number(friends.isDialable(a)) ||
    Number(isStoring(a)) - Number(isStoring(b)) ||
    downtimeClass(a) - downtimeClass(b)
}

/** The steadiest dialable nodes other than this one, usually one. A restarting server stays among them. */
export function serversOf(view: FriendsView): PeerId[] {
  const { friends, table, holders } = view
  const compare = bySteadiness(view)
  const dialable = [...holders.standing.keys()]
    .filter((peer) => peer !== table.self && friends.isDialable(peer))
    .sort(compare)
  return dialable.filter((peer) => compare(peer, dialable[0] as PeerId) === 0)
}

/** Whether a key is that of this node or of a sibling. */
export function isOwnKey(table: RefTable, owner: PeerId): boolean {
  return owner === table.self || isSiblingOf(table, table.self, owner)
}

/**
 * Whether a node signs the ref's records. A client that signs with a key of its own accepts only the voters
 * that placement gives.
 */
export function isSignedByNode({ friends, table }: FriendsView, owner: PeerId, isPin: boolean): boolean {
  return isPin || isOwnKey(table, owner) || friends.roster.nodes.has(owner)
}

/**
 * Whether this node keeps a ref's voters up to date. That is the duty of its owner. The names of a machine
 * that is gone fall to a sibling, or they would need a sleeping friend for every read. A sibling that has a
 * vote keeps that duty, so two machines that never meet do not take the names from each other.
 */
export function maintainsVoters(
  { table, holders }: Pick<FriendsView, 'table' | 'holders'>,
  record: Pick<RefRecord, 'owner' | 'name' | 'electorate' | 'metadata'>
): boolean {
  const { owner, electorate } = record
  if (owner === table.self) return true
  if (!isOwnKey(table, owner) || holders.standing.has(owner) || recordType(record) === 'pin') return false
  const siblings = electorate.filter((peer) => isOwnKey(table, peer) && holders.standing.has(peer))
  return siblings.length === 0 || siblings.includes(table.self)
}

/**
 * The configuration after `current`. A majority of it is online, so it can commit a first record or a
 * recovery. With only two nodes online an offline one is added, which leaves the majority unchanged.
 */
export function friendsConfiguration(
  view: FriendsView,
  { id, owner }: OwnedRef,
  current: readonly PeerId[] = []
): PeerId[] {
  const { friends, table, holders } = view
  const { self } = table
  const compare = bySteadiness(view)
  const tieRank = (peer: PeerId) => (current.includes(peer) ? 2 : Number(peer === friends.inviter))
  const others = rosterOrder(friends.roster, refSlot(id))
    .filter((peer) => peer !== self)
    .sort((a, b) => compare(a, b) || tieRank(b) - tieRank(a))
  const present = others.filter((peer) => holders.standing.has(peer))
  const servers = serversOf(view)
  const server = present.filter((peer) => servers.includes(peer)).slice(0, 1)
  const isUp = (peer: PeerId) => isPeerOnline(holders, peer)
  const isSibling = (peer: PeerId) => peer === owner || isOwnKey(table, peer)
  // Two machines that take turns with a name both keep their votes. An offline sibling that has never voted
  // beside this node may be the lost machine that it replaces.
  const sibling = present.filter(
    (peer) => current.includes(peer) && isSibling(peer) && (isUp(peer) || current.includes(self))
  )
  const own = isUp(self) ? [self] : [] // a leaving node gives up its votes
  const offline = [...present, ...others].sort((a, b) => Number(isSibling(a)) - Number(isSibling(b)))
  const preferred = [...new Set([...own, ...server, ...sibling, ...others.filter(isUp), ...offline])]
  const [first = self, second] = preferred.filter(isUp)
  if (second === undefined) return [first]
  const third = preferred.filter((peer) => peer !== first && peer !== second).slice(0, 1)
  return [first, second, ...third]
}

/**
 * Whether a ref of this node needs other voters, and has the quorum to get them. That includes every ref
 * whose voters were chosen by placement alone.
 */
export function needsFriendsConfiguration(
  view: FriendsView,
  record: OwnedRef & Pick<RefRecord, 'name' | 'electorate' | 'lifetimeMs' | 'metadata'>
): boolean {
  const { table, holders } = view
  const { electorate, lifetimeMs } = record
  if (!hasMajorities([electorate], (peer) => isPeerOnline(holders, peer))) return false
  const next = friendsConfiguration(view, record, electorate)
  // No ref is reconfigured for a sleeper, and none of the thousands of pins for a mere restart.
  const counts = (peer: PeerId) =>
    recordType(record) === 'pin'
      ? holders.standing.has(peer)
      : isPeerOnline(holders, peer) || isAsleep(holders, peer)
  if (next.filter(counts).length > electorate.filter(counts).length) return true
  // A reconfiguration restarts a lifetime.
  if (lifetimeMs > 0) return false
  const servers = serversOf(view)
  const gainsServer =
    !electorate.some((peer) => servers.includes(peer)) &&
    next.some((peer) => servers.includes(peer) && isPeerOnline(holders, peer))
  const hasOtherSize = next.length === ELECTORATE_MIN && electorate.length !== ELECTORATE_MIN
  return hasOtherSize || gainsServer || (next.includes(table.self) && !electorate.includes(table.self))
}
