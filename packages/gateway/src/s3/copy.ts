/**
 * CopyObject, and the source of any copy. A copy shares the source's blocks, unless one of the two objects
 * has a key of its own.
 */
import { checkNotLost } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import type { Range, StoredFile, StoredObject } from '@cairn/node'
import { ACL_HEADER, aclHeaders } from './acl-header.ts'
import { decode, unescapeBucketName } from './address.ts'
import { authorize } from './authorization.ts'
import { openChecksums } from './body.ts'
import { type Algorithm, base64Of, checksumElement, checksumHeader, parseAlgorithm } from './checksums.ts'
import { evaluateConditions } from './conditions.ts'
import { customerKeyOf, SOURCE_CUSTOMER_HEADERS } from './customer-key.ts'
import { envelopeOfWrite, unlock } from './encryption.ts'
import { S3Error } from './errors.ts'
import { resolveKey } from './leading-slashes.ts'
import { expirationReporter } from './lifecycle-rules.ts'
import { checksumHeaders, metadataOf } from './metadata.ts'
import { checkCopyTarget } from './no-delete-keys.ts'
import { decryptAttributes, type Envelope, encryptAttributes, randomEtag } from './object-encryption.ts'
import { lockOf } from './object-lock.ts'
import { isReplaced, taggingOf } from './object-tags.ts'
import { COPY_READ, commitObject } from './objects.ts'
import { partSizesOf } from './range.ts'
import { headerOf, payloadOf, putOptionsOf, type S3Request, sendSlowXml, withStoredFile } from './request.ts'
import { shareSnapshot } from './shared-snapshot.ts'
import { checkVersionId, lookUpVersion, noSuchObject } from './versions.ts'
import { element } from './xml.ts'

export async function copyObject(request: S3Request): Promise<void> {
  const { s3, bucket, key, req } = request
  checkCopyTarget(request.signed, { headers: aclHeaders(req.headers) })
  const source = await copySource(request)
  const [replace, replaceTags] = [isReplaced(request, 'metadata'), isReplaced(request, 'tagging')]
  const lock = await lockOf(request)
  const envelope = await envelopeOfWrite(request)
  const isRewritten = (envelope ?? source.envelope) !== undefined
  const isChanged = replace || replaceTags || isRewritten || 'x-amz-checksum-algorithm' in req.headers
  // Copying an earlier version over its key restores it.
  if (!isChanged && source.versionId === undefined && source.bucket === bucket && source.object.key === key)
    throw new S3Error(
      'InvalidRequest',
      'Copying an object to itself requires x-amz-metadata-directive: REPLACE.'
    )
  const { size, type, headers = {}, metadata = {}, tags } = source.object
  const added = { ...(replaceTags ? taggingOf(request) : omitUndefined({ tags })), ...lock }
  const own = replace ? metadataOf(req.headers) : { ...omitUndefined({ type }), headers, metadata }
  const requested = headerOf(request, 'x-amz-checksum-algorithm')
  const algorithm = requested === undefined ? undefined : parseAlgorithm(requested)
  const reportExpiration = await expirationReporter(request)
  await sendSlowXml(request, 'CopyObjectResult', async () => {
    const checksums = await checksumOfCopy(request, source, algorithm)
    const isStale = (name: string): boolean =>
      name === ACL_HEADER || (algorithm !== undefined && /^x-amz-(checksum-|mp-sums)/.test(name))
    const others = Object.entries(own.headers ?? {}).filter(([name]) => !isStale(name))
    const attributes = {
      ...own,
      ...added,
      headers: { ...Object.fromEntries(others), ...checksums, ...aclHeaders(req.headers) }
    }
    const modifiedMs = s3.now()
    const etag = await withStoredFile(s3, storeCopy(request, source, envelope), async (file) => {
      const etag = isRewritten ? etagOfRewritten(source.object, file, envelope) : source.object.etag
      const object = { ...attributes, cid: file.cid, size, etag, modifiedMs }
      await commitObject(request, { object: await encryptAttributes(object, envelope), ...payloadOf(file) })
      reportExpiration(object)
      return etag
    })
    return [
      element('ETag', `"${etag}"`),
      element('LastModified', new Date(modifiedMs).toISOString()),
      ...Object.entries(checksums).map(([name, value]) => element(checksumElement(name), value))
    ]
  })
}

async function storeCopy(request: S3Request, source: CopySource, envelope: Envelope | undefined) {
  const { s3, signal } = request
  if ((envelope ?? source.envelope) === undefined) return await s3.files.join([source.object], { signal })
  const options = { ...(await putOptionsOf(request)), dataKey: envelope?.dataKey }
  return await s3.files.put(readSource(request, source), options)
}

/** A copy has the parts of its source, and only a plain object of one part has its MD5 as the ETag. */
function etagOfRewritten(source: StoredObject, { md5 }: StoredFile, envelope: Envelope | undefined): string {
  const parts = partSizesOf(source)?.count
  if (envelope === undefined && parts === undefined) return Buffer.from(md5).toString('hex')
  return randomEtag(parts)
}

/** The plaintext of the source. */
export async function* readSource(
  { s3, signal }: S3Request,
  { object, envelope }: CopySource,
  range?: Range
): AsyncGenerator<Uint8Array> {
  const options = { ...COPY_READ, ...omitUndefined({ range }), signal, dataKey: envelope?.dataKey }
  if (object.size > 0) yield* s3.files.get(object.cid, options)
}

/** The source's checksum headers, or those of the requested algorithm, for which the source is read. */
async function checksumOfCopy(
  request: S3Request,
  source: CopySource,
  algorithm: Algorithm | undefined
): Promise<Record<string, string>> {
  const stored = checksumHeaders(source.object)
  if (algorithm === undefined) return stored
  const name = checksumHeader(algorithm)
  if (name in stored && stored['x-amz-checksum-type'] === 'FULL_OBJECT') return stored
  const sums = openChecksums([algorithm])
  try {
    for await (const bytes of readSource(request, source)) await sums.add(bytes)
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
  /** With its attributes decrypted. */
  object: StoredObject
  envelope: Envelope | undefined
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
  await authorize(request, 's3:GetObject', { bucket, key, versionId, snapshot })
  const object = await lookUpVersion(await snapshot(), key, versionId)
  if (object === undefined || (object.deleteMarker && versionId === undefined))
    throw noSuchObject(key, versionId)
  if (object.deleteMarker)
    throw new S3Error('InvalidRequest', 'The source of a copy cannot be a delete marker.')
  checkNotLost(object)
  const envelope = await unlock(request, object, customerKeyOf(request, SOURCE_CUSTOMER_HEADERS))
  if (object.version !== undefined) request.res.setHeader('x-amz-copy-source-version-id', object.version.id)
  if (evaluateConditions(request, object, 'x-amz-copy-source-') === 'send')
    return { bucket, versionId, object: await decryptAttributes(object, envelope), envelope }
  throw new S3Error('PreconditionFailed', 'A precondition on the copy source does not hold.')
}
