/**
 * Route definitions. One definition holds a route's path, access rule, schemas, summary and implementation.
 * The HTTP server, its guard, the OpenAPI description and the in-process client all derive from it.
 */
import { CairnError } from '@cairn/core'
import * as z from 'zod'
import type { Principal } from '../api/access.ts'
import type { CairnNode } from '../api/node.ts'

export const BODY_BYTES_MAX = 16 * 1024

type Method = 'GET' | 'POST' | 'PUT' | 'DELETE'

export type { Principal }

/**
 * A scope that a route accepts: any token, `read`, `put`, or `read-name`, `name` or `add` for the name in its
 * path. A route that accepts `add` must itself refuse all but additions (`add-only.ts`). One that accepts
 * `read-name` without a name in its path must reveal no other name, and no CID that the caller did not give.
 */
export type Scope = 'any' | 'read' | 'put' | 'read-name' | 'name' | 'add'

/** A route, as the guard sees it. */
export interface Route {
  name: string
  /** `json` responds with one JSON value, however long it takes. `stream` writes the response itself. */
  kind: 'json' | 'stream'
  method: Method
  /** `:name` matches one segment, and a final `*name` all the remaining ones. */
  path: string
  /**
   * `open` needs only a valid Host and Origin. `read` and `token` also need a bearer token, and differ in
   * their default scopes. `by-cid` needs one unless the server allows free reads, so it must reveal no name,
   * and no CID that does not follow from those in the request.
   */
  access: 'open' | 'by-cid' | 'read' | 'token'
  /** The scopes of restricted tokens that grant access. Empty: only full access. */
  may: readonly Scope[]
  /** `file`: any bytes, of any type. */
  body: 'none' | 'json' | 'car' | 'file'
}

/** A route's part of the OpenAPI description. */
export interface RouteDoc<Query = z.ZodObject, Body = z.ZodType> {
  summary: string
  query?: Query
  /** The schema of a JSON body, or the kind of a raw one. `car` may be compressed; `files` may be a form. */
  body?: Body | 'car' | 'file' | 'files'
  /** JSON, by default `{}`; NDJSON, whose last line is this or an `error`; bytes of a type; or status 204. */
  response?: z.ZodType | { lines: z.ZodType } | { contentType: string | readonly string[] } | 'no-content'
}

/** A request that has matched a route, before validation. */
export interface RawRequest {
  params: Record<string, string>
  query: URLSearchParams
  /** @throws CairnError TOO_LARGE, BAD_REQUEST */
  readJson(bytesMax: number): Promise<unknown>
}

export interface RouteDefinition<Context, Kind = 'json'> extends Route {
  kind: Kind & Route['kind']
  doc: RouteDoc
  /** Validates the request and runs the route. @throws CairnError BAD_REQUEST, or what the route throws */
  run(request: RawRequest, context: Context): Promise<object>
}

type ParamNames<Path> = Path extends `${infer Head}/${infer Tail}`
  ? ParamNames<Head> | ParamNames<Tail>
  : Path extends `${':' | '*'}${infer Name}`
    ? Name
    : never

interface ValidRequest<Line, Query, Body> {
  params: Record<ParamNames<Line>, string>
  query: z.output<Query>
  body: z.output<Body>
}

interface RouteSpec<Request, Query, Body> extends RouteDoc<Query, Body> {
  /** `token` by default. */
  access?: Route['access']
  /** By default those of `DEFAULT_SCOPES`. */
  scopes?: readonly Scope[]
  /** `BODY_BYTES_MAX` by default. */
  bodyBytesMax?: number
  run(request: Request): unknown
}

const DEFAULT_SCOPES = { open: ['any'], 'by-cid': ['read', 'read-name'], read: ['read'], token: [] } as const

/** Defines a route by its name, its method and path, and the rest. A `stream` route reads its body itself. */
export type RouteBuilder<Context, Kind> = <
  Line extends `${Method} /${string}`,
  Query extends z.ZodObject,
  Body extends z.ZodType
>(
  name: string,
  line: Line,
  spec: RouteSpec<Context & ValidRequest<Line, Query, Kind extends 'json' ? Body : never>, Query, Body>
) => RouteDefinition<Context, Kind>

export function routeBuilder<Context, Kind extends Route['kind'] = 'json'>(
  kind: Kind
): RouteBuilder<Context, Kind> {
  return (name, line, spec) => {
    const [method, path] = line.split(' ') as [Method, string]
    const { access = 'token', scopes = DEFAULT_SCOPES[access], bodyBytesMax = BODY_BYTES_MAX, ...rest } = spec
    const { run, ...doc } = rest
    const bodySchema = kind === 'json' && typeof doc.body === 'object' ? doc.body : undefined
    return {
      name,
      kind,
      method,
      path,
      access,
      may: scopes,
      body: bodyKindOf(doc),
      doc,
      async run({ params, query, readJson }, context) {
        const request = {
          params,
          query: doc.query && parseQuery(doc.query, query),
          body: bodySchema && check(bodySchema, await readJson(bodyBytesMax))
        }
        return (await run({ ...context, ...request } as Parameters<typeof run>[0])) ?? {}
      }
    }
  }
}

function bodyKindOf({ body }: RouteDoc): Route['body'] {
  if (typeof body === 'object') return 'json'
  return body === 'files' ? 'file' : (body ?? 'none')
}

export interface NodeContext {
  node: Omit<CairnNode, 'client'>
  /** Absent if the route needed no token. */
  principal: Principal | undefined
  /** The signal is aborted when the client gives up. */
  work: { signal?: AbortSignal; onProgress?: (progress: object) => void }
}

/** Defines a route that needs only the node. It is served both over HTTP and in-process. */
export const route = routeBuilder<NodeContext>('json')

/**
 * Any node of a private network can issue tokens, but only this node's operator controls its machine and its
 * encryption key. @param action completes "only a token of this node may" @throws CairnError FORBIDDEN
 */
export function checkIssuedHere({ node, principal }: Omit<NodeContext, 'work'>, action: string): void {
  if (principal?.issuedElsewhere !== true) return
  throw new CairnError('FORBIDDEN', `only a token that ${node.name} issued may ${action}`, {
    hint: `run the command on ${node.name}, or sign in with cairn open there`
  })
}

/** @throws CairnError BAD_REQUEST */
export function check<T>(schema: z.ZodType<T>, value: unknown): T {
  const parsed = schema.safeParse(value)
  if (parsed.success) return parsed.data
  const issue = parsed.error.issues[0]
  const where = issue?.path.join('.') || 'the request'
  throw new CairnError('BAD_REQUEST', `${where}: ${issue?.message ?? 'not understood'}`, {
    hint: 'see the HTTP API reference for this route'
  })
}

/** A parameter that the schema declares as an array is repeatable. Of the others, the last value counts. */
function parseQuery(schema: z.ZodObject, query: URLSearchParams): unknown {
  const values: Record<string, unknown> = Object.fromEntries(query)
  for (const [name, field] of Object.entries(schema.shape)) {
    if (query.has(name) && field.unwrap?.() instanceof z.ZodArray) values[name] = query.getAll(name)
  }
  return check(schema, values)
}
