/** The signed policy of a POST form. Every condition must hold, and every field must have a condition. */
import { S3Error } from './errors.ts'
import { parseJson } from './json.ts'

export interface PostPolicy {
  expiresMs: number
  conditions: readonly { field: string; operator: 'eq' | 'starts-with'; value: string }[]
  /** Inclusive bounds of the file's size. */
  bytesMin: number
  bytesMax: number
}

/** The signature's own fields, and those that cannot change what is stored. */
const NEEDS_NO_CONDITION = /^(policy|signature|awsaccesskeyid|x-amz-signature|x-amz-checksum-.*|x-ignore-.*)$/
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|[+-]\d\d:\d\d)$/

/** @param base64 limited in size with the form's fields @throws S3Error InvalidPolicyDocument */
export function parsePostPolicy(base64: string): PostPolicy {
  const text = Buffer.from(base64, 'base64').toString()
  const json = parseJson(text, (position) =>
    invalid(`Decoded from base64, it is not valid JSON at ${position}.`)
  )
  const { expiration, conditions: list } = Object(json)
  const expiresMs =
    typeof expiration === 'string' && TIME.test(expiration) ? Date.parse(expiration) : Number.NaN
  if (Number.isNaN(expiresMs)) invalid('It needs an "expiration" like 2030-01-01T12:00:00Z.')
  if (!Array.isArray(list)) invalid('It needs a list of "conditions".')
  const policy = { expiresMs, bytesMin: 0, bytesMax: Number.POSITIVE_INFINITY }
  const conditions: PostPolicy['conditions'][number][] = []
  for (const [input, first, second] of list.flatMap(triplesOf)) {
    const operator = input.toLowerCase()
    if (operator === 'content-length-range') {
      policy.bytesMin = Math.max(policy.bytesMin, sizeOf(first))
      policy.bytesMax = Math.min(policy.bytesMax, sizeOf(second))
    } else if ((operator === 'eq' || operator === 'starts-with') && first.startsWith('$'))
      conditions.push({ field: first.slice(1).toLowerCase(), operator, value: second })
    else invalid('A condition must be eq or starts-with with a $field, or content-length-range.')
  }
  return { ...policy, conditions }
}

/** `{ name: value }` is short for `['eq', '$name', value]`. */
function triplesOf(condition: unknown): [string, string, string][] {
  const pairs = typeof condition === 'object' ? Object.entries(condition ?? {}) : []
  const triples = Array.isArray(condition)
    ? [condition]
    : pairs.map(([name, value]) => ['eq', `$${name}`, value])
  const isTriple = (triple: unknown[]): boolean =>
    triple.length === 3 && triple.every((part) => typeof part === 'string' || typeof part === 'number')
  if (triples.length === 0 || !triples.every(isTriple))
    invalid('A condition must be a list of three values, or an object with a field and its value.')
  return triples.map(([operator, first, second]) => [`${operator}`, `${first}`, `${second}`])
}

function sizeOf(text: string): number {
  return /^\d{1,19}$/.test(text) ? Number(text) : invalid('content-length-range needs two sizes in bytes.')
}

/** @param fields by name in lower case, with the `bucket` of the URL @throws S3Error AccessDenied */
export function checkPostPolicy(
  policy: PostPolicy,
  fields: ReadonlyMap<string, string>,
  nowMs: number
): void {
  if (nowMs > policy.expiresMs) deny('It has expired.')
  for (const { field, operator, value } of policy.conditions) {
    const input = fields.get(field) ?? ''
    const all = field === 'content-type' ? [input, ...laterTypes(input)] : [input]
    const holds = operator === 'eq' ? input === value : all.every((each) => each.startsWith(value))
    if (!holds) deny(`This condition does not hold: ${JSON.stringify([operator, `$${field}`, value])}.`)
  }
  const covered = new Set(policy.conditions.map(({ field }) => field))
  const extra = [...fields.keys()].filter((name) => !covered.has(name) && !NEEDS_NO_CONDITION.test(name))
  if (extra.length > 0) deny(`It has no condition for these fields: ${extra.join(', ')}.`)
}

/**
 * Browsers obey the last type of a list, so each one must match. They skip a piece without a slash, such as
 * the end of `video/webm;codecs=vp8,opus`.
 */
function laterTypes(contentType: string): string[] {
  const [, ...pieces] = contentType.split(',')
  return pieces.filter((piece) => piece.includes('/')).map((type) => type.trim())
}

function invalid(why: string): never {
  throw new S3Error('InvalidPolicyDocument', `The form's policy is invalid. ${why}`)
}

function deny(why: string): never {
  throw new S3Error('AccessDenied', `The form's policy does not allow this upload. ${why}`)
}
