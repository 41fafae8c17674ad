/** The elements that all parts of a policy share: objects, lists of strings, and patterns with variables. */
import { S3Error } from './errors.ts'
import { compilePattern, matchesPattern, type Pattern, patternOf } from './wildcard.ts'

/** @throws S3Error MalformedPolicy */
export function refusePolicy(why: string): never {
  throw new S3Error('MalformedPolicy', `The policy was not stored. ${why}`)
}

export const quoted = (text: string): string => JSON.stringify(text.slice(0, 200))

/** @param names the allowed fields. Without it, any */
export function objectOf(json: unknown, what: string, names?: readonly string[]): Record<string, unknown> {
  if (typeof json !== 'object' || json === null || Array.isArray(json))
    refusePolicy(`${what} must be an object.`)
  const other = Object.keys(json).find((name) => names?.includes(name) === false)
  if (other !== undefined)
    refusePolicy(`${what} has ${quoted(other)}, but Cairn enforces only ${names?.join(', ')}.`)
  return json as Record<string, unknown>
}

/** A string or a list of strings. */
export function textsOf(json: unknown, what: string): string[] {
  const texts: unknown[] = [json].flat()
  if (texts.length === 0 || !texts.every((text) => typeof text === 'string'))
    refusePolicy(`${what} must be a string or a list of strings.`)
  return texts
}

/** @param principal the value of the variables. Without one, a variable matches nothing */
export type Template = (text: string, principal: string | undefined) => boolean

const VARIABLE = /\$\{([^}]*)\}/
const PRINCIPAL_VARIABLE = /^aws:user(name|id)$/i
/** These variables stand for the character itself. */
const ESCAPED = /^[*?$]$/

/** Wildcards in a variable's value match only themselves. */
export function parseTemplate(source: string, { hasWildcards = true } = {}): Template {
  /** Undefined stands for the principal. */
  const parts = source.split(VARIABLE).map((part, index): Pattern | undefined => {
    if (index % 2 === 0 && !part.includes('${')) return hasWildcards ? patternOf(part) : [...part]
    if (index % 2 === 1 && ESCAPED.test(part)) return [part]
    if (index % 2 === 1 && PRINCIPAL_VARIABLE.test(part)) return undefined
    return refusePolicy(`${quoted(source)} has a variable other than aws:username and aws:userid.`)
  })
  const patternFor = (principal: string): Pattern => parts.flatMap((part) => part ?? [...principal])
  if (!parts.includes(undefined)) return compilePattern(patternFor(''))
  return (text, principal) => principal !== undefined && matchesPattern(patternFor(principal), text)
}
