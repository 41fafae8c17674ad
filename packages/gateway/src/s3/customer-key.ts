/** The key that a client sends with a request (SSE-C). It stays in this process, and only for the request. */
import { hash } from 'node:crypto'
import { SECRET_BYTES } from '@cairn/blocks'
import { isConfidential } from '../http/proxies.ts'
import { S3Error } from './errors.ts'
import { headerOf, type S3Request } from './request.ts'

/** The prefixes of the three headers: for the request's own object, and for the source of a copy. */
export const CUSTOMER_HEADERS = 'x-amz-server-side-encryption-customer-'
export const SOURCE_CUSTOMER_HEADERS = 'x-amz-copy-source-server-side-encryption-customer-'
export const CIPHER = 'AES256'

/** Undefined if the request has none of the headers. @throws S3Error InvalidArgument, InvalidRequest */
export function customerKeyOf(request: S3Request, prefix = CUSTOMER_HEADERS): Uint8Array | undefined {
  const algorithm = headerOf(request, `${prefix}algorithm`)
  const text = headerOf(request, `${prefix}key`)
  const md5 = headerOf(request, `${prefix}key-md5`)
  if ((algorithm ?? text ?? md5) === undefined) return undefined
  if (!isConfidential(request.req, request.s3.proxies)) {
    throw new S3Error(
      'InvalidRequest',
      'A request with an encryption key needs HTTPS. Start the node with --tls. If a proxy on another ' +
        'machine ends TLS, name it with --trusted-proxy, and let it send X-Forwarded-Proto.'
    )
  }
  const invalid = (name: string, rule: string) =>
    new S3Error('InvalidArgument', `${prefix}${name} must be ${rule}.`, { ArgumentName: prefix + name })
  if (algorithm !== CIPHER) throw invalid('algorithm', CIPHER)
  const key = Buffer.from(text ?? '', 'base64')
  if (key.length !== SECRET_BYTES) throw invalid('key', `${SECRET_BYTES} bytes in base64`)
  if (md5 !== hash('md5', key, 'base64')) throw invalid('key-md5', 'the MD5 of the key in base64')
  return key
}

/** The headers that send a key. A response has the same, without the key itself. */
export function customerKeyHeaders(key: Uint8Array): { request: Headers; response: Headers } {
  const response = {
    [`${CUSTOMER_HEADERS}algorithm`]: CIPHER,
    [`${CUSTOMER_HEADERS}key-md5`]: hash('md5', key, 'base64')
  }
  return {
    response,
    request: { ...response, [`${CUSTOMER_HEADERS}key`]: Buffer.from(key).toString('base64') }
  }
}

type Headers = Record<string, string>
