/** CORS rules of a bucket: validation, XML, and the choice of the rule for a request. */
import type { CorsRule } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import { S3Error } from './errors.ts'
import { matchesWildcard } from './wildcard.ts'
import { element, maybe, type Xml, type XmlElement } from './xml.ts'
import { fieldsOf, rootFields, textOf } from './xml-fields.ts'

/** S3's own limits. */
const RULES_MAX = 100
const ID_LENGTH_MAX = 255
export const CORS_METHODS: readonly string[] = ['GET', 'PUT', 'POST', 'DELETE', 'HEAD']
export const HEADER_NAME = /^[!#$%&'*+.^_`|~\w-]+$/
/** No path, query or white space: a browser never sends those, so the rule would match nothing. */
const ORIGIN = /^([\w*+.-]+:\/\/)?[\w*.:[\]-]+$/

/** @throws S3Error InvalidRequest */
export function checkCors(rules: readonly CorsRule[]): void {
  const ensure = (holds: boolean, message: string): void => {
    if (!holds) throw new S3Error('InvalidRequest', message)
  }
  const quoted = (text: string): string => JSON.stringify(text.slice(0, 100))
  ensure(rules.length >= 1 && rules.length <= RULES_MAX, `CORS needs 1 to ${RULES_MAX} rules.`)
  for (const { id = '', origins, methods, allowedHeaders = [], exposeHeaders = [], ...rule } of rules) {
    ensure(id.length <= ID_LENGTH_MAX, `A rule's ID can have at most ${ID_LENGTH_MAX} characters.`)
    ensure(origins.length > 0 && methods.length > 0, 'A CORS rule needs an origin and a method.')
    ensure((rule.maxAgeSeconds ?? 0) >= 0, 'MaxAgeSeconds cannot be negative.')
    for (const method of methods)
      ensure(
        CORS_METHODS.includes(method),
        `The method ${quoted(method)} is not one of ${CORS_METHODS.join(', ')}.`
      )
    for (const origin of origins)
      ensure(
        ORIGIN.test(origin),
        `${quoted(origin)} is not an origin like https://example.org, without a path.`
      )
    for (const name of [...allowedHeaders, ...exposeHeaders])
      ensure(HEADER_NAME.test(name), `${quoted(name)} is not the name of one header.`)
    for (const pattern of [...origins, ...allowedHeaders])
      ensure(pattern.split('*').length <= 2, `${quoted(pattern)} has more than one wildcard.`)
  }
}

/** @throws S3Error MalformedXML */
export function readCors(root: XmlElement): CorsRule[] {
  return rootFields(root, 'CORSConfiguration', ['CORSRule']).all('CORSRule').map(readRule)
}

function readRule(rule: XmlElement): CorsRule {
  const lists = ['AllowedOrigin', 'AllowedMethod', 'AllowedHeader', 'ExposeHeader'] as const
  const fields = fieldsOf(rule, ['ID', 'MaxAgeSeconds', ...lists])
  const [origins = [], methods = [], allowed = [], exposed = []] = lists.map((name) =>
    fields.all(name).map((child) => textOf(child).trim())
  )
  return {
    origins,
    methods,
    ...omitUndefined({
      id: fields.text('ID'),
      allowedHeaders: allowed.length > 0 ? allowed : undefined,
      exposeHeaders: exposed.length > 0 ? exposed : undefined,
      maxAgeSeconds: fields.integer('MaxAgeSeconds')
    })
  }
}

/** The contents of a CORSConfiguration document. */
export function writeCors(rules: readonly CorsRule[]): Xml[] {
  const each = (name: string, values: readonly string[] = []) => values.map((value) => element(name, value))
  return rules.map((rule) =>
    element(
      'CORSRule',
      maybe('ID', rule.id),
      ...each('AllowedOrigin', rule.origins),
      ...each('AllowedMethod', rule.methods),
      ...each('AllowedHeader', rule.allowedHeaders),
      ...each('ExposeHeader', rule.exposeHeaders),
      maybe('MaxAgeSeconds', rule.maxAgeSeconds)
    )
  )
}

export interface CorsRequest {
  origin: string
  method: string
  /** The headers that a preflight request announces. */
  headers: readonly string[]
}

/** The first rule that allows the request. */
export function corsRuleFor(
  rules: readonly CorsRule[],
  { origin, method, headers }: CorsRequest
): CorsRule | undefined {
  const allows = (patterns: readonly string[], text: string): boolean =>
    patterns.some((pattern) => matchesWildcard(pattern.toLowerCase(), text.toLowerCase()))
  return rules.find(
    ({ origins, methods, allowedHeaders = [] }) =>
      methods.includes(method) &&
      allows(origins, origin) &&
      headers.every((name) => allows(allowedHeaders, name))
  )
}
