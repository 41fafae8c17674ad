/**
 * Object versions: their ids, their internal keys, and lookups. The current object stays at its key.
 * Noncurrent versions and delete markers are entries under internal keys, newest first. Invariant: a key
 * without a current object has no versions, or its newest one is a delete marker.
 */
import { toHex, toUtf8 } from '@cairn/core'
import { cidOf } from '../dag/cid.ts'
import { HIDDEN } from './keys.ts'
import { NULL_VERSION, type ObjectAttributes, type StoredObject } from './object.ts'

export const VERSIONS_PREFIX = `${HIDDEN}v\0`
/** Prefix of the entries that give the rank of a noncurrent version whose id does not imply it. */
export const RANKS_PREFIX = `${HIDDEN}r\0`
/** Ends a key inside an internal key. It sorts before every continuation of the key. */
const END = '\0\0'
/** A rank is a time in ms, or a little above one. */
const RANK_DIGITS = 13
const RANK_MAX = 16 ** RANK_DIGITS - 1
const TIME_DIGITS = 12
/** Random bytes of a version id. */
export const VERSION_ID_RANDOM_BYTES = 10

export interface ObjectVersion extends StoredObject {
  versionId: string
  /** This is the current object, or the delete marker that hides the key. */
  isLatest: boolean
}

export interface BucketView {
  get(key: string): Promise<StoredObject | undefined>
  /** The first objects with the prefix, in key order. `after` is an exclusive lower bound. */
  range(options: { prefix: string; after?: string; limit: number }): Promise<readonly StoredObject[]>
}

/** An id begins with its time, which is usually the version's rank, so that one lookup finds it. */
export function createVersionId(nowMs: number, random: Uint8Array): string {
  const timeMs = Math.min(16 ** TIME_DIGITS - 1, Math.max(0, Math.floor(nowMs)))
  return timeMs.toString(16).padStart(TIME_DIGITS, '0') + toHex(random.subarray(0, VERSION_ID_RANDOM_BYTES))
}

export function isVersionId(text: string): boolean {
  return text === NULL_VERSION || /^[0-9a-f]{32}$/.test(text)
}

export const versionIdOf = ({ version }: ObjectAttributes): string => version?.id ?? NULL_VERSION
export const rankOf = ({ version }: ObjectAttributes): number => version?.rank ?? 0

/** The rank of a version unless an earlier commit had that rank or a higher one. */
export function impliedRank(id: string): number {
  return id === NULL_VERSION ? 0 : Number.parseInt(id.slice(0, TIME_DIGITS), 16)
}

/** The common prefix of the version entries of all keys that begin with `prefix`. */
export function versionsBelow(prefix: string): string {
  return VERSIONS_PREFIX + escaped(prefix)
}

/** The common prefix of the version entries of one key. */
export const versionsOf = (key: string): string => versionsBelow(key) + END

export const isVersionsOfOneKey = (prefix: string): boolean =>
  prefix.startsWith(VERSIONS_PREFIX) && prefix.endsWith(END)

export function versionKey(key: string, rank: number): string {
  return versionsOf(key) + (RANK_MAX - rank).toString(16).padStart(RANK_DIGITS, '0')
}

export const rankKey = (key: string, id: string): string => RANKS_PREFIX + escaped(key) + END + id

const escaped = (key: string): string => key.replaceAll('\0', '\0\x01')

/** The user's key inside the key of a version entry. */
export function keyOfVersion(entryKey: string): string {
  return entryKey.slice(VERSIONS_PREFIX.length, -END.length - RANK_DIGITS).replaceAll('\0\x01', '\0')
}

export function asVersion(entry: StoredObject, key: string, isLatest: boolean): ObjectVersion {
  return { ...entry, key, versionId: versionIdOf(entry), isLatest }
}

/** The current object, or else the delete marker that hides the key. */
export async function latestVersion(view: BucketView, key: string): Promise<ObjectVersion | undefined> {
  const entry = (await view.get(key)) ?? (await view.range({ prefix: versionsOf(key), limit: 1 }))[0]
  return entry && asVersion(entry, key, true)
}

export async function findVersion(
  view: BucketView,
  key: string,
  id: string
): Promise<ObjectVersion | undefined> {
  const latest = await latestVersion(view, key)
  if (latest === undefined || latest.versionId === id) return latest
  const pointer = await view.get(rankKey(key, id))
  const entry = await view.get(versionKey(key, pointer === undefined ? impliedRank(id) : rankOf(pointer)))
  return entry !== undefined && versionIdOf(entry) === id ? asVersion(entry, key, false) : undefined
}

/** Changes when the object is put again, gets other tags, or stops or starts being the latest version. */
export function fingerprintOf(object: ObjectAttributes & { isLatest?: boolean }): string {
  const { etag, modifiedMs, tags = {}, isLatest = true } = object
  const names = Object.keys(tags).sort()
  const text = JSON.stringify([
    etag,
    modifiedMs,
    versionIdOf(object),
    isLatest,
    names,
    names.map((name) => tags[name])
  ])
  return toHex(cidOf(toUtf8(text)).multihash.digest.subarray(0, 16))
}
