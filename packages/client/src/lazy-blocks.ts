/** A bucket with the hidden member for `cairnBlockstore`, whose code is loaded on first use. */
import { createLru } from '@cairn/core'
import { withCheckedBucket } from './options.ts'
import { type BucketDependencies, createBucket } from './upload/bucket.ts'
import { LOAD_BLOCKS, type WithBlocks } from './upload/bucket-blocks.ts'
import type { Bucket } from './upload/bucket-types.ts'

/** Buckets whose state a client retains. */
const BUCKETS_MAX = 256

/** All handles of a name have one state, so that their calls share requests and commits. */
export function bucketsWithBlocks(deps: BucketDependencies): (name: string) => Bucket & WithBlocks {
  const buckets = createLru<string, Bucket>({ max: BUCKETS_MAX })
  return (name) => {
    const bucket = buckets.get(name) ?? createBucket(deps, name)
    buckets.set(name, bucket)
    return {
      ...withCheckedBucket(bucket),
      [LOAD_BLOCKS]: async () => (await import('./blockstore/blocks.ts')).blocksInBucket(deps, name, bucket)
    }
  }
}
