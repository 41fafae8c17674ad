/**
 * Replica counts per slot, derived from anti-entropy state. A replica counts only if its holder has the whole
 * slot. Exactly one node reports each slot (the first holder with all of it), so the nodes' tallies add up to
 * the network's.
 */

import { isFresh } from '../anti-entropy/recent-writes.ts'
import { turnMs } from '../anti-entropy/scheduler.ts'
import type { Reconciler } from '../anti-entropy/state.ts'
import { type PeerId, SLOTS } from '../base/block.ts'
import { type Codec, list, struct, u8, varint } from '../base/codec.ts'
import type { Config } from '../base/config.ts'
import { CairnError } from '../base/errors.ts'
import { REPLICAS_MAX } from '../claims/claim.ts'
import type { SlotSummary } from '../claims/fingerprint.ts'
import {
  actingHolders,
  type Holders,
  livingMembers,
  mayTake,
  onlyCounted,
  vacantInMs
} from '../placement/holders.ts'
import type { Place } from '../placement/place.ts'
import type { Fetches } from '../transfer/fetch.ts'
import { rateOf } from '../transfer/throughput.ts'
import { etaOf } from './repair-eta.ts'

export interface Count {
  blocks: number
  bytes: number
}

/** Blocks with the same replica count. */
export interface ShortCount extends Count {
  copies: number
}

export interface Tally extends Count {
  /** Under-replicated blocks, lowest replica count first. */
  short: ShortCount[]
  /** Fully replicated blocks, by replication factor. Older nodes omit this. */
  enough: ShortCount[]
  /** Fully replicated blocks in slots that changed since the last anti-entropy round. */
  unconfirmed: Count
  /** Blocks in this node's repair queue. */
  wanted: number
  /** Recent repair throughput of this node, bytes per second. */
  rate: number
  /** Time until the last known dead node is replaced, ms. */
  waitMs: number
}

/** The core state from which a tally is computed. */
export interface TallyScene {
  reconciler: Reconciler
  holders: Holders
  fetches: Fetches
}

export interface TallyOptions {
  nowMs: number
  /** Nodes to treat as lost. */
  without?: ReadonlySet<PeerId> | undefined
}

const NOBODY: ReadonlySet<PeerId> = new Set()

/** One entry for each number of copies below the largest N, and one for each N. */
const COUNTS_MAX = 2 * REPLICAS_MAX + 1
/** Offset that marks entries of `enough`, which follow `short` on the wire. Greater than any N. */
const ENOUGH = 128

const count = { blocks: varint, bytes: varint }
const wireCodec = struct({
  ...count,
  short: list(struct({ copies: u8, ...count }), COUNTS_MAX),
  unconfirmed: struct(count),
  wanted: varint,
  rate: varint,
  waitMs: varint
})

export const tallyCodec: Codec<Tally> = {
  write(out, { enough, ...told }) {
    const behind = enough.map((one) => ({ ...one, copies: ENOUGH + one.copies }))
    wireCodec.write(out, { ...told, short: [...told.short, ...behind] })
  },
  read(from) {
    const told = wireCodec.read(from)
    const behind = told.short.filter(({ copies }) => copies >= ENOUGH)
    if (told.short.slice(told.short.length - behind.length).some(({ copies }) => copies < ENOUGH)) {
      throw new CairnError('BAD_MESSAGE', 'malformed message: replica counts are out of order')
    }
    const enough = behind.map((one) => ({ ...one, copies: one.copies - ENOUGH }))
    return { ...told, short: told.short.filter(({ copies }) => copies < ENOUGH), enough }
  }
}

/** This node's share of the network's tally. */
export function tally(scene: TallyScene, { nowMs, without = NOBODY }: TallyOptions): Tally {
  const { holders, fetches } = scene
  const total = emptyTally()
  total.wanted = fetches.wants.byKey.size
  total.rate = rateOf(fetches.repaired, nowMs)
  total.waitMs = vacantInMs(holders, nowMs)
  for (const { value, told } of reportedPlaces(scene, without, nowMs)) {
    if (told.isEcho === true) {
      add(total.unconfirmed, value)
      continue
    }
    add(total, value)
    const short = portion(value, told.below)
    if (told.below > 0) addShort(total.short, told.copies, short)
    else if (told.unsure) add(total.unconfirmed, value)
    const { blocks, bytes } = value
    if (blocks > short.blocks)
      addShort(total.enough, value.replicas, { blocks: blocks - short.blocks, bytes: bytes - short.bytes })
  }
  total.short.sort((a, b) => a.copies - b.copies)
  return total
}

/**
 * Sorted placement groups in which some blocks would have no holder left. Surplus replicas and mirrors are
 * not counted; the caller looks them up by key.
 */
export function atRiskPlaces(scene: TallyScene, without: ReadonlySet<PeerId>): Place[] {
  const doomed: Place[] = []
  for (const { place, told } of reportedPlaces(scene, without)) {
    if (told.below > 0 && told.copies === 0) doomed.push(place)
  }
  return doomed.sort((a, b) => a - b)
}

/** The placement groups that this node reports, each with its report. */
function* reportedPlaces(
  { reconciler: state, holders }: Pick<TallyScene, 'reconciler' | 'holders'>,
  without: ReadonlySet<PeerId>,
  nowMs = Number.POSITIVE_INFINITY
): Generator<{ place: Place; value: SlotSummary; told: PlaceReport }> {
  const doubtful = doubtfulPlaces(state)
  for (const [place, value] of state.mine) {
    const all = actingHolders(holders, value.slot, value.replicas)
    const acting = onlyCounted(holders, all)
    if (acting.length < all.length && !acting.includes(state.self) && all.includes(state.self)) continue
    const told = !acting.includes(state.self)
      ? reportSurplus(state, acting, { place, without, nowMs })
      : doubtful.has(place)
        ? reportDiverged(state, acting, { place, value, without, nowMs })
        : reportInSync(state, acting, value, without)
    if (told !== undefined) yield { place, value, told }
  }
}

interface PlaceReport {
  /** Under-replicated blocks of the slot, and their lowest replica count. */
  below: number
  copies: number
  /** Whether the slot changed and was not compared with some holder since. */
  unsure: boolean
  /** Newly written, and probably also counted by the first holder. */
  isEcho?: boolean
}

function emptyTally(): Tally {
  return {
    blocks: 0,
    bytes: 0,
    short: [],
    enough: [],
    unconfirmed: { blocks: 0, bytes: 0 },
    wanted: 0,
    rate: 0,
    waitMs: 0
  }
}

/** Placement groups that differ from a peer's, or have changed since the last comparison. Usually few. */
function doubtfulPlaces({ peers }: Reconciler): Set<number> {
  const places = new Set<number>()
  for (const { differing, changed } of peers.values()) {
    for (const place of differing.keys()) places.add(place)
    for (const place of changed.keys()) places.add(place)
  }
  return places
}

/** All holders are in sync, so the first one reports. */
function reportInSync(
  { self }: Reconciler,
  acting: readonly PeerId[],
  { blocks, replicas }: SlotSummary,
  without: ReadonlySet<PeerId>
): PlaceReport | undefined {
  if (acting[0] !== self) return undefined
  const copies = acting.length - countIn(acting, without)
  return { below: copies < replicas ? blocks : 0, copies, unsure: false }
}

function countIn(acting: readonly PeerId[], without: ReadonlySet<PeerId>): number {
  return without.size === 0 ? 0 : acting.filter((id) => without.has(id)).length
}

/** Surplus replicas are reported only if no holder is known to have any block of the group. */
function reportSurplus(
  state: Reconciler,
  acting: readonly PeerId[],
  { place, without, nowMs }: { place: number; without: ReadonlySet<PeerId>; nowMs: number }
): PlaceReport | undefined {
  const settled = state.surplusPlaces.get(place)?.settled.size ?? 0
  const has = (id: PeerId) => (state.peers.get(id)?.differing.get(place)?.blocks ?? 0) > 0
  if (settled > 0 || acting.some(has)) return undefined
  const { blocks, replicas } = state.mine.get(place) ?? { blocks: 0, replicas: 1 }
  const copies = without.has(state.self) ? 0 : 1
  // A hinted-handoff replica. The holders received the same write and will report any gap.
  if (without.size === 0 && acting.length >= replicas && isFresh(state, place, nowMs)) {
    return { below: 0, copies, unsure: true, isEcho: true }
  }
  // With N = 1 this replica suffices. Anti-entropy will show whether a holder has another.
  return { below: copies < replicas ? blocks : 0, copies, unsure: true }
}

function reportDiverged(
  state: Reconciler,
  acting: readonly PeerId[],
  of: { place: number; value: SlotSummary; without: ReadonlySet<PeerId>; nowMs: number }
): PlaceReport | undefined {
  const { place, without, nowMs } = of
  const { blocks, replicas } = of.value
  const known = acting.map((id) => (id === state.self ? blocks : blocksAt(state, id, place, blocks)))
  const most = Math.max(...known)
  if (acting[known.indexOf(most)] !== state.self) return undefined
  const isWhole = (id: PeerId) => id === state.self || isInSync(state, id, place)
  const left = acting.filter((id) => !without.has(id))
  const copies = left.filter(isWhole).length
  const unsure = acting.some((id) => state.peers.get(id)?.changed.has(place))
  if (copies >= replicas) return { below: 0, copies, unsure }
  if (left.length >= replicas && isFresh(state, place, nowMs)) {
    return { below: 0, copies, unsure: true, isEcho: known[0] === 0 }
  }
  // Blocks missing from the N-th best holder have fewer than N copies. If the counts are equal but the
  // blocks or claims differ, at least one block is affected.
  const those = known.filter((_, i) => !without.has(acting[i] as PeerId))
  const nth = those.sort((a, b) => b - a)[replicas - 1] ?? 0
  return { below: Math.max(1, most - nth), copies, unsure }
}

/** Whether the peer matched us for this placement group in the last anti-entropy round. */
export function isInSync(state: Reconciler, id: PeerId, place: number): boolean {
  return state.peers.get(id)?.differing.has(place) === false
}

/** A peer's block count for a slot: ours if in sync, else the count it reported, else 0. */
function blocksAt(state: Reconciler, id: PeerId, place: number, ours: number): number {
  if (isInSync(state, id, place)) return ours
  return state.peers.get(id)?.differing.get(place)?.blocks ?? 0
}

function portion({ blocks, bytes }: Count, below: number): Count {
  return { blocks: below, bytes: blocks === 0 ? 0 : Math.round((bytes * below) / blocks) }
}

export function add(to: Count, { blocks, bytes }: Count): void {
  to.blocks += blocks
  to.bytes += bytes
}

export function addShort(short: ShortCount[], copies: number, amount: Count): void {
  let entry = short.find((one) => one.copies === copies)
  if (entry === undefined) {
    entry = { copies, blocks: 0, bytes: 0 }
    short.push(entry)
  }
  add(entry, amount)
}

/** Sums the tallies of several nodes. */
export function addTallies(tallies: readonly Tally[]): Tally {
  const total = emptyTally()
  for (const one of tallies) {
    add(total, one)
    add(total.unconfirmed, one.unconfirmed)
    total.wanted += one.wanted
    total.rate += one.rate
    total.waitMs = Math.max(total.waitMs, one.waitMs)
    for (const { copies, ...amount } of one.short) addShort(total.short, copies, amount)
    for (const { copies, ...amount } of one.enough) addShort(total.enough, copies, amount)
  }
  total.short.sort((a, b) => a.copies - b.copies)
  return total
}

/** Online nodes that accept new blocks. */
export function takersIn(holders: Holders): PeerId[] {
  return livingMembers(holders).filter((id) => mayTake(holders, id))
}

/** Repair ETA in ms. Undefined if too few nodes accept blocks. */
export function safeInMs(
  holders: Holders,
  config: Pick<Config, 'replicas' | 'settleMs' | 'compareChangedMs' | 'compareIntervalMs'>,
  { short, rate, waitMs }: Tally
): number | undefined {
  const able = takersIn(holders).length
  const making = { blocks: 0, bytes: 0 }
  for (const { copies, blocks, bytes } of short) {
    const lacking = Math.max(1, config.replicas - copies)
    add(making, { blocks: blocks * lacking, bytes: bytes * lacking })
  }
  if (making.blocks > 0 && able < config.replicas) return undefined
  const living = livingMembers(holders).length
  // Each node holds SLOTS * N / nodes slots, and shares each with N - 1 peers.
  const sharing = (SLOTS * config.replicas * (config.replicas - 1)) / Math.max(1, living)
  const compareMs = config.settleMs + 2 * turnMs(config, Math.min(living - 1, sharing))
  return etaOf({ ...making, rate, able, waitMs, compareMs })
}
