/**
 * Usage of a bucket, from its counters. A bucket without counters gets them by one scan, in steps between
 * other writes. A bucket that must not get counters is scanned once per root instead.
 */
import {
  type BucketUsage,
  type Counters,
  countMore,
  decodeCounters,
  NO_ETAG,
  USAGE_KEY,
  viewOfSnapshot
} from '@cairn/blocks'
import { createLru, omitUndefined } from '@cairn/core'
import type { Buckets, OpenBucket } from '../api/buckets.ts'
import { coalesce } from '../base/batcher.ts'

/** Entries per step of a scan. */
const SCAN_STEP_ENTRIES = 1_000
/** Roots whose scan is remembered. */
const SCANS_MAX = 1_000

export interface UsageCounter {
  /** Adds complete counters to the bucket if it has none. Every writer must maintain them from then on. */
  count(name: string): Promise<BucketUsage>
  /** @param root identifies the snapshot's content */
  scan(snapshot: Pick<OpenBucket, 'get' | 'page'>, root: string): Promise<BucketUsage>
}

async function* noBytes(): AsyncGenerator<Uint8Array> {}

export async function countedUsage(snapshot: Pick<OpenBucket, 'get'>): Promise<BucketUsage | undefined> {
  const counters = decodeCounters(await snapshot.get(USAGE_KEY))
  return counters?.cursor === undefined ? counters?.usage : undefined
}

export function createUsageCounter(buckets: Pick<Buckets, 'snapshot' | 'change'>): UsageCounter {
  const scans = createLru<string, Promise<BucketUsage>>({ max: SCANS_MAX })
  const step = async (name: string, { encrypted }: OpenBucket): Promise<unknown> => {
    if (encrypted === undefined) return await buckets.change(name, [{ key: USAGE_KEY }])
    const { cid, size, bytes, release } = await encrypted.put(noBytes(), { inline: true })
    const object = { cid, size, etag: NO_ETAG, modifiedMs: 0 }
    return await buckets
      .change(name, [{ key: USAGE_KEY, object, ...omitUndefined({ bytes }) }])
      .finally(release)
  }
  return {
    count: coalesce(async (name) => {
      for (;;) {
        const snapshot = await buckets.snapshot(name)
        const usage = await countedUsage(snapshot)
        if (usage !== undefined) return usage
        await step(name, snapshot)
      }
    }),
    scan(snapshot, root) {
      const scanning = scans.get(root) ?? scanAll(snapshot)
      scans.set(root, scanning)
      return scanning.catch((error: unknown) => {
        scans.delete(root)
        throw error
      })
    }
  }
}

async function scanAll(snapshot: Pick<OpenBucket, 'get' | 'page'>): Promise<BucketUsage> {
  let counters: Counters | undefined
  do counters = await countMore(viewOfSnapshot(snapshot), counters, SCAN_STEP_ENTRIES)
  while (counters.cursor !== undefined)
  return counters.usage
}
