/** HTML rendering of the OpenAPI description. It has no scripts and loads nothing. */
import { createHash } from 'node:crypto'
import { escapeHtml } from '../web/html.ts'
import type { Description, Operation } from './openapi.ts'

type Json = Record<string, unknown>

const STYLE = `
body { font: 16px/1.5 system-ui, sans-serif; margin: 2rem auto; max-width: 60rem; padding: 0 1rem }
:root { color-scheme: light dark }
h2 { font-size: 1rem; margin: 2rem 0 0; border-top: 1px solid #8884; padding-top: 1rem }
p { margin: .25rem 0 } dt { float: left; width: 6rem; opacity: .7 } dd { margin: 0 0 0 6rem }
code { font: 14px/1.5 ui-monospace, monospace; white-space: pre-wrap; overflow-wrap: anywhere }`

/** Lets the page have its own style, and nothing else. */
export const PAGE_POLICY = [
  "default-src 'none'",
  `style-src 'sha256-${createHash('sha256').update(STYLE).digest('base64')}'`,
  "frame-ancestors 'none'",
  'sandbox'
].join('; ')

export function pageOf({ info, paths, components }: Description): string {
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => operationText(method.toUpperCase(), path, operation))
  )
  const shapes = Object.entries(components.schemas).map(
    ([id, schema]) => `<h2 id="${id}">${id}</h2><code>${typeText(schema)}</code>`
  )
  return [
    '<!doctype html><html lang="en"><meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width">',
    `<title>HTTP interface of Cairn</title><style>${STYLE}</style>`,
    `<h1>HTTP interface of Cairn ${escapeHtml(info.version)}</h1><p>${escapeHtml(info.description)}`,
    '<p>For tools: <a href="/openapi.json">openapi.json</a>.',
    ...operations,
    ...shapes
  ].join('\n')
}

function operationText(method: string, path: string, operation: Operation): string {
  const { summary, parameters, requestBody, responses, security } = operation
  const query = parameters
    .filter((parameter) => parameter.in === 'query' || parameter.description !== undefined)
    .map(({ name, description, schema }) => {
      const summary = description === undefined ? '' : ` ${escapeHtml(description)}`
      return `<code>${name}: ${typeText(schema)}</code>${summary}`
    })
  const rows: [string, string[]][] = [
    ['token', [tokenText(security)]],
    ['parameters', query],
    ['body', contentText(requestBody?.content)],
    ['response', contentText(responses['200']?.content)]
  ]
  const items = rows
    .filter(([, lines]) => lines.length > 0)
    .map(([name, lines]) => `<dt>${name}<dd>${lines.join('<br>')}`)
  const title = `<h2><code>${method} ${escapeHtml(path)}</code></h2>`
  return `${title}<p>${escapeHtml(summary)}<dl>${items.join('')}</dl>`
}

function tokenText(security: Operation['security']): string {
  if (security === undefined) return 'none'
  const isOptional = security.some((one) => one.token === undefined)
  const scopes = security.flatMap(({ token }) => (token === undefined ? [] : [token[0] ?? 'any']))
  const which = scopes[0] === 'all' ? "the node's own" : scopes.join(' or ')
  return isOptional ? `${which}; not needed on the node's machine` : which
}

function contentText(content: Record<string, { schema?: Json }> = {}): string[] {
  return Object.entries(content).map(([type, { schema }]) =>
    schema === undefined ? type : `${type}<br><code>${typeText(schema)}</code>`
  )
}

/** A JSON schema as TypeScript would write it. */
function typeText(schema: Json, indent = ''): string {
  const { $ref, type, properties, items, required, additionalProperties } = schema
  const inner = `${indent}  `
  if (typeof $ref === 'string') {
    const id = $ref.split('/').at(-1)
    return `<a href="#${id}">${id}</a>`
  }
  const choices = (schema.anyOf ?? schema.oneOf ?? schema.allOf) as Json[] | undefined
  if (choices !== undefined)
    return choices.map((one) => typeText(one, indent)).join(schema.allOf === undefined ? ' | ' : ' & ')
  const values = schema.enum ?? (schema.const === undefined ? undefined : [schema.const])
  if (Array.isArray(values)) return values.map((value) => escapeHtml(JSON.stringify(value))).join(' | ')
  if (type === 'array')
    return `(${typeText(items as Json, indent)})[]`.replace(/^\((\w+|<a[^|&]*<\/a>)\)/, '$1')
  if (type !== 'object') return escapeHtml(String(type ?? 'anything'))
  const fields = Object.entries((properties ?? {}) as Record<string, Json>).map(([name, field]) => {
    const optional = Array.isArray(required) && required.includes(name) ? '' : '?'
    const summary = typeof field.description === 'string' ? `  // ${escapeHtml(field.description)}` : ''
    return `${inner}${name}${optional}: ${typeText(field, inner)}${summary}`
  })
  if (fields.length > 0) return `{\n${fields.join('\n')}\n${indent}}`
  const rest =
    typeof additionalProperties === 'object' ? typeText(additionalProperties as Json, indent) : undefined
  return rest === undefined ? '{}' : `{ [name]: ${rest} }`
}
