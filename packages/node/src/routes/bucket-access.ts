/** Rules that the API, S3 and the file gateway share: reserved names, and buckets created on first write. */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import { CairnError, fromRefName, toRefName } from '@cairn/core'
import type { Buckets, Change } from '../api/index.ts'

/** Internal names, and those that track encrypted uploads, are hidden from clients. */
export function isHidden(bucket: string): boolean {
  const name = toRefName(bucket)
  return name.startsWith('.cairn') || name.startsWith(HIDDEN_PREFIX)
}

/** @throws CairnError FORBIDDEN */
export function checkNotReserved(name: string): void {
  if (!isHidden(name)) return
  throw new CairnError('FORBIDDEN', `the name ${fromRefName(name)} is reserved`, {
    hint: 'choose another name'
  })
}

/** The bucket for a name as its record stores it. @throws CairnError FORBIDDEN */
export function bucketIn({ name }: { name: string }): string {
  checkNotReserved(name)
  return fromRefName(name)
}

/** Stores or deletes one object. Storing creates the bucket if necessary. */
export async function changeObject(buckets: Buckets, bucket: string, change: Change): Promise<void> {
  try {
    await buckets.change(bucket, [change])
  } catch (error) {
    if (!CairnError.is(error, 'NOT_FOUND') || change.object === undefined) throw error
    await buckets.create(bucket)
    await buckets.change(bucket, [change])
  }
}
