/** Default settings of the buckets that a node creates for S3 clients. Existing buckets never get them. */
import type { BucketSettings } from '@cairn/blocks'
import { CairnError, createLru } from '@cairn/core'
import type { Buckets } from '@cairn/node'
import { CORS_METHODS } from './cors-rules.ts'

/** New buckets that are remembered while they lack their defaults. */
const UNFINISHED_MAX = 1_000

export const BUCKET_DEFAULTS = {
  minio: {
    cors: [{ origins: ['*'], methods: CORS_METHODS, allowedHeaders: ['*'], exposeHeaders: ['ETag', '*'] }],
    publicAccessBlock: {
      blockPublicAcls: false,
      ignorePublicAcls: true,
      blockPublicPolicy: false,
      restrictPublicBuckets: false
    },
    dropsLeadingSlashes: true
  }
} as const satisfies Record<string, BucketSettings>

export type BucketDefaults = keyof typeof BUCKET_DEFAULTS

/** Like `buckets.create`. The defaults are a second commit; if it fails, the caller's retry makes it. */
export function createWithDefaults(
  buckets: Buckets,
  defaults: BucketDefaults | undefined
): Buckets['create'] {
  if (defaults === undefined) return (name, options) => buckets.create(name, options)
  const unfinished = createLru<string, true>({ max: UNFINISHED_MAX })
  return async (name, options) => {
    const isNew = await buckets.create(name, options)
    if (!isNew && !unfinished.get(name)) return false
    unfinished.set(name, true)
    try {
      await buckets.updateSettings(name, (current) => ({ ...BUCKET_DEFAULTS[defaults], ...current }))
    } catch (error) {
      if (!CairnError.is(error, 'BAD_REQUEST')) throw error
      // The refusal may outlast this process, and a later start would take the bucket for an existing one.
      unfinished.delete(name)
      if (isNew) await buckets.remove(name)
      throw error
    }
    unfinished.delete(name)
    return true
  }
}
