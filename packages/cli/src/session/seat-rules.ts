/**
 * Syntax of `--rule` for public networks: `ageing=20m`, `range-members=300`. The names are those of core's
 * `SeatRules`, with the unit moved to the value.
 */
import { CairnError, checkSeatRules, nearest, SEAT_RULES, type SeatRules, TESTNET_RULES } from '@cairn/core'
import { duration, size } from '../output/format.ts'
import { parseCount, parseDuration, parseSize } from './parse.ts'

type Key = keyof SeatRules

const YEARS_MS = 10 * 365 * 86_400_000

/** Parser and formatter for each unit suffix of a rule's name. */
const UNITS = [
  { ending: /Ms$/, read: (text: string) => parseDuration(text, 'a duration', YEARS_MS), show: duration },
  { ending: /Bytes$/, read: (text: string) => parseSize(text), show: size },
  {
    ending: /Percent$/,
    read: (text: string) => parseCount(text.replace(/\s*%$/, ''), 'a percentage', { least: 0, most: 100 }),
    show: (value: number) => `${value}%`
  },
  {
    ending: /$/,
    read: (text: string) => parseCount(text, 'a number', { least: 0, most: Number.MAX_SAFE_INTEGER }),
    show: String
  }
] as const

const unitOf = (key: Key) => UNITS.find(({ ending }) => ending.test(key)) as (typeof UNITS)[number]

function ruleNameOf(key: Key): string {
  return key.replace(unitOf(key).ending, '').replace(/[A-Z]/g, (char) => `-${char.toLowerCase()}`)
}

const KEYS = new Map((Object.keys(SEAT_RULES) as Key[]).map((key) => [ruleNameOf(key), key]))

export interface RuleFlags {
  public?: boolean
  testnet?: boolean
  rule?: string[]
}

/** The rules given to `start`. Undefined if the network is not public. @throws CairnError */
export function rulesOf({ public: isPublic, testnet, rule = [] }: RuleFlags): SeatRules | undefined {
  if (isPublic !== true && testnet !== true && rule.length === 0) return undefined
  const rules: Record<string, number> = { ...(testnet === true ? TESTNET_RULES : SEAT_RULES) }
  for (const text of rule) {
    const [ruleName = '', ...value] = text.split('=')
    const key = KEYS.get(ruleName.trim())
    if (key === undefined || value.length !== 1) throw unknown(ruleName.trim())
    rules[key] = unitOf(key).read((value[0] as string).trim())
  }
  return checkSeatRules(rules as unknown as SeatRules)
}

function unknown(key: string): CairnError {
  const suggestion = nearest(key, [...KEYS.keys()])
  const known = `write it as ageing=20m; known rules: ${[...KEYS.keys()].join(', ')}`
  return new CairnError('BAD_REQUEST', `unknown network rule "${key}"`, {
    hint: suggestion === undefined || suggestion === key ? known : `did you mean ${suggestion}=…?`
  })
}

/** `ageing=14d  round=1d  …`, as `--rule` takes them. */
export function showRules(rules: Partial<SeatRules>): string[] {
  return [...KEYS].flatMap(([ruleName, key]) => {
    const value = rules[key]
    return value === undefined ? [] : [`${ruleName}=${unitOf(key).show(value).replaceAll(' ', '')}`]
  })
}
