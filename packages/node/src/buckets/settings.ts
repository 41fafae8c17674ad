/** Read-modify-write of a bucket's settings, by compare-and-swap on their entry. */
import { randomInt } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import { type BucketSettings, decodeSettings, encodeSettings, rulesMarkOf, SETTINGS_KEY } from '@cairn/blocks'
import { CairnError, given } from '@cairn/core'
import type { Buckets } from '../api/buckets.ts'
import type { Files } from '../api/files.ts'

/** Conflicts with other updates of the settings after which an update fails. Object writes never conflict. */
const TRIES_MAX = 20
/** Upper bound of the random backoff per conflict so far, ms. */
const BACKOFF_MS = 10

async function* noBytes(): AsyncGenerator<Uint8Array> {}

export interface SettingsDeps extends Pick<Buckets, 'snapshot' | 'change'> {
  /** Stores the entry's empty file in a plain bucket. */
  plainFiles: Files
  /** Prepares the bucket for versioning, object lock or a quota, or throws. */
  prepareRules(name: string): Promise<void>
}

/** Implements `Buckets.updateSettings`. */
export async function updateSettings(
  { plainFiles, prepareRules, ...buckets }: SettingsDeps,
  name: string,
  update: (current: BucketSettings) => BucketSettings
): Promise<BucketSettings> {
  for (let tries = 1; tries <= TRIES_MAX; tries++) {
    const snapshot = await buckets.snapshot(name)
    const entry = await snapshot.get(SETTINGS_KEY)
    const current = decodeSettings(entry)
    const next = update(current)
    if (JSON.stringify(next) === JSON.stringify(current)) return current
    const facts = encodeSettings(next, Date.now())
    if (![undefined, rulesMarkOf(current)].includes(rulesMarkOf(next))) await prepareRules(name)
    const { cid, size, bytes, release } = await (snapshot.encrypted ?? plainFiles).put(noBytes(), {
      carried: true
    })
    const condition = entry === undefined ? { ifNoneMatch: '*' } : { ifMatch: entry.etag }
    try {
      const object = { ...facts, cid, size }
      await buckets.change(name, [{ key: SETTINGS_KEY, object, ...given({ bytes }), ...condition }])
      return decodeSettings(facts)
    } catch (error) {
      if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error
    } finally {
      await release()
    }
    await wait(randomInt(BACKOFF_MS * tries))
  }
  throw new CairnError('BUSY', `the settings of ${name} were not changed: other updates kept intervening`, {
    hint: 'retry the update'
  })
}
