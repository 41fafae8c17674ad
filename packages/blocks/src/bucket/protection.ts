/** Valid changes of a bucket's settings, and the fields that they put on the bucket's ref. */

import type { BucketRules, FieldChanges } from '@cairn/core'
import { isInlined } from '../dag/cid.ts'
import { type BucketSettings, decodeSettings, SETTINGS_KEY } from './settings.ts'
import { type Counters, USAGE_KEY } from './usage.ts'
import { type BucketView, VERSIONS_PREFIX } from './versions.ts'
import { Refusal } from './write-set.ts'

function canExposeOrDelete({ policy, acl, lifecycle }: BucketSettings): boolean {
  return (policy ?? acl ?? lifecycle) !== undefined
}

/** The strictest feature in use that a writer without the rules would break. */
export function bucketRulesOf({ objectLock, versioning, quota }: BucketSettings): BucketRules | undefined {
  return objectLock ? 'lock' : versioning ? 'versioning' : quota ? 'quota' : undefined
}

/** @throws Refusal BAD_REQUEST */
export function checkSettingsChange(
  before: BucketSettings,
  after: BucketSettings,
  counters: Counters | undefined
): void {
  const refuse = (why: string): never => {
    throw new Refusal('BAD_REQUEST', `the bucket's settings were not changed: ${why}`)
  }
  if (before.versioning && !after.versioning) refuse('versioning can be suspended, but not turned off')
  if (before.objectLock && !after.objectLock) refuse('object lock cannot be turned off')
  if (after.objectLock && after.versioning !== 'enabled') refuse('object lock needs versioning to be enabled')
  const isLimit = ([unit, limit]: [string, number]) =>
    (unit === 'bytes' || unit === 'objects') && Number.isSafeInteger(limit) && limit >= 0
  if (!Object.entries(after.quota ?? {}).every(isLimit))
    refuse('a quota is a whole number of bytes or objects')
  const isCounted = counters !== undefined && counters.cursor === undefined
  if (bucketRulesOf(after) !== undefined && !isCounted) refuse('its objects are not counted yet')
}

/**
 * S3 clients could not reach such a key. It comes from another API, an older node, or a request that began
 * before the setting. @throws Refusal BAD_REQUEST
 */
export function checkLeadingSlash({ dropsLeadingSlashes }: BucketSettings, key: string): void {
  if (!dropsLeadingSlashes || !key.startsWith('/')) return
  throw new Refusal(
    'BAD_REQUEST',
    `${JSON.stringify(key)} was not changed: the bucket drops leading slashes`,
    {
      hint: 'use a key that does not begin with a slash'
    }
  )
}

/** The setting must hide no object or version. @throws Refusal BAD_REQUEST */
export async function checkNoLeadingSlashes(view: BucketView, after: BucketSettings): Promise<void> {
  if (!after.dropsLeadingSlashes) return
  for (const prefix of ['/', `${VERSIONS_PREFIX}/`]) {
    if ((await view.range({ prefix, limit: 1 })).length === 0) continue
    throw new Refusal('BAD_REQUEST', 'the bucket cannot drop leading slashes while it has keys with one', {
      hint: 'rename those objects, and delete their versions'
    })
  }
}

/**
 * The fields of the ref that follow from the bucket. A missing entry removes none of them,
 * so a bucket that has lost its settings stays guarded.
 */
export async function refFieldsOf(view: Pick<BucketView, 'get'>): Promise<FieldChanges> {
  const [entry, usage] = [await view.get(SETTINGS_KEY), await view.get(USAGE_KEY)]
  const settings = decodeSettings(entry)
  return {
    ...(entry && {
      rules: bucketRulesOf(settings),
      defaultEncryption: settings.defaultEncryption,
      hasLifecycle: settings.lifecycle && true,
      settingsMs: canExposeOrDelete(settings) ? entry.modifiedMs : undefined
    }),
    // Only in an encrypted bucket do the counters link to a stored file.
    ...(usage && !isInlined(usage.cid) && { isCounted: true })
  }
}
