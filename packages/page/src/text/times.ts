/** Formatting of times and durations. */
import { counted } from '@cairn/core'

const STEPS: readonly [unit: string, seconds: number, until: number][] = [
  ['second', 1, 99.5],
  ['minute', 60, 99.5],
  ['hour', 3_600, 47.5],
  ['day', 86_400, Number.POSITIVE_INFINITY]
]

/** `12 seconds`, `4 minutes`, `3 hours`, `2 days`. */
export function duration(ms: number): string {
  const [unit, seconds] = STEPS.find(([, each, until]) => ms / 1_000 / each < until) as (typeof STEPS)[number]
  return counted(Math.max(1, Math.round(ms / 1_000 / seconds)), unit)
}

/** `just now`, `4 minutes ago`. */
export function ago(ms: number): string {
  return ms < 5_000 ? 'just now' : `${duration(ms)} ago`
}

/** `14:03:21`. */
export function clock(atMs: number): string {
  return new Date(atMs).toLocaleTimeString('en-GB')
}

const DAY = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium' })
const MOMENT = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'short' })
const SECOND = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' })

/** `3 May 2026`. Empty for a time that no date can have: stored times are not trusted. */
export const day = (atMs: number): string => (isDate(atMs) ? DAY.format(atMs) : '')

/** `3 May 2026, 14:03`. */
export const moment = (atMs: number): string => (isDate(atMs) ? MOMENT.format(atMs) : '')

/** Formats the times of one list as `moment` does, with seconds for those that share their minute. */
export function momentsOf(list: readonly { atMs: number }[]): (atMs: number) => string {
  const times = [...new Set(list.map(({ atMs }) => atMs))].sort((a, b) => a - b)
  const minutes = times.map(minuteOf)
  const shared = new Set(minutes.filter((minute, i) => minute === minutes[i - 1]))
  return (atMs) => (isDate(atMs) && shared.has(minuteOf(atMs)) ? SECOND.format(atMs) : moment(atMs))
}

const minuteOf = (atMs: number): number => Math.floor(atMs / 60_000)

/** `14:03` on the day of `nowMs`, and otherwise with the date. */
export const recentMoment = (atMs: number, nowMs: number): string =>
  day(atMs) === day(nowMs) ? clock(atMs).slice(0, 5) : moment(atMs)

const isDate = (atMs: number): boolean => !Number.isNaN(new Date(atMs).getTime())
