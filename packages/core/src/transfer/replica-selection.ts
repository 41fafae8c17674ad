/**
 * Replica selection: the lowest-latency member that has window space and has not been asked yet. A repair
 * prefers members that reported the block, then its other holders. A read also tries members beyond the first
 * N, but only when no holder can be expected to respond.
 */
import { type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { actingHolders, type Holders, readOrder } from '../placement/holders.ts'
import { distanceAllowanceMs, type Lines } from '../uplink/uplink.ts'
import { hasEnoughRepairs, type Loads, latencyScore, slowRateOf } from './peer-load.ts'
import { isForwarded, type Want } from './want-list.ts'

/** Among members whose backlogs differ by less than this factor, latency decides. */
const BACKLOG_FACTOR = 1.25

interface Requester {
  readonly self: PeerId
  readonly config: DataConfig
  readonly lines: Lines
  readonly loads: Loads
}

export interface Selected {
  /** Undefined if all candidates are busy or none is left. */
  from: PeerId | undefined
  /** Until when a reply from a holder can be expected. Undefined if none can. */
  busyUntilMs: number | undefined
  /** Whether all candidates have been asked. */
  isExhausted: boolean
}

export function selectReplica(requester: Requester, holders: Holders, want: Want, nowMs: number): Selected {
  if (isForwarded(want)) {
    const { forwarder } = want
    // No window applies, because the writer limits what it has forwarded.
    const isExhausted = want.requestedFrom.has(forwarder) || want.pending.has(forwarder)
    return { from: isExhausted ? undefined : forwarder, busyUntilMs: undefined, isExhausted }
  }
  const { sources, acting } = candidatesFor(requester, holders, want)
  const preferred = [...sources, ...acting]
  // While a holder can be expected to answer, members after the first N are not asked.
  const untilMs = Math.max(0, ...preferred.map((peer) => answersUntilMs(requester, peer)))
  const busyUntilMs = untilMs > nowMs ? untilMs : undefined
  const fallbacks =
    want.read && busyUntilMs === undefined ? fallbackMembers(requester, holders, want, preferred) : []
  const nearestOf = (peers: readonly PeerId[]) =>
    nearestFree(requester, want, withoutBacklogged(requester, withoutDetours(requester, peers, nowMs), nowMs))
  const forRepair = () =>
    holders.maySleep.size === 0
      ? (nearestOf(sources) ?? nearestOf(acting))
      : nearestOf(
          nextSources(want, sources, acting).filter((peer) => !hasEnoughRepairs(requester, peer, nowMs))
        )
  const from =
    (want.read ? nearestOf(preferred) : forRepair()) ??
    fallbacks.find((peer) => hasWindow(requester, peer, want))
  return { from, busyUntilMs, isExhausted: preferred.length + fallbacks.length === 0 }
}

/** Where nodes sleep, a repair waits for these members even if they are busy, and asks no others. */
function nextSources({ shortage }: Want, sources: readonly PeerId[], acting: readonly PeerId[]) {
  const preferred = sources.filter((peer) => !shortage?.overloaded.includes(peer))
  return [preferred, sources].find(({ length }) => length > 0) ?? acting
}

/** The candidates not yet asked: members that reported the block, and its other holders. */
function candidatesFor(
  { self }: Requester,
  holders: Holders,
  want: Want
): { sources: PeerId[]; acting: PeerId[] } {
  const isUntried = (peer: PeerId) => peer !== self && !want.requestedFrom.has(peer)
  const acting = actingHolders(holders, slotOf(want.key), want.replicas)
  return {
    sources: [...want.sources].filter(isUntried),
    acting: acting.filter((peer) => isUntried(peer) && !want.sources.has(peer))
  }
}

/** For reads: members after the first N. */
function fallbackMembers(
  { self }: Requester,
  holders: Holders,
  want: Want,
  preferred: readonly PeerId[]
): PeerId[] {
  const isUntried = (peer: PeerId) =>
    peer !== self && !want.requestedFrom.has(peer) && !preferred.includes(peer)
  return readOrder(holders, slotOf(want.key)).filter(isUntried)
}

/** Omits the members behind a responsive relay that can send its own copy. */
function withoutDetours(requester: Requester, peers: readonly PeerId[], nowMs: number): readonly PeerId[] {
  return peers.filter((peer) => {
    const relay = requester.lines.relayTo(peer)
    return relay === undefined || !peers.includes(relay) || !isResponsive(requester, relay, nowMs)
  })
}

function isResponsive(requester: Requester, peer: PeerId, nowMs: number): boolean {
  return (requester.loads.get(peer)?.pending ?? 0) === 0 || answersUntilMs(requester, peer) > nowMs
}

/**
 * Omits the members whose lines would deliver another block much later than that of a responsive member. One
 * whose blocks never arrived slowly is taken to be as fast as the fastest.
 */
function withoutBacklogged(requester: Requester, peers: readonly PeerId[], nowMs: number): readonly PeerId[] {
  const { loads } = requester
  const rateOf = (peer: PeerId) => slowRateOf(requester, peer, nowMs)
  if (peers.every((peer) => rateOf(peer) === undefined)) return peers
  const fastest = Math.max(...peers.map((peer) => rateOf(peer) ?? 0))
  const pendingAt = (peer: PeerId) => loads.get(peer)?.pending ?? 0
  const backlogOf = (peer: PeerId) => (pendingAt(peer) + 1) / (rateOf(peer) ?? fastest)
  const responsive = peers.filter((peer) => isResponsive(requester, peer, nowMs))
  const least = Math.min(...responsive.map(backlogOf))
  return peers.filter((peer) => backlogOf(peer) <= BACKLOG_FACTOR * least)
}

/** The lowest-latency member with window space. Not sorted, because most calls find none. */
function nearestFree(requester: Requester, want: Want, peers: readonly PeerId[]): PeerId | undefined {
  let nearest: PeerId | undefined
  let bestScore = Number.POSITIVE_INFINITY
  for (const peer of peers) {
    if (!hasWindow(requester, peer, want)) continue
    const score = latencyScore(requester.loads, peer)
    if (nearest !== undefined && score >= bestScore) continue
    nearest = peer
    bestScore = score
  }
  return nearest
}

/** Until when a member counts as still working on its outstanding requests. */
function answersUntilMs({ loads, config, lines }: Requester, peer: PeerId): number {
  return (loads.get(peer)?.lastReplyMs ?? 0) + config.hedgeAfterMs + distanceAllowanceMs(lines, peer)
}

/** Reads and repairs each have their own window, so that neither can starve the other. */
function hasWindow({ loads }: Requester, peer: PeerId, { read, repair }: Want): boolean {
  const load = loads.get(peer)
  if (load === undefined) return true
  if (!repair) return load.reading < LIMITS.fetchWindow
  return load.pending < LIMITS.fetchWindow + (read ? 0 : LIMITS.repairWindow)
}
