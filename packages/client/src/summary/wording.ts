/** Numbers, times and lists within the sentences of the summary. */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import { counted, grouped, safe } from '@cairn/core'

const NUMBERS = 'no one two three four five six seven eight nine'.split(' ')
const ORDINALS = 'first second third fourth fifth'.split(' ')
const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ')
/** Limits that keep a sentence within a few lines of a phone. */
const NAMES_MAX = 3
const NAME_CHARS_MAX = 40

/** The title for data that has all its copies, if that is one. */
export const ONE_COPY = 'One copy only'

/** `two other machines` */
export function spelled(n: number, one: string, many = `${one}s`): string {
  return `${NUMBERS[n] ?? grouped(n)} ${n === 1 ? one : many}`
}

/** `A third copy`, for data that has two. */
export function nextCopy(copies: number): string {
  return ORDINALS[copies] === undefined ? 'Another copy' : `A ${ORDINALS[copies]} copy`
}

/** `17:32` today, `17:32 yesterday`, `3 May` or `3 May 2026`. It avoids `Intl`, which is slow to load. */
export function timeText(atMs: number, nowMs: number): string {
  const [at, now] = [new Date(atMs), new Date(nowMs)]
  if (Number.isNaN(at.getTime())) return 'an unknown date'
  const clock = at.toTimeString().slice(0, 5)
  const isDaysAgo = (days: number) =>
    at.toDateString() === new Date(now.getFullYear(), now.getMonth(), now.getDate() - days).toDateString()
  if (isDaysAgo(0)) return clock
  if (isDaysAgo(1)) return `${clock} yesterday`
  const year = at.getFullYear() === now.getFullYear() ? '' : ` ${at.getFullYear()}`
  return `${at.getDate()} ${MONTHS[at.getMonth()]}${year}`
}

/** `about 4 minutes` */
export function etaText(seconds: number): string {
  if (seconds < 100) return `about ${counted(seconds, 'second')}`
  if (seconds < 6_000) return `about ${counted(Math.round(seconds / 60), 'minute')}`
  const hours = Math.round(seconds / 3_600)
  return `about ${hours < 48 ? counted(hours, 'hour') : counted(Math.round(hours / 24), 'day')}`
}

/** A name that a user has chosen, without control characters and of limited length. */
export function shortName(name: string): string {
  const chars = [...name]
  return chars.length > NAME_CHARS_MAX ? `${safe(chars.slice(0, NAME_CHARS_MAX - 1).join(''))}…` : safe(name)
}

/** `backup "photos"`, or `backup` if the name is unknown or encrypted. */
export function backupText(name: string | undefined): string {
  return name === undefined || name.startsWith(HIDDEN_PREFIX) ? 'backup' : `backup "${shortName(name)}"`
}

/** `ann, bob or cat`; `ann, bob, cat and 2 others` */
export function nameList(names: readonly string[], conjunction: 'and' | 'or'): string {
  const all = [...new Set(names)].sort().map(shortName)
  const shown = all.slice(0, NAMES_MAX)
  const last = all.length > NAMES_MAX ? counted(all.length - NAMES_MAX, 'other') : shown.pop()
  return shown.length === 0 ? (last ?? '') : `${shown.join(', ')} ${conjunction} ${last}`
}
