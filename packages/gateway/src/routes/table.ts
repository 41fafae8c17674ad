/**
 * Route table of the HTTP API: path, permissions, body type and response type. The guard, the dispatcher and
 * the access tests are all derived from it, so no route can be left unguarded.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Need } from '../http/token-scopes.ts'

/** A request to a route that is answered on the raw streams. */
export interface BulkRequest {
  req: IncomingMessage
  res: ServerResponse
  params: Record<string, string>
  query: URLSearchParams
}

interface RouteShape {
  name: string
  /**
   * `json`: one JSON value, however long it takes. `stream`: answered on raw node:http streams, as bulk bytes
   * (web streams cost too much) and endless lines are.
   */
  kind: 'json' | 'stream'
  method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** `:name` stands for one segment, `*name` at the end for all that follow. */
  path: string
  /**
   * `open` needs only a valid Host and Origin. `token` also needs a bearer token, and so does `read` if the
   * API is reachable from other machines.
   */
  access: 'open' | 'read' | 'token'
  /** Permissions of restricted tokens that grant access. Empty: only the node's own token. */
  may: readonly Need[]
  /** `file`: any bytes, of any type. */
  body: 'none' | 'json' | 'car' | 'file'
}

const open = { method: 'GET', access: 'open', may: ['any'], body: 'none' } as const
const read = { ...open, access: 'read', may: ['read'] } as const
const act = { method: 'POST', access: 'token', body: 'json' } as const
const end = { method: 'DELETE', access: 'token', body: 'none' } as const

const TABLE = [
  { kind: 'json', name: 'hint', path: '/', ...open },
  { kind: 'stream', name: 'page', path: '/page/:file', ...open },
  { kind: 'json', name: 'healthz', path: '/healthz', ...open },
  { kind: 'json', name: 'readyz', path: '/readyz', ...open },
  { kind: 'json', name: 'openapi', path: '/openapi.json', ...open },
  { kind: 'stream', name: 'docs', path: '/v1/docs', ...open },
  { kind: 'stream', name: 'metrics', path: '/metrics', ...read },
  // Every client requests this first, whatever its permissions.
  { kind: 'json', name: 'node', path: '/v1/node', ...read, may: ['any'] },
  { kind: 'json', name: 'token', path: '/v1/token', ...open, access: 'token', may: ['any'] },
  { kind: 'json', name: 'status', path: '/v1/status', ...read },
  { kind: 'json', name: 'status-of', path: '/v1/status/:cid', ...read },
  { kind: 'json', name: 'peers', path: '/v1/peers', ...read },
  { kind: 'json', name: 'forget-peer', path: '/v1/peers/:id', ...end, may: [] },
  { kind: 'json', name: 'lending', path: '/v1/lending', ...read },
  { kind: 'json', name: 'outlook', path: '/v1/outlook', ...open, access: 'token', may: [] },
  { kind: 'json', name: 'renew-leases', path: '/v1/leases', ...act, may: [], body: 'json' },
  { kind: 'json', name: 'refused', path: '/v1/refused', ...open, access: 'token', may: [] },
  { kind: 'json', name: 'refuse', path: '/v1/refused', ...act, may: [], body: 'json' },
  { kind: 'json', name: 'disks', path: '/v1/disks', ...read },
  { kind: 'json', name: 'add-disk', path: '/v1/disks', ...act, may: [] },
  { kind: 'json', name: 'drain-disk', path: '/v1/disks/drain', ...act, may: [] },
  { kind: 'json', name: 'pins', path: '/v1/pins', ...read },
  { kind: 'json', name: 'usage', path: '/v1/usage', ...read },
  { kind: 'json', name: 'garbage', path: '/v1/gc', ...read },
  { kind: 'json', name: 'collect', path: '/v1/gc', ...act, may: [], body: 'none' },
  { kind: 'json', name: 'refs', path: '/v1/refs', ...read },
  { kind: 'json', name: 'ref', path: '/v1/refs/:owner/:name', ...read, may: ['read', 'name'] },
  { kind: 'json', name: 'set-ref', path: '/v1/refs/:owner/:name', ...act, may: ['name'] },
  { kind: 'json', name: 'draft-ref', path: '/v1/refs/:owner/:name/draft', ...act, may: ['name'] },
  { kind: 'json', name: 'propose-ref', path: '/v1/refs/:owner/:name/propose', ...act, may: ['name'] },
  { kind: 'json', name: 'mirrors', path: '/v1/mirrors', ...read },
  { kind: 'json', name: 'add-mirror', path: '/v1/mirrors/:owner/:name', ...act, may: [] },
  { kind: 'json', name: 'promote-mirror', path: '/v1/mirrors/:owner/:name/promote', ...act, may: [] },
  { kind: 'json', name: 'remove-mirror', path: '/v1/mirrors/:owner/:name', ...end, may: [] },
  { kind: 'json', name: 's3-keys', path: '/v1/s3/keys', ...open, access: 'token', may: [] },
  { kind: 'json', name: 'add-s3-key', path: '/v1/s3/keys', ...act, may: [] },
  { kind: 'json', name: 'remove-s3-key', path: '/v1/s3/keys/:id', ...end, may: [] },
  { kind: 'json', name: 'tokens', path: '/v1/tokens', ...open, access: 'token', may: [] },
  { kind: 'json', name: 'add-token', path: '/v1/tokens', ...act, may: [] },
  { kind: 'json', name: 'remove-token', path: '/v1/tokens/:id', ...end, may: [] },
  { kind: 'json', name: 'add-bucket', path: '/v1/buckets', ...act, may: [] },
  { kind: 'json', name: 'change-object', path: '/v1/buckets/:name', ...act, may: ['name'] },
  { kind: 'json', name: 'replace-bucket', path: '/v1/buckets/:name/root', ...act, may: ['name'] },
  {
    kind: 'json',
    name: 'bucket-settings',
    path: '/v1/buckets/:name/settings',
    ...open,
    access: 'token',
    may: []
  },
  {
    kind: 'json',
    name: 'change-encrypted-object',
    path: '/v1/buckets/:name/encrypted',
    ...act,
    may: ['name']
  },
  { kind: 'json', name: 'bucket-usage', path: '/v1/buckets/:name/usage', ...open, access: 'token', may: [] },
  { kind: 'json', name: 'change-bucket-settings', path: '/v1/buckets/:name/settings', ...act, may: [] },
  { kind: 'json', name: 'salvage', path: '/v1/salvage', ...act, may: [] },
  { kind: 'json', name: 'buckets', path: '/v1/buckets', ...read },
  { kind: 'json', name: 'move-object', path: '/v1/buckets/:name/move', ...act, may: ['name'] },
  { kind: 'json', name: 'edit-paths', path: '/v1/buckets/:name/edits', ...act, may: ['name'] },
  { kind: 'json', name: 'retain-encrypted', path: '/v1/buckets/:name/trash', ...act, may: ['name'] },
  { kind: 'json', name: 'restore-trash', path: '/v1/buckets/:name/trash/:id/restore', ...act, may: ['name'] },
  { kind: 'json', name: 'trash', path: '/v1/trash', ...read },
  { kind: 'json', name: 'purge-trash', path: '/v1/trash/:id', ...end, may: [] },
  { kind: 'json', name: 'links', path: '/v1/links', ...open, access: 'token', may: [] },
  { kind: 'json', name: 'remove-link', path: '/v1/links/:id', ...end, may: [] },
  { kind: 'json', name: 'node-usage', path: '/v1/nodes/usage', ...read },
  { kind: 'json', name: 'history', path: '/v1/history', ...read },
  { kind: 'json', name: 'origins', path: '/v1/origins', ...open, access: 'token', may: [] },
  { kind: 'json', name: 'add-origin', path: '/v1/origins', ...act, may: [] },
  { kind: 'json', name: 'remove-origin', path: '/v1/origins/:origin', ...end, may: [] },
  // The web UI exchanges a single-use code for the token.
  { kind: 'json', name: 'add-sign-in', path: '/v1/sign-ins', ...act, may: [], body: 'none' },
  { kind: 'json', name: 'sign-in', path: '/v1/sign-in', ...open, method: 'POST', body: 'json' },
  // Any reader can create a link, which opens one file or folder without a token.
  { kind: 'json', name: 'link-content', path: '/v1/content/:cid', ...read, method: 'POST' },
  { kind: 'stream', name: 'content', path: '/v1/content/:key/*path', ...open },
  { kind: 'stream', name: 'events', path: '/v1/events', ...read },
  // a read in spite of its method: the list of CIDs does not fit a URL
  { kind: 'stream', name: 'blocks', path: '/v1/blocks', ...read, method: 'POST', body: 'json' },
  { kind: 'json', name: 'invite', path: '/v1/invite', ...open, access: 'token', may: [] },
  { kind: 'json', name: 'limited-invite', path: '/v1/invites', ...act, may: [] },
  { kind: 'json', name: 'revoke-invites', path: '/v1/invites', ...end, may: [] },
  { kind: 'json', name: 'expel', path: '/v1/expulsions', ...act, may: [] },
  { kind: 'json', name: 'pin', path: '/v1/pins/:cid', ...act, may: ['put'] },
  { kind: 'json', name: 'unpin', path: '/v1/pins/:cid', ...end, may: [] },
  { kind: 'stream', name: 'put-files', path: '/v1/files', ...act, may: ['put'], body: 'file' },
  {
    kind: 'stream',
    name: 'put-file',
    path: '/name/:name/*path',
    ...act,
    method: 'PUT',
    may: ['name'],
    body: 'file'
  },
  { kind: 'stream', name: 'remove-file', path: '/name/:name/*path', ...end, may: ['name'] },
  // Blocks for a name are sent the same way as those of a put.
  { kind: 'stream', name: 'send', path: '/v1/uploads/:id/blocks', ...act, may: ['put', 'name'], body: 'car' },
  { kind: 'json', name: 'keep', path: '/v1/uploads/:id/keep', ...act, may: ['put', 'name'] },
  { kind: 'json', name: 'finish', path: '/v1/uploads/:id/finish', ...act, may: ['put'] },
  { kind: 'json', name: 'end', path: '/v1/uploads/:id/end', ...act, may: ['put', 'name'], body: 'none' },
  // read-only, but makes every holder read its disk, so it always needs a token
  { kind: 'stream', name: 'prove', path: '/v1/prove/:cid', ...act, may: ['read'], body: 'none' },
  { kind: 'stream', name: 'scrub', path: '/v1/scrub', ...act, may: [], body: 'none' },
  { kind: 'stream', name: 'leave', path: '/v1/leave', ...act, may: [], body: 'none' },
  { kind: 'stream', name: 'stop', path: '/v1/stop', ...act, may: [], body: 'none' }
] as const satisfies readonly RouteShape[]

type Named<K extends RouteShape['kind']> = Extract<(typeof TABLE)[number], { kind: K }>['name']
export type JsonRouteName = Named<'json'>
export type JsonRoute = RouteShape & { kind: 'json'; name: JsonRouteName }
export type StreamRoute = RouteShape & { kind: 'stream'; name: Named<'stream'> }
export type Route = JsonRoute | StreamRoute

export const ROUTES: readonly Route[] = TABLE

export const CONTENT_TYPES = { json: 'application/json', car: 'application/vnd.ipld.car' } as const

export interface Match {
  route: Route
  /** Values of the route's `:name` parameters. */
  params: Record<string, string>
}

/** The route of a request, or the methods that its path has, if any. HEAD is GET without the body. */
export function matchRoute(method: string, path: string): Match | { methods: string[] } {
  const wanted = method === 'HEAD' ? 'GET' : method
  const methods: string[] = []
  for (const route of ROUTES) {
    const params = matchPath(route.path, path)
    if (params === undefined) continue
    if (route.method === wanted) return { route, params }
    methods.push(...(route.method === 'GET' ? ['GET', 'HEAD'] : [route.method]))
  }
  return { methods }
}

function matchPath(pattern: string, path: string): Record<string, string> | undefined {
  const names = pattern.split('/')
  const segments = path.split('/')
  const takesRest = names.at(-1)?.startsWith('*') === true && segments.length > names.length
  if (takesRest) segments.push(segments.splice(names.length - 1).join('/'))
  if (names.length !== segments.length) return undefined
  const params: Record<string, string> = {}
  for (const [i, name] of names.entries()) {
    const segment = segments[i] as string
    if (/^[:*]/.test(name)) params[name.slice(1)] = decoded(segment)
    else if (name !== segment) return undefined
  }
  return params
}

function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment)
  } catch {
    return segment // invalid percent-encoding: validation of the parameter reports it
  }
}
