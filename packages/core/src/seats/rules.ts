/**
 * Admission, quota and lease parameters of a public network. They belong to the network and are identical on
 * all members, so that all compute the same placement. Private networks and open local networks have none.
 */

import { CairnError } from '../base/errors.ts'
import { sized } from '../base/format.ts'

/** All values are integers, so that they serialise and compare exactly. */
export interface SeatRules {
  /** How long a member is known before it gets a seat, ms. Less in a network that is younger itself. */
  readonly ageingMs: number
  /** The interval between a witness's reports, and between seat changes, ms. */
  readonly roundMs: number
  /** Seated members, each in another address range, that report on one member. Two thirds must agree. */
  readonly witnesses: number
  /** Members of one address range (IPv4: /24, IPv6: /48) that get a seat: the oldest ones. */
  readonly rangeMembers: number
  /** A member's counted capacity when it gets its seat, bytes. Doubles with each further `ageingMs`. */
  readonly startBytes: number
  /** Cap on the total counted capacity of one address range, bytes. */
  readonly rangeBytes: number
  /** Percent of its counted capacity that a member may fill in the network, all N copies together. */
  readonly quotaPercent: number
  /** The network-wide quota of a member without a seat, bytes of content. */
  readonly newcomerBytes: number
  /** Percent of a disk that the blocks of all members without a seat may take. */
  readonly newcomersPercent: number
  /** Bounds of a lease, ms. Within them it lasts as long as the owner took part (`leases.ts`). */
  readonly leaseLeastMs: number
  readonly leaseMostMs: number
}

const MINUTE_MS = 60_000
const DAY_MS = 86_400_000
const MIB = 2 ** 20
const GIB = 2 ** 30

/** Production rules: a member's replicas count after two weeks. */
export const SEAT_RULES: SeatRules = {
  ageingMs: 14 * DAY_MS,
  roundMs: DAY_MS,
  witnesses: 15,
  rangeMembers: 4,
  startBytes: 64 * GIB,
  rangeBytes: 4_096 * GIB,
  quotaPercent: 70,
  newcomerBytes: 256 * MIB,
  newcomersPercent: 5,
  leaseLeastMs: 30 * DAY_MS,
  leaseMostMs: 180 * DAY_MS
}

/** Testnet rules: the same, with times in minutes. */
export const TESTNET_RULES: SeatRules = {
  ...SEAT_RULES,
  ageingMs: 20 * MINUTE_MS,
  roundMs: 4 * MINUTE_MS,
  startBytes: GIB,
  rangeBytes: 64 * GIB,
  leaseLeastMs: DAY_MS,
  leaseMostMs: 7 * DAY_MS
}

/** Bounds of each rule. A joining node receives the rules from the network, so none may overload it. */
const BOUNDS: { readonly [K in keyof SeatRules]: readonly [min: number, max: number] } = {
  ageingMs: [MINUTE_MS, 365 * DAY_MS],
  roundMs: [10_000, 7 * DAY_MS],
  witnesses: [1, 63],
  rangeMembers: [1, 1_024],
  startBytes: [GIB, 2 ** 50],
  rangeBytes: [GIB, 2 ** 50],
  quotaPercent: [1, 100],
  newcomerBytes: [MIB, 2 ** 50],
  newcomersPercent: [0, 100],
  leaseLeastMs: [MINUTE_MS, 3_650 * DAY_MS],
  leaseMostMs: [MINUTE_MS, 3_650 * DAY_MS]
}

/** Validates the rules and strips other fields. @throws CairnError BAD_CONFIG */
export function checkSeatRules(rules: SeatRules): SeatRules {
  const names = Object.keys(BOUNDS) as (keyof SeatRules)[]
  for (const name of names) {
    const [min, max] = BOUNDS[name]
    const value = rules[name]
    if (Number.isInteger(value) && value >= min && value <= max) continue
    const bounds = `from ${formatValue(name, min)} to ${formatValue(name, max)}`
    throw invalidRules(
      `${ruleNameOf(name)} must be a whole number ${bounds}, not ${formatValue(name, value)}`
    )
  }
  checkOrder(rules, 'roundMs', 'ageingMs')
  checkOrder(rules, 'leaseLeastMs', 'leaseMostMs')
  return Object.freeze(Object.fromEntries(names.map((name) => [name, rules[name]]))) as unknown as SeatRules
}

function checkOrder(rules: SeatRules, lower: keyof SeatRules, upper: keyof SeatRules): void {
  if (rules[lower] <= rules[upper]) return
  const [low, high] = [lower, upper].map((name) => `${ruleNameOf(name)} (${formatValue(name, rules[name])})`)
  throw invalidRules(`${low} must not be above ${high}`)
}

/** A rule's name as written after `--rule`: `range-members`. */
function ruleNameOf(name: keyof SeatRules): string {
  return name.replace(/(Ms|Bytes|Percent)$/, '').replace(/[A-Z]/g, (char) => `-${char.toLowerCase()}`)
}

const TIMES = [
  [DAY_MS, 'd'],
  [60 * MINUTE_MS, 'h'],
  [MINUTE_MS, 'min'],
  [1_000, 's'],
  [1, 'ms']
] as const

/** Formats a value in the largest exact unit. A non-integer is shown unchanged. */
function formatValue(name: keyof SeatRules, value: number): string {
  if (!Number.isInteger(value)) return `${value}`
  if (name.endsWith('Bytes')) return sized(value)
  if (name.endsWith('Percent')) return `${value} %`
  const [ms, unit] = TIMES.find(([ms]) => value % ms === 0) ?? [1, 'ms']
  return name.endsWith('Ms') ? `${value / ms} ${unit}` : `${value}`
}

function invalidRules(why: string): CairnError {
  return new CairnError('BAD_CONFIG', `invalid public network rules: ${why}`, {
    hint: 'omit a rule to use its default; cairn start --public --testnet has shorter times'
  })
}
