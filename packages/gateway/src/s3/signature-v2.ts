/** AWS Signature Version 2, in a presigned URL (the default of `aws s3 presign` and boto3) or a header. */

import { createHmac } from 'node:crypto'
import { headerText } from '../http/header-text.ts'
import { encode, queryValue } from './address.ts'
import { S3Error } from './errors.ts'
import {
  accessOf,
  constantTimeEqual,
  EXPIRES_S_MAX,
  type Keys,
  type Signable,
  type Signed,
  SKEW_MS,
  signedValue,
  UNSIGNED
} from './signature-v4.ts'

/** The signed query parameters. Those that stand for headers are signed as headers. */
const SIGNED = new Set([
  ...['acl', 'cors', 'delete', 'lifecycle', 'location', 'logging', 'notification', 'partNumber', 'policy'],
  ...[
    'requestPayment',
    'response-cache-control',
    'response-content-disposition',
    'response-content-encoding'
  ],
  ...['response-content-language', 'response-content-type', 'response-expires', 'restore', 'tagging'],
  ...['torrent', 'uploadId', 'uploads', 'versionId', 'versioning', 'versions', 'website'],
  ...['accelerate', 'object-lock', 'replication']
])

export function isVersion2(request: Signable): boolean {
  const { authorization } = request.headers
  return authorization?.startsWith('AWS ') ?? queryValue(request, 'AWSAccessKeyId') !== undefined
}

/**
 * Version 2 signs only some parameters, so a signed request could be turned into an operation that another
 * one selects. @throws S3Error InvalidRequest
 */
export function checkSignedRoute(request: Signable, { name, route }: { name: string; route: string }): void {
  const subresource = route.split('?')[1]
  if (subresource === undefined || subresource === 'list-type' || SIGNED.has(subresource)) return
  if (isVersion2(request)) throw new S3Error('InvalidRequest', `${name} needs Signature Version 4.`)
}

interface SignatureFields {
  accessKeyId: string
  signature: string
  /** The accepted values of the line that holds the time. */
  times: readonly string[]
}

/** @throws S3Error if the signature is malformed, expired or wrong */
export async function verifyV2(request: Signable, keys: Keys, nowMs: number): Promise<Signed> {
  const inHeader = request.headers.authorization !== undefined
  const { accessKeyId, signature, times } = (inHeader ? parseHeader : parseQuery)(request, nowMs)
  const access = await accessOf(keys, accessKeyId)
  const texts = times.flatMap((time) => pathsOf(request).map((path) => stringToSign(request, time, path)))
  const isSigned = (text: string): boolean =>
    (['utf8', 'latin1'] as const).some((encoding) => {
      const expected = createHmac('sha1', access.secret).update(text, encoding).digest('base64')
      return constantTimeEqual(expected, signature)
    })
  if (!texts.some(isSigned))
    throw new S3Error('SignatureDoesNotMatch', 'The signature does not match the request.', {
      AWSAccessKeyId: accessKeyId,
      StringToSign: texts[0] ?? ''
    })
  const payload = (inHeader && headerText(request.headers, 'x-amz-content-sha256')) || UNSIGNED
  return { accessKeyId, access, payload, chain: { next: noSignedChunks } }
}

function parseHeader({ headers }: Signable, nowMs: number): SignatureFields {
  const [, accessKeyId, signature] = /^AWS (\S+):([^\s:]+)$/.exec(headers.authorization ?? '') ?? []
  if (accessKeyId === undefined || signature === undefined)
    throw new S3Error('InvalidArgument', 'The Authorization header must be "AWS KEY:SIGNATURE".')
  const { date = '' } = headers
  const ownDate = headerText(headers, 'x-amz-date')
  const time = ownDate ?? date
  const atMs = Date.parse(time)
  if (!(atMs >= 0))
    throw new S3Error('AccessDenied', 'A signed request needs a valid Date or x-amz-date header.')
  if (Math.abs(nowMs - atMs) > SKEW_MS)
    throw new S3Error(
      'RequestTimeTooSkewed',
      `The clocks of client and server differ by more than ${SKEW_MS / 60_000} minutes.`,
      { RequestTime: time, ServerTime: new Date(nowMs).toISOString() }
    )
  // With x-amz-date the line is empty, but botocore signs Date all the same.
  return { accessKeyId, signature, times: ownDate === undefined ? [date] : ['', date] }
}

function parseQuery(request: Signable, nowMs: number): SignatureFields {
  const field = (name: string): string => {
    const value = queryValue(request, name)
    if (value) return value
    throw new S3Error('AccessDenied', `The presigned URL lacks the parameter ${name}.`)
  }
  const expires = field('Expires')
  const leftS = /^\d{1,12}$/.test(expires) ? Number(expires) - nowMs / 1_000 : Number.NaN
  if (!(leftS <= EXPIRES_S_MAX))
    throw new S3Error('AccessDenied', `A presigned URL must expire within ${EXPIRES_S_MAX} seconds.`)
  if (leftS < 0) throw new S3Error('AccessDenied', 'The URL has expired.', { Expires: expires })
  return { accessKeyId: field('AWSAccessKeyId'), signature: field('Signature'), times: [expires] }
}

/** Spellings of the path: clients sign it as they sent it, and some add a slash to a bucket. */
function pathsOf({ hostBucket, bucket, key, path, url }: Signable): string[] {
  const sent = [encode(path, '/'), ...(url?.split('?', 1) ?? [])]
  if (hostBucket !== undefined) return [...new Set(sent)].map((each) => `/${hostBucket}${each}`)
  const isBare = bucket !== '' && key === '' && !path.endsWith('/')
  return [...new Set(isBare ? [...sent, `${sent.at(-1)}/`] : sent)]
}

export function noSignedChunks(): never {
  throw new S3Error('InvalidRequest', 'Signed chunks need Signature Version 4.')
}

/** Clients move signed headers into the query. The first value of a name counts. */
function stringToSign(request: Signable, time: string, path: string): string {
  const all = new Map<string, string>()
  for (const [name, value] of [...request.query].reverse()) all.set(name.toLowerCase(), value)
  for (const name of Object.keys(request.headers)) all.set(name, signedValue(request, name))
  const amz = [...all].filter(([name]) => name.startsWith('x-amz-')).sort(([a], [b]) => (a < b ? -1 : 1))
  const query = request.query
    .filter(([name]) => SIGNED.has(name))
    .map(([name, value]) => (value === '' ? name : `${name}=${value}`))
    .sort()
  return [
    request.method,
    all.get('content-md5') ?? '',
    all.get('content-type') ?? '',
    time,
    ...amz.map(([name, value]) => `${name}:${value}`),
    path + (query.length === 0 ? '' : `?${query.join('&')}`)
  ].join('\n')
}
