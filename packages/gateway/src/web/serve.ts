/**
 * File gateway server. It has its own origin and sandboxes stored pages, so they can reach neither the node's
 * API nor each other's storage. Without a token it serves only reads by CID, and share links.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { type GetBlock, isInlined } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { originOf } from '@cairn/node/routes'
import type { CID } from 'multiformats/cid'
import { createTokenCheck, isTokenValid, passwordOf, type TokenCheck, tokenOf } from '../http/bearer-token.ts'
import { HEARTBEAT_TIMING, type HeartbeatTiming } from '../http/heartbeat.ts'
import { hostName, isAddress, LOOPBACK } from '../http/host.ts'
import { inBrackets, type Listening, type ListenOptions } from '../http/listen.ts'
import { closeWhenRevoked } from '../http/revocation.ts'
import { disconnectSignal } from '../http/streams.ts'
import { checkScope } from '../http/token-scopes.ts'
import { type Address, parseAddress } from './address.ts'
import { createLimiter, type Limiter } from './admission.ts'
import { negotiateFormat } from './formats.ts'
import { HttpError } from './http-error.ts'
import { findLoggedObject } from './logged-object.ts'
import { rootOf } from './names.ts'
import { servePublic } from './public-server.ts'
import { changeFile, type WriteRequest } from './put.ts'
import type { Site } from './request.ts'
import { find } from './resolve-path.ts'
import { respond } from './respond.ts'
import { createShareLinks, type ShareLinks } from './share-links.ts'

const FILES_PORT = 7_490

/** Anyone who can reach the server can read content whose CID they know. Names need a token. */
export interface ServeFilesOptions extends ListenOptions {
  /** 7490 by default. 0 takes a free port. */
  port?: number
  /** Host names accepted in addition to loopback names, IP addresses and `host`. */
  hosts?: readonly string[]
  /** Origins allowed to read by name. Every origin may read by CID. */
  origins?: readonly string[]
  /** Receives unexpected errors. Standard error by default. */
  onBug?: (error: unknown) => void
  /** Timing of the early headers and heartbeats of a slow write. */
  patience?: HeartbeatTiming
}

export type ServingFiles = Listening

interface ServerState {
  site: Site
  hosts: ReadonlySet<string>
  origins: ReadonlySet<string>
  links: ShareLinks
  checkToken: TokenCheck
  limitReads: Limiter
  heartbeat: WriteRequest['heartbeat']
}

/** Serves files by URL until closed. @throws PORT_IN_USE, BAD_CONFIG */
export async function serveFiles(site: Site, options: ServeFilesOptions = {}): Promise<ServingFiles> {
  const { host = '127.0.0.1', port = FILES_PORT, hosts = [], origins = [] } = options
  const onBug = options.onBug ?? ((error: unknown) => console.error(error))
  const state: ServerState = {
    site,
    hosts: new Set([...LOOPBACK, inBrackets(host), ...hosts].map((name) => name.toLowerCase())),
    origins: new Set(origins.map(originOf)),
    links: createShareLinks(site, { servesAllBlocks: true }),
    checkToken: createTokenCheck(site, () => performance.now()),
    limitReads: createLimiter(),
    heartbeat: { heartbeat: options.patience ?? HEARTBEAT_TIMING, onBug }
  }
  return await servePublic(site, { ...options, host, port, flag: '--files' }, (req, res) =>
    dispatch(state, req, res)
  )
}

const CHALLENGE = 'Basic realm="Cairn: enter a token as the password"'
const READ_HINT = 'create one with cairn token add --may read:NAME, and send it as a bearer token or password'
const METHODS = 'GET, HEAD, OPTIONS'
const HEADERS_ALLOWED = 'access-control-allow-headers'
const READABLE = {
  'access-control-allow-methods': METHODS,
  [HEADERS_ALLOWED]: 'Content-Type, If-None-Match, Range, User-Agent, X-Requested-With',
  'access-control-expose-headers':
    'Accept-Ranges, Allow, Content-Disposition, Content-Length, Content-Range, ETag, Retry-After, ' +
    'X-Chunked-Output, X-Ipfs-Path, X-Ipfs-Roots, X-Stream-Output'
}

async function dispatch(state: ServerState, req: IncomingMessage, res: ServerResponse): Promise<void> {
  checkHost(state.hosts, req)
  if (req.url?.startsWith('/open/')) return state.links.open({ req, res })
  const address = parseAddress(req.url ?? '/')
  if (address === undefined) throw new HttpError(404, 'files are at /ipfs/CID/path and at /name/NAME/path')
  setCorsHeaders(state, address, { req, res })
  const { method = 'GET' } = req
  const signal = disconnectSignal(res)
  if (method === 'OPTIONS') {
    res.writeHead(204)
    res.end()
  } else if (method === 'GET' || method === 'HEAD') {
    if ('name' in address.root) await authorizeRead(state, address.root.name, { req, res })
    await state.limitReads(res, signal, () => read(state, address, { req, res, signal }))
  } else if ((method === 'PUT' || method === 'DELETE') && 'name' in address.root) {
    const principal = await state.checkToken(req)
    checkScope(principal, method === 'PUT' ? ['name', 'add'] : ['name'], address.root.name)
    closeWhenRevoked(res, () => isTokenValid(state.site, tokenOf(req)))
    const change = { req, res, principal, nowMs: Date.now(), heartbeat: state.heartbeat }
    await changeFile(state.site, address, change)
  } else {
    const allow = 'cid' in address.root ? METHODS : `${METHODS}, PUT, DELETE`
    throw new HttpError(405, `${method} is not allowed here`, { allow })
  }
}

/**
 * Only reads accept Basic authentication, because a browser sends such a password with the requests of every
 * page. @throws HttpError, CairnError FORBIDDEN
 */
async function authorizeRead(
  { site, checkToken }: ServerState,
  name: string,
  { req, res }: { req: IncomingMessage; res: ServerResponse }
): Promise<void> {
  const token = tokenOf(req) ?? passwordOf(req)
  const principal = await checkToken(req, token).catch((error: unknown) => {
    if (!CairnError.is(error, 'UNAUTHORIZED')) throw error
    throw new HttpError(401, `${error.message}\n${READ_HINT}`, { 'www-authenticate': CHALLENGE }, error)
  })
  checkScope(principal, ['read-name', 'read'], name)
  closeWhenRevoked(res, () => isTokenValid(site, token))
}

/** @throws HttpError */
function checkHost(hosts: ReadonlySet<string>, { headers }: IncomingMessage): void {
  const name = hostName(headers.host)
  if (name !== undefined && (hosts.has(name) || isAddress(name))) return
  throw new HttpError(
    403,
    'this server does not answer to that host: use its IP address, or add the name with --hostname'
  )
}

/** CORS. Knowing a CID grants access to it. Names can be guessed, so only allowed origins may use them. */
function setCorsHeaders(
  { origins, site }: ServerState,
  { root }: Address,
  { req, res }: { req: IncomingMessage; res: ServerResponse }
): void {
  const { origin } = req.headers
  const isListed = origin !== undefined && (origins.has(origin) || site.access.origins.has(origin))
  if (!('cid' in root)) res.setHeader('vary', 'origin')
  if (!('cid' in root) && !isListed) return
  res.setHeader('access-control-allow-origin', 'cid' in root ? '*' : (origin as string))
  for (const [name, value] of Object.entries(READABLE)) res.setHeader(name, value)
  if ('cid' in root) return
  res.setHeader('access-control-allow-methods', `${METHODS}, PUT, DELETE`)
  res.setHeader(HEADERS_ALLOWED, `${READABLE[HEADERS_ALLOWED]}, Authorization, If-Match`)
}

async function read(
  { site }: ServerState,
  address: Address,
  { req, res, signal }: { req: IncomingMessage; res: ServerResponse; signal: AbortSignal }
): Promise<void> {
  const wanted = negotiateFormat(address.query, req.headers)
  const isLocal = /(^|[\s,])only-if-cached([\s,]|$)/i.test(req.headers['cache-control'] ?? '')
  const getBlock = async (cid: CID): Promise<Uint8Array> => {
    if (isInlined(cid)) return cid.multihash.digest
    if (isLocal && (await site.sizes([cid]))[0] === undefined)
      throw new HttpError(412, `${cid} is not on the disk of this node`)
    return site.get(cid, { signal })
  }
  const logged = isLocal ? undefined : await findLoggedObject(site, address, wanted).catch(asNotFound)
  const { found, replacedMs } = logged ?? (await findFromRoot(site, address, getBlock))
  res.setHeader('x-ipfs-path', address.rawPath)
  res.setHeader('x-ipfs-roots', found.roots.join(','))
  await respond({ site, address, wanted, req, res, getBlock, signal, replacedMs }, found)
}

async function findFromRoot(site: Site, { root, path }: Address, getBlock: GetBlock) {
  const { cid, replacedMs } = 'cid' in root ? { cid: root.cid, replacedMs: 0 } : await rootOf(site, root)
  return { found: await find(cid, path, getBlock).catch(asNotFound), replacedMs }
}

/** Gateways answer 404 for content that no node provides. */
function asNotFound(error: unknown): never {
  if (CairnError.is(error, 'NO_PROVIDER')) throw new HttpError(404, error.message)
  throw error
}
