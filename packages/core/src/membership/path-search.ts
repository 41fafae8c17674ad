/**
 * Path selection. Reachability belongs to a pair of members, so each pair has its own path and history. The
 * first route that works is used (`routes.ts`). While that path is relayed or punched, the better routes are
 * tried again with a backoff. Indirect probes reveal a path that has gone silent, and a way around it.
 */
import type { PeerId } from '../base/block.ts'
import { GOSSIP_LIMITS as LIMITS } from '../base/limits.ts'
import { evictOldest } from '../base/lru.ts'
import { describe } from './local-member.ts'
import {
  type ConnectionPath,
  type DialRoute,
  type KeptMember,
  type Membership,
  type PathSearch,
  probeSoon,
  type RouteFailures
} from './state.ts'

/** Delays after the first failed searches for a better path, ms: the peer may only have been busy. */
const FIRST_RETRIES_MS = [5_000, 30_000]
/** Interval between later searches, ms. Routers seldom change. */
const RETRY_MS = 300_000
/** After the first minutes only one search in this many punches, because a failed punch costs 30 kB. */
const SEARCHES_PER_PUNCH = 12
/** Members remembered as able to relay to a peer. */
const COMMON_PEERS_MAX = 2
/** Failed dials after which a peer is probed out of turn. A single one may be due to load. */
const FAILURES_BEFORE_PROBE = 2

export interface PathStatus {
  /** Undefined without a connection. */
  type: Exclude<ConnectionPath['type'], 'inbound'> | undefined
  /** Why the path is relayed or absent. Undefined until a search has failed. */
  reason: string | undefined
}

export function pathTo({ connected, paths, searches }: Membership, peer: PeerId): PathStatus {
  const type = connected.has(peer) ? (paths.get(peer)?.type ?? 'direct') : undefined
  const reasons = type === undefined || type === 'relayed' ? searches.get(peer)?.reasons : undefined
  return {
    type: type === 'inbound' ? 'direct' : type,
    reason: Object.values(reasons ?? {}).join('; ') || undefined
  }
}

/** Call when another connection has become the best one to a peer. */
export function onPath(state: Membership, peer: PeerId, path: ConnectionPath, nowMs: number): void {
  if (!state.connected.has(peer)) return
  state.paths.set(peer, path)
  if (path.type === 'relayed') restartSearch(state, peer, nowMs)
  else if (path.type === 'punched') {
    restartSearch(state, peer, nowMs + RETRY_MS)
    describe(state, {}, nowMs)
  } else state.searches.delete(peer)
}

/** Without a path, searches start on demand: with the next message, or when an absent member is dialled. */
export function onPathLost(state: Membership, peer: PeerId): void {
  state.paths.delete(peer)
  if (state.searches.has(peer)) restartSearch(state, peer, Number.POSITIVE_INFINITY)
}

export function onPathFailed(state: Membership, peer: PeerId, reasons: RouteFailures, nowMs: number): void {
  const search = searchOf(state, peer)
  const isConnected = state.connected.has(peer)
  // The reason of a punch stands until the next one.
  search.reasons = isConnected ? { ...search.reasons, ...reasons } : reasons
  if (isConnected) schedule(state, search, nowMs + retryMs(state, peer, search))
  search.failures++
  if (!isConnected && search.failures === FAILURES_BEFORE_PROBE) probeSoon(state, peer)
}

function retryMs({ paths }: Membership, peer: PeerId, { failures }: PathSearch): number {
  return (paths.get(peer)?.type === 'relayed' ? FIRST_RETRIES_MS[failures] : undefined) ?? RETRY_MS
}

/** Call when `helper` has reached a peer that has not answered this member. */
export function onIndirectAck(state: Membership, peer: PeerId, helper: PeerId): void {
  if (state.connected.has(peer)) state.out.push({ type: 'check-path', peer })
  const search = state.searches.get(peer)
  if (search !== undefined)
    search.commonPeers = [...new Set([helper, ...search.commonPeers])].slice(0, COMMON_PEERS_MAX)
}

/** Tries the addresses from local discovery for peers that have only an indirect path. */
export function searchDiscovered(state: Membership, found: readonly KeptMember[]): void {
  for (const { id: peer, addresses } of found) {
    if (isImprovable(state, peer))
      state.out.push({ type: 'improve-path', peer, routes: [{ type: 'direct', addresses }] })
  }
}

export function tickSearches(state: Membership, nowMs: number): void {
  if (nowMs < state.searchesDueMs) return
  state.searchesDueMs = Number.POSITIVE_INFINITY
  for (const [peer, search] of state.searches) {
    if (search.dueMs > nowMs) schedule(state, search, search.dueMs)
    else if (isImprovable(state, peer)) {
      schedule(state, search, nowMs + RETRY_MS)
      state.out.push({ type: 'improve-path', peer, routes: betterRoutes(state, peer, search) })
    }
  }
}

function isImprovable({ paths }: Membership, peer: PeerId): boolean {
  const type = paths.get(peer)?.type
  return type === 'relayed' || type === 'punched'
}

/**
 * Both ends dial, because either may be the dialable one. The lower id punches in its first four searches.
 * The higher one waits for its third: then it learns the reason too, even if the peer cannot punch.
 */
function betterRoutes({ self, paths }: Membership, peer: PeerId, { failures }: PathSearch): DialRoute[] {
  const isPunchDue = (self < peer && failures < 4) || failures % SEARCHES_PER_PUNCH === 2
  const punches = isPunchDue && paths.get(peer)?.type === 'relayed'
  return punches ? [{ type: 'direct' }, { type: 'punch' }] : [{ type: 'direct' }]
}

function searchOf({ searches }: Membership, peer: PeerId): PathSearch {
  const known = searches.get(peer)
  if (known !== undefined) return known
  const search = { failures: 0, reasons: {}, commonPeers: [], dueMs: Number.POSITIVE_INFINITY }
  searches.set(peer, search)
  evictOldest(searches, LIMITS.connections)
  return search
}

function restartSearch(state: Membership, peer: PeerId, dueMs: number): void {
  const search = searchOf(state, peer)
  search.failures = 0
  search.reasons = {}
  schedule(state, search, dueMs)
}

function schedule(state: Membership, search: PathSearch, dueMs: number): void {
  search.dueMs = dueMs
  state.searchesDueMs = Math.min(state.searchesDueMs, dueMs)
}
