/** The wording of schedules and transfers, and the exclusions of a backup as lines of text. */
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

export const lastName = (path: string): string => path.split(/[/\\]/).findLast(Boolean) ?? path

/** The name of a folder's new backup: `Documents`, or `Documents 2` if that is taken. */
export function suggestedName(path: string, taken: readonly string[]): string {
  const base = lastName(path).replaceAll('@', ' ').trim().normalize('NFC')
  let name = base
  for (let count = 2; taken.includes(name); count++) name = `${base} ${count}`
  return name
}

/** The start of the patterns that belong to a folder: its path, with slashes. */
function patternOf(folder: string): string {
  const slashed = folder.startsWith('/') ? folder : folder.replaceAll('\\', '/')
  const literal = slashed.replace(/[*?[\\]/g, '\\$&').replace(/[\r\n]/g, '?')
  return literal.normalize('NFC').replace(/\/?$/, '/')
}

export const liesInside = (line: string, folders: readonly string[]): boolean =>
  folders.some((folder) => line.replace(/^!/, '').slice(0, -1).startsWith(patternOf(folder)))

/** The pattern that excludes one folder. Undefined unless it lies inside one of the backup's folders. */
export function exclusionOf(folder: string, paths: readonly string[]): string | undefined {
  return liesInside(patternOf(folder), paths) ? patternOf(folder) : undefined
}

/** Applies the change of the stored exclusions from `before` to `after` to lines that the user has edited. */
export function mergedLines(
  edited: readonly string[],
  before: readonly string[],
  after: readonly string[]
): string[] {
  const added = after.filter((line) => !before.includes(line) && !edited.includes(line))
  const lines = edited.filter((line) => after.includes(line) || !before.includes(line))
  // The last matching pattern decides, so each new line goes before the one that follows it when stored.
  for (const line of added.toReversed()) {
    const next = after.slice(after.indexOf(line) + 1).find((one) => lines.includes(one))
    lines.splice(next === undefined ? lines.length : lines.indexOf(next), 0, line)
  }
  return lines
}
