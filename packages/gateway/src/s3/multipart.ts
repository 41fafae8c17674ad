/** Multipart upload operations. Parts may arrive in any order and through any node. */

import { createHash } from 'node:crypto'
import { CairnError, omitUndefined } from '@cairn/core'
import type { StoredFile, StoredObject } from '@cairn/node'
import { conditionOf, plainEtag } from '../http/conditions.ts'
import { schemeOf } from '../http/host.ts'
import { escapeBucketName, queryValue } from './address.ts'
import { openBody, openChecksums, readAll } from './body.ts'
import {
  ALGORITHMS,
  type Algorithm,
  base64Of,
  type ChecksumType,
  checksumElement,
  checksumHeader,
  checksumType,
  combineChecksums,
  type Expected,
  expectedChecksum,
  parseAlgorithm,
  verifyChecksum
} from './checksums.ts'
import { failedCondition } from './conditions.ts'
import { copySource, readSource } from './copy.ts'
import { envelopeOf, envelopeOfWrite, keyRequired, optionalEnvelopeOf } from './encryption.ts'
import { S3Error } from './errors.ts'
import { expirationReporter } from './lifecycle-rules.ts'
import { checksumHeaders } from './metadata.ts'
import {
  abortUpload,
  createUploadId,
  findUpload,
  INITIATOR_HEADER,
  isResultOf,
  noSuchUpload,
  PASS_MS,
  partKey,
  partsOf,
  passesMaxOf,
  UPLOAD_ID_HEADER,
  type UploadedPart,
  uploadKey
} from './multipart-state.ts'
import { checkCopyTarget, checkInitiator } from './no-delete-keys.ts'
import {
  decryptAttributes,
  type Envelope,
  encryptAttributes,
  keySourceOf,
  partEtag
} from './object-encryption.ts'
import { attributesOf, bodyChecksumHeaders, objectOf, partNumber, storeBody } from './objects.ts'
import { writePartChecksums } from './part-checksums.ts'
import { PARTS_HEADER, parseRange, writePartSizes } from './range.ts'
import type { UploadEntry } from './recent-uploads.ts'
import {
  headerOf,
  payloadOf,
  putOptionsOf,
  type S3Request,
  sendEmpty,
  sendXml,
  withStoredFile
} from './request.ts'
import { settingsOf } from './shared-snapshot.ts'
import { newVersionId, reportNewVersion, setVersionHeader } from './versions.ts'
import { childText, element, readXml, type XmlElement } from './xml.ts'

/** Minimum (except for the last part) and maximum part size, bytes. S3's own limits. */
const PART_BYTES_MIN = 5 * 1024 * 1024
const PARTS_MAX = 10_000
/** The header in which an upload stores the checksum algorithm of its parts. */
const ALGORITHM = 'x-amz-checksum-algorithm'
const TYPE = 'x-amz-checksum-type'

async function* nothing(): AsyncGenerator<Uint8Array> {}

export async function createMultipartUpload(request: S3Request): Promise<void> {
  const { s3, bucket, key, res, signal } = request
  const attributes = await encryptAttributes(await attributesOf(request), await envelopeOfWrite(request))
  const requested = headerOf(request, ALGORITHM)
  const sums = requested === undefined ? {} : requestedSums(requested, headerOf(request, TYPE))
  const nowMs = s3.now()
  const id = createUploadId(nowMs)
  const passesMax = passesMaxOf(await settingsOf(request), key)
  const origin = {
    [UPLOAD_ID_HEADER]: id,
    ...omitUndefined({ [INITIATOR_HEADER]: request.signed.accessKeyId })
  }
  await withStoredFile(s3, s3.files.put(nothing(), { signal, inline: true }), async (file) => {
    const object = objectOf(
      file,
      { ...attributes, headers: { ...attributes.headers, ...sums, ...origin } },
      nowMs
    )
    await s3.buckets.change(bucket, [{ key: uploadKey(key, id), object, ...payloadOf(file) }])
    s3.recentUploads.set(request, object, id)
  })
  for (const [name, value] of Object.entries(sums)) res.setHeader(name, value)
  res.setHeader('x-amz-abort-date', new Date(nowMs + passesMax * PASS_MS).toUTCString())
  sendXml(request, 'InitiateMultipartUploadResult', [
    element('Bucket', escapeBucketName(bucket)),
    element('Key', key),
    element('UploadId', id)
  ])
}

function requestedSums(name: string, type: string | undefined): Record<string, string> {
  const algorithm = parseAlgorithm(name)
  return { [ALGORITHM]: algorithm.toUpperCase(), [TYPE]: checksumType(algorithm, type) }
}

function algorithmOf({ headers }: UploadEntry): { algorithm: Algorithm; type: ChecksumType } | undefined {
  const name = headers?.[ALGORITHM]
  if (name === undefined) return undefined
  const algorithm = parseAlgorithm(name)
  return { algorithm, type: checksumType(algorithm, headers?.[TYPE]) }
}

function uploadOf(request: S3Request): { key: string; id: string } {
  return { key: request.key, id: queryValue(request, 'uploadId') ?? '' }
}

/** The upload that the request changes. @throws S3Error NoSuchUpload, AccessDenied */
async function requestedUpload(request: S3Request): Promise<StoredObject> {
  const { s3, bucket, signed, snapshot } = request
  try {
    const upload = await findUpload(
      { get: async (_, key) => (await snapshot()).get(key) },
      bucket,
      uploadOf(request)
    )
    checkInitiator(signed, upload.headers?.[INITIATOR_HEADER])
    s3.recentUploads.set(request, upload)
    return upload
  } catch (error) {
    s3.recentUploads.delete(request)
    throw error
  }
}

export async function uploadPart(request: S3Request): Promise<void> {
  const { s3, req, res, signed } = request
  const number = partNumber(queryValue(request, 'partNumber'))
  const confirmed = requestedUpload(request)
  confirmed.catch(() => {}) // awaited below, unless the body fails first
  const upload = (request.known && s3.recentUploads.get(request)) ?? (await confirmed)
  const envelope = await envelopeOf(request, upload)
  const body = openBody(req, res, signed, { algorithm: algorithmOf(upload)?.algorithm })
  await withStoredFile(s3, storeBody(request, body, envelope), async (file) => {
    await confirmed
    const object = await commitPart(request, file, { number, headers: bodyChecksumHeaders(body), envelope })
    for (const [name, value] of Object.entries(object.headers ?? {})) res.setHeader(name, value)
    res.setHeader('etag', `"${object.etag}"`)
  })
  sendEmpty(request, 200)
}

interface NewPart {
  number: number
  /** Its checksum. */
  headers: Record<string, string>
  envelope: Envelope | undefined
}

/** Returns the part with its attributes in plaintext. */
async function commitPart(request: S3Request, file: StoredFile, { number, headers, envelope }: NewPart) {
  const { s3, bucket } = request
  const part = objectOf(file, { headers }, s3.now())
  if (envelope !== undefined) part.etag = partEtag(envelope, file.md5)
  const key = partKey(uploadOf(request).id, number)
  await s3.buckets.change(bucket, [
    { key, object: await encryptAttributes(part, envelope), ...payloadOf(file) }
  ])
  return part
}

export async function uploadPartCopy(request: S3Request): Promise<void> {
  const { s3 } = request
  const number = partNumber(queryValue(request, 'partNumber'))
  const upload = await requestedUpload(request)
  checkCopyTarget(request.signed, upload)
  const algorithm = algorithmOf(upload)?.algorithm
  const envelope = await envelopeOf(request, upload)
  const source = await copySource(request)
  const range = copyRange(headerOf(request, 'x-amz-copy-source-range'), source.object.size)
  // The source must be read, because a part's ETag is the MD5 of its bytes.
  const bytes = readSource(request, source, range)
  const sums = openChecksums([algorithm])
  const storing = s3.files.put(bytes, {
    ...(await putOptionsOf(request)),
    dataKey: envelope?.dataKey,
    onChunk: sums.add
  })
  storing.catch(sums.giveUp)
  const part = await withStoredFile(s3, storing, async (file) => {
    const { of } = await sums.end()
    const headers = algorithm ? { [checksumHeader(algorithm)]: base64Of(of(algorithm)) } : {}
    return await commitPart(request, file, { number, headers, envelope })
  })
  sendXml(request, 'CopyPartResult', [
    element('ETag', `"${part.etag}"`),
    element('LastModified', new Date(part.modifiedMs).toISOString()),
    ...Object.entries(part.headers ?? {}).map(([name, value]) => element(checksumElement(name), value))
  ])
}

/**
 * Stricter than Range: both ends are required, and must lie within the source.
 * @throws S3Error InvalidArgument, InvalidRange
 */
function copyRange(text: string | undefined, size: number): ReturnType<typeof parseRange> {
  if (text === undefined) return undefined
  const range = /^bytes=\d+-\d+$/.test(text) ? parseRange(text, size) : undefined
  if (range === undefined)
    throw new S3Error('InvalidArgument', 'x-amz-copy-source-range must be bytes=FIRST-LAST.', {
      ArgumentValue: text
    })
  if (Number(text.split('-').at(-1)) >= size)
    throw new S3Error('InvalidRange', `The source has ${size} bytes.`, { ArgumentValue: text })
  return range
}

export async function abortMultipartUpload(request: S3Request): Promise<void> {
  const { s3, bucket } = request
  await requestedUpload(request)
  if (!(await abortUpload(s3.buckets, bucket, uploadOf(request)))) throw noSuchUpload(uploadOf(request).id)
  sendEmpty(request, 204)
}

interface ListedPart {
  number: number
  etag: string
  checksum: { algorithm: Algorithm; value: string } | undefined
}

export async function completeMultipartUpload(request: S3Request): Promise<void> {
  const { bucket, key, req, res, signed } = request
  const reportExpiration = await expirationReporter(request)
  const listed = readParts(readXml(await readAll(openBody(req, res, signed, { ofParts: true }))))
  const etag = etagOf(listed)
  const done = await requestedUpload(request)
    .then((upload) => complete(request, { upload, listed, etag }))
    .catch(async (error: unknown) => {
      // A retry, or an overlapping request, finds the upload or its parts gone and the object in place.
      if (!(error instanceof S3Error && ['NoSuchUpload', 'InvalidPart'].includes(error.code))) throw error
      const object = await completed(request, etag)
      if (object === undefined) throw error
      checkSize(request, object.size)
      setVersionHeader(request, object.version?.id)
      return await decryptAttributes(object, await optionalEnvelopeOf(request, object))
    })
  reportExpiration(done)
  const sums = Object.entries(checksumHeaders(done)).map(([name, value]) =>
    element(checksumElement(name), value)
  )
  sendXml(request, 'CompleteMultipartUploadResult', [
    element('Location', `${schemeOf(req)}://${req.headers.host ?? ''}${encodeURI(request.path)}`),
    element('Bucket', escapeBucketName(bucket)),
    element('Key', key),
    element('ETag', `"${etag}"`),
    ...sums
  ])
}

/** The object, if this upload created it from these parts. */
async function completed(request: S3Request, etag: string): Promise<StoredObject | undefined> {
  const { s3, bucket, key } = request
  const { id } = uploadOf(request)
  if ((await s3.buckets.get(bucket, uploadKey(key, id.slice(0, 32)))) !== undefined) return undefined
  const object = await s3.buckets.get(bucket, key)
  return object?.etag === etag && isResultOf(object, id) ? object : undefined
}

interface Completing {
  upload: StoredObject
  listed: readonly ListedPart[]
  etag: string
}

async function complete(request: S3Request, { upload, listed, etag }: Completing): Promise<StoredObject> {
  const { s3, bucket, key, signal } = request
  const { id } = uploadOf(request)
  const uploaded = new Map<number, UploadedPart>()
  const envelope = await optionalEnvelopeOf(request, upload)
  for await (const part of partsOf(s3.buckets, bucket, id))
    uploaded.set(part.number, await decryptAttributes(part, envelope))
  const parts = choose(listed, uploaded)
  checkSize(
    request,
    parts.reduce((sum, { size }) => sum + size, 0)
  )
  // Without the client's key the parts can be joined, but their checksums cannot be combined.
  const isLocked = envelope === undefined && keySourceOf(upload) !== undefined
  if (isLocked && expectedChecksum(request.req.headers) !== undefined) throw keyRequired()
  const sums = isLocked ? {} : await fullObjectSum(request, upload, parts)
  const sizes = { [PARTS_HEADER]: writePartSizes(parts.map(({ size }) => size)) }
  const { [ALGORITHM]: _, [TYPE]: __, [INITIATOR_HEADER]: ___, ...headers } = upload.headers ?? {}
  return withStoredFile(s3, s3.files.join(parts, { signal }), async ({ cid, size }) => {
    const object = {
      ...upload,
      headers: { ...headers, ...sums, ...sizes },
      key,
      cid,
      size,
      etag,
      modifiedMs: s3.now()
    }
    const condition = conditionOf(request.req.headers)
    const versionId = newVersionId(request)
    try {
      const applied = await s3.buckets.change(bucket, [
        { key, object: await encryptAttributes(object, envelope), ...condition, newVersionId: versionId },
        { key: upload.key, ifMatch: '*' },
        ...[...uploaded.values()].map((part) => ({ key: part.key }))
      ])
      reportNewVersion(request, versionId, applied)
    } catch (error) {
      if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error
      await findUpload(s3.buckets, bucket, uploadOf(request)) // another request may have finished it
      throw await failedCondition(s3.buckets, bucket, { key, ...condition })
    }
    return object
  })
}

/** @throws S3Error InvalidRequest */
function checkSize(request: S3Request, size: number): void {
  const expected = headerOf(request, 'x-amz-mp-object-size')
  if (expected === undefined || expected === String(size)) return
  throw new S3Error(
    'InvalidRequest',
    `The parts have ${size} bytes, but x-amz-mp-object-size is ${expected}.`
  )
}

/** @throws S3Error MalformedXML, InvalidPartOrder */
function readParts(root: XmlElement): ListedPart[] {
  const parts = root.children.filter(({ name }) => name === 'Part')
  if (root.name !== 'CompleteMultipartUpload' || parts.length === 0 || parts.length > PARTS_MAX)
    throw new S3Error(
      'MalformedXML',
      `The body must be a CompleteMultipartUpload with 1 to ${PARTS_MAX} parts.`
    )
  const listed = parts.map((part) => {
    const algorithm = ALGORITHMS.find(
      (each) => childText(part, checksumElement(checksumHeader(each))) !== undefined
    )
    const value = algorithm && childText(part, checksumElement(checksumHeader(algorithm)))
    return {
      number: partNumber(childText(part, 'PartNumber')?.trim()),
      etag: plainEtag(childText(part, 'ETag') ?? ''),
      checksum: algorithm && value ? { algorithm, value: value.trim() } : undefined
    }
  })
  // Of duplicates, the last counts.
  if (listed.every(({ number }, i) => number >= (listed[i - 1]?.number ?? 0)))
    return listed.filter(({ number }, i) => number !== listed[i + 1]?.number)
  throw new S3Error('InvalidPartOrder', 'Parts must be listed in ascending order.')
}

/** The stored parts that the request lists. @throws S3Error InvalidPart, EntityTooSmall, BadDigest */
function choose(listed: readonly ListedPart[], uploaded: ReadonlyMap<number, UploadedPart>): UploadedPart[] {
  return listed.map(({ number, etag, checksum }, i) => {
    const part = uploaded.get(number)
    if (part === undefined || part.etag !== etag)
      throw new S3Error('InvalidPart', `Part ${number} was not uploaded, or has a different ETag.`, {
        PartNumber: String(number),
        ETag: etag
      })
    if (part.size < PART_BYTES_MIN && i < listed.length - 1)
      throw new S3Error(
        'EntityTooSmall',
        `Part ${number} has less than ${PART_BYTES_MIN} bytes and is not the last.`,
        {
          ProposedSize: String(part.size),
          MinSizeAllowed: String(PART_BYTES_MIN)
        }
      )
    const sum = checksum && part.headers?.[checksumHeader(checksum.algorithm)]
    if (checksum !== undefined && sum !== undefined) verifyChecksum(checksum.algorithm, checksum.value, sum)
    return part
  })
}

/** The multipart ETag: the MD5 of the parts' MD5s, and the part count. */
function etagOf(parts: readonly ListedPart[]): string {
  const hash = createHash('md5')
  for (const { etag } of parts) hash.update(Buffer.from(etag, 'hex'))
  return `${hash.digest('hex')}-${parts.length}`
}

/** @throws S3Error BadDigest if the client expects a different checksum */
async function fullObjectSum(
  request: S3Request,
  upload: StoredObject,
  parts: readonly UploadedPart[]
): Promise<Record<string, string>> {
  const sent = expectedChecksum(request.req.headers)
  const sentType = headerOf(request, TYPE)
  const requested =
    algorithmOf(upload) ?? (sent && { algorithm: sent.algorithm, type: impliedType(sent, sentType) })
  if (requested === undefined) return {}
  if (
    (sent?.algorithm ?? requested.algorithm) !== requested.algorithm ||
    (sentType ?? requested.type) !== requested.type
  )
    throw new S3Error(
      'InvalidRequest',
      `The upload was created with a ${requested.type} ${requested.algorithm} checksum.`
    )
  const { algorithm, type } = requested
  const name = checksumHeader(algorithm)
  const sums = parts.map(({ size, headers }) => ({ size, checksum: headers?.[name] }))
  const sum = await combineChecksums(algorithm, type, sums)
  if (sum === undefined)
    throw new S3Error('InvalidRequest', `Cannot verify ${name}: name its algorithm in CreateMultipartUpload.`)
  const expected = headerOf(request, name)
  // MinIO's Go client omits the part count suffix.
  const comparable = expected?.includes('-') ? sum : sum.replace(/-\d+$/, '')
  if (expected !== undefined) verifyChecksum(algorithm, expected, comparable)
  return { [name]: sum, [TYPE]: type, ...writePartChecksums(sums.map(({ checksum }) => checksum ?? '')) }
}

/** The type of a checksum whose upload named no algorithm. A composite one ends with the number of parts. */
function impliedType({ algorithm, value }: Expected, type: string | undefined): ChecksumType {
  const isFullObject = algorithm.startsWith('crc') && !value?.includes('-')
  return checksumType(algorithm, type ?? (isFullObject ? 'FULL_OBJECT' : 'COMPOSITE'))
}
