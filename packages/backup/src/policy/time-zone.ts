/**
 * Conversion between instants and the local time of an IANA time zone. A local time is the number of ms since
 * 1970 that the same date and time would have in UTC, so every local day has 24 hours.
 */

import { existsSync, realpathSync } from 'node:fs'
import { CairnError } from '@cairn/core'

const DAY_MS = 86_400_000

/** By time zone. Creating one costs as much as a hundred conversions. */
const formats = new Map<string, Intl.DateTimeFormat>()

/** ICU's name for an empty TZ, which means UTC. Old schedules may have it. */
const UNKNOWN = 'Etc/Unknown'
/** ICU accepts these, but reads BST as Bangladesh, for example. */
const AMBIGUOUS = /^[ABCI]ST$/i
/** A POSIX zone without daylight saving time, such as JST-9. Its offset counts westwards. */
const POSIX_FIXED = /^(?:[a-z]{3,}|<[\w+-]+>)([+-]?)(\d\d?)(?::(\d\d))?(?::00)?$/i

/**
 * A name, or an offset such as +09:00. TZ is read here, because ICU takes most of its forms for UTC.
 * @throws CairnError BAD_REQUEST
 */
export function machineTimeZone({ TZ }: NodeJS.ProcessEnv = process.env): string {
  const zone = TZ === undefined ? systemZone() : zoneOfVariable(TZ.replace(/^:/, ''))
  if (zone !== undefined && isTimeZone(zone)) return zone === UNKNOWN ? 'UTC' : zone
  const subject = TZ === undefined ? 'of this machine' : `TZ=${TZ}`
  throw new CairnError('BAD_REQUEST', `the time zone ${subject} has no known name`, {
    hint: "give a name such as Europe/Berlin in TZ, or in a backup's --time-zone"
  })
}

function systemZone(): string | undefined {
  const isUtc = [0, 6].every((month) => new Date(2026, month).getTimezoneOffset() === 0)
  return new Intl.DateTimeFormat().resolvedOptions().timeZone ?? (isUtc ? 'UTC' : undefined)
}

function zoneOfVariable(text: string): string | undefined {
  if (text === '') return 'UTC'
  if (text.startsWith('/')) {
    const path = existsSync(text) ? realpathSync(text) : text
    return /\/zoneinfo[^/]*\/(?:posix\/)?(.+)/.exec(path)?.[1] ?? systemZone()
  }
  const [, sign, hours, minutes = '00'] = POSIX_FIXED.exec(text) ?? []
  if (hours === undefined) return text
  if (Number(hours + minutes) === 0) return 'UTC'
  return `${sign === '-' ? '+' : '-'}${hours.padStart(2, '0')}:${minutes}`
}

export function isTimeZone(text: string): boolean {
  try {
    offsetMs(0, text)
    return true
  } catch {
    return false // Intl throws for an unknown zone
  }
}

/** @throws CairnError BAD_REQUEST */
export function parseTimeZone(text: string): string {
  if (text === 'local') return machineTimeZone()
  if (isTimeZone(text) && !AMBIGUOUS.test(text)) return text
  const problem = AMBIGUOUS.test(text) ? 'stands for several time zones' : 'is not a time zone'
  throw new CairnError('BAD_REQUEST', `'${text}' ${problem}`, {
    hint: 'write a name such as Europe/Berlin or UTC, or local for that of this machine'
  })
}

/** The midnight that begins an instant's day, or the day that many days later. */
export function startOfDayMs(atMs: number, timeZone: string, daysLater: number): number {
  return fromLocalMs((Math.floor(toLocalMs(atMs, timeZone) / DAY_MS) + daysLater) * DAY_MS, timeZone)
}

function offsetMs(atMs: number, timeZone: string): number {
  if (timeZone === 'UTC' || timeZone === UNKNOWN) return 0
  const format =
    formats.get(timeZone) ?? new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' })
  formats.set(timeZone, format)
  const [, sign = '+', hours = 0, minutes = 0] = /GMT([+-])(\d\d):(\d\d)/.exec(format.format(atMs)) ?? []
  return Number(`${sign}1`) * (60 * Number(hours) + Number(minutes)) * 60_000
}

export const toLocalMs = (atMs: number, timeZone: string): number => atMs + offsetMs(atMs, timeZone)

/** A local time that occurs twice gives the first instant. A skipped one moves later by the gap. */
export function fromLocalMs(localMs: number, timeZone: string): number {
  const byOldOffset = localMs - offsetMs(localMs - DAY_MS, timeZone)
  const byNewOffset = localMs - offsetMs(localMs + DAY_MS, timeZone)
  return [byOldOffset, byNewOffset].find((atMs) => toLocalMs(atMs, timeZone) === localMs) ?? byOldOffset
}
