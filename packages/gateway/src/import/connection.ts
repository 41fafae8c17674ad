/**
 * Signed reads from the source bucket, with retries. It uses node:http, because `fetch` would decompress
 * bodies and resolve the dots in keys. Redirects are never followed.
 */
import { Agent, type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http'
import { Agent as TlsAgent } from 'node:https'
import { buffer } from 'node:stream/consumers'
import { setTimeout as wait } from 'node:timers/promises'
import type { ImportSource } from '@cairn/blocks'
import { CairnError, errorsOf, omitUndefined } from '@cairn/core'
import aws4 from 'aws4'
import { withSizeLimit } from '../http/request-body.ts'
import { encode } from '../s3/address.ts'
import { hasMinioHeaders, isMinioAcl } from './minio-signs.ts'

/** Attempts of a request. With the doubling delay they span 25 s, enough for a server's restart. */
export const ATTEMPTS_MAX = 8
const FIRST_DELAY_MS = 200
/** Timeout of a silent connection, ms. That of the AWS CLI. */
const SILENCE_MS = 60_000
/** Size limit of a document, bytes: a page of 1,000 keys of 1,024 escaped bytes, with their attributes. */
const DOCUMENT_BYTES_MAX = 8 * 1024 * 1024
const MESSAGE_CHARS_MAX = 300
const BAD_CREDENTIALS = /^(InvalidAccessKeyId|SignatureDoesNotMatch|ExpiredToken|InvalidToken)$/
/** The codes for a setting that is not set, such as NoSuchTagSet. */
const NOT_SET = /^NoSuch(?!Key$|Version$)|NotFound(Error)?$/
/** Garage's answer for a bucket's absent setting. For an object it may mean that the object is gone. */
const EMPTY_404 = 'HTTP 404 without a body'

/** A failure of one request or object, after which the import can go on. */
export class SourceError extends Error {
  override readonly name = 'SourceError'
  readonly status: number
  readonly code: string
  readonly headers: IncomingHttpHeaders

  constructor(status: number, code: string, message: string, headers: IncomingHttpHeaders = {}) {
    super(message)
    this.status = status
    this.code = code
    this.headers = headers
  }

  get isTransient(): boolean {
    return this.status === 429 || (this.status >= 500 && this.status !== 501)
  }
}

export interface SourceRequest {
  method?: 'HEAD' | 'OPTIONS'
  /** The request names no bucket, as in ListBuckets. */
  isService?: boolean
  /** Absent in a request to the bucket. */
  key?: string
  query?: Readonly<Record<string, string | undefined>>
  headers?: Readonly<Record<string, string>>
}

/** Each call throws SourceError, or CairnError if no further request can succeed. */
export interface Connection {
  /** A successful response. The caller must read or destroy it. */
  open(request: SourceRequest): Promise<IncomingMessage>
  read(request: SourceRequest): Promise<Buffer>
  /** A subresource, such as `tagging`. Undefined if it is not set, or the server lacks the feature. */
  readOptional(subresource: string, request?: SourceRequest): Promise<Buffer | undefined>
  /** Whether the server is MinIO, also behind a proxy. */
  isMinio(): Promise<boolean>
  /** Waits before the next attempt. */
  backOff(failures: number): Promise<void>
  close(): void
}

export function endpointOf({ endpoint }: Pick<ImportSource, 'endpoint'>, region: string): URL {
  const domain = region.startsWith('cn-') ? 'amazonaws.com.cn' : 'amazonaws.com'
  return new URL(endpoint ?? `https://s3.${region}.${domain}`)
}

export function connect(source: ImportSource, signal: AbortSignal, delayMs = FIRST_DELAY_MS): Connection {
  const { accessKeyId, secretAccessKey, sessionToken, ca } = source
  const credentials = { accessKeyId, secretAccessKey, ...omitUndefined({ sessionToken }) }
  let { region = 'us-east-1' } = source
  const isTls = endpointOf(source, region).protocol === 'https:'
  const agent = isTls ? new TlsAgent({ keepAlive: true, ca }) : new Agent({ keepAlive: true })
  const unsupported = new Set<string>()
  let hasAnswered = false
  let isMinio = false
  let hasReadAcl = false

  const send = ({ method, isService, key, query = {}, headers }: SourceRequest): Promise<IncomingMessage> => {
    const url = endpointOf(source, region)
    const pairs = Object.entries(query).flatMap(([name, value]) =>
      value === undefined ? [] : `${name}=${encode(value)}`
    )
    const bucket = isService ? '' : encode(source.bucket)
    const resource = `/${bucket}${key === undefined ? '' : `/${encode(key, '/')}`}`
    const path = url.pathname.replace(/\/$/, '') + resource + (pairs.length > 0 ? `?${pairs.join('&')}` : '')
    const unsigned = { service: 's3', region, method: method ?? 'GET', host: url.host, path }
    // A browser's preflight has no signature.
    const signed =
      method === 'OPTIONS' ? { headers } : aws4.sign({ ...unsigned, headers: { ...headers } }, credentials)
    const options = { method, path, headers: signed.headers, agent, signal, timeout: SILENCE_MS }
    return new Promise((resolve, reject) => {
      const sent = request(url, options, resolve).on('error', reject)
      sent.on('timeout', () => sent.destroy(new Error(`no response for ${SILENCE_MS / 1_000} s`))).end()
    })
  }
  const attempt = async (one: SourceRequest): Promise<IncomingMessage> => {
    const response = await send(one)
    const { statusCode: status = 0, headers } = response
    const isFirst = !hasAnswered
    hasAnswered = true
    isMinio ||= hasMinioHeaders(headers)
    // MinIO makes up the same private ACL for everything.
    if (isMinio) unsupported.add('acl of object').add('acl')
    if (status >= 200 && status < 300) return response
    const text = (await readDocument(response)).toString()
    const expected = `${headers['x-amz-bucket-region'] ?? fieldOf(text, 'Region') ?? region}`
    if (!isFirst || expected === region || !/^[\w-]+$/.test(expected)) throw errorOf(source, response, text)
    region = expected
    return await attempt(one)
  }
  const backOff = (failures: number) => wait(delayMs * 2 ** (failures - 1), undefined, { signal })
  const withRetries = async <T>(work: () => Promise<T>): Promise<T> => {
    for (let failures = 1; ; failures++) {
      try {
        return await work()
      } catch (error) {
        signal.throwIfAborted()
        const isLast = failures === ATTEMPTS_MAX || !hasAnswered
        if (CairnError.is(error) || (error instanceof SourceError && (isLast || !error.isTransient)))
          throw error
        if (isLast) throw unreachable(endpointOf(source, region), error)
      }
      await backOff(failures)
    }
  }
  const read: Connection['read'] = (one) => withRetries(async () => readDocument(await attempt(one)))
  return {
    open: (one) => withRetries(() => attempt(one)),
    read,
    async readOptional(subresource, one = {}) {
      const feature = one.key === undefined ? subresource : `${subresource} of object`
      if (unsupported.has(feature)) return undefined
      try {
        const body = await read({ ...one, query: { [subresource]: '', ...one.query } })
        // Garage sends nothing for an absent setting. A server that does not know it lists the bucket.
        return body.length === 0 || body.subarray(0, 200).includes('<ListBucketResult') ? undefined : body
      } catch (error) {
        if (!(error instanceof SourceError)) throw error
        if (error.code === EMPTY_404 && one.key === undefined) return undefined
        if (error.status === 501) unsupported.add(feature)
        else if (!NOT_SET.test(error.code)) throw error
        return undefined
      }
    },
    async isMinio() {
      if (isMinio || hasReadAcl) return isMinio
      try {
        isMinio = isMinioAcl(`${await read({ query: { acl: '' } })}`)
      } catch (error) {
        // A refusal is an answer. A source that keeps failing has given none.
        if (!(error instanceof SourceError) || error.isTransient) throw error
      }
      hasReadAcl = true
      return isMinio
    },
    backOff,
    close: () => agent.destroy()
  }
}

const readDocument = (response: IncomingMessage) => buffer(withSizeLimit(response, DOCUMENT_BYTES_MAX))

/** No XML parser, because an error page may come from a proxy and be anything. */
function fieldOf(text: string, name: string): string | undefined {
  return new RegExp(`<${name}>([^<]{1,${MESSAGE_CHARS_MAX}})`).exec(text)?.[1]
}

function errorOf({ bucket }: ImportSource, response: IncomingMessage, text: string): Error {
  const { statusCode: status = 0, headers } = response
  const code = fieldOf(text, 'Code') ?? (status === 404 && text === '' ? EMPTY_404 : `HTTP ${status}`)
  const message = `the source answered ${[code, fieldOf(text, 'Message') ?? []].flat().join(': ')}`
  if (BAD_CREDENTIALS.test(code))
    return new CairnError('FORBIDDEN', message, { hint: "check the source's access key and secret" })
  if (code === 'NoSuchBucket')
    return new CairnError('NOT_FOUND', `the source has no bucket ${bucket}`, { hint: 'check the name' })
  return new SourceError(status, code, message, headers)
}

function unreachable({ origin }: URL, cause: unknown): CairnError {
  const reason = (errorsOf(cause)[0] as Error).message.trim()
  return new CairnError('UNREACHABLE', `the node cannot reach the source ${origin}: ${reason}`, {
    cause,
    hint: /certificate/.test(reason)
      ? "give the source's certificate with --ca-bundle FILE"
      : 'check the endpoint, then run the import again: it resumes'
  })
}
