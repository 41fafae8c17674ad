/**
 * DeleteObject and DeleteObjects. Deleting what does not exist succeeds. In a versioned bucket a delete
 * without a version id adds a delete marker.
 */

import { NULL_VERSION } from '@cairn/blocks'
import { CairnError, omitUndefined } from '@cairn/core'
import type { Applied, Change, StoredObject } from '@cairn/node'
import { plainEtag } from '../http/conditions.ts'
import { KEY_BYTES_MAX, queryValue } from './address.ts'
import { authorize } from './authorization.ts'
import { openBody, readAll } from './body.ts'
import { changeOne } from './conditions.ts'
import { S3Error, toS3Error } from './errors.ts'
import { resolveKey } from './leading-slashes.ts'
import { bypassOf } from './object-lock.ts'
import { headerOf, type S3Request, sendEmpty, sendXml } from './request.ts'
import { checkVersionId, lookUpVersion, MARKER_HEADER, newVersionId, setVersionHeader } from './versions.ts'
import { childText, element, maybe, readXml, type Xml, type XmlElement } from './xml.ts'

/** The most keys of one DeleteObjects. S3's own limit. */
const DELETED_MAX = 1_000

/** A key or version to delete, with its optional preconditions. */
interface Target {
  key: string
  versionId: string | undefined
  etag: string | undefined
  size: string | undefined
  modified: string | undefined
}

function targetOf(request: S3Request): Target {
  const etag = headerOf(request, 'if-match')
  return {
    key: request.key,
    versionId: queryValue(request, 'versionId'),
    etag: etag && plainEtag(etag),
    size: headerOf(request, 'x-amz-if-match-size'),
    modified: headerOf(request, 'x-amz-if-match-last-modified-time')
  }
}

/** Whether a DeleteObject has neither a version id nor a condition. */
export const isPlainDelete = (request: S3Request): boolean => isPlain(targetOf(request))

export async function deleteObject(request: S3Request): Promise<void> {
  const target = targetOf(request)
  const markerId = await remove(request, target)
  setVersionHeader(request, markerId ?? target.versionId)
  if (markerId !== undefined) request.res.setHeader(MARKER_HEADER, 'true')
  sendEmpty(request, 204)
}

/** The id of the delete marker that a delete without a version id has added, if any. */
function addedMarker({ newVersionId }: Change, { versioning }: Applied): string | undefined {
  return versioning === 'suspended' ? NULL_VERSION : versioning && newVersionId
}

/** Returns the id of the delete marker that was added or removed. @throws S3Error */
async function remove(request: S3Request, target: Target): Promise<string | undefined> {
  const { s3, bucket } = request
  const { key, etag } = target
  const versionId = checkVersionId(target.versionId)
  const change: Change =
    versionId === undefined
      ? { key, newVersionId: newVersionId(request) }
      : { key, versionId, ...(await bypassOf(request, key, versionId)) }
  if (isPlain(target)) return addedMarker(change, await s3.buckets.change(bucket, [change]))
  const found = await lookUpVersion(await request.snapshot(), key, versionId)
  if (found === undefined || (found.deleteMarker && versionId === undefined)) return undefined
  if (!matches(found, target))
    throw new S3Error('PreconditionFailed', 'The object does not match the conditions of the delete.', {
      Key: key
    })
  // Compare-and-swap: deletes only the object that was checked above, not a replacement.
  const ifMatch = isConditional(target) && !found.deleteMarker ? (etag ?? found.etag) : undefined
  try {
    const applied = await changeOne(s3.buckets, bucket, { ...change, ...omitUndefined({ ifMatch }) })
    return versionId === undefined ? addedMarker(change, applied) : found.deleteMarker && versionId
  } catch (error) {
    if (!(error instanceof S3Error && error.code === 'NoSuchKey')) throw error
    return undefined // already deleted
  }
}

function isConditional({ etag, size, modified }: Target): boolean {
  return etag !== undefined || size !== undefined || modified !== undefined
}

/** True if the delete needs no read and cannot be refused. */
const isPlain = (target: Target): boolean => target.versionId === undefined && !isConditional(target)

function matches(object: StoredObject, { etag, size, modified }: Target): boolean {
  const seconds = (ms: number): number => Math.floor(ms / 1_000)
  return (
    (etag === undefined || etag === '*' || etag === object.etag) &&
    (size === undefined || Number(size) === object.size) &&
    (modified === undefined || seconds(Date.parse(modified)) === seconds(object.modifiedMs))
  )
}

/** Plain deletes form one change. A failed condition, a lock or a foreign version id fails only its entry. */
export async function deleteObjects(request: S3Request): Promise<void> {
  const { s3, bucket, req, res, signed } = request
  const { targets, quiet } = readTargets(readXml(await readAll(openBody(req, res, signed))))
  for (const target of targets) {
    target.key = await resolveKey(request, target.key)
    const { key, versionId } = target
    await authorize(request, 's3:DeleteObject', { bucket, key, versionId, snapshot: request.snapshot })
  }
  const plain = new Map(
    targets
      .filter(isPlain)
      .map((target) => [target, { key: target.key, newVersionId: newVersionId(request) }])
  )
  const applied = plain.size > 0 ? await s3.buckets.change(bucket, [...plain.values()]) : {}
  const results = targets.map(async (target): Promise<Xml | undefined> => {
    const named = [element('Key', target.key), maybe('VersionId', target.versionId)]
    const change = plain.get(target)
    try {
      const markerId = change ? addedMarker(change, applied) : await remove(request, target)
      const marker = markerId
        ? [element('DeleteMarker', true), element('DeleteMarkerVersionId', markerId)]
        : []
      return quiet ? undefined : element('Deleted', ...named, ...marker)
    } catch (cause) {
      if (!(cause instanceof S3Error || CairnError.is(cause, 'OBJECT_LOCKED'))) throw cause
      const { code, message } = toS3Error(cause, s3.onBug)
      return element('Error', ...named, element('Code', code), element('Message', message))
    }
  })
  sendXml(request, 'DeleteResult', await Promise.all(results))
}

/** @throws S3Error MalformedXML */
function readTargets(root: XmlElement): { targets: Target[]; quiet: boolean } {
  const objects = root.children.filter(({ name }) => name === 'Object')
  if (root.name !== 'Delete' || objects.length === 0 || objects.length > DELETED_MAX)
    throw new S3Error('MalformedXML', `The body must be a Delete with 1 to ${DELETED_MAX} objects.`)
  const targets = objects.map((object): Target => {
    const key = childText(object, 'Key') ?? ''
    if (key === '' || key.includes('\0') || Buffer.byteLength(key) > KEY_BYTES_MAX)
      throw new S3Error('MalformedXML', `A key must have 1 to ${KEY_BYTES_MAX} bytes.`)
    const versionId = childText(object, 'VersionId')?.trim() || undefined
    const etag = childText(object, 'ETag')
    const [size, modified] = [childText(object, 'Size'), childText(object, 'LastModifiedTime')]
    return { key, versionId, etag: etag && plainEtag(etag), size, modified }
  })
  return { targets, quiet: childText(root, 'Quiet')?.trim() === 'true' }
}
