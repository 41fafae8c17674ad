/** Conditional requests: reads in the order of RFC 9110, writes as S3 defines them. */

import { CairnError } from '@cairn/core'
import type { Applied, Buckets, Change, ObjectAttributes } from '@cairn/node'
import { evaluateRead, type Verdict } from '../http/conditions.ts'
import { S3Error } from './errors.ts'
import { headerOf, type S3Request } from './request.ts'

/** `prefix` is `x-amz-copy-source-` for the source of a copy. */
export function evaluateConditions(request: S3Request, attributes: ObjectAttributes, prefix = ''): Verdict {
  return evaluateRead((name) => headerOf(request, prefix + name), attributes)
}

/** Changes one object. @throws S3Error NoSuchKey if If-Match finds no object, PreconditionFailed */
export async function changeOne(buckets: Buckets, bucket: string, change: Change): Promise<Applied> {
  try {
    return await buckets.change(bucket, [change])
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
    return new S3Error('NoSuchKey', 'If-Match requires an object, but the key does not exist.', {
      Key: key
    })
  return new S3Error('PreconditionFailed', 'A precondition of the request does not hold.')
}
