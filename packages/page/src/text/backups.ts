/** The wording of schedules, transfers and their failures, for people who use no terminal. */
import { sized } from '@cairn/core'
import type { Progress, Timing } from './local-calls.ts'
import { duration } from './times.ts'

export const HOUR_MS = 3_600_000
export const DAY_MS = 24 * HOUR_MS
/** The upload rate that is assumed before one was measured, bytes per second: a modest home line. */
const ASSUMED_BYTES_PER_SECOND = 10e6 / 8
/** The rate of the first few small files says nothing about the line. */
const RATE_MIN_BYTES = 1e6

const INTERVALS = new Map([
  [HOUR_MS, 'hour'],
  [DAY_MS, 'day'],
  [7 * DAY_MS, 'week']
])

/** `03:00`. */
export const timeOfDay = (minutes: number): string =>
  [Math.floor(minutes / 60), minutes % 60].map((part) => `${part}`.padStart(2, '0')).join(':')

/** `every 6 hours`, `every day at 03:00`. */
export function timingText({ everyMs, at }: Timing): string {
  const every = `every ${INTERVALS.get(everyMs) ?? duration(everyMs)}`
  return at === undefined ? every : `${every} at ${timeOfDay(at.minutes)}`
}

/** @param mayEndEarly the total includes unchanged files, which are not sent */
export function progressText(progress: Progress | undefined, mayEndEarly = false): string {
  if (progress === undefined) return 'Starting…'
  const { doneBytes, totalBytes, bytesPerSecond } = progress
  if (totalBytes !== undefined && doneBytes >= totalBytes) return `${sized(totalBytes)} · finishing…`
  const done = totalBytes === undefined ? sized(doneBytes) : `${sized(doneBytes)} of ${sized(totalBytes)}`
  if (bytesPerSecond <= 0 || doneBytes < RATE_MIN_BYTES) return done
  const parts = [done, `${sized(Math.round(bytesPerSecond))}/s`]
  if (totalBytes !== undefined) {
    const left = duration(((totalBytes - doneBytes) / bytesPerSecond) * 1_000)
    parts.push(`${mayEndEarly ? 'up to' : 'about'} ${left} left`)
  }
  return parts.join(' · ')
}

/** @param measured the latest rate to another machine */
export function durationText(bytes: number, measured: number | undefined): string {
  const time = duration((bytes / (measured ?? ASSUMED_BYTES_PER_SECOND)) * 1_000)
  const basis =
    measured === undefined
      ? 'if your line uploads 10 Mbit/s'
      : `at the latest measured ${sized(Math.round(measured))}/s`
  return `The first backup takes about ${time} ${basis}. Later ones send only what has changed.`
}

const ADVICE: readonly (readonly [RegExp, string])[] = [
  [
    /no such file|contains no files|not a directory/,
    'Connect its disk. If the folder has moved, choose it again under Edit.'
  ],
  [/permission denied|not permitted/, 'Give your user access to it.'],
  [/your quota: /, 'Exclude large folders under Edit, or offer more space.'],
  [/the disk is full/, 'Free some space on this machine.']
]

/** Why a run has failed, and what to do where a browser suffices. */
export function failureText(error: string): string {
  const reason = error.replace(/^backup NOT saved: /, '').replace(/\.?$/, '.')
  return [reason, ...ADVICE.flatMap(([pattern, advice]) => (pattern.test(error) ? advice : []))].join(' ')
}

export const lastName = (path: string): string => path.split(/[/\\]/).findLast(Boolean) ?? path

/** The name of a folder's new backup: `Documents`, or `Documents 2` if that is taken. */
export function suggestedName(path: string, taken: readonly string[]): string {
  const base = lastName(path).replaceAll('@', ' ').trim().normalize('NFC')
  let name = base
  for (let count = 2; taken.includes(name); count++) name = `${base} ${count}`
  return name
}

/** The pattern that excludes one folder. Undefined unless it lies inside one of the backup's folders. */
export function exclusionOf(folder: string, paths: readonly string[]): string | undefined {
  const slashed = (path: string): string => (path.startsWith('/') ? path : path.replaceAll('\\', '/'))
  const root = paths
    .map((path) => slashed(path).replace(/\/?$/, '/'))
    .find((path) => slashed(folder).startsWith(path))
  const below = slashed(folder).slice(root?.length)
  if (root === undefined || below === '') return undefined
  // With one folder the pattern is relative, and so still applies on a replacement machine.
  return `${paths.length === 1 ? '/' : root}${below.replace(/[*?[\\]/g, '\\$&')}/`
}
