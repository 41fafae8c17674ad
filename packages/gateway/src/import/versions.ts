/**
 * Import of one key: appends its missing versions in order, and amends those that are there. Every write is
 * conditional and is read back. What the import did not write, it never replaces.
 */
import {
  type Amendment,
  type BucketView,
  checkNotLost,
  fingerprintOf,
  HIDDEN,
  latestVersion,
  type ObjectVersion,
  viewOfSnapshot
} from '@cairn/blocks'
import { CairnError, omitUndefined } from '@cairn/core'
import type { Change, OpenBucket, StoredObject } from '@cairn/node'
import { checksumHeader } from '../s3/checksums.ts'
import { metadataOf } from '../s3/metadata.ts'
import { encryptAttributes, randomEtag } from '../s3/object-encryption.ts'
import { PARTS_HEADER, writePartSizes } from '../s3/range.ts'
import { payloadOf } from '../s3/request.ts'
import { differences, readAttributes } from './attributes.ts'
import { SourceError } from './connection.ts'
import { type Content, compareContent, MD5_ETAG, storeContent } from './content.ts'
import { checksumIn } from './digests.ts'
import { findImported, IMPORT_HEADER, importIdFor, importIdOf } from './identity.ts'
import { findingOf, type Job } from './job.ts'
import type { History, SourceVersion } from './listing.ts'

/** Response headers of features that Cairn lacks. */
const LOST_HEADERS = ['x-amz-website-redirect-location', 'x-amz-missing-meta']

const refusal = (message: string) => new CairnError('BAD_REQUEST', message)

export async function importKey(job: Job, history: History): Promise<void> {
  const { progress } = job
  /** The import id of the last version that is in the target. */
  let previousId: string | undefined
  let isBlocked = false
  const fail = async ({ key, versionId }: SourceVersion, error: unknown): Promise<void> => {
    await job.report({ key, ...omitUndefined({ versionId }), ...findingOf(error) })
    progress.failed++
    // A version cannot be inserted later, so the newer ones wait for one that the next run may get.
    isBlocked ||= error instanceof SourceError && error.isTransient
  }
  try {
    if (!history.newest.isLatest) throw refusal('the source lists its versions out of order')
    if (history.newest.key.startsWith(HIDDEN)) throw refusal('a key cannot begin with U+0000')
    for await (const version of history.oldestFirst()) {
      try {
        if (isBlocked) throw refusal('it waits for an older version that failed')
        progress[await importVersion(job, version, previousId)]++
        previousId = importIdFor(job.sourceBucket, version)
      } catch (error) {
        await fail(version, error)
      }
      progress.finishedBytes += version.size
    }
  } catch (error) {
    await fail(history.newest, error)
  }
}

async function importVersion(job: Job, version: SourceVersion, previousId: string | undefined) {
  job.signal.throwIfAborted()
  const { key, isDeleteMarker } = version
  const id = importIdFor(job.sourceBucket, version)
  const readTarget = async () => {
    const snapshot = await job.buckets.snapshot(job.bucket)
    const view = viewOfSnapshot(snapshot)
    const copy = await findImported(view, { sourceBucket: job.sourceBucket, key, id })
    return { snapshot, view, copy }
  }
  const attributes = isDeleteMarker ? {} : await readAttributes(job, version)
  const before = await readTarget()
  let outcome: 'copied' | 'updated' | 'unchanged' = 'unchanged'
  if (before.copy === undefined) {
    const condition = await appendCondition(job, before.view, version, previousId)
    const change = { key, ...condition, newVersionId: id, imported: true }
    if (isDeleteMarker) await job.buckets.change(job.bucket, [change])
    else await copyObject(job, before.snapshot, { version, attributes, change })
    outcome = 'copied'
  } else if (await amend(job, checkNotLost(before.copy), attributes)) outcome = 'updated'
  const { copy, snapshot } = outcome === 'unchanged' ? before : await readTarget()
  if (copy === undefined || !isSame(copy, version, attributes))
    throw new CairnError('DIGEST_MISMATCH', 'its copy differs in time, size or attributes; upgrade all nodes')
  if (job.verify && !isDeleteMarker) await compareContent(job, snapshot, version, copy)
  return outcome
}

function isSame(copy: StoredObject, { modifiedMs, size }: SourceVersion, attributes: Amendment): boolean {
  const isAmended = Object.keys(differences(attributes, copy)).length === 0
  return isAmended && copy.modifiedMs === modifiedMs && copy.size === size
}

/** The precondition under which the version becomes the key's latest. @throws CairnError if it must not */
async function appendCondition(job: Job, view: BucketView, version: SourceVersion, previousId?: string) {
  const latest = await latestVersion(view, version.key)
  if (latest === undefined) return { ifNoneMatch: '*' }
  const latestId = importIdOf(job.sourceBucket, latest)
  if (latestId === undefined) throw refusal('the key has been written in Cairn, and was not replaced')
  if (!version.isLatest && latestId !== previousId && latest.modifiedMs >= version.modifiedMs)
    throw refusal('newer versions are already imported, and it cannot be inserted before them')
  if (version.isLatest && latestId !== previousId && latest.modifiedMs > version.modifiedMs && !job.force)
    throw refusal('it is older than the imported object, which stays; --force replaces that')
  return latest.deleteMarker ? { ifNoneMatch: '*' } : { ifUnchanged: fingerprintOf(latest) }
}

/** Returns whether anything has changed. */
async function amend(job: Job, copy: ObjectVersion, attributes: Amendment): Promise<boolean> {
  const changed = differences(attributes, copy)
  if (Object.keys(changed).length === 0) return false
  const { key, versionId } = copy
  const change = { key, versionId, amend: changed, ifUnchanged: fingerprintOf(copy), bypassGovernance: true }
  await job.buckets.change(job.bucket, [change])
  return true
}

interface NewObject {
  version: SourceVersion
  attributes: Amendment
  change: Change & { newVersionId: string }
}

async function copyObject(
  job: Job,
  snapshot: OpenBucket,
  { version, attributes, change }: NewObject
): Promise<void> {
  const content = await storeContent(job, snapshot, version)
  const { file, envelope, partSizes } = content
  const hasMd5Etag = MD5_ETAG.test(version.etag)
  try {
    const { retention, headers: acl, ...others } = differences(attributes, {})
    const { headers, ...metadata } = metadataOf(content.headers)
    const object = {
      ...metadata,
      ...others,
      ...(typeof retention === 'object' && { retention }),
      cid: file.cid,
      size: file.size,
      modifiedMs: version.modifiedMs,
      etag: hasMd5Etag ? version.etag : Buffer.from(file.md5).toString('hex'),
      headers: { ...headers, ...acl, ...integrityHeaders(content), [IMPORT_HEADER]: change.newVersionId }
    }
    // Some servers give an object with SSE-C the MD5 of its plaintext.
    if (envelope !== undefined) object.etag = randomEtag(partSizes?.length)
    const stored = await encryptAttributes(object, envelope)
    await job.buckets.change(job.bucket, [{ ...change, object: stored, ...payloadOf(file) }])
  } finally {
    await file.release()
  }
  const { key, versionId, storageClass } = version
  for (const name of LOST_HEADERS.filter((one) => one in content.headers))
    await job.report({ kind: 'omitted', key, ...omitUndefined({ versionId }), message: `its header ${name}` })
  if (envelope !== undefined)
    await job.report({ kind: 'notice', message: 'objects with SSE-C get new ETags' })
  else if (!hasMd5Etag)
    await job.report({ kind: 'notice', message: 'ETags that are no MD5 are replaced by one' })
  if (storageClass !== 'STANDARD')
    await job.report({ kind: 'notice', message: `the storage class ${storageClass} becomes STANDARD` })
}

/** The checksum and the part sizes, as Cairn stores those of an upload. */
function integrityHeaders({ headers, partSizes }: Content): Record<string, string> {
  const parts = partSizes && { [PARTS_HEADER]: writePartSizes(partSizes) }
  const checksum = checksumIn(headers)
  if (checksum === undefined) return { ...parts }
  const { algorithm, value, type = 'FULL_OBJECT' } = checksum
  return { ...parts, [checksumHeader(algorithm)]: value, 'x-amz-checksum-type': type }
}
