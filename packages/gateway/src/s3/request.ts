/** The parsed request that every operation receives, and functions that send its response. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { omitUndefined } from '@cairn/core'
import type {
  Buckets,
  Change,
  Files,
  NodeClock,
  OpenBucket,
  PutFileOptions,
  StoredFile,
  UploadTarget
} from '@cairn/node'
import { headerText } from '../http/header-text.ts'
import type { TrustedProxies } from '../http/proxies.ts'
import { sendBody } from '../http/streams.ts'
import { type Address, queryValue } from './address.ts'
import { S3Error, toS3Error } from './errors.ts'
import type { Permission } from './permissions.ts'
import type { RecentUploads } from './recent-uploads.ts'
import type { Keys, Signed } from './signature-v4.ts'
import { documentOf, element, XML_DECLARATION, type Xml } from './xml.ts'

export interface S3Backend {
  files: Files
  buckets: Buckets
  keys: Keys
  region: string
  now: () => number
  clock: Pick<NodeClock, 'check'> | undefined
  proxies: TrustedProxies
  /** Whether new buckets are encrypted. */
  encrypt: boolean | undefined
  /** Also gives the bucket this server's default settings. */
  createBucket: Buckets['create']
  beforeCreateBucket: (() => Promise<void>) | undefined
  onBug: (error: unknown) => void
  /** Interval of the keep-alive bytes of a slow copy, ms. */
  heartbeatMs: number
  recentUploads: RecentUploads
  /**
   * Releases an upload's claim in the background, once the bucket references the file or the write failed.
   */
  release(file: StoredFile): void
}

export interface S3Request extends Address {
  s3: S3Backend
  req: IncomingMessage
  res: ServerResponse
  signed: Signed
  /** Set if a write relies on the node's last known state of the bucket, without having asked a quorum. */
  known: { hasLifecycle: boolean; checksQuota: boolean; target?: UploadTarget } | undefined
  operation: { name: string; permission: Permission; query?: readonly string[] }
  /** The bucket as the request first saw it. @throws CairnError NOT_FOUND */
  snapshot(): Promise<OpenBucket>
  /** Aborted when the client disconnects. */
  signal: AbortSignal
}

export function headerOf({ req }: S3Request, name: string): string | undefined {
  return headerText(req.headers, name)
}

export function sendXml(
  { res }: S3Request,
  name: string,
  contents: Parameters<typeof documentOf>[1][],
  status = 200
): void {
  sendBody(res, status, 'application/xml', documentOf(name, ...contents))
}

/**
 * Sends the result of work that may outlast a client's read timeout. As on AWS, a slow response starts with
 * 200 and white space, and ends with the result or with an Error element, for which the SDKs check.
 */
export async function sendSlowXml(
  request: S3Request,
  name: string,
  work: () => Promise<Xml[]>
): Promise<void> {
  const { res, s3 } = request
  const heartbeat = setInterval(() => {
    if (res.headersSent) res.write(' ')
    else res.writeHead(200, { 'content-type': 'application/xml' }).write(XML_DECLARATION)
  }, s3.heartbeatMs)
  try {
    const contents = await work()
    if (res.headersSent) res.end(documentOf(name, ...contents).slice(XML_DECLARATION.length))
    else sendXml(request, name, contents)
  } catch (cause) {
    if (!res.headersSent) throw cause
    const { code, message } = toS3Error(cause, s3.onBug)
    res.end(element('Error', element('Code', code), element('Message', message)).xml)
  } finally {
    clearInterval(heartbeat)
  }
}

export function sendEmpty({ res }: S3Request, status: number): void {
  res.writeHead(status, status === 204 || status === 304 ? {} : { 'content-length': 0 })
  res.end()
}

/** An integer query parameter. @throws S3Error InvalidArgument */
export function numberOf(
  request: S3Request,
  name: string,
  defaultValue: number,
  max = Number.MAX_SAFE_INTEGER
): number {
  const text = queryValue(request, name)
  if (text === undefined || text === '') return defaultValue
  if (/^\d{1,10}$/.test(text)) return Math.min(Number(text), max)
  throw new S3Error('InvalidArgument', `${name} must be a non-negative integer.`, { ArgumentName: name })
}

/** What a change must include: a small file's bytes, which are stored nowhere else, or else its upload. */
export function payloadOf({ bytes, upload }: StoredFile): Pick<Change, 'bytes' | 'upload'> {
  return omitUndefined({ bytes, upload })
}

/** The options of a put into the request's bucket. */
export async function putOptionsOf({ signal, snapshot, known }: S3Request): Promise<PutFileOptions> {
  return { signal, bucket: known ? known.target : (await snapshot()).uploadTarget?.() }
}

/** Runs the work, and releases the stored file afterwards. */
export async function withStoredFile<T>(
  { release }: S3Backend,
  stored: Promise<StoredFile>,
  work: (file: StoredFile) => Promise<T>
): Promise<T> {
  const file = await stored
  try {
    return await work(file)
  } finally {
    release(file)
  }
}
