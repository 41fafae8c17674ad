/**
 * Replica selection: the lowest-latency member that has window space and has not been asked yet. A repair
 * prefers members that reported the block, then its other holders. A read also tries members beyond the first
 * N, but only when no holder can be expected to respond.
 */
import { type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { actingHolders, type Holders, readOrder } from '../placement/holders.ts'
import { type Loads, latencyScore } from './peer-load.ts'
import type { Want } from './want-list.ts'

interface Asker {
  readonly self: PeerId
  readonly config: DataConfig
  readonly loads: Loads
}

export interface Selected {
  /** Undefined if all candidates are busy or none is left. */
  from: PeerId | undefined
  /** Until when a reply from a holder can be expected. Undefined if none can. */
  busyUntilMs: number | undefined
  /** Whether all candidates have been asked. */
  isNobodyLeft: boolean
}

export function selectReplica(asker: Asker, holders: Holders, known: Want, nowMs: number): Selected {
  const { sources, acting } = candidatesFor(asker, holders, known)
  const first = [...sources, ...acting]
  // While a holder can be expected to answer, members after the first N are not asked.
  const untilMs = Math.max(0, ...first.map((peer) => answersUntilMs(asker, peer)))
  const busyUntilMs = untilMs > nowMs ? untilMs : undefined
  const past = known.read && busyUntilMs === undefined ? pastHolders(asker, holders, known, first) : []
  const near = (peers: readonly PeerId[]) => nearestFree(asker, known, peers)
  const from =
    (known.read ? near(first) : (near(sources) ?? near(acting))) ??
    past.find((peer) => hasWindow(asker, peer, known))
  return { from, busyUntilMs, isNobodyLeft: first.length + past.length === 0 }
}

/** The candidates not yet asked: members that reported the block, and its other holders. */
function candidatesFor(
  { self }: Asker,
  holders: Holders,
  known: Want
): { sources: PeerId[]; acting: PeerId[] } {
  const fresh = (peer: PeerId) => peer !== self && !known.requestedFrom.has(peer)
  const acting = actingHolders(holders, slotOf(known.key), known.replicas)
  return {
    sources: [...known.sources].filter(fresh),
    acting: acting.filter((peer) => fresh(peer) && !known.sources.has(peer))
  }
}

/** For reads: members after the first N. */
function pastHolders({ self }: Asker, holders: Holders, known: Want, first: readonly PeerId[]): PeerId[] {
  const fresh = (peer: PeerId) => peer !== self && !known.requestedFrom.has(peer) && !first.includes(peer)
  return readOrder(holders, slotOf(known.key)).filter(fresh)
}

/** The lowest-latency member with window space. Not sorted, because most calls find none. */
function nearestFree(asker: Asker, known: Want, peers: readonly PeerId[]): PeerId | undefined {
  let nearest: PeerId | undefined
  let atMs = Number.POSITIVE_INFINITY
  for (const peer of peers) {
    if (!hasWindow(asker, peer, known)) continue
    const awayMs = latencyScore(asker.loads, peer)
    if (nearest !== undefined && awayMs >= atMs) continue
    nearest = peer
    atMs = awayMs
  }
  return nearest
}

/** Until when a member counts as still working on its outstanding requests. */
function answersUntilMs({ loads, config }: Asker, peer: PeerId): number {
  return (loads.get(peer)?.lastReplyMs ?? 0) + config.hedgeAfterMs
}

/** Reads and repairs each have their own window, so that neither can starve the other. */
function hasWindow({ loads }: Asker, peer: PeerId, { read, repair }: Want): boolean {
  const load = loads.get(peer)
  if (load === undefined) return true
  if (!repair) return load.reading < load.window.blocks
  return load.pending < LIMITS.fetchWindow + (read ? 0 : LIMITS.repairWindow)
}
