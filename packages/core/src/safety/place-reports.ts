/**
 * Replica estimates per place, from anti-entropy state. A replica counts only if its holder has the whole
 * place. One node reports each place: the first holder among those with the most blocks. While a place
 * changes, the holders may disagree on that, so each of them treats it as suspect.
 */
import { recentChangeMs } from '../anti-entropy/recent-writes.ts'
import type { Reconciler } from '../anti-entropy/state.ts'
import type { PeerId } from '../base/block.ts'
import type { SlotSummary } from '../claims/fingerprint.ts'
import { actingHolders, type Holders, onlyCounted } from '../placement/holders.ts'
import type { Place } from '../placement/place.ts'

interface LocalPlace {
  place: Place
  value: SlotSummary
  /** The acting holders whose replicas count. */
  acting: readonly PeerId[]
  /** Undefined if the place has not changed here recently. */
  changedMs: number | undefined
}

interface Estimate {
  /** Under-replicated blocks of the place, and their lowest replica count. */
  below: number
  copies: number
  /** Anti-entropy has not confirmed that the holders have the blocks. Only their stores can tell. */
  isSuspect: boolean
  /** `duplicate`: the blocks are new, and the first holder probably counts them too. */
  role: 'reporter' | 'duplicate' | 'observer'
}

export interface PlaceReport extends LocalPlace, Estimate {}

/** The places that this node reports, as if the nodes in `without` were lost. */
export function* reportedPlaces(
  { reconciler: state, holders }: { reconciler: Reconciler; holders: Holders },
  without: ReadonlySet<PeerId>,
  nowMs = Number.POSITIVE_INFINITY
): Generator<PlaceReport> {
  const doubtful = doubtfulPlaces(state)
  for (const [place, value] of state.mine) {
    const all = actingHolders(holders, value.slot, value.replicas)
    const acting = onlyCounted(holders, all)
    if (acting.length < all.length && !acting.includes(state.self) && all.includes(state.self)) continue
    const estimateOf = !acting.includes(state.self) ? ofSurplus : doubtful.has(place) ? ofDiverged : ofInSync
    const local = { place, value, acting, changedMs: recentChangeMs(state, place, nowMs) }
    const estimate = estimateOf(state, local, without)
    if (estimate !== undefined) yield Object.assign(local, estimate)
  }
}

/** Places that differ from a peer's, or have changed since the last comparison. Usually few. */
function doubtfulPlaces({ peers }: Reconciler): Set<Place> {
  const places = new Set<Place>()
  for (const { differing, changed } of peers.values()) {
    for (const place of differing.keys()) places.add(place)
    for (const place of changed.keys()) places.add(place)
  }
  return places
}

export function countWithout(ids: readonly PeerId[], without: ReadonlySet<PeerId>): number {
  return without.size === 0 ? ids.length : ids.filter((id) => !without.has(id)).length
}

/** All holders are in sync, so the first one reports. */
function ofInSync(
  { self }: Reconciler,
  { value: { blocks, replicas }, acting }: LocalPlace,
  without: ReadonlySet<PeerId>
): Estimate | undefined {
  if (acting[0] !== self) return undefined
  const copies = countWithout(acting, without)
  return { below: copies < replicas ? blocks : 0, copies, isSuspect: false, role: 'reporter' }
}

/** Surplus replicas are reported only if no holder is known to have any block of the place. */
function ofSurplus(
  state: Reconciler,
  { place, value: { blocks, replicas }, acting, changedMs }: LocalPlace,
  without: ReadonlySet<PeerId>
): Estimate | undefined {
  const settled = state.surplusPlaces.get(place)?.settled.size ?? 0
  const has = (id: PeerId) => (state.peers.get(id)?.differing.get(place)?.blocks ?? 0) > 0
  if (settled > 0 || acting.some(has)) return undefined
  const copies = countWithout([state.self], without)
  const role = changedMs !== undefined && replicas > 1 ? 'duplicate' : 'reporter'
  return { below: copies < replicas ? blocks : 0, copies, isSuspect: true, role }
}

function ofDiverged(
  state: Reconciler,
  { place, value: { blocks, replicas }, acting, changedMs }: LocalPlace,
  without: ReadonlySet<PeerId>
): Estimate | undefined {
  const known = acting.map((id) => (id === state.self ? blocks : blocksAt(state, id, place, blocks)))
  const most = Math.max(...known)
  const isReporter = acting[known.indexOf(most)] === state.self
  if (!isReporter && changedMs === undefined) return undefined
  const isWhole = (id: PeerId) => id === state.self || isInSync(state, id, place)
  const inSync = acting.filter(isWhole)
  const copies = countWithout(inSync, without)
  const isSuspect =
    inSync.length < Math.min(acting.length, replicas) ||
    acting.some((id) => state.peers.get(id)?.changed.has(place))
  if (!isReporter) return isSuspect ? { below: 0, copies, isSuspect, role: 'observer' } : undefined
  // Blocks missing from the N-th best holder have fewer than N copies. If the counts are equal but the
  // blocks or claims differ, at least one block is affected.
  const those = known.filter((_, i) => !without.has(acting[i] as PeerId))
  const nth = those.sort((a, b) => b - a)[replicas - 1] ?? 0
  const below = copies >= replicas ? 0 : Math.max(1, most - nth)
  const isDuplicate = isSuspect && changedMs !== undefined && known[0] === 0
  return { below, copies, isSuspect, role: isDuplicate ? 'duplicate' : 'reporter' }
}

/** Whether the peer matched us for this place in the last anti-entropy round. */
export function isInSync(state: Reconciler, id: PeerId, place: Place): boolean {
  return state.peers.get(id)?.differing.has(place) === false
}

/** A peer's block count for a place: ours if in sync, else the count it reported, else 0. */
function blocksAt(state: Reconciler, id: PeerId, place: Place, ours: number): number {
  if (isInSync(state, id, place)) return ours
  return state.peers.get(id)?.differing.get(place)?.blocks ?? 0
}
