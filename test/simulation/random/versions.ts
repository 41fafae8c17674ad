/** The versioned bucket of a random run. Each version is a target of its own, which is written once. */
import { createRandom } from '../machine/random.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { deleteObject, isVersion, objectOf, withMd5, writeByS3 } from './objects.ts'
import { createBucket, type Run } from './run.ts'
import { VERSIONED_BUCKET, type VersionWork } from './steps.ts'
import { attempt, type Writer } from './write.ts'

const VERSIONING = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
const OBJECT_LOCK =
  '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>'
/** It outlasts every run. Only governance retention lets the end of the run remove the version. */
const RETENTION = {
  'x-amz-object-lock-mode': 'GOVERNANCE',
  'x-amz-object-lock-retain-until-date': '2035-01-01T00:00:00Z'
}

export async function createVersionedBucket(run: Run, host: Host, { hasObjectLock = false }): Promise<void> {
  await createBucket(run, host, VERSIONED_BUCKET)
  await host.s3('PUT', `/${VERSIONED_BUCKET}?versioning`, { body: VERSIONING })
  if (hasObjectLock) await host.s3('PUT', `/${VERSIONED_BUCKET}?object-lock`, withMd5(OBJECT_LOCK))
  run.hasObjectLock = hasObjectLock
}

export async function playVersionWork(writer: Writer, work: VersionWork): Promise<void> {
  const { run, host } = writer
  if (!run.buckets.has(VERSIONED_BUCKET)) return
  const stored = [...run.oracle.histories].flatMap(([target, { current }]) =>
    isVersion(target) && current.content ? target : []
  )
  switch (work.type) {
    case 's3-version':
    case 's3-lock':
      return await addVersion(writer, work)
    case 's3-delete-marker':
      return void (await attempt(run, host.s3('DELETE', `/${VERSIONED_BUCKET}/${work.key}`, { status: 204 })))
    case 's3-delete-version':
      return stored[0] === undefined ? undefined : await deleteObject(writer, stored[0])
    case 's3-delete-locked':
      for (const target of stored) if (run.lockedVersions.has(target)) await tryDeletion(writer, target)
  }
}

/** Without an answer a version has no known id. */
async function addVersion(
  writer: Writer,
  { type, key, bytes }: Extract<VersionWork, { bytes: number }>
): Promise<void> {
  const { run, host, label } = writer
  const path = `${VERSIONED_BUCKET}/${key}`
  const body = createRandom(label).bytes(bytes)
  const content = objectOf(run, body)
  run.oracle.beginUpload({ label, content })
  const response = await attempt(
    run,
    host.s3('PUT', `/${path}`, withMd5(body, type === 's3-lock' ? RETENTION : {}))
  )
  if (response === undefined) return
  const target = `${path}?versionId=${response.headers.get('x-amz-version-id')}`
  if (type === 's3-lock') run.lockedVersions.add(target)
  await writeByS3(writer, target, content, () => Promise.resolve())
}

/** Later reads must still find the version. After a fault it may be lost, and 204 then proves nothing. */
async function tryDeletion({ run, host }: Writer, target: string): Promise<void> {
  const response = await attempt(run, host.s3('DELETE', `/${target}`, { status: 'any' }))
  if (response?.status === 204 && run.isCalm)
    throw new Violation('retained data stays', `${target} was deleted in spite of its retention`)
}
