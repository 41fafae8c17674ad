/**
 * Backup retention policy, with the rules of `restic forget`: a state is kept if any rule selects it. A
 * source that shrank drastically never displaces the larger states before it, unless the user allows that.
 */
import type { RetentionRules } from '../api/options.ts'
import { toLocalMs } from './time-zone.ts'

export interface RetentionPolicy extends RetentionRules {
  /** The time zone of the periods. Default: UTC. */
  timeZone?: string | undefined
  allowShrink?: boolean | undefined
}

export interface DatedState {
  atMs: number
  bytes: number
}

const DAY_MS = 86_400_000
/** 1970-01-01 was a Thursday, and weeks begin on Monday. */
const DAYS_SINCE_MONDAY = 3
/** A state counts as drastically smaller than another below this fraction of its size. */
const SHRUNK_BELOW = 0.5

/** No backup is older. A clock that has lost its time starts in 1970, 2000 or at a firmware date. */
const EARLIEST_MS = Date.UTC(2020, 0)
/** A state may be this far ahead of the clock, since machines differ a little. */
const AHEAD_MAX_MS = 3_600_000

export const latestPlausibleMs = (nowMs: number): number => nowMs + AHEAD_MAX_MS

export const isInFuture = (atMs: number, nowMs: number): boolean => atMs > latestPlausibleMs(nowMs)

export const isMisdated = (atMs: number, nowMs: number): boolean =>
  atMs < EARLIEST_MS || isInFuture(atMs, nowMs)

/** A longer gap between two runs may be a jump of the clock that the nodes share. */
const GAP_MAX_MS = 366 * DAY_MS

export function implausibleGapMs(previousMs: number, nowMs: number): number | undefined {
  return !isMisdated(previousMs, nowMs) && nowMs - previousMs > GAP_MAX_MS ? nowMs - previousMs : undefined
}

/** The period of a local time. */
const PERIODS = {
  last: (_: number, index: number) => index,
  daily: (atMs: number) => Math.floor(atMs / DAY_MS),
  weekly: (atMs: number) => Math.floor((atMs / DAY_MS + DAYS_SINCE_MONDAY) / 7),
  monthly: (atMs: number) => new Date(atMs).toISOString().slice(0, 7),
  yearly: (atMs: number) => new Date(atMs).getUTCFullYear()
}

/** Otherwise only the order of the states matters. */
export const dependsOnDates = ({ daily, weekly, monthly, yearly }: RetentionRules): boolean =>
  [daily, weekly, monthly, yearly].some((count = 0) => count > 0)

const isShrunk = (state: DatedState, from: DatedState): boolean => state.bytes < SHRUNK_BELOW * from.bytes

/**
 * Selects the states to remove. `held` lists those that are kept only because of a much smaller state.
 * @param states newest first; the newest is always kept
 */
export function applyRetention<T extends DatedState>(
  states: readonly T[],
  policy: RetentionPolicy
): { expired: T[]; held: T[] } {
  const retained = select(states, policy)
  const surplus = states.filter((state) => !retained.has(state))
  if (policy.allowShrink === true) return { expired: surplus, held: [] }
  // Apply the policy again as if the shrunken states had never been made.
  const full = states.filter((state, i) => !states.slice(i + 1).some((older) => isShrunk(state, older)))
  const retainedOfFull = select(full, policy)
  return {
    expired: surplus.filter((state) => !retainedOfFull.has(state)),
    held: surplus.filter((state) => retainedOfFull.has(state))
  }
}

/** The largest state, if the newest is drastically smaller than it. */
export function shrunkFrom<T extends DatedState>(states: readonly T[]): T | undefined {
  const [newest] = states
  const [largest] = states.toSorted((a, b) => b.bytes - a.bytes)
  return newest !== undefined && largest !== undefined && isShrunk(newest, largest) ? largest : undefined
}

function select<T extends DatedState>(states: readonly T[], policy: RetentionPolicy): Set<T> {
  const retained = new Set(states.slice(0, 1))
  for (const rule of Object.keys(PERIODS) as (keyof typeof PERIODS)[]) {
    const seen = new Set<unknown>()
    for (const [i, state] of states.entries()) {
      if (seen.size >= (policy[rule] ?? 0)) break
      const period = PERIODS[rule](toLocalMs(state.atMs, policy.timeZone ?? 'UTC'), i)
      // A rule with unused periods also keeps the oldest state, so that the history is as long as possible.
      if (!seen.has(period) || i === states.length - 1) retained.add(state)
      seen.add(period)
    }
  }
  return retained
}
