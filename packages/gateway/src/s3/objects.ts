/** PutObject, GetObject and HeadObject. */

import { checkNotLost } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { type Change, INLINE_FILE_BYTES_MAX, type StoredFile, type StoredObject } from '@cairn/node'
import { conditionOf, matchesIfRange } from '../http/conditions.ts'
import { SMALL_BYTES, sendRange, sendSmall } from '../http/download.ts'
import { headerBytes, STORED_HEADERS } from '../http/stored-headers.ts'
import { queryValue } from './address.ts'
import { type Body, openBody } from './body.ts'
import { type Algorithm, checksumHeader } from './checksums.ts'
import { changeOne, evaluateConditions } from './conditions.ts'
import { envelopeOf, envelopeOfWrite } from './encryption.ts'
import { S3Error } from './errors.ts'
import { expirationReporter } from './lifecycle-rules.ts'
import { checksumHeaders, headersOf, metadataOf, type ObjectMetadata } from './metadata.ts'
import { decryptAttributes, type Envelope, encryptAttributes, randomEtag } from './object-encryption.ts'
import { lockHeaders, lockOf } from './object-lock.ts'
import { taggingOf } from './object-tags.ts'
import { partChecksumHeaders } from './part-checksums.ts'
import { checkFitsQuota } from './quota.ts'
import { parseRange, partOf } from './range.ts'
import { headerOf, payloadOf, putOptionsOf, type S3Request, sendEmpty, withStoredFile } from './request.ts'
import { newVersionId, reportNewVersion, requestedObject } from './versions.ts'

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
  const envelope = await envelopeOfWrite(request)
  await withStoredFile(s3, storeBody(request, body, envelope), async (file) => {
    const headers = Object.assign({}, attributes.headers, bodyChecksumHeaders(body))
    const object = objectOf(file, { ...attributes, headers }, s3.now())
    if (envelope !== undefined) object.etag = randomEtag()
    await commitObject(request, { object: await encryptAttributes(object, envelope), ...payloadOf(file) })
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
export async function commitObject(
  request: S3Request,
  content: Pick<Change, 'object' | 'bytes' | 'upload'>
): Promise<void> {
  const { s3, bucket, key, req } = request
  const change = { key, newVersionId: newVersionId(request), ...content, ...conditionOf(req.headers) }
  reportNewVersion(request, change.newVersionId, await changeOne(s3.buckets, bucket, change))
}

/** Stores the body as a file. @throws S3Error BadDigest if it does not match the client's checksum */
export async function storeBody(
  request: S3Request,
  body: Body,
  envelope: Envelope | undefined
): Promise<StoredFile> {
  const { s3 } = request
  const inline = (body.length ?? 0) <= INLINE_FILE_BYTES_MAX
  const storing = s3.files.put(body.bytes, {
    inline,
    onChunk: body.add,
    dataKey: envelope?.dataKey,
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

/** Answers GET and HEAD. @param okStatus differs for the error document of a website */
export async function getObject(request: S3Request, okStatus = 200): Promise<void> {
  const { s3, req, res } = request
  const stored = await requestedObject(request)
  const envelope = await envelopeOf(request, stored)
  const object = await decryptAttributes(stored, envelope)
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
  const { range, status: found, parts, number } = requestedBytes(request, object)
  const status = found === 200 ? okStatus : found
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
  const dataKey = envelope?.dataKey
  const block = size < SMALL_BYTES && dataKey === undefined ? s3.files.getLeaf?.(cid, signal) : undefined
  if (block !== undefined) return sendSmall(res, await block, download)
  const release = s3.files.hold?.(cid)
  await sendRange(res, {
    signal,
    size,
    ...download,
    read: (part, readAhead) => s3.files.get(cid, { reuse: true, signal, range: part, readAhead, dataKey })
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
