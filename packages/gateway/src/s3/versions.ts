/** Object versions in requests: finding the one that a request names, adding one, and amending one. */

import { randomBytes } from 'node:crypto'
import {
  type Amendment,
  createVersionId,
  findVersion,
  isVersionId,
  latestVersion,
  NULL_VERSION,
  VERSION_ID_RANDOM_BYTES,
  viewOfSnapshot
} from '@cairn/blocks'
import { CairnError, omitUndefined } from '@cairn/core'
import type { Applied, OpenBucket, StoredObject } from '@cairn/node'
import { afterReplacement } from '../http/conditions.ts'
import { queryValue } from './address.ts'
import { S3Error } from './errors.ts'
import type { S3Request } from './request.ts'

const VERSION_HEADER = 'x-amz-version-id'
export const MARKER_HEADER = 'x-amz-delete-marker'

/** Ids per call of `randomBytes`, which has a high fixed cost. A bulk delete needs a thousand. */
const POOLED_IDS = 256
let entropy = new Uint8Array()

export function newVersionId({ s3 }: S3Request): string {
  if (entropy.length === 0) entropy = randomBytes(POOLED_IDS * VERSION_ID_RANDOM_BYTES)
  const id = createVersionId(s3.now(), entropy)
  entropy = entropy.subarray(VERSION_ID_RANDOM_BYTES)
  return id
}

/** @throws S3Error NoSuchVersion if no version can have this id */
export function checkVersionId(id: string | undefined): string | undefined {
  if (id === undefined || isVersionId(id)) return id
  throw new S3Error('NoSuchVersion', 'A version id is null or has 32 hexadecimal digits.')
}

/** The named version, or else the latest one. It may be a delete marker. */
export async function lookUpVersion(
  snapshot: OpenBucket,
  key: string,
  versionId: string | undefined
): Promise<StoredObject | undefined> {
  if (versionId !== undefined) return await findVersion(viewOfSnapshot(snapshot), key, versionId)
  const object = await snapshot.get(key)
  if (object !== undefined) return afterReplacement(object, snapshot.replacedMs)
  if ((await snapshot.settings()).versioning === undefined) return undefined
  return await latestVersion(viewOfSnapshot(snapshot), key)
}

export function noSuchObject(key: string, versionId: string | undefined): S3Error {
  return versionId === undefined || versionId === NULL_VERSION
    ? new S3Error('NoSuchKey', 'The key does not exist.', { Key: key })
    : new S3Error('NoSuchVersion', 'The version does not exist.', { Key: key, VersionId: versionId })
}

/**
 * The object or version that the request names. Sets the response's version headers.
 * @throws S3Error NoSuchKey, NoSuchVersion, MethodNotAllowed for a delete marker
 */
export async function requestedObject(request: S3Request): Promise<StoredObject> {
  const { key, res } = request
  const versionId = checkVersionId(queryValue(request, 'versionId'))
  const found = await lookUpVersion(await request.snapshot(), key, versionId)
  if (found === undefined) {
    res.setHeader(MARKER_HEADER, 'false')
    throw noSuchObject(key, versionId)
  }
  setVersionHeader(request, found.version?.id ?? versionId)
  if (!found.deleteMarker) return found
  res.setHeader(MARKER_HEADER, 'true')
  if (versionId === undefined) throw noSuchObject(key, versionId)
  res.setHeader('last-modified', new Date(found.modifiedMs).toUTCString())
  throw new S3Error('MethodNotAllowed', 'The version is a delete marker, which can only be deleted.')
}

/** The response to a slow copy has begun before its id is certain, and goes without. */
export function setVersionHeader({ res }: S3Request, id: string | undefined): void {
  if (id !== undefined && !res.headersSent) res.setHeader(VERSION_HEADER, id)
}

/** Reports the id that a put has used. As in S3, a null version has none. */
export function reportNewVersion(request: S3Request, id: string, { versioning }: Applied): void {
  if (versioning === 'enabled') setVersionHeader(request, id)
}

/** Changes attributes of the version that the request names. @throws as `requestedObject` does */
export async function amendObject(
  request: S3Request,
  amend: Amendment,
  options: { bypassGovernance?: boolean } = {}
): Promise<void> {
  const { s3, bucket, key } = request
  // The version that the response names is amended, even if another has become current meanwhile.
  const { version } = await requestedObject(request)
  const versionId = version?.id ?? queryValue(request, 'versionId')
  try {
    await s3.buckets.change(bucket, [{ key, amend, ...omitUndefined({ versionId }), ...options }])
  } catch (error) {
    throw CairnError.is(error, 'PRECONDITION_FAILED') ? noSuchObject(key, versionId) : error
  }
}
