/** `NAME@TIME/path`: the spellings of a time that select a backup state or a bucket's past. */
import { parseStateTitle } from '@cairn/blocks'
import { CairnError, safe } from '@cairn/core'
import { latestPlausibleMs } from '../policy/retention.ts'
import { machineTimeZone, startOfDayMs } from '../policy/time-zone.ts'

const DAY = String.raw`(\d{4})[-.](\d\d?)[-.](\d\d?)`
const CLOCK = String.raw`[T _-](\d\d?)(?:[:-]?(\d\d)(?:[:-]?(\d\d)(\.\d+)?)?)?`
const ZONE = String.raw` ?(?:Z|UTC|([+-]\d\d):?(\d\d)?)`
const AT_TIME = new RegExp(`^(.+?)@${DAY}(?:${CLOCK}(?:${ZONE}|~\\w+)?)?(/.*)?$`, 'is')
const AT_RELATIVE_TIME =
  /^(.+?)@(?:latest|now|(today|yesterday)|(\d{1,4}) ?(h|d|w)(?:ours?|ays?|eeks?)?[ .-]ago)(\/.*)?$/is
const HOURS = { h: 1, d: 24, w: 7 * 24 }
const NUMERIC = String.raw`\d+[-.: T][^/]*|\d+/\d\d?/\d+|\d{8}`
const WORDS = String.raw`(?:[a-z]+day|latest|last|now|[^/]*ago)\b[^/]*`
/** Text after `@` that is meant as a time. A short number is a sequence. */
const TIME_PATTERN = new RegExp(`^(.+?)@(${NUMERIC}|${WORDS})(?:/|$)`, 'is')

export interface NameAtTime {
  name: string
  /** The end of the day, hour, minute or second that was written, ms since 1970. UTC unless it has a zone. */
  untilMs: number
  /** True for the spelling of a state's title, which selects only that state. */
  isTitle: boolean
  /** Empty, or what follows the time from its slash on. */
  path: string
}

/** Undefined for other text, and for a date that does not exist. */
export function parseNameAtTime(text: string): NameAtTime | undefined {
  const [, name, year, month = '', day = '', ...rest] = AT_TIME.exec(text) ?? []
  const [hour = '23', minute = '59', second = '59', fraction = '.999', zone, zoneMinutes = '00', path = ''] =
    rest
  const date = `${year}-${month.padStart(2, '0')}-${day.padStart(2, '0')}`
  const clock = `${hour.padStart(2, '0')}:${minute}:${second}${fraction}`
  const untilMs = Date.parse(`${date}T${clock}${zone === undefined ? 'Z' : `${zone}:${zoneMinutes}`}`)
  if (name === undefined || Number.isNaN(untilMs)) return undefined
  if (!new Date(date).toISOString().startsWith(date)) return undefined // Date rolls 02-30 over into March
  const written = text.slice(0, text.length - path.length)
  const isTitle = parseStateTitle(written) !== undefined
  return isTitle || !written.includes('~', name.length) ? { name, untilMs, isTitle, path } : undefined
}

/** `latest`, `now`, `today`, `yesterday` and `3 days ago`. Days end at midnight on this machine. */
export function parseNameAtRelativeTime(text: string, nowMs: number): NameAtTime | undefined {
  const [, name, day, count, unit, path = ''] = AT_RELATIVE_TIME.exec(text) ?? []
  if (name === undefined) return undefined
  let untilMs = latestPlausibleMs(nowMs)
  if (day !== undefined) untilMs = startOfDayMs(nowMs, machineTimeZone(), /today/i.test(day) ? 1 : 0) - 1
  if (unit !== undefined) untilMs = nowMs - Number(count) * HOURS[unit.toLowerCase() as 'h'] * 3_600_000
  return { name, untilMs, isTitle: false, path }
}

/** The error for text that was not found, if it seems to have a time that is not understood. */
export function timeSpellingError(text: string): CairnError | undefined {
  const [, name, time] = TIME_PATTERN.exec(text) ?? []
  if (name === undefined || time === undefined) return undefined
  if (parseNameAtTime(text) ?? parseNameAtRelativeTime(text, 0)) return undefined
  const forms = ['2026-01-31', '2026-01-31T14:30', '2026-01-31T14:30:00+01:00']
  return new CairnError('NOT_FOUND', `"${safe(time)}" is not a valid time`, {
    hint:
      `write ${forms.map((form) => `${safe(name)}@${form}`).join(', ')}; times without an offset are UTC. ` +
      'A backup also takes @latest, @today, @yesterday and @3d-ago'
  })
}
