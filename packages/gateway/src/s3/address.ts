/** Parsing of a request URL into bucket, key and query, and the URI encoding that S3 signatures use. */
import { fromRefName, toRefName } from '@cairn/core'
import { S3Error } from './errors.ts'

/** The longest key, bytes of UTF-8. S3's own limit. */
export const KEY_BYTES_MAX = 1_024

export interface Address {
  /** The decoded path, with its leading slash. */
  path: string
  /** Empty in a request to the service. */
  bucket: string
  /** Empty in a request to a bucket. */
  key: string
  /** Present if the Host header names the bucket. */
  hostBucket?: string | undefined
  query: readonly (readonly [name: string, value: string])[]
}

/**
 * @param hostBucket the bucket of a virtual-hosted request, whose whole path is the key
 * @throws S3Error InvalidURI, KeyTooLongError
 */
export function parseAddress(url: string, hostBucket?: string): Address {
  const queryAt = url.indexOf('?')
  const rawPath = queryAt < 0 ? url : url.slice(0, queryAt)
  if (!rawPath.startsWith('/')) throw new S3Error('InvalidURI', 'The URL path must begin with a slash.')
  const slash = hostBucket === undefined ? rawPath.indexOf('/', 1) : 0
  const bucket =
    hostBucket ?? unescapeBucketName(decode(slash < 0 ? rawPath.slice(1) : rawPath.slice(1, slash)))
  const key = slash < 0 ? '' : decode(rawPath.slice(slash + 1))
  if (Buffer.byteLength(key) > KEY_BYTES_MAX)
    throw new S3Error('KeyTooLongError', `The key is longer than ${KEY_BYTES_MAX} bytes.`)
  const address: Address = {
    path: decode(rawPath),
    bucket,
    key,
    query: queryAt < 0 ? [] : parseQuery(url.slice(queryAt + 1))
  }
  if (hostBucket !== undefined) address.hostBucket = hostBucket
  return address
}

function parseQuery(text: string): Address['query'] {
  return text.split('&').flatMap((part): [string, string][] => {
    if (part === '') return []
    const at = part.indexOf('=')
    const [name, value] = at < 0 ? [part, ''] : [part.slice(0, at), part.slice(at + 1)]
    return [[decode(name.replaceAll('+', ' ')), decode(value.replaceAll('+', ' '))]]
  })
}

/** Names may contain slashes and S3 bucket names may not, so clients see `%2F`. */
export const escapeBucketName = (name: string): string => name.replaceAll('/', '%2F')
export const unescapeBucketName = (escaped: string): string =>
  escaped.includes('%') ? escaped.replaceAll('%2F', '/') : escaped

/** Several spellings open the same bucket, and a policy must see one. @throws CairnError BAD_NAME */
export const canonicalName = (bucket: string): string => fromRefName(toRefName(bucket))
export const canonicalBucket = (bucket: string): string => escapeBucketName(canonicalName(bucket))

/** The first value of a query parameter. */
export function queryValue({ query }: Pick<Address, 'query'>, name: string): string | undefined {
  return query.find(([each]) => each === name)?.[1]
}

/** @throws S3Error InvalidURI */
export function decode(text: string): string {
  if (!/[%\0]/.test(text)) return text
  let decoded: string
  try {
    decoded = decodeURIComponent(text)
  } catch {
    throw new S3Error('InvalidURI', 'The URL has a percent-escape that is not valid UTF-8.')
  }
  // Keys of unfinished uploads begin with U+0000, and XML cannot represent it.
  if (decoded.includes('\0')) throw new S3Error('InvalidURI', 'A key cannot contain U+0000.')
  return decoded
}

/** S3's URI encoding: escapes everything except letters, digits, `-._~` and, optionally, slashes. */
export function encode(text: string, slash: '/' | '%2F' = '%2F'): string {
  if ((slash === '/' ? /^[\w.~/-]*$/ : /^[\w.~-]*$/).test(text)) return text
  const encoded = encodeURIComponent(text.toWellFormed()).replace(/[!'()*]/g, (one) => {
    return `%${one.charCodeAt(0).toString(16).toUpperCase()}`
  })
  return slash === '/' ? encoded.replaceAll('%2F', '/') : encoded
}
