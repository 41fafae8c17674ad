/**
 * S3 server: authentication, routing and error responses. Bodies are streamed, so memory does not depend on
 * object size.
 */
import { randomBytes } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { CairnError, omitUndefined } from '@cairn/core'
import { type Buckets, createSemaphore, type Files, type NodeClock, type StoredFile } from '@cairn/node'
import { hostName } from '../http/host.ts'
import { createHttpServer, type Listening, type ListenOptions, listen } from '../http/listen.ts'
import { clientOf, peerOf, trustedProxiesOf } from '../http/proxies.ts'
import type { Readiness } from '../http/readiness.ts'
import { disconnectSignal, sendBody } from '../http/streams.ts'
import { type Address, parseAddress } from './address.ts'
import { authenticate, dropForeignAuthorization, isPresigned, watchKey } from './authentication.ts'
import { type BucketDefaults, createWithDefaults } from './bucket-defaults.ts'
import { answerPreflight, setCorsHeaders } from './cors.ts'
import { type S3Error, toS3Error } from './errors.ts'
import { probeOf, sendHealth } from './health.ts'
import { keepAliveIfImpatient } from './impatient-clients.ts'
import { resolveKey } from './leading-slashes.ts'
import { createUploadExpiry, PASS_MS } from './multipart-state.ts'
import { authorizeOptimistically, type BoundBuckets, createBoundBuckets } from './optimistic-write.ts'
import { sandboxResponse } from './public-sandbox.ts'
import { createRecentUploads } from './recent-uploads.ts'
import type { S3Backend, S3Request } from './request.ts'
import { annotateRequest, type RecordSink, recordRequest } from './request-records.ts'
import { isWrite, operationNameOf, operationOf, refuseAdmin, refuseWatch } from './routing.ts'
import { shareSnapshot } from './shared-snapshot.ts'
import { checkSignedRoute, isVersion2 } from './signature-v2.ts'
import { ANONYMOUS, type Keys, type Signable } from './signature-v4.ts'
import { withStaleReads } from './stale-reads.ts'
import { refuseSts } from './sts.ts'
import { bucketOfHost, type Hosts, refuseAmbiguous } from './virtual-hosts.ts'
import { serveWebsite, WEBSITE_OPERATION } from './website.ts'
import { createWebsiteFinder, type FindWebsite } from './website-domains.ts'
import { visitedWebsite, visitOf } from './website-visits.ts'
import { element, errorDocument } from './xml.ts'

/** Part copies that run at once, each with its share of upload memory, and those that wait. */
const COPIES_MAX = 8
const WAITING_MAX = 1_024
/** Keep-alive timeout, ms. Clients reuse connections for a minute, and fail on one that just closed. */
const KEEP_ALIVE_MS = 70_000
/** Timeout of a silent socket on which no request is being processed, ms. */
const INACTIVITY_MS = 300_000
/** Limit on background releases of files. Beyond it, new requests wait. */
const RELEASING_MAX = 256

/** Default for `heartbeatMs`. Well below botocore's read timeout of 60 s. */
const HEARTBEAT_MS = 10_000

const REQUEST_ID = 'x-amz-request-id'
export const S3_PORT = 7_480
export const S3_REGION = 'cairn'

export interface ServeS3Options extends ListenOptions {
  files: Files
  buckets: Buckets
  keys: Keys
  /** 7480 by default. 0 takes a free port. */
  port?: number
  /** The region reported to clients. Signatures for any region are accepted. */
  region?: string
  /** Host names of this endpoint. `BUCKET.DOMAIN` addresses a bucket, as `BUCKET.localhost` always does. */
  domains?: readonly string[]
  /** Further hosts and origins of the HTTP API. No website gets one by the name of its bucket. */
  apiHosts?: () => readonly string[]
  /** The host name for the URL. The first domain by default. */
  hostname?: string
  /** Addresses or CIDR ranges of the reverse proxies whose X-Forwarded-For and X-Forwarded-Proto count. */
  trustedProxies?: readonly string[]
  /** The check behind the readiness paths. Without it they answer 200. */
  ready?: Readiness
  /** Called for each finished request. Must not throw. */
  onRequest?: RecordSink
  /** Interval of the keep-alive measures for slow requests, ms. */
  heartbeatMs?: number
  /** Ms since 1970. */
  now?: () => number
  /** Without it, `now` is trusted. */
  clock?: Pick<NodeClock, 'check'>
  /** Whether new buckets are encrypted. By default only where each person owns their data. */
  encrypt?: boolean
  /** Gives new buckets another server's default settings. Without it they behave as on AWS. */
  bucketDefaults?: BucketDefaults
  /** Awaited before a bucket is created, so that an encryption key can be made on first use. */
  beforeCreateBucket?: () => Promise<void>
  /** Without a quorum, serve reads from the last known state, with the header `x-cairn-stale: true`. */
  staleReads?: boolean
  /** Receives a line for each abandoned upload that was aborted. Standard error by default. */
  onUploadAborted?: (text: string) => void
  /** Receives unexpected errors. Standard error by default. */
  onBug?: (error: unknown) => void
}

export type ServingS3 = Listening

interface ServerState {
  s3: S3Backend
  hosts: Hosts
  findWebsite: FindWebsite
  staleReads: boolean
  bound: BoundBuckets
  ready: Readiness | undefined
  copies: ReturnType<typeof createSemaphore>
}

/** Serves S3 until closed. @throws PORT_IN_USE, BAD_CONFIG */
export async function serveS3(options: ServeS3Options): Promise<ServingS3> {
  const { files, keys, host = '127.0.0.1', port = S3_PORT, region = S3_REGION } = options
  const buckets = options.buckets.withMinCopies ?? options.buckets
  const { now = Date.now, encrypt, heartbeatMs = HEARTBEAT_MS } = options
  const onBug = options.onBug ?? ((error: unknown) => console.error(error))
  const releases = createReleases(onBug)
  const domains = (options.domains ?? []).map(domainOf)
  const state: ServerState = {
    s3: {
      files,
      buckets,
      keys,
      region,
      now,
      encrypt,
      onBug,
      heartbeatMs,
      createBucket: createWithDefaults(buckets, options.bucketDefaults),
      beforeCreateBucket: options.beforeCreateBucket,
      clock: options.clock,
      proxies: trustedProxiesOf(options.trustedProxies ?? []),
      recentUploads: createRecentUploads(),
      release: releases.release
    },
    hosts: { domains, isBucket: (name) => isBucket(buckets, name) },
    findWebsite: createWebsiteFinder(buckets, { domains, apiHosts: options.apiHosts ?? (() => []) }),
    staleReads: options.staleReads === true,
    bound: createBoundBuckets(),
    ready: options.ready,
    copies: createSemaphore(COPIES_MAX, { waitingMax: WAITING_MAX })
  }
  const server = createHttpServer({
    async respond(req, res) {
      const requestId = nextRequestId()
      if (options.onRequest) {
        const address = clientOf(req, state.s3.proxies).address ?? peerOf(req)
        recordRequest(req, res, { atMs: now(), requestId, address, report: options.onRequest })
      }
      keepAliveIfImpatient(req, res, heartbeatMs)
      // Until the response has ended, silence may be the node's. Reads and writes detect a stalled client.
      res.on('timeout', () => res.writableEnded && res.destroy())
      if (releases.isFull()) await releases.any()
      res.setHeader(REQUEST_ID, requestId)
      await dispatch(state, req, res)
    },
    respondWithError: (cause, req, res) => sendError(req, res, toS3Error(cause, onBug)),
    onBug,
    keepAliveMs: KEEP_ALIVE_MS
  })
  // A client that waits for `100 Continue` gets it once its body is read, and not if the request is refused.
  server.on('checkContinue', (req, res) => server.emit('request', req, res))
  // S3 ignores other expectations
  server.on('checkExpectation', (req, res) => server.emit('request', req, res))
  server.setTimeout(INACTIVITY_MS)
  const name = options.hostname ?? state.hosts.domains[0]
  const { url, localUrl, close } = await listen(server, {
    host,
    port,
    name,
    flag: '--s3-port',
    ...omitUndefined({ tls: options.tls })
  })
  const expireUploads = createUploadExpiry(buckets, options.onUploadAborted ?? console.error)
  const expiryTimer = setInterval(() => void expireUploads().catch(onBug), PASS_MS)
  expiryTimer.unref()
  return {
    url,
    localUrl,
    async close() {
      clearInterval(expiryTimer)
      await close()
      await releases.all()
    }
  }
}

/** Random prefix of the 16-digit request ids of this process. */
const RUN = randomBytes(5).toString('hex')
let requests = 0

function nextRequestId(): string {
  requests = (requests + 1) % 0x1000000
  return (RUN + requests.toString(16).padStart(6, '0')).toUpperCase()
}

async function dispatch(state: ServerState, req: IncomingMessage, res: ServerResponse): Promise<void> {
  const { hosts, copies } = state
  const { method = 'GET', headers } = req
  const s3 = state.staleReads && !isWrite(method) ? withStaleReads(state.s3, res) : state.s3
  const signal = disconnectSignal(res)
  dropForeignAuthorization(headers)
  const namedBucket = await bucketOfHost(headers.host, hosts)
  const probe = namedBucket === undefined ? probeOf(req) : undefined
  if (probe !== undefined) {
    annotateRequest(res, { operation: 'Health' })
    return sendHealth(res, probe === 'ready' ? state.ready : undefined)
  }
  const visit = await visitOf(req, namedBucket, state.findWebsite)
  let request = visit?.request ?? signableOf(req, namedBucket)
  const { path, bucket, key, query, hostBucket } = request
  annotateRequest(res, { operation: operationNameOf(request), bucket, key })
  const { buckets, snapshot } = shareSnapshot(s3.buckets, bucket, {
    isRead: !isWrite(method),
    isHeadBucket: method === 'HEAD' && key === ''
  })
  const unsigned = { bucket, req, res, signal, snapshot }
  if (method === 'OPTIONS') return await answerPreflight(unsigned)
  if (method === 'POST' && bucket === '') return refuseSts(res)
  const website = visit && (await visitedWebsite(unsigned, visit))
  if (website === undefined) {
    // Without a website, the URL must obey S3's rules. If it does, it has the same meaning.
    if (visit !== undefined) request = signableOf(req, namedBucket)
    refuseWatch(request)
    refuseAdmin(request)
  }
  await setCorsHeaders(unsigned)
  if (isPresigned(request)) await s3.clock?.check('tell whether the URL has expired')
  const signed = await authenticate(request, s3.keys, s3.now())
  watchKey(res, s3.keys, signed)
  annotateRequest(res, { accessKeyId: signed.accessKeyId })
  const checkHost = async () => hostBucket ?? (await refuseAmbiguous(headers.host, request, hosts))
  // That refusal names a bucket, which an anonymous client may learn only of public ones.
  if (signed.access !== ANONYMOUS) await checkHost()
  const receivedAs = (
    operation: S3Request['operation'],
    key: string,
    query: Address['query']
  ): S3Request => ({
    path,
    bucket,
    key,
    query,
    hostBucket,
    req,
    res,
    signal,
    snapshot,
    s3: { ...s3, buckets },
    signed,
    operation,
    known: undefined
  })
  if (website !== undefined) return await serveWebsite(receivedAs(WEBSITE_OPERATION, key, []), website)
  copyQueryToHeaders(req, request, !isVersion2(request))
  const operation = operationOf(request)
  checkSignedRoute(request, operation)
  const received = receivedAs(operation, key.startsWith('/') ? await resolveKey(unsigned, key) : key, query)
  const authorized = operation.signedInBody ? received : await authorizeOptimistically(received, state.bound)
  if (signed.access === ANONYMOUS && !operation.signedInBody) {
    await checkHost()
    if (!isWrite(method)) await sandboxResponse(authorized)
  }
  if (operation.name !== 'UploadPartCopy') return operation.run(authorized)
  const release = await copies.acquire(1, signal)
  try {
    await operation.run(authorized)
  } finally {
    release()
  }
}

function signableOf(req: IncomingMessage, hostBucket: string | undefined): Signable {
  const { method = 'GET', url, headers } = req
  // No spread: V8 takes microseconds to add a property to a copied object.
  const { path, bucket, key, query } = parseAddress(url ?? '/', hostBucket)
  return { path, bucket, key, query, hostBucket, method, url, headers, lines: linesOf(req) }
}

/** Undefined unless a header is repeated. */
function linesOf(req: IncomingMessage): Signable['lines'] {
  return req.rawHeaders.length === 2 * Object.keys(req.headers).length ? undefined : req.headersDistinct
}

const SIGNING = /^x-amz-(algorithm|credential|date|expires|signature|signedheaders)$/

/** Accepts a URL or a wildcard too. @throws BAD_CONFIG */
function domainOf(text: string): string {
  const domain = hostName(text.trim().replace(/^(https?:\/\/)?(\*?\.)?|\/$/g, ''))
  if (domain !== undefined) return domain
  throw new CairnError('BAD_CONFIG', `${JSON.stringify(text)} is not a host name`, {
    hint: 'write it like this: --s3-domain s3.example.org'
  })
}

/** Uses the local state. Without a quorum an unknown name counts as absent, or no host name would work. */
async function isBucket(buckets: Buckets, name: string): Promise<boolean> {
  try {
    await buckets.get(name, name, { known: true })
    return true
  } catch (error) {
    if (!CairnError.is(error)) throw error
    return error.code === 'WRONG_SECRET'
  }
}

/**
 * Copies `x-amz-` parameters of a presigned URL into the headers. Checksums are ignored, because the AWS SDK
 * presigns that of an empty body.
 * @param isQuerySigned also copies a content type. Signature version 2 leaves that parameter unsigned
 */
function copyQueryToHeaders({ headers }: IncomingMessage, { query }: Address, isQuerySigned: boolean): void {
  for (const [rawName, value] of query) {
    const name = rawName.toLowerCase()
    const isHeader = name.startsWith('x-amz-') || (name === 'content-type' && isQuerySigned)
    if (!isHeader || name.startsWith('x-amz-checksum-') || SIGNING.test(name)) continue
    headers[name] ??= Buffer.from(value).toString('latin1')
  }
}

/** Sends the error, or aborts a response that has begun, so that a truncated one never looks complete. */
function sendError(req: IncomingMessage, res: ServerResponse, error: S3Error): void {
  annotateRequest(res, { error: error.code })
  if (res.headersSent) {
    res.destroy()
    return
  }
  // Without `100 Continue` the client sends no body, and its next request would be read as the body.
  if (req.headers.expect !== undefined) res.setHeader('connection', 'close')
  const details = Object.entries(error.details).map(([name, value]) => element(name, value))
  const resourceFields = [
    element('Resource', req.url ?? ''),
    element('RequestId', `${res.getHeader(REQUEST_ID)}`),
    element('HostId', 'cairn')
  ]
  const fields = [element('Code', error.code), element('Message', error.message)]
  sendBody(res, error.status, 'application/xml', errorDocument(...fields, ...details, ...resourceFields))
}

interface Releases {
  release(file: StoredFile): void
  /** Whether too many releases are in progress. */
  isFull(): boolean
  any(): Promise<unknown>
  all(): Promise<unknown>
}

function createReleases(onBug: (error: unknown) => void): Releases {
  const running = new Set<Promise<void>>()
  return {
    release(file) {
      const run = file
        .release()
        .catch(onBug)
        .finally(() => running.delete(run))
      running.add(run)
    },
    isFull: () => running.size >= RELEASING_MAX,
    any: () => Promise.race(running),
    all: () => Promise.all(running)
  }
}
