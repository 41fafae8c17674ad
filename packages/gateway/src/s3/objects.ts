/** PutObject, GetObject, HeadObject and CopyObject. */

import { checkNotLost } from '@cairn/blocks'
import { CairnError, omitUndefined } from '@cairn/core'
import { type Change, INLINE_FILE_BYTES_MAX, type StoredFile, type StoredObject } from '@cairn/node'
import { conditionOf, matchesIfRange } from '../http/conditions.ts'
import { SMALL_BYTES, sendRange, sendSmall } from '../http/download.ts'
import { headerBytes, STORED_HEADERS } from '../http/stored-headers.ts'
import { ACL_HEADER, aclHeaders } from './acl-header.ts'
import { decode, queryValue, unescapeBucketName } from './address.ts'
import { authorize } from './authorization.ts'
import { type Body, openBody, openChecksums } from './body.ts'
import { type Algorithm, base64Of, checksumElement, checksumHeader, parseAlgorithm } from './checksums.ts'
import { changeOne, evaluateConditions } from './conditions.ts'
import { S3Error } from './errors.ts'
import { resolveKey } from './leading-slashes.ts'
import { expirationReporter } from './lifecycle-rules.ts'
import { checksumHeaders, headersOf, metadataOf, type ObjectMetadata } from './metadata.ts'
import { checkCopyTarget } from './no-delete-keys.ts'
import { lockHeaders, lockOf } from './object-lock.ts'
import { isReplaced, taggingOf } from './object-tags.ts'
import { partChecksumHeaders } from './part-checksums.ts'
import { checkFitsQuota } from './quota.ts'
import { parseRange, partOf } from './range.ts'
import {
  headerOf,
  payloadOf,
  putOptionsOf,
  type S3Request,
  sendEmpty,
  sendSlowXml,
  withStoredFile
} from './request.ts'
import { shareSnapshot } from './shared-snapshot.ts'
import {
  checkVersionId,
  lookUpVersion,
  newVersionId,
  noSuchObject,
  reportNewVersion,
  requestedObject
} from './versions.ts'
import { element } from './xml.ts'

export async function putObject(request: S3Request): Promise<void> {
  await storeObject(request, openBody(request.req, request.res, request.signed))
  sendEmpty(request, 200)
}

/** Stores the body under the request's key, and sets the response headers. POST forms use it too. */
export async function storeObject(request: S3Request, body: Body): Promise<void> {
  const { s3, res, known } = request
  const attributes = await attributesOf(request)
  // Without a known state, this also refuses a missing bucket before the body is read.
  const reportExpiration = known ? reporterMeanwhile(request) : await expirationReporter(request)
  if (body.length !== undefined) await checkFitsQuota(request, body.length)
  await withStoredFile(s3, storeBody(request, body), async (file) => {
    const headers = Object.assign({}, attributes.headers, bodyChecksumHeaders(body))
    const object = objectOf(file, { ...attributes, headers }, s3.now())
    await commitObject(request, { object, ...payloadOf(file) })
    const report = await reportExpiration
    report?.(object)
    for (const [name, value] of Object.entries(checksumHeaders(object))) res.setHeader(name, value)
    res.setHeader('etag', `"${object.etag}"`)
  })
}

/** Reads the lifecycle rules while the put goes on. If that fails, a successful put announces no expiry. */
function reporterMeanwhile(request: S3Request) {
  if (request.known?.hasLifecycle !== true) return undefined
  return expirationReporter(request).catch((error: unknown) => {
    if (!CairnError.is(error)) request.s3.onBug(error)
    return undefined
  })
}

/** What a write's headers say about the new object. */
export async function attributesOf(request: S3Request): Promise<ObjectMetadata> {
  return Object.assign(metadataOf(request.req.headers), taggingOf(request), await lockOf(request))
}

/** Puts the object under the request's key and conditions, and reports its version id. */
async function commitObject(
  request: S3Request,
  content: Pick<Change, 'object' | 'bytes' | 'upload'>
): Promise<void> {
  const { s3, bucket, key, req } = request
  const change = { key, newVersionId: newVersionId(request), ...content, ...conditionOf(req.headers) }
  reportNewVersion(request, change.newVersionId, await changeOne(s3.buckets, bucket, change))
}

/** Stores the body as a file. @throws S3Error BadDigest if it does not match the client's checksum */
export async function storeBody(request: S3Request, body: Body): Promise<StoredFile> {
  const { s3 } = request
  const inline = (body.length ?? 0) <= INLINE_FILE_BYTES_MAX
  const storing = s3.files.put(body.bytes, {
    inline,
    onChunk: body.add,
    carried: inline,
    beside: body.add, // for a program's own `Files` with the names of 0.3.0
    ...(await putOptionsOf(request))
  })
  const file = await storing.catch((error) => {
    body.abort()
    throw error
  })
  try {
    await body.check(Buffer.from(file.md5).toString('hex'))
  } catch (error) {
    s3.release(file)
    throw error
  }
  return file
}

/** The body's checksum, as headers to store. */
export function bodyChecksumHeaders(body: Body): Record<string, string> {
  const checksum = body.checksum()
  return checksum === undefined ? {} : { [checksumHeader(checksum.algorithm as Algorithm)]: checksum.value }
}

export function objectOf(
  file: StoredFile,
  attributes: ObjectMetadata,
  nowMs: number
): Omit<StoredObject, 'key'> {
  const { cid, size, md5 } = file
  return { cid, size, etag: Buffer.from(md5).toString('hex'), modifiedMs: nowMs, ...attributes }
}

/** The response headers that a `response-` query parameter overrides. */
export const OVERRIDES = [...STORED_HEADERS, 'content-type']

/** Answers GET and HEAD. */
export async function getObject(request: S3Request): Promise<void> {
  const { s3, req, res } = request
  const object = await requestedObject(request)
  // Tools send HEAD first, and its response could not say what is wrong.
  if (req.method !== 'HEAD') checkNotLost(object)
  if (queryValue(request, 'versionId') === undefined) (await expirationReporter(request))(object)
  const verdict = evaluateConditions(request, object)
  if (verdict === 'failed')
    throw new S3Error('PreconditionFailed', 'A precondition of the request does not hold.')
  if (verdict === 'unchanged') {
    res.writeHead(304, headersOf(object, false))
    res.end()
    return
  }
  const { range, status, parts, number } = requestedBytes(request, object)
  const isFullObject = range === undefined || range.end - range.start + 1 === object.size
  const checksum = headerOf(request, 'x-amz-checksum-mode')?.toUpperCase() === 'ENABLED'
  const headers = Object.assign(headersOf(object, checksum && isFullObject), lockHeaders(object))
  if (checksum && number !== undefined) Object.assign(headers, partChecksumHeaders(object, number))
  for (const name of request.query.length === 0 ? [] : OVERRIDES) {
    const value = queryValue(request, `response-${name}`)
    if (value) headers[name] = headerBytes(value)
  }
  if (status === 206 && range !== undefined)
    headers['content-range'] = `bytes ${range.start}-${range.end}/${object.size}`
  if (parts !== undefined) headers['x-amz-mp-parts-count'] = String(parts)
  const length = range === undefined ? object.size : range.end - range.start + 1
  headers['content-length'] = String(length)
  if (req.method === 'HEAD' || length === 0) {
    res.writeHead(status, headers)
    res.end()
    return
  }
  const { signal } = request
  const { cid, size } = object
  const download = { status, headers, range: range ?? { start: 0, end: size - 1 } }
  const block = size < SMALL_BYTES ? s3.files.getLeaf?.(cid, signal) : undefined
  if (block !== undefined) return sendSmall(res, await block, download)
  const release = s3.files.hold?.(cid)
  await sendRange(res, {
    signal,
    size,
    ...download,
    read: (part, readAhead) => s3.files.get(cid, { reuse: true, signal, range: part, readAhead })
  }).finally(release)
}

interface RequestedBytes {
  range: ReturnType<typeof parseRange>
  status: number
  parts?: number | undefined
  /** The requested part number. */
  number?: number
}

function requestedBytes(request: S3Request, object: StoredObject): RequestedBytes {
  const text = queryValue(request, 'partNumber')
  if (text === undefined) {
    const isSame = matchesIfRange(headerOf(request, 'if-range'), object)
    const range = isSame ? parseRange(headerOf(request, 'range'), object.size) : undefined
    return { range, status: range === undefined ? 200 : 206 }
  }
  const number = partNumber(text)
  const { range, count } = partOf(object, number)
  return { range, status: 206, parts: count, number }
}

/** @throws S3Error InvalidArgument */
export function partNumber(text: string | undefined): number {
  const number = /^\d{1,5}$/.test(text ?? '') ? Number(text) : 0
  if (number >= 1 && number <= 10_000) return number
  throw new S3Error('InvalidArgument', 'The part number must be an integer from 1 to 10000.', {
    ArgumentName: 'partNumber',
    ArgumentValue: text ?? ''
  })
}

/**
 * How a copy reads its source. Block buffers must return to their pool: V8 does not count their memory, and
 * would leave them uncollected. Several copies run at once, so each reads only a little ahead.
 */
export const COPY_READ = { reuse: true, readAhead: 2 } as const

export async function copyObject(request: S3Request): Promise<void> {
  const { s3, bucket, key, req, signal } = request
  checkCopyTarget(request.signed, { headers: aclHeaders(req.headers) })
  const source = await copySource(request)
  const [replace, replaceTags] = [isReplaced(request, 'metadata'), isReplaced(request, 'tagging')]
  const lock = await lockOf(request)
  const isChanged = replace || replaceTags || 'x-amz-checksum-algorithm' in req.headers
  // Copying an earlier version over its key restores it.
  if (!isChanged && source.versionId === undefined && source.bucket === bucket && source.object.key === key)
    throw new S3Error(
      'InvalidRequest',
      'Copying an object to itself requires x-amz-metadata-directive: REPLACE.'
    )
  const { cid, size, etag, type, headers = {}, metadata = {}, tags } = source.object
  const added = { ...(replaceTags ? taggingOf(request) : omitUndefined({ tags })), ...lock }
  const own = replace ? metadataOf(req.headers) : { ...omitUndefined({ type }), headers, metadata }
  const requested = headerOf(request, 'x-amz-checksum-algorithm')
  const algorithm = requested === undefined ? undefined : parseAlgorithm(requested)
  const reportExpiration = await expirationReporter(request)
  await sendSlowXml(request, 'CopyObjectResult', async () => {
    const checksums = await checksumOfCopy(request, source.object, algorithm)
    const isStale = (name: string): boolean =>
      name === ACL_HEADER || (algorithm !== undefined && /^x-amz-(checksum-|mp-sums)/.test(name))
    const others = Object.entries(own.headers ?? {}).filter(([name]) => !isStale(name))
    const attributes = {
      ...own,
      ...added,
      headers: { ...Object.fromEntries(others), ...checksums, ...aclHeaders(req.headers) }
    }
    const modifiedMs = s3.now()
    await withStoredFile(s3, s3.files.join([{ cid, size }], { signal }), async (file) => {
      const object = { ...attributes, cid: file.cid, size, etag, modifiedMs }
      await commitObject(request, { object })
      reportExpiration(object)
    })
    return [
      element('ETag', `"${etag}"`),
      element('LastModified', new Date(modifiedMs).toISOString()),
      ...Object.entries(checksums).map(([name, value]) => element(checksumElement(name), value))
    ]
  })
}

/** The source's checksum headers, or those of the requested algorithm, for which the source is read. */
async function checksumOfCopy(
  { s3, signal }: S3Request,
  source: StoredObject,
  algorithm: Algorithm | undefined
): Promise<Record<string, string>> {
  const stored = checksumHeaders(source)
  if (algorithm === undefined) return stored
  const name = checksumHeader(algorithm)
  if (name in stored && stored['x-amz-checksum-type'] === 'FULL_OBJECT') return stored
  const sums = openChecksums([algorithm])
  try {
    for await (const bytes of s3.files.get(source.cid, { ...COPY_READ, signal })) await sums.add(bytes)
  } catch (error) {
    sums.giveUp()
    throw error
  }
  return checksumHeaders({ headers: { [name]: base64Of((await sums.end()).of(algorithm)) } })
}

interface CopySource {
  bucket: string
  /** As the request names it. */
  versionId: string | undefined
  object: StoredObject
}

/** @throws S3Error if the source is missing, is not accessible, or fails a precondition */
export async function copySource(request: S3Request): Promise<CopySource> {
  const text = headerOf(request, 'x-amz-copy-source') ?? ''
  const [path = '', version] = text.split('?versionId=')
  const [, escapedBucket, written] = /^\/?([^/]+)\/(.+)$/s.exec(decode(path)) ?? []
  if (escapedBucket === undefined || written === undefined)
    throw new S3Error('InvalidArgument', 'x-amz-copy-source must be /BUCKET/KEY, URL-encoded.')
  const versionId = checkVersionId(version)
  const bucket = unescapeBucketName(escapedBucket)
  const { snapshot } =
    bucket === request.bucket
      ? request
      : shareSnapshot(request.s3.buckets, bucket, { isRead: false, isHeadBucket: false })
  const key = await resolveKey({ ...request, bucket, snapshot }, written)
  await authorize(request, 'read', { bucket, key })
  const object = await lookUpVersion(await snapshot(), key, versionId)
  if (object === undefined || (object.deleteMarker && versionId === undefined))
    throw noSuchObject(key, versionId)
  if (object.deleteMarker)
    throw new S3Error('InvalidRequest', 'The source of a copy cannot be a delete marker.')
  checkNotLost(object)
  if (object.version !== undefined) request.res.setHeader('x-amz-copy-source-version-id', object.version.id)
  if (evaluateConditions(request, object, 'x-amz-copy-source-') === 'send')
    return { bucket, versionId, object }
  throw new S3Error('PreconditionFailed', 'A precondition on the copy source does not hold.')
}
