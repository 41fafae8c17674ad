/**
 * The Condition element of a policy. As in AWS, a condition holds if any of its values matches, and a negated
 * one if none does. If the request lacks the key, only negated operators and those with `IfExists` hold.
 */
import { BlockList, isIP } from 'node:net'
import { CONDITION_KEYS, conditionKeyOf, type ValueType } from './condition-keys.ts'
import type { AccessRequest, Condition } from './evaluator.ts'
import type { Permission } from './permissions.ts'
import { objectOf, parseTemplate, quoted, refusePolicy, type Template, textsOf } from './policy-syntax.ts'

interface Operator {
  /** The types of the keys that it can compare. */
  types: readonly ValueType[]
  parse(value: string): Template
  isNegated?: boolean
}

export interface PolicyCondition extends Condition {
  /** As the policy has them. */
  readonly operator: string
  readonly key: string
  readonly values: readonly string[]
  /** Whether requests for this permission can have the key. */
  fits(permission: Permission): boolean
}

/** A network with a shorter prefix counts as everybody, as in AWS. Bits, by IP version. */
const PUBLIC_BELOW_BITS = { 4: 8, 6: 32 }
const NUMBER = /^-?\d+(\.\d+)?$/
/** With a time zone, or else nodes in different zones would read different times. */
const DATE = /^\d{4}-\d\d-\d\d(T\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d))?$/

const numberOf = (text: string): number => (NUMBER.test(text) ? Number(text) : Number.NaN)
/** A number is seconds since 1970. */
const timeOf = (text: string): number => (DATE.test(text) ? Date.parse(text) : 1_000 * numberOf(text))

function parseBoolean(value: string): boolean {
  if (!/^(true|false)$/i.test(value)) refusePolicy(`${quoted(value)} must be true or false.`)
  return value.toLowerCase() === 'true'
}

function parseNetwork(value: string): { address: string; bits: number; version: 4 | 6 } {
  const [, address = '', length] = /^([\da-f.:]+)(?:\/(\d{1,3}))?$/i.exec(value) ?? []
  const version = isIP(address)
  const bitsMax = version === 4 ? 32 : 128
  const bits = Number(length ?? bitsMax)
  if ((version === 4 || version === 6) && bits <= bitsMax) return { address, bits, version }
  return refusePolicy(`${quoted(value)} must be an IP address, or a network such as 192.0.2.0/24.`)
}

function inNetwork(value: string): Template {
  const { address, bits, version } = parseNetwork(value)
  const list = new BlockList()
  list.addSubnet(address, bits, `ipv${version}`)
  return (actual) => isIP(actual) === version && list.check(actual, `ipv${version}`)
}

function comparisons(family: string, types: ValueType[], read: (text: string) => number, example: string) {
  const by = (compare: (actual: number, wanted: number) => boolean): Operator => ({
    types,
    parse(value) {
      const wanted = read(value)
      if (Number.isNaN(wanted)) refusePolicy(`${quoted(value)} must be ${example}.`)
      return (actual) => compare(read(actual), wanted)
    }
  })
  return {
    ...withNegation(
      `${family}Equals`,
      `${family}NotEquals`,
      by((a, b) => a === b)
    ),
    [`${family}LessThan`]: by((a, b) => a < b),
    [`${family}LessThanEquals`]: by((a, b) => a <= b),
    [`${family}GreaterThan`]: by((a, b) => a > b),
    [`${family}GreaterThanEquals`]: by((a, b) => a >= b)
  }
}

function withNegation(name: string, negated: string, operator: Operator): Record<string, Operator> {
  return { [name]: operator, [negated]: { ...operator, isNegated: true } }
}

const TEXT: ValueType[] = ['text', 'number', 'boolean']

const OPERATORS = new Map<string, Operator>(
  Object.entries({
    ...withNegation('StringEquals', 'StringNotEquals', {
      types: TEXT,
      parse: (value) => parseTemplate(value, { hasWildcards: false })
    }),
    ...withNegation('StringEqualsIgnoreCase', 'StringNotEqualsIgnoreCase', {
      types: TEXT,
      parse(value) {
        const matches = parseTemplate(value.toLowerCase(), { hasWildcards: false })
        return (actual, principal) => matches(actual.toLowerCase(), principal?.toLowerCase())
      }
    }),
    ...withNegation('StringLike', 'StringNotLike', { types: TEXT, parse: (value) => parseTemplate(value) }),
    ...withNegation('IpAddress', 'NotIpAddress', { types: ['address'], parse: inNetwork }),
    ...comparisons('Numeric', ['number'], numberOf, 'a number'),
    ...comparisons('Date', ['time', 'number'], timeOf, 'a time such as 2030-01-31T12:00:00Z'),
    Bool: {
      types: ['boolean'],
      parse(value) {
        const wanted = `${parseBoolean(value)}`
        return (actual) => actual === wanted
      }
    }
  })
)

/** @throws S3Error MalformedPolicy */
export function parseConditions(json: unknown): PolicyCondition[] {
  return Object.entries(objectOf(json, 'Condition')).flatMap(([operator, keys]) => {
    if (operator !== 'Null' && !OPERATORS.has(operator.replace(/IfExists$/, ''))) {
      const known = [...OPERATORS.keys(), 'Null'].join(', ')
      refusePolicy(`It has the operator ${quoted(operator)}, but Cairn enforces only ${known}.`)
    }
    return Object.entries(objectOf(keys, operator)).map(([key, values]) => {
      const texts = [values].flat().map((one) => (/^(boolean|number)$/.test(typeof one) ? `${one}` : one))
      return parseCondition(operator, key, textsOf(texts, quoted(key)))
    })
  })
}

function parseCondition(operatorName: string, keyName: string, values: string[]): PolicyCondition {
  const key =
    conditionKeyOf(keyName) ??
    refusePolicy(`It has the condition key ${quoted(keyName)}, but Cairn knows only ${CONDITION_KEYS}.`)
  const operator = OPERATORS.get(operatorName.replace(/IfExists$/, ''))
  if (operator?.types.includes(key.type) === false) refusePolicy(`${operatorName} cannot compare ${keyName}.`)
  const { isNegated = false, parse } = operator ?? {}
  const templates = parse ? values.map(parse) : []
  /** The outcomes that `Null` asks for. */
  const absences = parse ? [] : values.map(parseBoolean)
  const holdsIfAbsent = isNegated || operatorName.endsWith('IfExists') || absences.includes(true)
  const isNarrow = ({ bits, version }: ReturnType<typeof parseNetwork>) => bits >= PUBLIC_BELOW_BITS[version]
  return {
    operator: operatorName,
    key: keyName,
    values,
    fits: key.fits ?? (() => true),
    needs: key.needs,
    limitsAddress: operatorName === 'IpAddress' && values.map(parseNetwork).every(isNarrow),
    holds(request) {
      const actual = key.read(request)
      if (actual === undefined) return holdsIfAbsent
      if (typeof actual !== 'string') return actual
      if (parse === undefined) return absences.includes(false)
      return templates.some((matches) => matches(actual, request.principal)) !== isNegated
    }
  }
}

/** Whether the condition holds in an anonymous request in which its key has this value. */
export function holdsFor({ holds }: Condition, value: string | undefined): boolean {
  const request: AccessRequest = {
    principal: undefined,
    permission: 's3:GetObject',
    bucket: '',
    key: '',
    conditionValue: () => value
  }
  return holds(request) === true
}
