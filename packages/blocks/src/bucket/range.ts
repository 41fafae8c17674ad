/** Key range of a listing. The skipped part grows as results are emitted. */
import { type CairnError, isUnreadable } from '@cairn/core'
import { compareKeys, FIRST_KEY, HIDDEN } from './keys.ts'

/** The keys from `from` up to, but not including, `to`. Without `to`, all further keys. */
export interface KeyRange {
  readonly from: string
  readonly to?: string | undefined
}

/** A part of a tree that cannot be read: the entry at `path`, or with `partly` some entries below it. */
export interface UnreadablePart {
  readonly path: string
  readonly partly?: true
  /** If the entry is a bucket: the keys of the unreadable objects. */
  readonly keys?: KeyRange
}

export type OnUnreadable = (part: UnreadablePart, error: CairnError) => void

export interface Range {
  readonly prefix: string
  /** Exclusive lower bound. */
  after?: string
  /** Keys with this prefix are skipped. */
  group?: string | undefined
  /** Lets the listing continue past keys that cannot be read. */
  readonly onUnreadable?: OnUnreadable | undefined
}

function isHidden(key: string, { prefix }: Range): boolean {
  return key.startsWith(HIDDEN) && !prefix.startsWith(HIDDEN)
}

export function isBefore(key: string, range: Range): boolean {
  const { prefix, after, group } = range
  if (after !== undefined && compareKeys(key, after) <= 0) return true
  if (group !== undefined && key.startsWith(group)) return true
  return compareKeys(key, prefix) < 0 || isHidden(key, range)
}

export function isPast(key: string, range: Range): boolean {
  return !key.startsWith(range.prefix) && compareKeys(key, range.prefix) > 0 && !isHidden(key, range)
}

export function contains({ from, to }: KeyRange, key: string): boolean {
  return compareKeys(from, key) <= 0 && (to === undefined || compareKeys(key, to) < 0)
}

/** Whether the listing may still reach one of these keys. */
export function overlaps({ from, to }: KeyRange, range: Range): boolean {
  return !isPast(from, range) && (to === undefined || !(to === range.prefix || isBefore(to, range)))
}

/** Such as `the keys from "a" to before "b"`. */
export function describeKeys({ from, to }: KeyRange): string {
  const start = compareKeys(from, FIRST_KEY) <= 0 ? '' : ` from ${JSON.stringify(from)}`
  if (to === undefined) return start === '' ? 'all keys' : `the keys${start} on`
  return `the keys${start}${start && ' to'} before ${JSON.stringify(to)}`
}

/** Reports unreadable keys to a listing that continues past them. @throws the error otherwise */
export function skipUnreadable({ onUnreadable }: Range, keys: KeyRange, error: unknown): undefined {
  if (onUnreadable === undefined || !isUnreadable(error)) throw error
  onUnreadable({ path: '', partly: true, keys }, error)
  return undefined
}

/** Whether all keys that begin with `folder` come before the range. */
export function isAllBefore(folder: string, { prefix, after, group }: Range): boolean {
  const isSkipped = (key: string) => compareKeys(folder, key) < 0 && !key.startsWith(folder)
  if (after !== undefined && isSkipped(after)) return true
  return (group !== undefined && folder.startsWith(group)) || isSkipped(prefix)
}
