/**
 * The collection horizon of a name: the sequence of the tombstones that are written for a record. It never
 * decreases, so a claim above the horizon of the latest record has no tombstone, and the next record may rely
 * on it. An upload can therefore claim directly for a name, before its commit's sequence is known.
 *
 * The horizon is the record's own sequence, unless a window sets it lower. The window names the predecessor,
 * so it is void in any record that merely copies it. Clocks only decide how far the horizon trails.
 */
import type { DataConfig } from '../../base/config.ts'
import type { HorizonWindow } from './fields.ts'
import { facetsOf } from './meaning.ts'
import { type Metadata, type MetadataByKey, withFields, withoutFields } from './metadata.ts'
import { METADATA_MAX, type RefRecord } from './record.ts'
import { claimSequence } from './retention.ts'

const HASH_CHARS = 16
/** Metadata keys that a commit may add after this one. */
const LATER_KEYS = 2
/** Uploads that take less than this are never overtaken by the horizon, ms. It delays collection. */
const WINDOW_MS_MAX = 30_000
/** The window is shorter where data is meant to be freed sooner. */
const WINDOWS_PER_GRACE = 20

/** A record, or the API's view of one. */
export interface HorizonRecord
  extends Pick<RefRecord, 'epoch' | 'sequence' | 'hash' | 'predecessors' | 'lifetimeMs'> {
  readonly root?: unknown
  readonly metadata: Metadata
}

export interface HorizonClock {
  /** Ms since 1970. */
  readonly nowMs: number
  readonly windowMs: number
}

export function horizonWindowMs({ collectGraceMs }: Pick<DataConfig, 'collectGraceMs'>): number {
  return Math.min(WINDOW_MS_MAX, collectGraceMs / WINDOWS_PER_GRACE)
}

export function collectionHorizon(record: HorizonRecord): number {
  return facetsOf(record.metadata).bucket?.log?.horizon ?? windowOf(record)?.horizon ?? claimSequence(record)
}

/**
 * The sequence at which an upload claims for a name. Undefined if it needs claims of its own.
 * @param latest undefined if the name has never existed. If it is outdated, a tombstone may outrank the
 * claims at once. The commit then claims again.
 * @param replicas of the upload. Its claims replace those on the blocks that the name retains already.
 */
export function directClaimSequence(
  latest: (HorizonRecord & Pick<RefRecord, 'replicas'>) | undefined,
  replicas: number
): number | undefined {
  if (latest === undefined) return claimSequence({ epoch: 0, sequence: 1 })
  return latest.lifetimeMs > 0 || latest.replicas !== replicas ? undefined : claimSequence(latest) + 1
}

type ClaimTerms = Pick<RefRecord, 'id' | 'sequence' | 'replicas'>

/** Whether an upload's claims are those that a proposal would make. It may then skip them at any horizon. */
export function isSameClaim(upload: ClaimTerms, proposal: ClaimTerms): boolean {
  const { id, sequence, replicas } = upload
  return id === proposal.id && sequence === proposal.sequence && replicas === proposal.replicas
}

/** Whether the record's successor may rely on claims of this sequence. If not, the record may end them. */
export function isAboveHorizon(record: HorizonRecord, sequence: number): boolean {
  return sequence > collectionHorizon(record)
}

/** The metadata of the commit after `from`. @param hasUploads it adds files that were claimed directly */
export function withTrailingHorizon(
  from: HorizonRecord,
  metadata: MetadataByKey,
  { hasUploads, ...clock }: HorizonClock & { hasUploads: boolean }
): MetadataByKey {
  const [before, after] = [windowOf(from), nextWindow(from, clock, hasUploads)]
  const isNeeded = after.isUsed || before?.isUsed === true || before?.next === after.next
  return withWindow(from, metadata, isNeeded ? after : undefined)
}

/** The metadata of an empty commit after `from`, whose horizon is at least `sequence`. */
export function withRaisedHorizon(
  from: HorizonRecord,
  metadata: MetadataByKey,
  { sequence, ...clock }: HorizonClock & { sequence: number }
): MetadataByKey {
  if (windowOf(from) === undefined) return withWindow(from, metadata, undefined) // its own sequence is enough
  const current = nextWindow(from, clock, false)
  const horizon = Math.max(current.horizon, sequence)
  return withWindow(from, metadata, { ...current, horizon, next: Math.max(current.next, horizon) })
}

function nextWindow(from: HorizonRecord, clock: HorizonClock, hasUploads: boolean): HorizonWindow {
  const current = isHorizonIdle(from, clock) ? undefined : windowOf(from)
  if (current !== undefined && Math.abs(clock.nowMs - current.sinceMs) < clock.windowMs)
    return { ...current, isUsed: current.isUsed || hasUploads }
  const latest = claimSequence(from)
  return { horizon: current?.next ?? latest, next: latest + 1, sinceMs: clock.nowMs, isUsed: hasUploads }
}

/** Whether no commit has advanced the horizon for a whole window. Then only an empty commit will. */
export function isHorizonIdle(record: HorizonRecord, { nowMs, windowMs }: HorizonClock): boolean {
  if (facetsOf(record.metadata).bucket?.log !== undefined) return false
  const current = windowOf(record)
  return current === undefined || Math.abs(nowMs - current.sinceMs) >= 2 * windowMs
}

function windowOf({ metadata, predecessors, root, lifetimeMs }: HorizonRecord): HorizonWindow | undefined {
  const field = facetsOf(metadata).bucket?.horizon
  if (field === undefined || root === undefined || lifetimeMs > 0) return undefined
  return predecessors.length === 1 && predecessors[0]?.startsWith(field.predecessor) ? field : undefined
}

/** For a record that names a bucket log, whose header has the horizon. */
export function withoutHorizon(metadata: MetadataByKey): MetadataByKey {
  return withoutFields(metadata, 'horizon')
}

function withWindow(
  { hash }: HorizonRecord,
  metadata: MetadataByKey,
  next: HorizonWindow | undefined
): MetadataByKey {
  const others = withoutHorizon(metadata)
  if (next === undefined || Object.keys(others).length + LATER_KEYS >= METADATA_MAX) return others
  return withFields(others, { horizon: { ...next, predecessor: hash.slice(0, HASH_CHARS) } })
}
