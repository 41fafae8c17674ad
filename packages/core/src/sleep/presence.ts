/**
 * Presence: when each node was last seen, which decides whether an offline node is asleep or gone. Nodes
 * exchange ages, never dates, and adopt the latest sighting. So they agree although their clocks differ.
 *
 * The time here runs on while this node is suspended or switched off, and never runs backwards.
 */
import type { PeerId } from '../base/block.ts'
import { type Decoded, optional, struct, varint } from '../base/codec.ts'
import { peerIdCodec } from '../membership/member.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
/** Among friends: a weekend and one more night. */
export const FRIENDS_MAX_OFFLINE_MS = 3 * DAY_MS
export const MAX_OFFLINE_MS_MAX = 90 * DAY_MS
/** In a larger network no node sleeps, because each node stores the inventories of all others. */
export const SLEEP_NODES_MAX = 64
/** Sightings include those of forgotten nodes. */
export const SIGHTINGS_MAX = 4 * SLEEP_NODES_MAX
/** `advance` must be called at least this often, ms. */
export const PRESENCE_TICK_MS = 10_000
/** A longer step of the clock counts as a suspension, ms. */
const SUSPENSION_MS = 6 * PRESENCE_TICK_MS
/** The error of a reported time, at most: the round trips of a few hops, ms. */
const REPORT_ERROR_MS = 60_000
/** This node is *often off* if it was away for a night this many times within a week. */
const HABIT = { nightMs: 4 * HOUR_MS, nights: 3, withinMs: 7 * DAY_MS }

interface Sighting {
  seenMs: number | undefined
  /** When a user declared the node lost, or it left. */
  forgottenMs: number | undefined
}

export interface Presence {
  nowMs: number
  /** The reading of the wall clock at `nowMs`. */
  wallMs: number
  readonly sightings: Map<PeerId, Sighting>
  /** The peers that have answered since this node last resumed, and have not gone offline. */
  readonly inContact: Set<PeerId>
  /** When this node's latest long absences ended. */
  returnsMs: number[]
}

export const sightingCodec = struct({
  id: peerIdCodec,
  seenAgoMs: optional(varint),
  forgottenAgoMs: optional(varint)
})
export type SightingReport = Decoded<typeof sightingCodec>

export interface SavedPresence {
  wallMs: number
  sightings: SightingReport[]
  returnsAgoMs: number[]
}

/** If the clock was set back while this node was off, the saved ages say nothing, and peers supply them. */
export function createPresence(wallMs: number, saved?: SavedPresence): Presence {
  const presence: Presence = { nowMs: 0, wallMs, sightings: new Map(), inContact: new Set(), returnsMs: [] }
  if (saved === undefined || wallMs < saved.wallMs) return presence
  presence.wallMs = saved.wallMs
  presence.returnsMs = saved.returnsAgoMs.map((agoMs) => -agoMs)
  mergeSightings(presence, saved.sightings, 0)
  advance(presence, wallMs)
  return presence
}

export function savedPresence(presence: Presence): SavedPresence {
  const { nowMs, wallMs, returnsMs } = presence
  return { wallMs, sightings: reportSightings(presence), returnsAgoMs: returnsMs.map((ms) => nowMs - ms) }
}

/** After a suspension the member table is outdated, so no peer counts as seen until it answers again. */
export function advance(presence: Presence, wallMs: number): void {
  const elapsedMs = Math.max(0, Math.round(wallMs - presence.wallMs))
  presence.wallMs = wallMs
  presence.nowMs += elapsedMs
  if (elapsedMs > SUSPENSION_MS) presence.inContact.clear()
  if (elapsedMs > HABIT.nightMs)
    presence.returnsMs = [...presence.returnsMs, presence.nowMs].slice(-HABIT.nights)
  for (const id of presence.inContact) presence.sightings.set(id, seenAt(presence.nowMs))
}

const seenAt = (seenMs: number): Sighting => ({ seenMs, forgottenMs: undefined })

export function recordContact(presence: Presence, id: PeerId): void {
  presence.inContact.add(id)
  presence.sightings.set(id, seenAt(presence.nowMs))
}

export function recordForgotten({ nowMs, sightings, inContact }: Presence, id: PeerId): void {
  inContact.delete(id)
  sightings.set(id, { seenMs: sightings.get(id)?.seenMs, forgottenMs: nowMs })
}

/** The latest sightings first. */
export function reportSightings({ nowMs, sightings }: Presence): SightingReport[] {
  const agoMs = (ms: number | undefined) => (ms === undefined ? undefined : nowMs - ms)
  const latestMs = ({ seenMs, forgottenMs }: Sighting) =>
    later(seenMs, forgottenMs) ?? Number.NEGATIVE_INFINITY
  return [...sightings]
    .sort(([, a], [, b]) => latestMs(b) - latestMs(a))
    .slice(0, SIGHTINGS_MAX)
    .map(([id, { seenMs, forgottenMs }]) => ({
      id,
      seenAgoMs: agoMs(seenMs),
      forgottenAgoMs: agoMs(forgottenMs)
    }))
}

/**
 * @param requestedMs when the reports were requested. Counting from then, no sighting becomes more recent on
 * its way.
 */
export function mergeSightings(presence: Presence, reports: readonly SightingReport[], requestedMs: number) {
  const { sightings, inContact } = presence
  const timeOf = (agoMs: number | undefined) => (agoMs === undefined ? undefined : requestedMs - agoMs)
  for (const { id, seenAgoMs, forgottenAgoMs } of reports) {
    const known = sightings.get(id)
    if (inContact.has(id) || (known === undefined && sightings.size >= SIGHTINGS_MAX)) continue
    const seenMs = later(known?.seenMs, timeOf(seenAgoMs))
    const forgottenMs = later(known?.forgottenMs, timeOf(forgottenAgoMs))
    const hasReturned = seenMs !== undefined && seenMs > (forgottenMs ?? seenMs) + REPORT_ERROR_MS
    sightings.set(id, { seenMs, forgottenMs: hasReturned ? undefined : forgottenMs })
  }
}

function later(a: number | undefined, b: number | undefined): number | undefined {
  return a === undefined || b === undefined ? (a ?? b) : Math.max(a, b)
}

/** Undefined if no node is known to have seen it. */
export function lastSeenAgoMs({ nowMs, sightings }: Presence, id: PeerId): number | undefined {
  const seenMs = sightings.get(id)?.seenMs
  return seenMs === undefined ? undefined : nowMs - seenMs
}

/** The time until a node counts as gone, if it stays offline. 0 if it does. */
export function goneInMs(presence: Presence, id: PeerId, maxOfflineMs: number): number {
  const agoMs = lastSeenAgoMs(presence, id)
  if (agoMs === undefined || presence.sightings.get(id)?.forgottenMs !== undefined) return 0
  return Math.max(0, Math.min(maxOfflineMs, MAX_OFFLINE_MS_MAX) - agoMs)
}

export function isOftenOff({ nowMs, returnsMs }: Presence): boolean {
  return returnsMs.filter((ms) => nowMs - ms < HABIT.withinMs).length >= HABIT.nights
}
