/**
 * Imported versions that the source no longer has. A merge of the two listings finds candidates, and a second
 * listing of the key confirms each one, so a source that sorts differently causes no deletion.
 */
import { compareKeys, fingerprintOf, impliedRank, viewOfSnapshot } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import { findImported, importIdFor, importIdOf } from './identity.ts'
import { findingOf, type Job } from './job.ts'
import { listKey, listSource, type SourceVersion } from './listing.ts'
import { listTarget } from './target.ts'

export async function handleStale(job: Job, isDeleting: boolean): Promise<void> {
  const { sourceBucket } = job
  const source = listSource(job)
  let next = (await source.next()).value
  for await (const copy of listTarget(job)) {
    const { key, version } = copy
    const id = importIdOf(sourceBucket, copy)
    if (id === undefined) continue
    // Without versions, a copy stays until a newer one replaces it.
    const isOrigin = (one: SourceVersion) =>
      one.key === key && (!job.isVersioned || importIdFor(sourceBucket, one) === id)
    const isBefore = (one: SourceVersion) =>
      one.key === key ? one.modifiedMs >= impliedRank(id) : compareKeys(one.key, key) < 0
    while (next !== undefined && !isOrigin(next) && isBefore(next)) next = (await source.next()).value
    if ((next !== undefined && isOrigin(next)) || (await some(listKey(job, key), isOrigin))) continue
    const outcome = isDeleting ? await remove(job, key, id) : STALE
    await job.report({ key, ...omitUndefined({ versionId: version?.id }), ...outcome })
  }
}

const STALE = { kind: 'stale', message: 'the source no longer has it' } as const

async function some<T>(items: AsyncIterable<T>, matches: (item: T) => boolean): Promise<boolean> {
  for await (const item of items) if (matches(item)) return true
  return false
}

async function remove({ buckets, bucket, sourceBucket }: Job, key: string, id: string) {
  try {
    const copy = await findImported(viewOfSnapshot(await buckets.snapshot(bucket)), { sourceBucket, key, id })
    if (copy !== undefined) {
      const { versionId } = copy
      await buckets.change(bucket, [
        { key, versionId, ifUnchanged: fingerprintOf(copy), bypassGovernance: true }
      ])
    }
    return { ...STALE, kind: 'deleted' } as const
  } catch (error) {
    const { kind, message } = findingOf(error)
    return { kind, message: `not deleted: ${message}` }
  }
}
