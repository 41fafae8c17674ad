/** Paginated listings: ListObjectsV2 and ListObjects. */

import type { Page, StoredObject } from '@cairn/node'
import { encode, escapeBucketName, queryValue } from './address.ts'
import { OWNER } from './authorization.ts'
import { ALGORITHMS, checksumHeader } from './checksums.ts'
import { S3Error } from './errors.ts'
import { numberOf, type S3Request, sendXml } from './request.ts'
import { element, maybe, type Xml } from './xml.ts'

/** The most entries of one page. S3's own limit. */
export const PAGE_MAX = 1_000

export function owner(name = 'Owner'): Xml {
  return element(name, element('ID', OWNER), element('DisplayName', OWNER))
}

/** The key encoding that the request selects. @throws S3Error InvalidArgument */
export function keyWriter(request: S3Request): {
  write: (key: string) => string
  encodingElement: Xml | undefined
} {
  const type = queryValue(request, 'encoding-type')
  if (type === undefined || type === '') return { write: (key) => key, encodingElement: undefined }
  if (type !== 'url') throw new S3Error('InvalidArgument', 'encoding-type must be url.')
  return { write: (key) => encode(key, '/'), encodingElement: element('EncodingType', type) }
}

interface Listed {
  page: Page
  limit: number
  /** Where the next page begins. Undefined if there is none. */
  next: string | undefined
  /** The request parameters that the response echoes. */
  echoed: (Xml | undefined)[]
  write: (key: string) => string
}

/** `writePrefix` encodes the echoed prefix. */
async function listed(
  request: S3Request,
  after: string | undefined,
  writePrefix = keyWriter(request).write
): Promise<Listed> {
  const { s3, bucket, signal } = request
  const { write, encodingElement } = keyWriter(request)
  const prefix = queryValue(request, 'prefix')
  const delimiter = queryValue(request, 'delimiter')
  const limit = numberOf(request, 'max-keys', PAGE_MAX, PAGE_MAX)
  const found = await s3.buckets.page(bucket, {
    limit: Math.max(limit, 1), // at least one, so that a missing bucket is detected
    signal,
    ...(prefix ? { prefix } : {}),
    ...(delimiter ? { delimiter } : {}),
    ...(after ? { after } : {})
  })
  const page = limit === 0 ? { entries: [], more: false } : found
  const last = page.entries.at(-1)
  return {
    page,
    limit,
    next: page.more && last !== undefined ? markerOf(last) : undefined,
    write,
    echoed: [
      element('Name', escapeBucketName(bucket)),
      element('Prefix', writePrefix(prefix ?? '')),
      delimiter ? element('Delimiter', write(delimiter)) : undefined,
      element('MaxKeys', limit),
      encodingElement,
      element('IsTruncated', page.more)
    ]
  }
}

function markerOf(entry: Page['entries'][number]): string {
  return 'key' in entry ? entry.key : entry.prefix
}

export async function listObjectsV2(request: S3Request): Promise<void> {
  const token = queryValue(request, 'continuation-token')
  const startAfter = queryValue(request, 'start-after')
  const list = await listed(request, token ? readToken(token) : startAfter)
  const { page, next, echoed, write } = list
  const withOwner = queryValue(request, 'fetch-owner') === 'true'
  sendXml(request, 'ListBucketResult', [
    ...echoed,
    element('KeyCount', page.entries.length),
    maybe('ContinuationToken', token),
    maybe('NextContinuationToken', next && writeToken(next)),
    startAfter === undefined ? undefined : element('StartAfter', write(startAfter)),
    ...entriesOf(list, withOwner ? owner() : undefined)
  ])
}

export async function listObjects(request: S3Request): Promise<void> {
  const marker = queryValue(request, 'marker')
  // botocore decodes every key of this response except the prefix.
  const list = await listed(request, marker, (prefix) => prefix)
  const { next, echoed, write } = list
  sendXml(request, 'ListBucketResult', [
    ...echoed,
    element('Marker', write(marker ?? '')),
    next === undefined ? undefined : element('NextMarker', write(next)),
    ...entriesOf(list, owner())
  ])
}

function entriesOf({ page, write }: Listed, encodingElement: Xml | undefined): Xml[] {
  return page.entries.map((entry) => {
    if (!('key' in entry)) return element('CommonPrefixes', element('Prefix', write(entry.prefix)))
    return element('Contents', element('Key', write(entry.key)), ...objectElements(entry), encodingElement)
  })
}

export function objectElements({ etag, modifiedMs, size, headers }: StoredObject): Xml[] {
  const algorithm = ALGORITHMS.find((each) => headers?.[checksumHeader(each)] !== undefined)
  return [
    element('LastModified', new Date(modifiedMs).toISOString()),
    element('ETag', `"${etag}"`),
    ...(algorithm === undefined ? [] : [element('ChecksumAlgorithm', algorithm.toUpperCase())]),
    element('Size', size),
    element('StorageClass', 'STANDARD')
  ]
}

/** The continuation token: the last key, in characters that never need escaping. */
function writeToken(key: string): string {
  return Buffer.from(key).toString('base64url')
}

/** @throws S3Error InvalidArgument */
function readToken(token: string): string {
  const key = Buffer.from(token, 'base64url').toString()
  if (writeToken(key) === token && key !== '') return key
  throw new S3Error('InvalidArgument', 'The continuation token is not valid.')
}
