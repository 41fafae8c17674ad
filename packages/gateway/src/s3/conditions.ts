/**
 * When an object is told, copied or replaced: conditions on reads as RFC 9110 orders them, those on writes as
 * S3 has them.
 */

import { CairnError } from '@cairn/core'
import type { Buckets, Change, ObjectFacts } from '@cairn/node'
import { evaluateRead, type Verdict } from '../http/conditions.ts'
import { S3Error } from './errors.ts'
import { headerOf, type S3Request } from './request.ts'

/** `prefix` is `x-amz-copy-source-` for the source of a copy. */
export function evaluateConditions(asked: S3Request, facts: ObjectFacts, prefix = ''): Verdict {
  return evaluateRead((name) => headerOf(asked, prefix + name), facts)
}

/** One object changed. @throws S3Error NoSuchKey where one had to be there, PreconditionFailed */
export async function changeOne(buckets: Buckets, bucket: string, change: Change): Promise<void> {
  try {
    await buckets.change(bucket, [change])
  } catch (error) {
    if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error
    throw await failedCondition(buckets, bucket, change)
  }
}

export async function failedCondition(
  buckets: Buckets,
  bucket: string,
  { key, ifMatch }: Pick<Change, 'key' | 'ifMatch'>
): Promise<S3Error> {
  if (ifMatch !== undefined && (await buckets.get(bucket, key)) === undefined)
    return new S3Error('NoSuchKey', 'There is no object of this key, and If-Match asks for one.', {
      Key: key
    })
  return new S3Error('PreconditionFailed', 'The object is not what a condition of the request asks for.')
}
