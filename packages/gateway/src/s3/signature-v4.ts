/** AWS Signature Version 4, in a header or a presigned URL. Every header that S3 acts on must be signed. */

import { createHmac, createSecretKey, hash, type KeyObject, timingSafeEqual } from 'node:crypto'
import type { IncomingHttpHeaders } from 'node:http'
import { headerText } from '../http/header-text.ts'
import { type Address, encode, queryValue } from './address.ts'
import { S3Error } from './errors.ts'

/** Allowed clock skew, ms. S3's own limit. */
export const SKEW_MS = 15 * 60_000
/** Maximum lifetime of a presigned URL, s. S3's own limit. */
export const EXPIRES_S_MAX = 7 * 24 * 3_600
const ALGORITHM = 'AWS4-HMAC-SHA256'
export const UNSIGNED = 'UNSIGNED-PAYLOAD'
const EMPTY_SHA256 = hash('sha256', '')

/** The secret and permissions of an access key. */
export interface Access {
  secret: string
  /** The allowed buckets. Absent means all. */
  buckets?: readonly string[]
  readOnly: boolean
  /** Adds objects, but neither deletes nor overwrites them, and changes no settings. */
  noDelete?: boolean
  /** Reaches only the objects whose keys begin with this. */
  prefix?: string
  /** Reads, writes and deletes objects, but changes no settings. */
  objectsOnly?: boolean
  /** An IAM policy, as JSON text. A key that has one has no other limit. */
  policy?: string
  /** Other nodes can read or create this key, so it opens no encrypted bucket. */
  exposed?: boolean
}

/** The principal of unsigned requests. It has no rights but those that a bucket grants to everybody. */
export const ANONYMOUS: Access = Object.freeze({ secret: '', readOnly: true, buckets: [] })

export interface Keys {
  /** Undefined if the key does not exist. */
  find(accessKeyId: string): Promise<Access | undefined>
  /** Reads the last known keys without a quorum, so the key may have been removed since. */
  findLastKnown?(accessKeyId: string): Promise<Access | undefined>
}

export interface Signable extends Address {
  method: string
  /** The request target as it was sent. */
  url?: string | undefined
  headers: IncomingHttpHeaders
  /** Each header's separate lines. `headers` joins them with a comma and a space, signers with a comma. */
  lines?: Readonly<Record<string, readonly string[] | undefined>> | undefined
}

/** A request whose signature has been verified, or an anonymous one. */
export interface Signed {
  /** Absent in an unsigned request. */
  accessKeyId?: string
  access: Access
  /** The signed payload hash: a SHA-256, `UNSIGNED-PAYLOAD`, or `STREAMING-…`. */
  payload: string
  /** Computes the signatures of the body's chunks. */
  chain: Chain
}

/** Chunk signatures. Each covers the previous one. */
export interface Chain {
  next(kind: 'PAYLOAD' | 'TRAILER', sha256: string): string
}

interface SignatureFields {
  accessKeyId: string
  /** `20261220/region/s3/aws4_request` */
  scope: string
  /** `20261220T120000Z` */
  date: string
  signedHeaders: readonly string[]
  signature: string
  payload: string
  presigned: boolean
}

/** @throws S3Error if the signature is malformed, expired or wrong */
export async function verifyV4(request: Signable, keys: Keys, nowMs: number): Promise<Signed> {
  const parsed = parseSignature(request)
  checkTime(request, parsed, nowMs)
  checkHeaders(request, parsed)
  const access = await accessOf(keys, parsed.accessKeyId)
  const key = signingKey(access, parsed.scope)
  const canonical = canonicalRequest(request, parsed)
  const sign = (text: string): string => createHmac('sha256', key).update(text).digest('hex')
  const isSigned = (encoding: 'latin1' | 'utf8'): boolean => {
    const digest = hash('sha256', Buffer.from(canonical, encoding))
    return constantTimeEqual(
      sign([ALGORITHM, parsed.date, parsed.scope, digest].join('\n')),
      parsed.signature
    )
  }
  // Some clients sign a header as UTF-8 but send it as Latin-1.
  if (!isSigned('latin1') && !isSigned('utf8'))
    throw new S3Error(
      'SignatureDoesNotMatch',
      'The signature does not match: the secret is wrong, or a proxy changed the request. ' +
        'A proxy must pass the Host header on; in nginx, set proxy_set_header Host $http_host.',
      { AWSAccessKeyId: parsed.accessKeyId, CanonicalRequest: canonical }
    )
  let before = parsed.signature
  const next: Chain['next'] = (kind, sha256) => {
    const hashes = kind === 'PAYLOAD' ? [EMPTY_SHA256, sha256] : [sha256]
    before = sign([`${ALGORITHM}-${kind}`, parsed.date, parsed.scope, before, ...hashes].join('\n'))
    return before
  }
  return { accessKeyId: parsed.accessKeyId, access, payload: parsed.payload, chain: { next } }
}

/** @throws S3Error InvalidAccessKeyId */
export async function accessOf(keys: Keys, accessKeyId: string): Promise<Access> {
  const access = await keys.find(accessKeyId)
  if (access !== undefined) return access
  throw new S3Error('InvalidAccessKeyId', 'There is no such access key; `cairn s3 keys` lists them.', {
    AWSAccessKeyId: accessKeyId
  })
}

/** Comparison whose duration does not reveal the matching prefix. */
export function constantTimeEqual(one: string, other: string): boolean {
  const [a, b] = [Buffer.from(one), Buffer.from(other)]
  return a.length === b.length && timingSafeEqual(a, b)
}

function parseSignature(request: Signable): SignatureFields {
  const { authorization } = request.headers
  if (queryValue(request, 'X-Amz-Algorithm') !== undefined) {
    if (authorization !== undefined)
      throw new S3Error('InvalidArgument', 'Sign the request in the header or in the query, not in both.')
    return parseQuery(request)
  }
  if (authorization === undefined) throw new S3Error('AccessDenied', 'The request is not signed.')
  if (!authorization.startsWith(`${ALGORITHM} `)) throw oldSignature()
  const fields = new Map<string, string>()
  for (const part of authorization.slice(ALGORITHM.length).split(',')) {
    const at = part.indexOf('=')
    fields.set(part.slice(0, at).trim(), part.slice(at + 1).trim())
  }
  const field = (name: string): string => {
    const value = fields.get(name)
    if (value) return value
    throw new S3Error('AuthorizationHeaderMalformed', `The Authorization header has no ${name}.`)
  }
  const payload = headerText(request.headers, 'x-amz-content-sha256')
  if (payload === undefined)
    throw new S3Error('InvalidRequest', 'The header x-amz-content-sha256 is missing.')
  const { accessKeyId, scope } = credentialOf(field('Credential'), 'AuthorizationHeaderMalformed')
  return {
    accessKeyId,
    scope,
    date: dateOf(request.headers),
    signedHeaders: field('SignedHeaders').split(';'),
    signature: field('Signature'),
    payload,
    presigned: false
  }
}

function parseQuery(request: Signable): SignatureFields {
  const field = (name: string): string => {
    const value = queryValue(request, name)
    if (value) return value
    throw new S3Error('AuthorizationQueryParametersError', `The query has no ${name}.`)
  }
  if (field('X-Amz-Algorithm') !== ALGORITHM) throw oldSignature()
  const { accessKeyId, scope } = credentialOf(field('X-Amz-Credential'), 'AuthorizationQueryParametersError')
  return {
    accessKeyId,
    scope,
    date: field('X-Amz-Date'),
    signedHeaders: field('X-Amz-SignedHeaders').split(';'),
    signature: field('X-Amz-Signature'),
    payload:
      headerText(request.headers, 'x-amz-content-sha256') ??
      queryValue(request, 'X-Amz-Content-Sha256') ??
      UNSIGNED,
    presigned: true
  }
}

function oldSignature(): S3Error {
  return new S3Error('InvalidRequest', `Requests must be signed with ${ALGORITHM} (Signature Version 4).`)
}

/** `KEY/20261220/REGION/s3/aws4_request`. The region may be anything, also empty, as DuckDB leaves it. */
export function credentialOf(
  credential: string,
  code: 'AuthorizationHeaderMalformed' | 'AuthorizationQueryParametersError' | 'InvalidArgument'
): Pick<SignatureFields, 'accessKeyId' | 'scope'> {
  const [, accessKeyId, scope] = /^(.+)\/(\d{8}\/[^/]*\/s3\/aws4_request)$/.exec(credential) ?? []
  if (accessKeyId === undefined || scope === undefined)
    throw new S3Error(code, 'The credential must be KEY/DATE/REGION/s3/aws4_request.')
  return { accessKeyId, scope }
}

function dateOf(headers: IncomingHttpHeaders): string {
  const date = headerText(headers, 'x-amz-date')
  if (date !== undefined) return date
  const ms = Date.parse(headers.date ?? '')
  if (Number.isNaN(ms)) throw new S3Error('AccessDenied', 'A signed request needs the header x-amz-date.')
  return new Date(ms).toISOString().replace(/[-:]|\.\d{3}/g, '')
}

/** Cache of the last parsed timestamp, which the requests of one second share. */
let lastRead = { date: '', atMs: Number.NaN }

function signedAtMs(date: string): number {
  if (date !== lastRead.date) {
    const iso = date.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/, '$1-$2-$3T$4:$5:$6Z')
    lastRead = { date, atMs: Date.parse(iso) }
  }
  return lastRead.atMs
}

function checkTime(request: Signable, { date, scope, presigned }: SignatureFields, nowMs: number): void {
  const atMs = signedAtMs(date)
  if (Number.isNaN(atMs) || date.length !== 16)
    throw new S3Error('AccessDenied', 'The signing time must have the form 20261220T120000Z.')
  if (!scope.startsWith(date.slice(0, 8)))
    throw new S3Error('SignatureDoesNotMatch', 'The dates of credential and signature differ.')
  const times = () => ({ RequestTime: date, ServerTime: new Date(nowMs).toISOString() })
  if (!presigned) {
    if (Math.abs(nowMs - atMs) <= SKEW_MS) return
    const minutes = SKEW_MS / 60_000
    throw new S3Error(
      'RequestTimeTooSkewed',
      `The clocks of client and server differ by more than ${minutes} minutes.`,
      { ...times(), MaxAllowedSkewMilliseconds: String(SKEW_MS) }
    )
  }
  const expires = queryValue(request, 'X-Amz-Expires') ?? ''
  const seconds = /^\d+$/.test(expires) ? Number(expires) : 0
  if (seconds < 1 || seconds > EXPIRES_S_MAX)
    throw new S3Error('AccessDenied', `X-Amz-Expires must be from 1 to ${EXPIRES_S_MAX} seconds.`)
  if (atMs - nowMs > SKEW_MS) throw new S3Error('AccessDenied', 'The URL is not valid yet.', times())
  if (nowMs > atMs + seconds * 1_000) throw new S3Error('AccessDenied', 'The URL has expired.', times())
}

/** Refuses unsigned headers that could change what a signed request does. */
function checkHeaders(request: Signable, { signedHeaders }: SignatureFields): void {
  const { headers, query } = request
  // The query is signed, so a header that repeats one of its parameters changes nothing.
  const isInQuery = (name: string): boolean =>
    name !== 'host' && query.find(([one]) => one.toLowerCase() === name)?.[1] === headerText(headers, name)
  const unsigned = Object.keys(headers).filter((name) => {
    const mustBeSigned = name === 'host' || (name.startsWith('x-amz-') && name !== ALWAYS_SIGNED)
    return mustBeSigned && !signedHeaders.includes(name) && !isInQuery(name)
  })
  if (unsigned.length === 0) return
  throw new S3Error('AccessDenied', 'The request has unsigned headers that must be signed.', {
    HeadersNotSigned: unsigned.join(', ')
  })
}

/** Its value is always part of the canonical request. */
const ALWAYS_SIGNED = 'x-amz-content-sha256'

/** Cache of each access key's latest signing key. The scope changes once a day. */
const signingKeys = new WeakMap<Access, { scope: string; key: KeyObject }>()

export function signingKey(access: Access, scope: string): KeyObject {
  const known = signingKeys.get(access)
  if (known?.scope === scope) return known.key
  let bytes = Buffer.from(`AWS4${access.secret}`)
  for (const part of scope.split('/')) bytes = createHmac('sha256', bytes).update(part).digest()
  const key = createSecretKey(bytes)
  signingKeys.set(access, { scope, key })
  return key
}

/** In Latin-1, as Node decodes headers: one character per byte. */
function canonicalRequest(request: Signable, { signedHeaders, payload, presigned }: SignatureFields): string {
  const query = request.query
    .filter(([name]) => !(presigned && name === 'X-Amz-Signature'))
    .map(([name, value]) => `${encode(name)}=${encode(value)}`)
    .sort(byBytes)
  const headers = signedHeaders.map((name) => {
    const value = signedValue(request, name)
    return `${name}:${value.includes('  ') ? value.replace(/ +/g, ' ') : value}\n`
  })
  return [
    request.method,
    encode(request.path, '/'),
    query.join('&'),
    headers.join(''),
    signedHeaders.join(';'),
    payload
  ].join('\n')
}

/** A header's value as it is signed. Only spaces and tabs are trimmed: the byte A0 may end a UTF-8 letter. */
export function signedValue({ headers, lines }: Signable, name: string): string {
  const values = lines?.[name] ?? headers[name] ?? ''
  return typeof values === 'string' ? trimmed(values) : values.map(trimmed).join(',')
}

function trimmed(value: string): string {
  return value.trim() === value ? value : value.replace(/^[ \t]+|(?<![ \t])[ \t]+$/g, '')
}

/** Sorts by name, then by value. Sorting whole pairs would put `a1=` before `a=`. */
function byBytes(one: string, other: string): number {
  const [a, b] = [one.replace('=', '\0'), other.replace('=', '\0')]
  return a < b ? -1 : Number(a > b)
}
