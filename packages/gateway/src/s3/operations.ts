/**
 * Which operation a request asks for. The first row that fits is taken; what fits none is not there, and told
 * so.
 */

import { getObjectAttributes } from './attributes.ts'
import { createBucket, deleteBucket, getBucketLocation, headBucket, listBuckets } from './buckets.ts'
import { deleteObject, deleteObjects } from './delete.ts'
import { S3Error } from './errors.ts'
import { listObjects, listObjectsV2, listObjectVersions } from './listing.ts'
import {
  abortMultipartUpload,
  completeMultipartUpload,
  createMultipartUpload,
  uploadPart,
  uploadPartCopy
} from './multipart.ts'
import { listMultipartUploads, listParts } from './multipart-listing.ts'
import { copyObject, getObject, putObject } from './objects.ts'
import { headerOf, queryOf, type S3Request } from './request.ts'
import {
  getBucketSetting,
  getObjectAcl,
  getObjectTagging,
  isSetting,
  putAcl,
  SUBRESOURCES
} from './settings.ts'

export interface Operation {
  method: string
  on: 'service' | 'bucket' | 'object'
  /** What the query must have. A request with another subresource is another operation. */
  query?: string
  /** What the headers must have. */
  header?: string
  /** Whether a key that only reads may not do it. */
  writes?: true
  /** Whether it moves bytes of objects. Only so many such operations go on at once. */
  bulk?: true
  run: (asked: S3Request) => Promise<void>
}

const COPY = 'x-amz-copy-source'

const OPERATIONS: readonly Operation[] = [
  { method: 'GET', on: 'service', run: listBuckets },
  { method: 'GET', on: 'bucket', query: 'location', run: getBucketLocation },
  { method: 'GET', on: 'bucket', query: 'versions', run: listObjectVersions },
  { method: 'GET', on: 'bucket', query: 'uploads', run: listMultipartUploads },
  { method: 'GET', on: 'bucket', query: 'list-type', run: listObjectsV2 },
  { method: 'GET', on: 'bucket', run: listObjects },
  { method: 'HEAD', on: 'bucket', run: headBucket },
  { method: 'PUT', on: 'bucket', query: 'acl', writes: true, run: putAcl },
  { method: 'PUT', on: 'bucket', writes: true, run: createBucket },
  { method: 'DELETE', on: 'bucket', writes: true, run: deleteBucket },
  { method: 'POST', on: 'bucket', query: 'delete', writes: true, run: deleteObjects },
  { method: 'GET', on: 'object', query: 'uploadId', run: listParts },
  { method: 'GET', on: 'object', query: 'acl', run: getObjectAcl },
  { method: 'GET', on: 'object', query: 'tagging', run: getObjectTagging },
  { method: 'GET', on: 'object', query: 'attributes', run: getObjectAttributes },
  { method: 'GET', on: 'object', bulk: true, run: getObject },
  { method: 'HEAD', on: 'object', run: getObject },
  {
    method: 'PUT',
    on: 'object',
    query: 'uploadId',
    header: COPY,
    writes: true,
    bulk: true,
    run: uploadPartCopy
  },
  { method: 'PUT', on: 'object', query: 'uploadId', writes: true, bulk: true, run: uploadPart },
  { method: 'PUT', on: 'object', query: 'acl', writes: true, run: putAcl },
  { method: 'PUT', on: 'object', header: COPY, writes: true, run: copyObject },
  { method: 'PUT', on: 'object', writes: true, bulk: true, run: putObject },
  { method: 'POST', on: 'object', query: 'uploads', writes: true, run: createMultipartUpload },
  { method: 'POST', on: 'object', query: 'uploadId', writes: true, run: completeMultipartUpload },
  { method: 'DELETE', on: 'object', query: 'uploadId', writes: true, run: abortMultipartUpload },
  { method: 'DELETE', on: 'object', writes: true, run: deleteObject }
]

/** @throws S3Error NotImplemented, NoSuchVersion, MethodNotAllowed */
export function operationOf(asked: S3Request): Operation {
  const method = asked.req.method ?? ''
  const on = asked.bucket === '' ? 'service' : asked.key === '' ? 'bucket' : 'object'
  const subresource = asked.query.find(([name]) => SUBRESOURCES.has(name))?.[0]
  const found = OPERATIONS.find((each) => {
    if (each.method !== method || each.on !== on) return false
    if (each.header !== undefined && headerOf(asked, each.header) === undefined) return false
    if (subresource !== undefined) return each.query === subresource
    return each.query === undefined || queryOf(asked, each.query) !== undefined
  })
  if (found !== undefined) {
    const version = queryOf(asked, 'versionId')
    if (version === undefined || version === 'null') return found
    throw new S3Error('NoSuchVersion', 'Objects have one version here, null.')
  }
  if (method === 'GET' && on === 'bucket' && subresource !== undefined && isSetting(subresource))
    return { method, on, run: () => getBucketSetting(asked, subresource) }
  if (subresource !== undefined || ['GET', 'PUT', 'POST', 'DELETE', 'HEAD'].includes(method))
    throw new S3Error('NotImplemented', `${method} of ${subresource ?? `this ${on}`} is not there.`)
  throw new S3Error('MethodNotAllowed', `S3 knows no ${method}.`)
}
