/**
 * AWS Signature Version 2 in presigned URLs, the default of `aws s3 presign` and boto3. It is not accepted in
 * headers.
 */
import { createHmac } from 'node:crypto'
import { encode, queryValue } from './address.ts'
import { S3Error } from './errors.ts'
import {
  accessOf,
  constantTimeEqual,
  EXPIRES_S_MAX,
  type Keys,
  type Signable,
  type Signed,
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
  ...['torrent', 'uploadId', 'uploads', 'versionId', 'versioning', 'versions', 'website']
])

export function isOldUrl(request: Signable): boolean {
  return request.headers.authorization === undefined && queryValue(request, 'AWSAccessKeyId') !== undefined
}

/** @throws S3Error if the URL is malformed, expired or wrongly signed */
export async function verifyV2(request: Signable, keys: Keys, nowMs: number): Promise<Signed> {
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
  const accessKeyId = field('AWSAccessKeyId')
  const access = await accessOf(keys, accessKeyId)
  const signed = stringToSign(request, expires)
  const signature = createHmac('sha1', access.secret).update(signed).digest('base64')
  if (!constantTimeEqual(signature, field('Signature')))
    throw new S3Error('SignatureDoesNotMatch', 'The signature does not match the request.', {
      AWSAccessKeyId: accessKeyId,
      StringToSign: signed
    })
  return { accessKeyId, access, payload: UNSIGNED, chain: { next: noSignedChunks } }
}

export function noSignedChunks(): never {
  throw new S3Error('InvalidRequest', 'Signed chunks need Signature Version 4.')
}

/** Clients move signed headers into the query. The first value of a name counts. */
function stringToSign(request: Signable, expires: string): string {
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
    expires,
    ...amz.map(([name, value]) => `${name}:${value}`),
    (request.hostBucket === undefined ? '' : `/${request.hostBucket}`) +
      encode(request.path, '/') +
      (query.length === 0 ? '' : `?${query.join('&')}`)
  ].join('\n')
}
