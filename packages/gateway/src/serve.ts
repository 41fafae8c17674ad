/**
 * HTTP API server. Every request passes the guard and is then dispatched by the route table. It listens on
 * loopback by default.
 */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { parseCid } from '@cairn/blocks'
import { CairnError, omitUndefined } from '@cairn/core'
import type { CairnNode } from '@cairn/node'
import { acceptsNdjson, HEARTBEAT_TIMING, type HeartbeatTiming, sendWithHeartbeat } from './http/heartbeat.ts'
import { isWildcard, LOOPBACK, originOf, schemeOf } from './http/host.ts'
import {
  answerMalformedRequests,
  createHttpServer,
  inBrackets,
  type Listening,
  type ListenOptions,
  listen
} from './http/listen.ts'
import { SMALL_BODY_BYTES_MAX } from './http/schemas.ts'
import { createSignIns, pathToSignIn } from './http/sign-in-codes.ts'
import { readJson, SAFE_HEADERS, sendError, sendJson, toCairnError } from './http/streams.ts'
import type { Principal } from './http/token-scopes.ts'
import { type Bulk, createBulk } from './routes/bulk.ts'
import { changeNamedFile, putFiles } from './routes/files.ts'
import { createGuard, type Guard, type GuardedRequest } from './routes/guard.ts'
import { recordHistory } from './routes/history.ts'
import { type JsonAnswers, jsonAnswers } from './routes/json-routes.ts'
import { createMetrics, METRICS_TYPE, type Metrics } from './routes/metrics.ts'
import { createNdjsonRoutes, type NdjsonRoutes } from './routes/ndjson-routes.ts'
import { type ContentLinks, createContentLinks } from './routes/signed-links.ts'
import { type JsonRoute, matchRoute, type StreamRoute } from './routes/table.ts'
import { sendPage, wantsPage } from './routes/web-ui.ts'
import { requestTotalsOf } from './s3/request-records.ts'

/** Timeout of a whole request, ms: 64 MiB at 1 Mbit/s. A stalled body ends much sooner (STALL_MS). */
const REQUEST_MS = 600_000
/** Keep-alive timeout, ms. Above a client's pause between batches. */
const KEEP_ALIVE_MS = 30_000
/** How long a browser may cache a CORS preflight response, s. */
const PREFLIGHT_MAX_AGE_S = 600

/** Response headers exposed through CORS, beyond the safelisted ones. */
const EXPOSED = 'allow, content-disposition, etag, retry-after, www-authenticate'

export interface ServeOptions extends ListenOptions {
  /** Whether reads need no token. By default only on loopback. */
  freeReads?: boolean
  /** 0 takes a free one. */
  port?: number
  /** Origins of other pages that may use the API, such as `https://example.org`. */
  origins?: readonly string[]
  /** Host names accepted in addition to loopback names and `host`. The first one appears in the URL. */
  hosts?: readonly string[]
  /** Called at the end of `stop` and `leave`. It usually closes this server and stops the node. */
  onStop: () => void
  /** Receives unexpected errors. Standard error by default. */
  onBug?: (error: unknown) => void
  /** When a slow response begins with keep-alive bytes. */
  patience?: HeartbeatTiming
}

export interface Serving extends Listening {
  /** Returns a single-use sign-in URL of the web UI, valid for an hour. */
  signIn(): string
  /** Bytes that uploads and downloads currently hold. Both are bounded. */
  held(): { sending: number; answering: number }
}

interface Parts {
  node: CairnNode
  guard: Guard
  bulk: Bulk
  lines: NdjsonRoutes
  metrics: Metrics
  json: JsonAnswers
  links: ContentLinks
  patience: HeartbeatTiming
  onBug: (error: unknown) => void
}

type Request = Parameters<Bulk['send']>[0]

/** Serves a node over HTTP until closed. @throws PORT_IN_USE */
export async function serveNode(node: CairnNode, options: ServeOptions): Promise<Serving> {
  const { host = '127.0.0.1', port = 0, origins = [], hosts = [], onStop } = options
  const onBug = options.onBug ?? ((error: unknown) => console.error(error))
  const own = inBrackets(host)
  const { freeReads = LOOPBACK.includes(own) } = options
  const guardOptions = { node, freeReads, origins: origins.map(originOf), hosts: [...hosts, own] }
  const { patience = HEARTBEAT_TIMING } = options
  const nowMs = (): number => performance.now()
  const signIns = createSignIns(nowMs)
  const doors = { signIns, links: createContentLinks(node, { nowMs, epochMs: Date.now }) }
  let requests = 0
  const history = recordHistory(node, () =>
    requestTotalsOf(node).reduce((sum, s3) => sum + s3.requests, requests)
  )
  const parts: Parts = {
    node,
    guard: createGuard({ ...guardOptions, anyAddress: isWildcard(host) }, nowMs),
    bulk: createBulk(node, { heartbeat: patience, onBug }),
    lines: createNdjsonRoutes(node, { onStop, onBug }),
    metrics: createMetrics(node),
    json: jsonAnswers(node, doors, history),
    links: doors.links,
    patience,
    onBug
  }
  const server = createHttpServer({
    answer: (req, res) => dispatch(parts, req, res),
    refuse: (cause, _req, res) => sendError(res, toCairnError(cause, onBug)),
    keepAliveMs: KEEP_ALIVE_MS
  })
  server.on('request', () => requests++)
  answerMalformedRequests(server)
  const { url, localUrl, close } = await listen(server, {
    host,
    port,
    name: hosts[0],
    ...omitUndefined({ tls: options.tls })
  })
  return {
    url,
    localUrl,
    signIn: () => url + pathToSignIn(signIns),
    held: parts.bulk.held,
    async close() {
      parts.metrics.close()
      history.close()
      await close()
    }
  }
}

/** Aborts a request whose body arrives too slowly. */
function limitBody(req: IncomingMessage): void {
  const timer = setTimeout(() => {
    if (!req.complete) req.destroy()
  }, REQUEST_MS)
  timer.unref()
  req.once('close', () => clearTimeout(timer))
}

async function dispatch(parts: Parts, req: IncomingMessage, res: ServerResponse): Promise<void> {
  for (const [name, value] of Object.entries(SAFE_HEADERS)) res.setHeader(name, value)
  const guarded = guardedRequestOf(req)
  if (guarded.origin !== undefined) {
    // Also for an origin that is then refused, or its page would see no reason and keep retrying.
    setCorsHeaders(res, guarded.origin)
    if (req.method === 'OPTIONS') return preflight(res)
  }
  parts.guard.checkOrigin(guarded)
  const url = URL.parse(req.url ?? '/', 'http://node')
  const match = matchRoute(req.method ?? 'GET', url?.pathname ?? '')
  if ('methods' in match) return noRoute(req, res, match.methods)
  if (match.route.body !== 'file') limitBody(req)
  const holder = parts.guard.right(guarded, match)
  const request = { req, res, params: match.params, query: (url as URL).searchParams }
  if (match.route.name === 'hint' && wantsPage(req)) return sendPage(request)
  if (match.route.kind === 'json') return json(parts, match.route, { ...request, holder })
  return stream(parts, match.route, request)
}

function json(
  { json, patience, onBug }: Parts,
  { name }: JsonRoute,
  { req, res, params, query, holder }: Request & { holder: Principal | undefined }
): Promise<void> {
  const request = {
    params,
    query,
    holder,
    json: (bytesMax = SMALL_BODY_BYTES_MAX) => readJson(req, bytesMax)
  }
  return sendWithHeartbeat(res, (work) => json[name]({ ...request, ...work }), {
    heartbeat: patience,
    lines: acceptsNdjson(req),
    onBug
  })
}

function stream(
  { node, bulk, lines, links, metrics, patience, onBug }: Parts,
  route: StreamRoute,
  request: Request
): Promise<void> | void {
  switch (route.name) {
    case 'page':
      return sendPage(request, request.params.file)
    case 'docs':
      return sendDocs(request.res, node.version)
    case 'content':
      return links.send(request)
    case 'metrics':
      return sendMetrics(request.res, metrics)
    case 'put-files':
      return putFiles(node, request, { heartbeat: patience, onBug })
    case 'put-file':
    case 'remove-file':
      return changeNamedFile(node, request, { heartbeat: patience, onBug })
    case 'send':
      return bulk.send(request)
    case 'blocks':
      return bulk.blocks(request)
    case 'events':
      return lines.events(request.res, request.query)
    case 'prove':
      return lines.prove(request.res, parseCid(request.params.cid ?? ''))
    case 'scrub':
      return lines.scrub(request.res, request.query)
    case 'leave':
      return lines.leave(request.res, request.query)
    case 'stop':
      return lines.stop(request.res)
  }
}

async function sendMetrics(res: ServerResponse, metrics: Metrics): Promise<void> {
  const body = Buffer.from(await metrics.text())
  res.writeHead(200, { 'content-type': METRICS_TYPE, 'content-length': body.length })
  res.end(body)
}

/** Loaded on demand, like /openapi.json. */
async function sendDocs(res: ServerResponse, version: string): Promise<void> {
  const [{ describeApi }, { PAGE_POLICY, pageOf }] = await Promise.all([
    import('./routes/openapi.ts'),
    import('./routes/openapi-html.ts')
  ])
  const body = Buffer.from(pageOf(describeApi(version)))
  res.setHeader('content-security-policy', PAGE_POLICY)
  res.writeHead(200, { 'content-type': 'text/html; charset=utf-8', 'content-length': body.length })
  res.end(body)
}

function guardedRequestOf(req: IncomingMessage): GuardedRequest {
  const { host, origin, authorization } = req.headers
  const address = req.socket.remoteAddress ?? ''
  return {
    scheme: schemeOf(req),
    host,
    origin,
    authorization,
    contentType: req.headers['content-type'],
    address
  }
}

/** Sets the CORS headers for an origin. */
function setCorsHeaders(res: ServerResponse, origin: string): void {
  res.setHeader('access-control-allow-origin', origin)
  res.setHeader('vary', 'origin')
  res.setHeader('cross-origin-resource-policy', 'cross-origin')
  res.setHeader('access-control-expose-headers', EXPOSED)
}

function preflight(res: ServerResponse): void {
  res.writeHead(204, {
    'access-control-allow-methods': 'GET, HEAD, POST, PUT, DELETE',
    'access-control-allow-headers': 'authorization, content-type, if-match, if-none-match',
    'access-control-max-age': String(PREFLIGHT_MAX_AGE_S)
  })
  res.end()
}

/** An unknown path and an unsupported method share an error code; the status distinguishes them. */
function noRoute(req: IncomingMessage, res: ServerResponse, methods: readonly string[]): void {
  const allow = methods.join(', ')
  const hint = allow === '' ? 'GET / lists the routes' : `this path accepts ${allow}`
  const error = new CairnError('NOT_FOUND', `no route ${req.method} for this path`, { hint })
  if (allow === '') throw error
  res.setHeader('allow', allow)
  sendJson(res, { error }, 405)
}
