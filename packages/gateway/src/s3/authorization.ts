/**
 * Authorization of an access key. Every bucket that a request touches is checked, including a copy's source.
 */
import type { IncomingHttpHeaders } from 'node:http'
import { HIDDEN_PREFIX } from '@cairn/blocks'
import { toRefName } from '@cairn/core'
import type { Buckets } from '@cairn/node'
import { S3Error } from './errors.ts'
import { type Access, headerText } from './signature-v4.ts'

/** The owner of every bucket and object. */
export const OWNER = 'cairn'

/** Checks the expected bucket owner, if the request names one. @throws S3Error AccessDenied */
export function checkOwner(headers: IncomingHttpHeaders): void {
  for (const name of ['x-amz-expected-bucket-owner', 'x-amz-source-expected-bucket-owner']) {
    const expected = headerText(headers, name) ?? OWNER
    if (expected !== OWNER)
      throw new S3Error('AccessDenied', `All buckets belong to ${OWNER}, not to ${expected}.`)
  }
}

/** @throws S3Error AccessDenied, NoSuchBucket; CairnError BAD_NAME */
export function mayOpen(access: Access, bucket: string): void {
  if (isHidden(bucket)) throw new S3Error('NoSuchBucket', 'There is no such bucket.', { BucketName: bucket })
  if (opens(access, bucket)) return
  throw new S3Error('AccessDenied', 'This access key has no access to the bucket.', { BucketName: bucket })
}

export function opens({ buckets }: Access, bucket: string): boolean {
  return buckets?.some((one) => toRefName(one) === toRefName(bucket)) ?? true
}

/** Internal names, and those that track encrypted uploads, are hidden from S3 clients. */
export function isHidden(bucket: string): boolean {
  const name = toRefName(bucket)
  return name.startsWith('.cairn') || name.startsWith(HIDDEN_PREFIX)
}

/** @throws S3Error AccessDenied for an encrypted bucket and a key that other nodes can read or create */
export async function checkEncrypted({ exposed }: Access, buckets: Buckets, bucket: string): Promise<void> {
  if (!exposed || (await buckets.encrypted(bucket)) === undefined) return
  throw new S3Error(
    'AccessDenied',
    'The bucket is encrypted, and every node can read this key. On the node with the ' +
      'encryption key, run `cairn s3 keys add --private`, or `cairn s3 keys make-private ID`.'
  )
}
