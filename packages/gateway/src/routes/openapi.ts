/** OpenAPI 3.1 description, generated from the route definitions. */
import { COMPRESSED_CAR_TYPE } from '@cairn/blocks'
import type { Route, RouteDoc } from '@cairn/node/routes'
import * as z from 'zod'
import { LINES_TYPE } from '../http/heartbeat.ts'
import { CONTENT_TYPES } from '../http/streams.ts'

/** JSON schema of every error. */
const ERROR = z
  .object({
    error: z.object({
      code: z.string(),
      message: z.string(),
      hint: z.string().optional().describe('what to do next'),
      retryable: z.boolean().describe('whether the same request may succeed later'),
      exit: z.number().describe('exit code of the CLI for this error')
    })
  })
  .meta({ id: 'Error' })

type DocumentedRoute = Route & { doc: RouteDoc }
type Json = Record<string, unknown>
/** Named schemas, each listed once. */
type Named = Record<string, Json>

export interface Operation {
  operationId: string
  summary: string
  parameters: { name: string; in: string; required?: boolean; description?: string; schema: Json }[]
  requestBody?: { required: boolean; content: Content }
  security?: readonly Record<string, readonly string[]>[]
  responses: Record<string, { description: string; content?: Content }>
}
type Content = Record<string, { schema?: Json }>

export interface Description {
  openapi: string
  info: { title: string; version: string; description: string }
  paths: Record<string, Record<string, Operation>>
  components: { securitySchemes: Json; schemas: Named }
}

export function describeApi(routes: readonly DocumentedRoute[], version: string): Description {
  const schemas: Named = {}
  const failure = { [CONTENT_TYPES.json]: { schema: schemaOf(ERROR, schemas) } }
  const paths: Description['paths'] = {}
  for (const route of routes) {
    const path = route.path.replace(/[:*](\w+)/g, '{$1}')
    paths[path] = { ...paths[path], [route.method.toLowerCase()]: operationOf(route, { schemas, failure }) }
  }
  const description =
    'Every GET route also answers HEAD. Long operations stream lines of JSON, the last of which is ' +
    `the result, if the client accepts ${LINES_TYPE}.`
  return {
    openapi: '3.1.0',
    info: { title: 'Cairn', version, description },
    paths,
    components: { securitySchemes: { token: { type: 'http', scheme: 'bearer' } }, schemas }
  }
}

function operationOf(
  route: DocumentedRoute,
  { schemas, failure }: { schemas: Named; failure: Content }
): Operation {
  const { summary, query, body, response = z.object({}) } = route.doc
  const content = contentOf(response, schemas)
  return {
    operationId: route.name,
    summary,
    parameters: [...pathParameters(route), ...queryParameters(query, schemas)],
    ...(body === undefined ? {} : { requestBody: { required: true, content: bodyOf(body, schemas) } }),
    ...(route.access === 'open' ? {} : { security: securityOf(route) }),
    responses: {
      [content === undefined ? '204' : '200']: {
        description: 'Success.',
        ...(content === undefined ? {} : { content })
      },
      default: { description: 'An error, with a hint.', content: failure }
    }
  }
}

/** Each entry is sufficient on its own. `all` is the token in the node's data directory. */
function securityOf({ access, may }: Route): Record<string, readonly string[]>[] {
  const tokens =
    may.length === 0 ? [{ token: ['all'] }] : may.map((need) => ({ token: need === 'any' ? [] : [need] }))
  return access === 'by-cid' ? [{}, ...tokens] : tokens
}

const PARAMETERS: Readonly<Record<string, string>> = {
  owner: 'self, or the id of a key; the names of a network have its own (`network.owner` of /v1/node)',
  path: 'slash-separated path below the name'
}

function pathParameters({ path }: Route): Operation['parameters'] {
  return [...path.matchAll(/[:*](\w+)/g)].map(([, name = '']) => {
    const description = PARAMETERS[name]
    const summary = description === undefined ? {} : { description }
    return { name, in: 'path', required: true, ...summary, schema: { type: 'string' } }
  })
}

function queryParameters(query: z.ZodObject | undefined, schemas: Named): Operation['parameters'] {
  if (query === undefined) return []
  const { properties = {} } = schemaOf(query, schemas) as { properties?: Record<string, Json> }
  return Object.entries(properties).map(([name, { description, ...schema }]) => {
    return {
      name,
      in: 'query',
      ...(description === undefined ? {} : { description: `${description}` }),
      schema
    }
  })
}

function bodyOf(body: NonNullable<RouteDoc['body']>, schemas: Named): Content {
  if (typeof body === 'object') return { [CONTENT_TYPES.json]: { schema: schemaOf(body, schemas) } }
  if (body === 'car') return { [CONTENT_TYPES.car]: {}, [COMPRESSED_CAR_TYPE]: {} }
  return { 'application/octet-stream': {}, ...(body === 'files' ? { 'multipart/form-data': {} } : {}) }
}

function contentOf(response: NonNullable<RouteDoc['response']>, schemas: Named): Content | undefined {
  if (response === 'no-content') return undefined
  if ('contentType' in response)
    return Object.fromEntries([response.contentType].flat().map((type) => [type, {}]))
  if ('lines' in response) return { [LINES_TYPE]: { schema: schemaOf(response.lines, schemas) } }
  return { [CONTENT_TYPES.json]: { schema: schemaOf(response, schemas) } }
}

/** Named schemas are added to `schemas` and referenced. */
function schemaOf(schema: z.ZodType, schemas: Named): Json {
  // wrapped in an object, so that a named schema becomes a reference like its parts
  const serialized = JSON.stringify(z.toJSONSchema(z.object({ it: schema }), { io: 'input' }))
  const { properties, $defs = {} } = JSON.parse(
    serialized.replaceAll('#/$defs/', '#/components/schemas/')
  ) as {
    properties: { it: Json }
    $defs?: Named
  }
  for (const [id, { id: _, ...named }] of Object.entries($defs)) schemas[id] = named
  return properties.it
}
