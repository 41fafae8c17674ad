/**
 * Lifecycle decisions: when a version expires, and the time that a pass compares with. Every delete
 * that they ask for is conditional on the version that was evaluated.
 */
import type { AgreedTime } from '@cairn/core'
import type { ObjectChange } from './change.ts'
import { HIDDEN } from './keys.ts'
import type { StoredObject } from './object.ts'
import { decodeSettings, type LifecycleRule, SETTINGS_KEY } from './settings.ts'
import { type BucketView, fingerprintOf, type ObjectVersion } from './versions.ts'

/** The entry of the last pass. Its time is the bucket's own clock, which one wrong node cannot move. */
export const LIFECYCLE_KEY = `${HIDDEN}lifecycle`
/** Interval at which each node looks for buckets that are due a pass, ms. */
export const LIFECYCLE_PASS_MS = 3_600_000
/** A pass this soon after the last one is left to the node that made that one, ms. */
const PASS_GAP_MIN_MS = 0.9 * LIFECYCLE_PASS_MS
/** How far a pass follows a clock that no other node confirms, ms. Downtime is caught up at this pace. */
const UNCONFIRMED_STEP_MS = 4 * LIFECYCLE_PASS_MS
const DAY_MS = 86_400_000

type LifecycleObject = Pick<StoredObject, 'key' | 'size' | 'tags' | 'modifiedMs' | 'deleteMarker'>

export interface Expiry {
  readonly atMs: number
  readonly ruleId: string
}

/** A conditional delete, as the commit rules take it. */
export interface ExpiryChange {
  readonly key: string
  readonly versionId?: string
  readonly ifUnchanged: string
  readonly ifSole?: boolean
}

function selects(rule: LifecycleRule, object: LifecycleObject): boolean {
  const { enabled, prefix = '', tags = {}, largerThan, smallerThan } = rule
  const hasSizeFilter = largerThan !== undefined || smallerThan !== undefined
  return (
    enabled &&
    object.key.startsWith(prefix) &&
    !(object.deleteMarker && hasSizeFilter) &&
    object.size > (largerThan ?? -1) &&
    object.size < (smallerThan ?? Number.POSITIVE_INFINITY) &&
    Object.entries(tags).every(([name, value]) => object.tags?.[name] === value)
  )
}

/** As in S3, an age is rounded up to the next midnight, UTC. */
const daysAfter = (timeMs: number, days: number): number => (Math.ceil(timeMs / DAY_MS) + days) * DAY_MS

/**
 * The earliest expiry of a current object. Undefined if no rule expires it.
 * @param sinceMs when the bucket got its first objects. Ages count from then at the earliest, because a file
 * of a directory may have any older date.
 */
export function expiryOf(
  rules: readonly LifecycleRule[],
  object: LifecycleObject,
  sinceMs = 0
): Expiry | undefined {
  const storedMs = Math.max(object.modifiedMs, sinceMs)
  let first: Expiry | undefined
  for (const rule of rules) {
    const atMs = rule.expireDays === undefined ? rule.expireAtMs : daysAfter(storedMs, rule.expireDays)
    if (atMs === undefined || !selects(rule, object)) continue
    if (first === undefined || atMs < first.atMs) first = { atMs, ruleId: rule.id }
  }
  return first
}

/** The days after which an unfinished upload of the key is aborted. Undefined if no rule covers it. */
export function abortDaysOf(rules: readonly LifecycleRule[], key: string): number | undefined {
  const days = rules.flatMap(({ enabled, prefix = '', abortUploadDays }) =>
    enabled && key.startsWith(prefix) ? (abortUploadDays ?? []) : []
  )
  return days.length === 0 ? undefined : Math.min(...days)
}

/** A version's position in the history of its key. */
export interface VersionPosition {
  /** When the next version was put. Undefined for the latest one. */
  readonly replacedMs: number | undefined
  /** Noncurrent versions that are newer. Delete markers do not count, so they never displace content. */
  readonly newer: number
  readonly hasOlder: boolean
  /** As for `expiryOf`. */
  readonly sinceMs: number
}

/** The delete that the rules ask for at this time, if any. */
export function expiryChange(
  rules: readonly LifecycleRule[],
  version: ObjectVersion,
  { replacedMs, newer, hasOlder, sinceMs }: VersionPosition,
  nowMs: number
): ExpiryChange | undefined {
  const { key, versionId, modifiedMs } = version
  const some = (isDue: (rule: LifecycleRule) => boolean) =>
    rules.some((rule) => selects(rule, version) && isDue(rule))
  if (replacedMs !== undefined) {
    const isDue = ({ noncurrentDays: days, noncurrentKept: retained }: LifecycleRule) =>
      (days ?? retained) !== undefined &&
      newer >= (retained ?? 0) &&
      daysAfter(Math.max(replacedMs, modifiedMs, sinceMs), days ?? 0) <= nowMs
    return some(isDue) ? { key, versionId, ifUnchanged: fingerprintOf(version) } : undefined
  }
  const hasExpired = (expiryOf(rules, version, sinceMs)?.atMs ?? Number.POSITIVE_INFINITY) <= nowMs
  if (!version.deleteMarker) return hasExpired ? { key, ifUnchanged: fingerprintOf(version) } : undefined
  if (hasOlder || !(hasExpired || some((rule) => rule.expireDeleteMarkers === true))) return undefined
  return { key, versionId, ifUnchanged: fingerprintOf(version), ifSole: true }
}

/**
 * A lower bound on the time at which `expiryChange` deletes a version, whatever other versions its key has.
 * @param isCurrent false for a noncurrent version or a delete marker
 */
export function earliestExpiry(
  rules: readonly LifecycleRule[],
  version: LifecycleObject,
  { isCurrent, sinceMs }: { isCurrent: boolean; sinceMs: number }
): number {
  const { deleteMarker = false, modifiedMs } = version
  const times = isCurrent || deleteMarker ? [expiryOf(rules, version, sinceMs)?.atMs ?? []] : []
  for (const rule of isCurrent ? [] : rules.filter((one) => selects(one, version))) {
    const { noncurrentDays: days, noncurrentKept: count } = rule
    if ((days ?? count) !== undefined) times.push(daysAfter(Math.max(modifiedMs, sinceMs), days ?? 0))
    if (deleteMarker && rule.expireDeleteMarkers === true) times.push(0)
  }
  return Math.min(...times.flat())
}

/** The longest prefix of all keys that can expire. Undefined if none can. */
export function expiringPrefix(rules: readonly LifecycleRule[]): string | undefined {
  const deletes = (rule: LifecycleRule): boolean =>
    rule.expireDeleteMarkers === true ||
    (rule.expireDays ?? rule.expireAtMs ?? rule.noncurrentDays ?? rule.noncurrentKept) !== undefined
  const prefixes = rules.filter((rule) => rule.enabled && deletes(rule)).map(({ prefix = '' }) => prefix)
  if (prefixes.length === 0) return undefined
  let common = ''
  for (const char of prefixes[0] as string) {
    if (!prefixes.every((prefix) => prefix.startsWith(common + char))) break
    common += char
  }
  return common
}

/**
 * The earliest date of a new version, so that a slow clock cannot make it look old enough to expire: that of
 * the last pass, or before the first one that of the rules.
 */
export async function dateFloorOf(view: Pick<BucketView, 'get'>): Promise<number> {
  const settings = await view.get(SETTINGS_KEY)
  if (expiringPrefix(decodeSettings(settings).lifecycle ?? []) === undefined) return 0
  return ((await view.get(LIFECYCLE_KEY)) ?? settings)?.modifiedMs ?? 0
}

/** The change, with its object dated no earlier than `floorMs`. An imported one retains its date. */
export function withDateFloor<T extends ObjectChange & { imported?: boolean }>(
  change: T,
  floorMs: number
): T {
  const { object, imported } = change
  if (object === undefined || imported || object.modifiedMs >= floorMs) return change
  return { ...change, object: { ...object, modifiedMs: floorMs } }
}

export interface PassTimes {
  /** The bucket's new clock. New objects are never older, whatever the clock of their node says. */
  readonly clockMs: number
  /** The time at which versions are evaluated. It lags by one pass, as the times of such objects may. */
  readonly judgeMs: number
}

/**
 * Undefined if the last pass is too recent.
 * @param stored the times of the lifecycle entry and of the settings
 * @param isConfirmed whether the time comes from more than one trusted node
 */
export function nextLifecyclePass(
  stored: { clockMs: number | undefined; settingsMs: number },
  time: AgreedTime,
  isConfirmed: boolean
): PassTimes | undefined {
  // The clock starts when the rules are set, also after a long time without rules.
  const setMs = Math.min(stored.settingsMs, time.earliestMs)
  const lastMs = stored.clockMs !== undefined && stored.clockMs > setMs - DAY_MS ? stored.clockMs : setMs
  const stepMs = isConfirmed ? Number.POSITIVE_INFINITY : UNCONFIRMED_STEP_MS
  const agreedMs = Math.min(Math.max(lastMs, time.earliestMs), time.latestMs)
  const clockMs = Math.min(Math.max(lastMs - stepMs, agreedMs), lastMs + stepMs)
  if (Math.abs(clockMs - lastMs) < PASS_GAP_MIN_MS) return undefined
  return { clockMs, judgeMs: Math.min(lastMs, time.earliestMs) }
}
