/** Read-modify-write of a bucket's settings, by compare-and-swap on their entry. */
import {
  type BucketSettings,
  bucketRulesOf,
  decodeSettings,
  encodeSettings,
  retryConflicts,
  SETTINGS_KEY
} from '@cairn/blocks'
import { CairnError, isSwapConflict, omitUndefined } from '@cairn/core'
import type { Buckets } from '../api/buckets.ts'
import type { Files } from '../api/files.ts'

async function* noBytes(): AsyncGenerator<Uint8Array> {}

export interface SettingsDeps extends Pick<Buckets, 'snapshot' | 'change'> {
  /** Stores the entry's empty file in a plain bucket. */
  plainFiles: Files
  /** Adds the usage counters that versioning, object lock and quotas need. */
  countUsage(name: string): Promise<unknown>
}

/** Implements `Buckets.updateSettings`. */
export async function updateSettings(
  { plainFiles, countUsage, ...buckets }: SettingsDeps,
  name: string,
  update: (current: BucketSettings) => BucketSettings
): Promise<BucketSettings> {
  const read = () => buckets.snapshot(name)
  const swap = async (snapshot: Awaited<ReturnType<typeof read>>): Promise<BucketSettings> => {
    const entry = await snapshot.get(SETTINGS_KEY)
    const current = decodeSettings(entry)
    const next = update(current)
    if (JSON.stringify(next) === JSON.stringify(current)) return current
    const attributes = encodeSettings(next, Date.now())
    if (![undefined, bucketRulesOf(current)].includes(bucketRulesOf(next))) await countUsage(name)
    const { cid, size, bytes, release } = await (snapshot.encrypted ?? plainFiles).put(noBytes(), {
      inline: true
    })
    const condition = entry === undefined ? { ifNoneMatch: '*' } : { ifMatch: entry.etag }
    try {
      const object = { ...attributes, cid, size }
      await buckets.change(name, [{ key: SETTINGS_KEY, object, ...omitUndefined({ bytes }), ...condition }])
      return decodeSettings(attributes)
    } catch (error) {
      if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error
      throw new CairnError('REF_STALE', error.message, { cause: error })
    } finally {
      await release()
    }
  }
  return await retryConflicts(read, swap).catch((cause: unknown) => {
    if (!isSwapConflict(cause)) throw cause
    const message = `the settings of ${name} were not changed: other updates kept intervening`
    throw new CairnError('BUSY', message, { hint: 'retry the update', cause })
  })
}
