/**
 * Metrics of bucket sizes, from the counters that each commit maintains. A scrape reads those of the buckets
 * whose root has changed, and never scans: a bucket without counters has no size.
 */
import { type BucketQuota, type BucketUsage, decodeCounters, USAGE_KEY } from '@cairn/blocks'
import { CairnError, facetsOf, fromRefName } from '@cairn/core'
import { type CairnNode, type RefRecordView, within } from '@cairn/node'
import { isHidden } from '@cairn/node/routes'
import { gauge, type Metric, samplesOf } from './metrics-format.ts'

/** The most buckets that get their own series, in the order of their names. */
const BUCKETS_MAX = 256
/** How long a scrape waits for sizes, ms. After that it reports the previous ones. */
const WAIT_MS = 2_000

interface BucketSize {
  bucket: string
  root: string
  usage: BucketUsage | undefined
  quota: BucketQuota | undefined
}

export function createBucketMetrics({
  buckets
}: Pick<CairnNode, 'buckets'>): (refs: readonly RefRecordView[]) => Promise<Metric[]> {
  const sizes = new Map<string, BucketSize>()
  let refreshing: Promise<void> | undefined
  const refresh = async (listed: ReadonlyMap<string, string>): Promise<void> => {
    for (const bucket of sizes.keys()) if (!listed.has(bucket)) sizes.delete(bucket)
    for (const [bucket, root] of listed) {
      if (sizes.get(bucket)?.root === root) continue
      try {
        const snapshot = await buckets.snapshot(bucket)
        const counters = decodeCounters(await snapshot.get(USAGE_KEY))
        const usage = counters?.cursor === undefined ? counters?.usage : undefined
        sizes.set(bucket, { bucket, root, usage, quota: (await snapshot.settings()).quota })
      } catch (error) {
        // Without a quorum the previous size stays. Other metrics report the cause.
        if (!CairnError.is(error)) throw error
        if (error.code === 'WRONG_SECRET')
          sizes.set(bucket, { bucket, root, usage: undefined, quota: undefined })
      }
    }
  }
  return async (refs) => {
    const all = refs.filter(isBucket).sort((a, b) => (a.name < b.name ? -1 : 1))
    const listed = new Map(all.slice(0, BUCKETS_MAX).map(({ name, root }) => [fromRefName(name), `${root}`]))
    refreshing ??= refresh(listed).finally(() => {
      refreshing = undefined
    })
    await within(WAIT_MS, refreshing)
    return [
      gauge('cairn_buckets', 'Buckets, with or without a known size.', all.length),
      ...sizeMetrics(sizes)
    ]
  }
}

function isBucket({ name, root, metadata }: RefRecordView): boolean {
  return root !== undefined && facetsOf(metadata).createdMs !== undefined && !isHidden(fromRefName(name))
}

function sizeMetrics(sizes: ReadonlyMap<string, BucketSize>): Metric[] {
  const by = samplesOf([...sizes.values()], ({ bucket }) => ({ bucket }))
  const used = (field: keyof BucketUsage) => by(({ usage }) => usage?.[field])
  const allowed = (field: keyof BucketQuota) => by(({ quota }) => quota?.[field])
  return [
    gauge('cairn_bucket_objects', 'Current objects of a bucket.', used('objects')),
    gauge('cairn_bucket_bytes', 'Size of the current objects, before replication.', used('bytes')),
    gauge('cairn_bucket_noncurrent_objects', 'Noncurrent versions.', used('noncurrentObjects')),
    gauge('cairn_bucket_noncurrent_bytes', 'Size of the noncurrent versions.', used('noncurrentBytes')),
    gauge('cairn_bucket_upload_bytes', 'Size of unfinished multipart uploads.', used('uploadBytes')),
    gauge('cairn_bucket_quota_bytes', 'Quota of a bucket; absent if it has none.', allowed('bytes')),
    gauge('cairn_bucket_quota_objects', 'Quota of a bucket; absent if it has none.', allowed('objects'))
  ]
}
