/** Key range of a listing. The skipped part grows as results are emitted. */
import { compareKeys, HIDDEN } from './keys.ts'

export interface Range {
  readonly prefix: string
  /** Exclusive lower bound. */
  after?: string
  /** Keys with this prefix are skipped. */
  group?: string | undefined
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

/** Whether all keys that begin with `folder` come before the range. */
export function isAllBefore(folder: string, { prefix, after, group }: Range): boolean {
  const isPassed = (key: string) => compareKeys(folder, key) < 0 && !key.startsWith(folder)
  if (after !== undefined && isPassed(after)) return true
  return (group !== undefined && folder.startsWith(group)) || isPassed(prefix)
}
