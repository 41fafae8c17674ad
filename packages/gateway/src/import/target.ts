/**
 * The target bucket, and the check that the source is the one of its earlier imports. The check precedes all
 * writes, so a refused run changes nothing that could let the next one pass.
 */
import {
  checkAcceptsPlaintext,
  type ImportRequest,
  listVersions,
  type ObjectVersion,
  rankOf,
  type VersionListOptions,
  viewOfSnapshot
} from '@cairn/blocks'
import { CairnError, omitUndefined } from '@cairn/core'
import { changeSettings } from '../s3/settings-change.ts'
import { findImported, importIdFor, importIdOf } from './identity.ts'
import type { Job } from './job.ts'
import { listKey, listSource, type SourceVersion } from './listing.ts'

/** The target's versions. Each page is read from a new snapshot, because old ones are collected. */
async function readTargetPage(job: Job, options: VersionListOptions = {}): Promise<ObjectVersion[]> {
  const page: ObjectVersion[] = []
  for await (const version of listVersions(await job.buckets.snapshot(job.bucket), options))
    if (page.push(version) === job.pageEntries) break
  return page
}

export async function* listTarget(job: Job): AsyncGenerator<ObjectVersion, void> {
  let page = await readTargetPage(job)
  for (let last = page.at(-1); last !== undefined; last = page.at(-1)) {
    job.signal.throwIfAborted()
    yield* page
    page = await readTargetPage(job, { after: { key: last.key, rank: rankOf(last) } })
  }
}

export async function hasTarget({ buckets, bucket }: Job): Promise<boolean> {
  try {
    await buckets.snapshot(bucket)
    return true
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return false
    throw error
  }
}

export async function prepareTarget(job: Job, request: ImportRequest): Promise<void> {
  const { buckets, bucket } = job
  await buckets.create(bucket, omitUndefined({ encrypt: request.encrypt }))
  const { isNewSource } = await checkTarget(job, request)
  if (isNewSource) await changeSettings(buckets, bucket, { importedFrom: serverOf(request) })
}

/** The source's objects, policy, lock and lifecycle rules must not reach an unrelated bucket. */
export async function checkTarget(job: Job, request: ImportRequest): Promise<{ isNewSource: boolean }> {
  const { buckets, bucket, sourceBucket } = job
  const { encrypt } = request
  const hint = `choose another name: cairn import s3://${sourceBucket} NAME`
  const page = await readTargetPage(job)
  if (page.length > 0 && page.every((entry) => importIdOf(sourceBucket, entry) === undefined))
    throw new CairnError('NOT_EMPTY', `${bucket} has objects that were not imported from this bucket`, {
      hint
    })
  if (encrypt === true && (await buckets.encrypted(bucket)) === undefined)
    throw new CairnError('BAD_REQUEST', `${bucket} exists, and is not encrypted`, { hint })
  const settings = await (await buckets.snapshot(bucket)).settings()
  checkAcceptsPlaintext(bucket, settings)
  const { importedFrom } = settings
  const isGuarded = page.length > 0 && !job.force
  const doubt = isGuarded ? await sourceDoubt(job, request, importedFrom) : undefined
  if (doubt !== undefined) {
    throw new CairnError('NOT_EMPTY', `nothing was imported or deleted: ${doubt}`, {
      hint: 'check the endpoint; if this source is the right one, add --force'
    })
  }
  return { isNewSource: !isGuarded || importedFrom === undefined }
}

/** Without a user name or password, because it is stored. Bucket names of AWS are global. */
function serverOf({ source: { endpoint } }: ImportRequest): string {
  if (endpoint === undefined) return 'AWS'
  const { origin, pathname } = new URL(endpoint)
  return origin + pathname.replace(/\/$/, '')
}

/** Why the source may be a wrong one. @param importedFrom undefined if the last import recorded none */
async function sourceDoubt(job: Job, request: ImportRequest, importedFrom: string | undefined) {
  const server = serverOf(request)
  // A server may have several addresses, but its outdated replica shares versions too.
  if (request.delete === true && (importedFrom ?? server) !== server)
    return `${job.bucket} was imported from ${importedFrom}, not from ${server}`
  if (!(await withCopies(job, listSource(job)).next()).done) return undefined
  if (importedFrom === server && !job.isVersioned && (await hasAllImportedKeys(job))) return undefined
  const origin = importedFrom === undefined ? 'before' : `from ${importedFrom}`
  return `the source has none of the objects that were imported ${origin}`
}

/** The versions that the target has a copy of. */
export async function* withCopies(
  job: Job,
  versions: AsyncIterable<SourceVersion> | Iterable<SourceVersion>
): AsyncGenerator<SourceVersion, void> {
  const { buckets, bucket, sourceBucket } = job
  let view = viewOfSnapshot(await buckets.snapshot(bucket))
  let lookups = 0
  for await (const version of versions) {
    const id = importIdFor(sourceBucket, version)
    if (await findImported(view, { sourceBucket, key: version.key, id })) yield version
    if (++lookups % job.pageEntries === 0) view = viewOfSnapshot(await buckets.snapshot(bucket))
  }
}

/** True of a bucket whose objects are all overwritten between two runs, such as nightly dumps. */
async function hasAllImportedKeys(job: Job): Promise<boolean> {
  for await (const copy of listTarget(job))
    if (importIdOf(job.sourceBucket, copy) && (await listKey(job, copy.key).next()).done) return false
  return true
}
