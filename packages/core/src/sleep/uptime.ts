/**
 * Uptime: for each hour of the last two weeks, whether a node was on. It is only shown to people, and decides
 * nothing. An hour stays unknown unless somebody has seen the node in it, or has watched all of it in vain.
 */
import type { PeerId } from '../base/block.ts'
import { EARLIEST_TIME_MS } from '../base/clock.ts'
import { SLEEP_NODES_MAX } from './presence.ts'

export const UPTIME_STEP_MS = 3_600_000
export const UPTIME_HOURS = 14 * 24
/** An hour counts as watched despite gaps of this length in all, as for a restart of the link, ms. */
const UNWATCHED_MS_MAX = 5 * 60_000
/** A longer interval between two observations is a gap, ms. */
const OBSERVATION_GAP_MS = 60_000

/** The symbols of an hour, from the weakest evidence to the strongest. */
export const UPTIME_SYMBOLS = { unknown: '?', off: '0', on: '1' } as const
const STRENGTH = Object.values<string>(UPTIME_SYMBOLS)
export const UPTIME_ROW = new RegExp(`^[?01]{${UPTIME_HOURS}}$`)
const UNKNOWN_ROW = UPTIME_SYMBOLS.unknown.repeat(UPTIME_HOURS)

export interface UptimeTable {
  /** The hour of the last symbol of each row, since 1970. */
  lastHour: number
  /** One symbol for each hour, the oldest first. */
  rows: { id: PeerId; hours: string }[]
}

export interface Uptime {
  table: UptimeTable
  /** The time of the last observation in this run, and how much of its hour was watched. */
  observedMs: number | undefined
  watchedMs: number
}

export interface Observation {
  wallMs: number
  self: PeerId
  /** All other nodes. Those beyond the limit get no row. */
  members: readonly PeerId[]
  online: ReadonlySet<PeerId>
  /** False if this node may be the one without a connection. */
  isWatching: boolean
}

export function createUptime(table: UptimeTable = { lastHour: 0, rows: [] }): Uptime {
  return { table, observedMs: undefined, watchedMs: 0 }
}

/** Call at least once a minute. Returns whether the table has changed. */
export function observeUptime(uptime: Uptime, observation: Observation): boolean {
  const { wallMs, self, members, online, isWatching } = observation
  if (wallMs < EARLIEST_TIME_MS) return false // the clock has not been set yet
  const before = uptime.table
  const hour = Math.floor(wallMs / UPTIME_STEP_MS)
  const elapsed = hour - before.lastHour
  const wasWatched = elapsed > 0 && uptime.watchedMs >= UPTIME_STEP_MS - UNWATCHED_MS_MAX
  const stepMs = wallMs - (uptime.observedMs ?? Number.NEGATIVE_INFINITY)
  if (elapsed !== 0) uptime.watchedMs = 0
  else if (isWatching && stepMs >= 0 && stepMs <= OBSERVATION_GAP_MS) uptime.watchedMs += stepMs
  uptime.observedMs = wallMs
  const rowOf = (id: PeerId): string => {
    const known = before.rows.find((row) => row.id === id)?.hours
    const closed = known && wasWatched ? withLastSymbol(known, UPTIME_SYMBOLS.off) : known
    // This node knows that it was off whenever it observed nothing.
    const hours = closed ? shifted(closed, elapsed, id === self ? 'off' : 'unknown') : UNKNOWN_ROW
    return id === self || online.has(id) ? withLastSymbol(hours, UPTIME_SYMBOLS.on) : hours
  }
  const rows = [self, ...members].slice(0, SLEEP_NODES_MAX).map((id) => ({ id, hours: rowOf(id) }))
  uptime.table = { lastHour: hour, rows }
  const isSame = ({ id, hours }: (typeof rows)[number]) =>
    before.rows.some((row) => row.id === id && row.hours === hours)
  return elapsed !== 0 || rows.length !== before.rows.length || !rows.every(isSame)
}

/** Adds what other nodes know of the same nodes. A table whose clock disagrees is left out. */
export function mergeUptimes(own: UptimeTable, others: readonly UptimeTable[]): UptimeTable {
  const usable = others.filter(({ lastHour }) => Math.abs(lastHour - own.lastHour) <= 1)
  const rows = own.rows.map(({ id, hours }) => {
    const reports = usable.flatMap(({ lastHour, rows }) => {
      const row = rows.find((one) => one.id === id && UPTIME_ROW.test(one.hours))
      return row === undefined ? [] : [shifted(row.hours, own.lastHour - lastHour, 'unknown')]
    })
    const symbols = [...hours].map((symbol, i) =>
      reports.reduce((a, row) => stronger(a, row.charAt(i)), symbol)
    )
    return { id, hours: symbols.join('') }
  })
  return { lastHour: own.lastHour, rows }
}

const stronger = (a: string, b: string): string => (STRENGTH.indexOf(b) > STRENGTH.indexOf(a) ? b : a)

const withLastSymbol = (hours: string, symbol: string): string =>
  hours.slice(0, -1) + stronger(hours.slice(-1), symbol)

/** The row as it is some hours later, or earlier if the clock was set back. */
function shifted(hours: string, elapsed: number, symbol: keyof typeof UPTIME_SYMBOLS): string {
  const count = Math.min(UPTIME_HOURS, Math.abs(elapsed))
  if (elapsed >= 0) return hours.slice(count).padEnd(UPTIME_HOURS, UPTIME_SYMBOLS[symbol])
  return hours.slice(0, UPTIME_HOURS - count).padStart(UPTIME_HOURS, UPTIME_SYMBOLS.unknown)
}
