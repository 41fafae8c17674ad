/** A bucket with the hidden member for `cairnBlockstore`, whose code is loaded on first use. */
import { withCheckedBucket } from './options.ts'
import { type BucketDependencies, createBucket } from './upload/bucket.ts'
import { LOAD_BLOCKS, type WithBlocks } from './upload/bucket-blocks.ts'
import type { Bucket } from './upload/bucket-types.ts'

export function bucketWithBlocks(deps: BucketDependencies, name: string): Bucket & WithBlocks {
  const bucket = createBucket(deps, name)
  return {
    ...withCheckedBucket(bucket),
    [LOAD_BLOCKS]: async () => (await import('./blockstore/blocks.ts')).blocksInBucket(deps, name, bucket)
  }
}
