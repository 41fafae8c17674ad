/**
 * Request routing by the operation tables. A write with a query parameter or an `x-amz-` header that the
 * tables do not list is refused, so a future operation is never taken for PutObject or a delete.
 */
import { type Address, queryValue } from './address.ts'
import { S3Error } from './errors.ts'
import { refuseUnknown } from './metadata.ts'
import { S3_OPERATIONS, type S3Operation } from './operations.ts'
import { S3_REFUSED_OPERATIONS } from './refused-operations.ts'
import type { Signable } from './signature-v4.ts'

const ROWS = [...S3_OPERATIONS, ...S3_REFUSED_OPERATIONS]
const BY_ROUTE = Map.groupBy(ROWS, ({ route }) => route)
const SUBRESOURCES = new Set(ROWS.flatMap(({ route }) => route.split('?').slice(1)))

/** Parameters of any request: signatures, headers moved into a presigned URL, and `x-` names for logs. */
const COMMON_QUERY = /^(x-.*|AWSAccessKeyId|Signature|Expires|cache-control|content-.*)$/i
/** Headers of signing, transport and encryption, and those of features that are always off. */
const COMMON_HEADERS = [
  'api-version',
  'content-sha256',
  'date',
  'decoded-content-length',
  'expected-bucket-owner',
  'object-annotation-directive',
  'request-payer',
  'sdk-checksum-algorithm',
  'security-token',
  'server-side-encryption',
  'server-side-encryption-aws-kms-key-id', // refused after authorization, like aws:kms itself
  'server-side-encryption-customer-(algorithm|key|key-md5)',
  'te',
  'trailer',
  'transition-default-minimum-object-size',
  'user-agent'
]
/** Clients repeat one operation's headers on others, so a header of any operation is accepted. */
const HEADERS = [...COMMON_HEADERS, ...S3_OPERATIONS.flatMap(({ headers = [] }) => headers)]
const KNOWN_HEADER = new RegExp(`^x-amz-(${HEADERS.join('|').replaceAll('*', '.*')})$`)

export const isWrite = (method: string): boolean => method !== 'GET' && method !== 'HEAD'

/** @throws S3Error NotImplemented, InvalidRequest, MethodNotAllowed */
export function operationOf(request: Signable): S3Operation {
  const route = routeOf(request)
  const row = rowOf(request, route)
  if (row === undefined) {
    if (/^(GET|PUT|POST|DELETE|HEAD) /.test(route))
      throw new S3Error('NotImplemented', `No S3 operation matches ${route}.`)
    throw new S3Error('MethodNotAllowed', `S3 has no ${request.method} method.`)
  }
  if ('alternative' in row)
    throw new S3Error('NotImplemented', `Cairn does not support ${row.name}. ${row.alternative}`)
  checkQuery(request, row)
  if (isWrite(request.method)) checkHeaders(request)
  return row
}

/**
 * Refuses MinIO's event stream before authentication. Its clients sign the repeated `events` parameter
 * unsorted, so the error would otherwise blame their secret. @throws S3Error NotImplemented
 */
export function refuseWatch(request: Signable): void {
  if (request.method !== 'GET' || request.key !== '' || queryValue(request, 'events') === undefined) return
  throw new S3Error(
    'NotImplemented',
    'Cairn does not support bucket notifications, which mc watch and mc mirror --watch need. ' +
      'Run mc mirror at intervals instead.'
  )
}

/**
 * Refuses MinIO's admin API. Only its own library is refused, because the paths are also valid keys of a
 * bucket named minio. @throws S3Error NotImplemented
 */
export function refuseAdmin({ bucket, key, headers }: Signable): void {
  if (bucket !== 'minio' || !key.startsWith('admin/') || !headers['user-agent']?.includes('madmin-go')) return
  throw new S3Error(
    'NotImplemented',
    'Cairn does not support mc admin. For a user, run `cairn s3 keys import USER --policy FILE`. ' +
      'For the state of the nodes, run `cairn status`.'
  )
}

/** The subresources that have a value. All others are a name alone. */
const VALUES: Readonly<Record<string, RegExp>> = { 'list-type': /^2$/, uploadId: /./ }

/** Whether the whole query is that of a supported operation, unlike `?location=berlin` in a link. */
export function hasS3Query(request: Signable): boolean {
  const row = rowOf(request, routeOf(request))
  if (row === undefined || 'alternative' in row) return false
  const isOwn = ([name, value]: Address['query'][number]): boolean => {
    if (row.route.endsWith(`?${name}`)) return (VALUES[name] ?? /^$/).test(value)
    return name === 'x-id'
      ? S3_OPERATIONS.some((one) => one.name === value)
      : row.query?.includes(name) === true
  }
  return request.query.some(isOwn) && request.query.every((one) => isOwn(one) || COMMON_QUERY.test(one[0]))
}

/** The name of the operation that a request means, even if it will be refused. */
export function operationNameOf(request: Signable): string {
  return rowOf(request, routeOf(request))?.name ?? (request.method === 'OPTIONS' ? 'Preflight' : 'Unknown')
}

function rowOf(request: Signable, route: string): (typeof ROWS)[number] | undefined {
  const rows = BY_ROUTE.get(route) ?? []
  const id = queryValue(request, 'x-id')
  const refused = id === undefined ? id : rows.find((row) => row.name === id && 'alternative' in row)
  return refused ?? rows.find((each) => !('selector' in each) || `${each.selector}` in request.headers)
}

function routeOf({ method, bucket, key, query }: Signable): string {
  const path = bucket === '' ? '/' : key === '' ? '/bucket' : '/bucket/key'
  const subresource = query.find(([name]) => SUBRESOURCES.has(name))?.[0]
  return `${method} ${path}${subresource === undefined ? '' : `?${subresource}`}`
}

/** Reads ignore unknown parameters, such as cache busters, unless one has the form of a subresource. */
function checkQuery({ method, headers, query }: Signable, operation: S3Operation): void {
  const isRefused = ([name, value]: Address['query'][number]): boolean => {
    if (operation.route.endsWith(`?${name}`) || operation.query?.includes(name)) return false
    if (COMMON_QUERY.test(name) || (name === 'versionId' && value === 'null')) return false
    if (isWrite(method)) return true
    // An object listing without a bucket: the client put the bucket into a host name that is not configured.
    if (operation.route === 'GET /') return /^(delimiter|encoding-type|marker|max-keys)$/.test(name)
    return (
      value === '' &&
      headers.authorization !== undefined &&
      /^[a-z][a-z-]*$/i.test(name) &&
      !LISTING.test(name)
    )
  }
  const [name] = query.find(isRefused) ?? []
  if (name !== undefined)
    throw new S3Error('NotImplemented', `${operation.name} does not accept the query parameter "${name}".`)
}

/** Parameters that clients send empty with any kind of listing. */
const LISTING = /^(prefix|delimiter|marker|encoding-type|start-after|continuation-token)$/

function checkHeaders({ headers }: Signable): void {
  refuseUnknown(headers)
  const name = Object.keys(headers).find((each) => each.startsWith('x-amz-') && !KNOWN_HEADER.test(each))
  if (name !== undefined)
    throw new S3Error('NotImplemented', `Cairn does not support the header ${name}.`, { Header: name })
}
