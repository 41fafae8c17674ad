/**
 * Imported versions that the source's listing lacks. A listing is no proof of absence: while `a/b` is an
 * object, MinIO serves the keys below `a/b/` but does not list them. So the plan asks the source for each
 * such key, before anything is written, and the import deletes only what the plan contains.
 */
import type { IncomingHttpHeaders } from 'node:http'
import {
  compareKeys,
  fingerprintOf,
  type ImportFinding,
  impliedRank,
  type ObjectVersion,
  viewOfSnapshot
} from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import { SourceError } from './connection.ts'
import { findImported, importIdFor, importIdOf } from './identity.ts'
import { findingOf, type Job } from './job.ts'
import { listKey, listSource, type SourceVersion } from './listing.ts'
import { listTarget } from './target.ts'

/** The most entries of a plan, at about 300 bytes each. The next run takes the rest. */
const PLAN_ENTRIES_MAX = 500_000

const GONE = 'the source no longer has it'

export const HIDDEN_OBJECTS =
  "MinIO does not list the objects below another object's key, such as a/b/c while a/b exists, so the " +
  'import cannot find them; if there are such keys, move a/b away at the source, and import again ' +
  'without --delete'

/** A copy whose origin the source has confirmed to be gone. */
interface StaleCopy {
  key: string
  /** The import id. */
  id: string
  versionId: string | undefined
}

export interface Plan {
  stale: StaleCopy[]
  /** Objects that the source lists only when it is asked for their key. They are imported like the others. */
  unlisted: SourceVersion[]
}

type Origin = { type: 'listed' } | { type: 'gone' } | { type: 'unlisted'; version: SourceVersion }

/** Reports the copies about which the source gives no clear answer. They stay. */
export async function makePlan(job: Job): Promise<Plan> {
  const plan: Plan = { stale: [], unlisted: [] }
  for await (const { copy, id } of copiesWithoutOrigin(job)) {
    if (plan.stale.length + plan.unlisted.length === PLAN_ENTRIES_MAX) {
      const message = `the source lacks over ${PLAN_ENTRIES_MAX} imported objects; the rest were not checked`
      await job.report({ kind: 'omitted', message: `${message}, so repeat the import with --delete` })
      break
    }
    const stale = { key: copy.key, id, versionId: copy.version?.id }
    try {
      const origin = await findOrigin(job, stale)
      if (origin.type === 'gone') plan.stale.push(stale)
      if (origin.type === 'unlisted') plan.unlisted.push(origin.version)
    } catch (error) {
      const { kind, message } = findingOf(error)
      await reportOf(job, stale, { kind, message: `its copy stays, but may be outdated: ${message}` })
    }
  }
  return plan
}

/** Without versions, a copy stays until a newer one replaces it. */
const isOrigin = (job: Job, { key, id }: Pick<StaleCopy, 'key' | 'id'>, version: SourceVersion): boolean =>
  version.key === key && (!job.isVersioned || importIdFor(job.sourceBucket, version) === id)

/** A merge of the two listings. A source that sorts differently only causes more candidates. */
async function* copiesWithoutOrigin(job: Job): AsyncGenerator<{ copy: ObjectVersion; id: string }, void> {
  const source = listSource(job)
  let next = (await source.next()).value
  for await (const copy of listTarget(job)) {
    const { key } = copy
    const id = importIdOf(job.sourceBucket, copy)
    if (id === undefined) continue
    const isBefore = (one: SourceVersion) =>
      !isOrigin(job, { key, id }, one) &&
      (one.key === key ? one.modifiedMs >= impliedRank(id) : compareKeys(one.key, key) < 0)
    while (next !== undefined && isBefore(next)) next = (await source.next()).value
    if (next === undefined || !isOrigin(job, { key, id }, next)) yield { copy, id }
  }
}

/**
 * The source's id of an imported version is not stored, so an old version cannot be requested. It counts as
 * gone if the key's history lacks it, and that history has the version which the source serves.
 * @throws SourceError if the source does not tell
 */
async function findOrigin(job: Job, copy: StaleCopy): Promise<Origin> {
  const listedIds = new Set<string | undefined>()
  for await (const version of listKey(job, copy.key)) {
    if (isOrigin(job, copy, version)) return { type: 'listed' }
    listedIds.add(version.versionId)
  }
  const served = await requestKey(job, copy.key)
  if (served === undefined) return { type: 'gone' }
  if (job.isVersioned) {
    const { 'x-amz-version-id': servedId } = served
    if (servedId === undefined ? listedIds.size > 0 : listedIds.has(`${servedId}`)) return { type: 'gone' }
  } else {
    // For a page of one entry, MinIO looks the prefix up as a key.
    const { value: version } = await listKey({ ...job, pageEntries: 1 }, copy.key).next()
    if (version !== undefined) return { type: 'unlisted', version }
  }
  throw new SourceError(409, 'Unlisted', 'the source has the key, but does not list it')
}

/**
 * The headers of the key's latest version or delete marker, or undefined if the source has no such key. It is
 * a GET, because the 404 of a HEAD has no code, and so could be a proxy's.
 */
async function requestKey({ connection }: Job, key: string): Promise<IncomingHttpHeaders | undefined> {
  try {
    const response = await connection.open({ key, headers: { range: 'bytes=0-0' } })
    return response.destroy().headers
  } catch (error) {
    if (!(error instanceof SourceError)) throw error
    const isEmpty = error.status === 416
    if (isEmpty || error.headers['x-amz-delete-marker'] === 'true') return error.headers
    if (error.code === 'NoSuchKey') return undefined
    throw error
  }
}

/** For a dry run: reports what `handleStale` would. */
export async function reportStale(job: Job, { stale }: Plan, isDeleting: boolean): Promise<void> {
  for (const copy of stale)
    await reportOf(job, copy, { kind: isDeleting ? 'deleted' : 'stale', message: GONE })
}

/** Deletes or reports the plan's copies. One that the import has replaced in the meantime is left alone. */
export async function handleStale(job: Job, { stale }: Plan, isDeleting: boolean): Promise<void> {
  const { buckets, bucket, sourceBucket } = job
  for (const one of stale) {
    job.signal.throwIfAborted()
    const { key, id } = one
    let outcome: Pick<ImportFinding, 'kind' | 'message'> = {
      kind: isDeleting ? 'deleted' : 'stale',
      message: GONE
    }
    try {
      const view = viewOfSnapshot(await buckets.snapshot(bucket))
      const copy = await findImported(view, { sourceBucket, key, id })
      if (copy === undefined) continue
      const change = { key, versionId: copy.versionId, ifUnchanged: fingerprintOf(copy) }
      if (isDeleting) await buckets.change(bucket, [{ ...change, bypassGovernance: true }])
    } catch (error) {
      const { kind, message } = findingOf(error)
      outcome = { kind, message: `not deleted: ${message}` }
    }
    await reportOf(job, one, outcome)
  }
}

function reportOf(job: Job, { key, versionId }: StaleCopy, outcome: Pick<ImportFinding, 'kind' | 'message'>) {
  return job.report({ key, ...omitUndefined({ versionId }), ...outcome })
}
