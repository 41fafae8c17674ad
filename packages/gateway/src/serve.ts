/**
 * HTTP API server. Every request passes the guard and is then dispatched by the route table. It listens on
 * loopback by default.
 */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { CairnError, isPersonal, omitUndefined } from '@cairn/core'
import type { CairnNode } from '@cairn/node'
import { matchRoute, originOf } from '@cairn/node/routes'
import { isTokenValid, limitFailures, tokenOf } from './http/bearer-token.ts'
import { HEARTBEAT_TIMING, type HeartbeatTiming, sendWithHeartbeat } from './http/heartbeat.ts'
import { isWildcard, LOOPBACK } from './http/host.ts'
import {
  createHttpServer,
  inBrackets,
  type Listening,
  type ListenOptions,
  listen,
  rejectMalformedRequests
} from './http/listen.ts'
import type { LocalMachine } from './http/local-authority.ts'
import { createReadiness, type Readiness } from './http/readiness.ts'
import { readJson } from './http/request-body.ts'
import { closeWhenRevoked } from './http/revocation.ts'
import { SAFE_HEADERS, sendError, sendJson, toCairnError } from './http/streams.ts'
import { wantsPage } from './http/web-ui-assets.ts'
import { createBulk } from './routes/bulk.ts'
import { pathToSignIn } from './routes/credentials.ts'
import { createGuard, type Guard } from './routes/guard.ts'
import { recordHistory } from './routes/history.ts'
import { LOCAL_ROUTES } from './routes/local.ts'
import { createMetrics, type MetricsOptions } from './routes/metrics.ts'
import type { ApiServer, ServerContext } from './routes/route.ts'
import { createContentLinks } from './routes/signed-links.ts'
import { DEFINITIONS } from './routes/table.ts'
import { createThumbnails } from './routes/thumbnails.ts'
import { sendPage } from './routes/web-ui.ts'
import { createWrappingKeys } from './routes/wrapping-keys.ts'
import { keyRingOf } from './s3/access-keys.ts'
import { requestTotalsOf } from './s3/request-records.ts'
import { HttpError } from './web/http-error.ts'
import { createShareLinks } from './web/share-links.ts'

/** Timeout of a JSON body, ms: 16 MiB at 256 kbit/s. An upload ends only if it stalls (STALL_MS). */
const REQUEST_MS = 600_000
/** Keep-alive timeout, ms. Above a client's pause between batches. */
const KEEP_ALIVE_MS = 30_000
/** How long a browser may cache a CORS preflight response, s. */
const PREFLIGHT_MAX_AGE_S = 600

/** Response headers exposed through CORS, beyond the safelisted ones. */
const EXPOSED = 'allow, content-disposition, etag, retry-after, www-authenticate'

const SERVED = [...DEFINITIONS, ...LOCAL_ROUTES]

export interface ServeOptions extends ListenOptions, Pick<MetricsOptions, 'schedules'> {
  /** Whether reads by CID need no token. By default only on loopback. Names and listings always need one. */
  freeReads?: boolean
  /** Whether the web UI encrypts what it stores. In a public network it always does. */
  encrypt?: boolean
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
  /** Replaces the check behind `/readyz`. */
  ready?: Readiness
  /** The files of this machine, for a browser with local authority. Only the `cairn` command sets it. */
  local?: LocalMachine
}

export interface Serving extends Listening {
  /** Returns a single-use sign-in URL of the web UI, valid for an hour. */
  signIn(): string
  /** Bytes that uploads and downloads currently hold. Both are bounded. */
  held(): { sending: number; answering: number }
}

/** Serves a node over HTTP until closed. @throws PORT_IN_USE */
export async function serveNode(node: CairnNode, options: ServeOptions): Promise<Serving> {
  const { host = '127.0.0.1', port = 0, origins = [], hosts = [], onStop } = options
  const onBug = options.onBug ?? ((error: unknown) => console.error(error))
  const own = inBrackets(host)
  const freeReads = options.freeReads ?? (LOOPBACK.includes(own) && ('unless-proxied' as const))
  const guardOptions = { node, freeReads, origins: origins.map(originOf), hosts: [...hosts, own] }
  const nowMs = (): number => performance.now()
  const guard = createGuard(
    { ...guardOptions, anyAddress: isWildcard(host), localKeys: options.local?.keys },
    nowMs
  )
  let requests = 0
  const thumbnails = createThumbnails(node)
  const api: ApiServer = {
    routes: DEFINITIONS,
    bulk: createBulk(),
    history: recordHistory(node, () =>
      requestTotalsOf(node).reduce((sum, s3) => sum + s3.requests, requests)
    ),
    keyRing: keyRingOf(node),
    links: createContentLinks(node, thumbnails, Date.now),
    local: options.local,
    shareLinks: createShareLinks(node),
    thumbnails,
    wrappingKeys: createWrappingKeys(node),
    metrics: createMetrics(node, options),
    schedules: options.schedules ?? (async () => []),
    encryptsUploads: options.encrypt === true || isPersonal(node.network),
    readiness: options.ready ?? createReadiness(node),
    limitSignIns: limitFailures(nowMs),
    heartbeat: { heartbeat: options.patience ?? HEARTBEAT_TIMING, onBug },
    eventStreams: 0,
    onStop
  }
  const server = createHttpServer({
    respond: (req, res) => dispatch(guard, { node, server: api, req, res }),
    respondWithError: (cause, _req, res) =>
      sendError(res, cause instanceof HttpError ? cause.error : toCairnError(cause, onBug)),
    onBug,
    keepAliveMs: KEEP_ALIVE_MS
  })
  server.on('request', () => requests++)
  rejectMalformedRequests(server)
  const { url, localUrl, close } = await listen(server, {
    host,
    port,
    name: hosts[0],
    ...omitUndefined({ tls: options.tls })
  })
  return {
    url,
    localUrl,
    signIn: () => url + pathToSignIn(node.credentials.addSignInCode()),
    held: () => ({ sending: api.bulk.uploadMemory.used(), answering: api.bulk.downloadMemory.used }),
    async close() {
      api.metrics.close()
      api.history.close()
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

async function dispatch(guard: Guard, context: ServerContext): Promise<void> {
  const { server, req, res } = context
  for (const [name, value] of Object.entries(SAFE_HEADERS)) res.setHeader(name, value)
  if (req.headers.origin !== undefined) {
    // Also for an origin that is then refused, or its page would see no reason and keep retrying.
    setCorsHeaders(res, req.headers.origin)
    if (req.method === 'OPTIONS') return preflight(res)
  }
  guard.checkOrigin(req)
  const url = URL.parse(req.url ?? '/', 'http://node')
  const match = matchRoute(SERVED, req.method ?? 'GET', url?.pathname ?? '')
  if ('methods' in match) return noRoute(req, res, match.methods)
  const { route, params } = match
  const startedMs = performance.now()
  res.once('close', () => server.metrics.observe(route.name, performance.now() - startedMs))
  if (route.body !== 'file' && route.body !== 'car') limitBody(req)
  const principal = await guard.authorize(req, match)
  if (res.destroyed) return // the client left during a quorum read, and no route would notice
  if (principal !== undefined) {
    // A received command gets its answer: an expulsion, for example, ends the sign-in that requested it.
    const isCommand = route.kind !== 'stream' && route.method !== 'GET'
    closeWhenRevoked(res, async () => (isCommand && req.complete) || isTokenValid(context.node, tokenOf(req)))
  }
  if (route.name === 'hint' && wantsPage(req)) return sendPage(context)
  const request = { params, query: (url as URL).searchParams, readJson: (max: number) => readJson(req, max) }
  if (route.kind === 'stream') return void (await route.run(request, { ...context, principal }))
  await sendWithHeartbeat(
    res,
    (work) => route.run(request, { ...context, principal, work }),
    server.heartbeat
  )
}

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
  const hint = allow === '' ? 'GET /v1/docs lists the routes' : `this path accepts ${allow}`
  const error = new CairnError('NOT_FOUND', `no route ${req.method} for this path`, { hint })
  if (allow === '') throw error
  res.setHeader('allow', allow)
  sendJson(res, { error }, 405)
}
