/**
 * Selection of blocks for a garbage collection round. All holders find a block unclaimed at about the same
 * time. The first holder queries the others, and its query doubles as its own agreement, so each block is
 * normally queried once.
 */
import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { type Holders, onlineMembers, onlineStoringMembers, reachableHolders } from '../placement/holders.ts'
import { allUnclaimed, moveToEnd, type Scan, type UnclaimedBlock } from './scan.ts'
import type { Copy } from './trim.ts'

interface QueriedCopy extends Copy {
  /** The slot's acting holders, and those of them that have agreed. */
  acting: readonly PeerId[]
  agreed: readonly PeerId[]
  /** How many other members must agree. */
  needed: number
  going: boolean
}

export interface RoundState {
  readonly self: PeerId
  readonly config: DataConfig
  readonly scan: Scan
  readonly queried: Map<BlockKey, QueriedCopy>
  /** The last round got no quorum, so the next also queries blocks that other holders should query. */
  isStuck: boolean
}

export interface Network {
  holders: Holders
  /** The size of the network. */
  members: number
}

export interface Round {
  /** The blocks to query, by member. */
  queries: Map<PeerId, Copy[]>
  /** Members whose query limit is reached. */
  full: Set<PeerId>
  /** Blocks that need no agreement, or already have a quorum. */
  alone: Copy[]
}

/**
 * Selects the blocks of the next round into `queried`. It skips blocks that another holder should query or
 * that exceed a peer's limit, but at most one round's worth, so the cost does not grow with the backlog.
 * Skipped blocks keep their position unless they leave the round almost empty.
 */
export function selectRound(state: RoundState, network: Network, nowMs: number): Round {
  const round: Round = { queries: new Map(), full: new Set(), alone: [] }
  const later: UnclaimedBlock[] = []
  const passed: BlockKey[] = []
  for (const unclaimed of allUnclaimed(state.scan)) {
    if (state.queried.size >= LIMITS.collectAsked || passed.length >= LIMITS.collectAsked) break
    const { key, replicas, claims, sinceMs } = unclaimed
    if (nowMs - sinceMs < state.config.collectGraceMs || claims.length > LIMITS.trimClaims) continue
    const first = reachableHolders(network.holders, slotOf(key), replicas)[0]
    const isOurs = first === state.self || unclaimed.alike !== undefined
    if (!isOurs) later.push(unclaimed)
    else if (add(state, round, network, { unclaimed, nowMs })) continue
    passed.push(key)
  }
  const isBlocked = passed.length >= LIMITS.collectAsked && state.queried.size < LIMITS.collectPerMember
  if (isBlocked) for (const key of passed) moveToEnd(state.scan, key)
  // In a backlog, each holder is at another position, so the first holder's query may be far away.
  if (state.queried.size > 0 && !state.isStuck && state.scan.backlogSinceMs === undefined) return round
  for (const unclaimed of later) add(state, round, network, { unclaimed, nowMs })
  return round
}

const NO_PEERS: readonly PeerId[] = []

/**
 * The holders that must agree: a majority of N, or of the members of a smaller network. Members that offer no
 * space have no claims to compare, but show that this member is not cut off. If they make up the majority,
 * all storing members that are online suffice.
 */
function quorumOf({ holders, members }: Network, acting: readonly PeerId[], replicas: number): number {
  const majority = Math.floor(Math.min(replicas, members) / 2) + 1
  const isEveryStoringMember = acting.length > 0 && acting.length === onlineStoringMembers(holders).length
  return isEveryStoringMember && onlineMembers(holders).length >= majority
    ? Math.min(majority, acting.length)
    : majority
}

/** Returns whether the block was added to the round. */
function add(
  { self, config, queried }: RoundState,
  { queries, full, alone }: Round,
  { holders, members }: Network,
  { unclaimed: { key, replicas, claims, alike }, nowMs }: { unclaimed: UnclaimedBlock; nowMs: number }
): boolean {
  const acting = reachableHolders(holders, slotOf(key), replicas)
  const own = acting.includes(self) ? 1 : 0
  const needed = quorumOf({ holders, members }, acting, replicas) - own
  const known = alike !== undefined && nowMs - alike.sinceMs < config.collectTimeoutMs ? alike.ids : NO_PEERS
  const counts = (id: PeerId): boolean => id !== self && acting.includes(id)
  const agreed = known.every(counts) ? known : known.filter(counts)
  const going = agreed.length >= needed
  if (!going && full.size > 0 && acting.some((id) => full.has(id))) return false
  if (acting.length - own < needed) return false
  const copy = { key, replicas, claims }
  queried.set(key, { key, replicas, claims, acting, agreed, needed, going })
  if (going) {
    alone.push(copy)
    return true
  }
  for (const id of acting) {
    if (id === self) continue
    const some = queries.get(id) ?? []
    queries.set(id, some)
    if (some.push(copy) >= LIMITS.collectMany) full.add(id)
  }
  return true
}
