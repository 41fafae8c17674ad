/**
 * Table of the S3 operations: route, accepted query parameters and headers, and implementation. Every
 * operation of the AWS SDK is either here or in `refused-operations.ts`; `routing.ts` matches requests.
 */

import { getBucketAcl, getObjectAcl, putBucketAcl, putObjectAcl } from './acl.ts'
import { getObjectAttributes } from './attributes.ts'
import { deleteBucketEncryption, getBucketEncryption, putBucketEncryption } from './bucket-encryption.ts'
import {
  getBucketVersioning,
  getObjectLockConfiguration,
  putBucketVersioning,
  putObjectLockConfiguration
} from './bucket-versioning.ts'
import { createBucket, deleteBucket, getBucketLocation, headBucket, listBuckets } from './buckets.ts'
import { copyObject } from './copy.ts'
import { deleteObject, deleteObjects } from './delete.ts'
import { listObjects, listObjectsV2 } from './listing.ts'
import {
  abortMultipartUpload,
  completeMultipartUpload,
  createMultipartUpload,
  uploadPart,
  uploadPartCopy
} from './multipart.ts'
import { listMultipartUploads, listParts } from './multipart-listing.ts'
import {
  getObjectLegalHold,
  getObjectRetention,
  putObjectLegalHold,
  putObjectRetention
} from './object-lock.ts'
import { deleteObjectTagging, getObjectTagging, putObjectTagging } from './object-tags.ts'
import { getObject, OVERRIDES, putObject } from './objects.ts'
import { kindOf, type Permission, type PermissionKind } from './permissions.ts'
import { postObject } from './post-object.ts'
import type { S3Request } from './request.ts'
import { SETTING_OPERATIONS } from './setting-operations.ts'
import { FIXED_SETTING_OPERATIONS } from './settings.ts'
import { listObjectVersions } from './version-listing.ts'

export interface S3Operation {
  /** The name in AWS's API reference. */
  name: string
  /** The IAM action that the principal needs. It is checked before `run`. */
  permission: Permission
  /** The kind of that permission. */
  action: PermissionKind
  /** The signature is in the body, so `run` authenticates and calls `authorizeRequest` itself. */
  signedInBody?: boolean
  /** Method, path and selecting query parameter, such as `PUT /bucket/key?uploadId`. */
  route: string
  /** A header that must be present for this row to match. */
  selector?: string
  /** Further query parameters that the operation accepts. */
  query?: readonly string[]
  /** The `x-amz-` headers that it acts on, without that prefix. A final `*` matches any ending. */
  headers?: readonly string[]
  run: (request: S3Request) => Promise<void>
}

const LIST = ['prefix', 'delimiter', 'encoding-type']
const VERSION = ['versionId']
const READ = {
  query: [...VERSION, 'partNumber', ...OVERRIDES.map((name) => `response-${name}`)],
  headers: ['checksum-mode']
}
const NEW_OBJECT = [
  'acl',
  'checksum-*',
  'meta-*',
  'storage-class',
  'tagging',
  'object-lock-mode',
  'object-lock-retain-until-date',
  'object-lock-legal-hold'
]
const BYPASS = 'bypass-governance-retention'
const COPY = 'x-amz-copy-source'
const SOURCE = [
  'copy-source',
  'copy-source-if-*',
  'copy-source-server-side-encryption-customer-*',
  'source-expected-bucket-owner'
]

/** Among rows with the same route, those with a selector come first. */
const ROWS: readonly Omit<S3Operation, 'action'>[] = [
  {
    name: 'ListBuckets',
    permission: 's3:ListAllMyBuckets',
    route: 'GET /',
    query: ['prefix', 'max-buckets', 'continuation-token'],
    run: listBuckets
  },
  {
    name: 'CreateBucket',
    permission: 's3:CreateBucket',
    route: 'PUT /bucket',
    headers: ['acl', 'object-ownership', 'bucket-object-lock-enabled'],
    run: createBucket
  },
  { name: 'HeadBucket', permission: 's3:HeadBucket', route: 'HEAD /bucket', run: headBucket },
  { name: 'DeleteBucket', permission: 's3:DeleteBucket', route: 'DELETE /bucket', run: deleteBucket },
  {
    name: 'GetBucketLocation',
    permission: 's3:GetBucketLocation',
    route: 'GET /bucket?location',
    run: getBucketLocation
  },
  {
    name: 'PutBucketAcl',
    permission: 's3:PutBucketAcl',
    route: 'PUT /bucket?acl',
    headers: ['acl'],
    run: putBucketAcl
  },
  { name: 'GetBucketAcl', permission: 's3:GetBucketAcl', route: 'GET /bucket?acl', run: getBucketAcl },
  ...SETTING_OPERATIONS,
  {
    name: 'GetBucketVersioning',
    permission: 's3:GetBucketVersioning',
    route: 'GET /bucket?versioning',
    run: getBucketVersioning
  },
  {
    name: 'PutBucketVersioning',
    permission: 's3:PutBucketVersioning',
    route: 'PUT /bucket?versioning',
    run: putBucketVersioning
  },
  {
    name: 'GetObjectLockConfiguration',
    permission: 's3:GetBucketObjectLockConfiguration',
    route: 'GET /bucket?object-lock',
    run: getObjectLockConfiguration
  },
  {
    name: 'PutObjectLockConfiguration',
    permission: 's3:PutBucketObjectLockConfiguration',
    route: 'PUT /bucket?object-lock',
    headers: ['bucket-object-lock-token'],
    run: putObjectLockConfiguration
  },
  {
    name: 'GetBucketEncryption',
    permission: 's3:GetEncryptionConfiguration',
    route: 'GET /bucket?encryption',
    run: getBucketEncryption
  },
  {
    name: 'PutBucketEncryption',
    permission: 's3:PutEncryptionConfiguration',
    route: 'PUT /bucket?encryption',
    run: putBucketEncryption
  },
  {
    name: 'DeleteBucketEncryption',
    permission: 's3:PutEncryptionConfiguration',
    route: 'DELETE /bucket?encryption',
    run: deleteBucketEncryption
  },
  ...FIXED_SETTING_OPERATIONS,
  {
    name: 'ListObjects',
    permission: 's3:ListBucket',
    route: 'GET /bucket',
    query: [...LIST, 'marker', 'max-keys'],
    run: listObjects
  },
  {
    name: 'ListObjectsV2',
    permission: 's3:ListBucket',
    route: 'GET /bucket?list-type',
    query: [...LIST, 'max-keys', 'continuation-token', 'fetch-owner', 'start-after'],
    run: listObjectsV2
  },
  {
    name: 'ListObjectVersions',
    permission: 's3:ListBucketVersions',
    route: 'GET /bucket?versions',
    query: [...LIST, 'max-keys', 'key-marker', 'version-id-marker'],
    run: listObjectVersions
  },
  { name: 'GetObject', permission: 's3:GetObject', route: 'GET /bucket/key', ...READ, run: getObject },
  { name: 'HeadObject', permission: 's3:GetObject', route: 'HEAD /bucket/key', ...READ, run: getObject },
  {
    name: 'GetObjectAttributes',
    permission: 's3:GetObjectAttributes',
    route: 'GET /bucket/key?attributes',
    query: VERSION,
    headers: ['object-attributes', 'max-parts', 'part-number-marker'],
    run: getObjectAttributes
  },
  {
    name: 'CopyObject',
    permission: 's3:PutObject',
    route: 'PUT /bucket/key',
    selector: COPY,
    headers: [...NEW_OBJECT, ...SOURCE, 'metadata-directive', 'tagging-directive'],
    run: copyObject
  },
  {
    name: 'PutObject',
    permission: 's3:PutObject',
    route: 'PUT /bucket/key',
    headers: NEW_OBJECT,
    run: putObject
  },
  {
    name: 'PostObject',
    permission: 's3:PutObject',
    signedInBody: true,
    route: 'POST /bucket',
    selector: 'content-type',
    run: postObject
  },
  {
    name: 'DeleteObject',
    permission: 's3:DeleteObject',
    route: 'DELETE /bucket/key',
    query: VERSION,
    headers: ['if-match-size', 'if-match-last-modified-time', BYPASS],
    run: deleteObject
  },
  {
    name: 'DeleteObjects',
    permission: 's3:DeleteObject',
    route: 'POST /bucket?delete',
    headers: [BYPASS],
    run: deleteObjects
  },
  {
    name: 'GetObjectAcl',
    permission: 's3:GetObjectAcl',
    route: 'GET /bucket/key?acl',
    query: VERSION,
    run: getObjectAcl
  },
  {
    name: 'PutObjectAcl',
    permission: 's3:PutObjectAcl',
    route: 'PUT /bucket/key?acl',
    query: VERSION,
    headers: ['acl'],
    run: putObjectAcl
  },
  {
    name: 'GetObjectTagging',
    permission: 's3:GetObjectTagging',
    route: 'GET /bucket/key?tagging',
    query: VERSION,
    run: getObjectTagging
  },
  {
    name: 'PutObjectTagging',
    permission: 's3:PutObjectTagging',
    route: 'PUT /bucket/key?tagging',
    query: VERSION,
    run: putObjectTagging
  },
  {
    name: 'DeleteObjectTagging',
    permission: 's3:DeleteObjectTagging',
    route: 'DELETE /bucket/key?tagging',
    query: VERSION,
    run: deleteObjectTagging
  },
  {
    name: 'GetObjectRetention',
    permission: 's3:GetObjectRetention',
    route: 'GET /bucket/key?retention',
    query: VERSION,
    run: getObjectRetention
  },
  {
    name: 'PutObjectRetention',
    permission: 's3:PutObjectRetention',
    route: 'PUT /bucket/key?retention',
    query: VERSION,
    headers: [BYPASS],
    run: putObjectRetention
  },
  {
    name: 'GetObjectLegalHold',
    permission: 's3:GetObjectLegalHold',
    route: 'GET /bucket/key?legal-hold',
    query: VERSION,
    run: getObjectLegalHold
  },
  {
    name: 'PutObjectLegalHold',
    permission: 's3:PutObjectLegalHold',
    route: 'PUT /bucket/key?legal-hold',
    query: VERSION,
    run: putObjectLegalHold
  },
  {
    name: 'CreateMultipartUpload',
    permission: 's3:PutObject',
    route: 'POST /bucket/key?uploads',
    headers: NEW_OBJECT,
    run: createMultipartUpload
  },
  {
    name: 'UploadPartCopy',
    permission: 's3:PutObject',
    route: 'PUT /bucket/key?uploadId',
    selector: COPY,
    query: ['partNumber'],
    headers: [...SOURCE, 'copy-source-range'],
    run: uploadPartCopy
  },
  {
    name: 'UploadPart',
    permission: 's3:PutObject',
    route: 'PUT /bucket/key?uploadId',
    query: ['partNumber'],
    headers: ['checksum-*'],
    run: uploadPart
  },
  {
    name: 'CompleteMultipartUpload',
    permission: 's3:PutObject',
    route: 'POST /bucket/key?uploadId',
    headers: ['checksum-*', 'mp-object-size'],
    run: completeMultipartUpload
  },
  {
    name: 'AbortMultipartUpload',
    permission: 's3:AbortMultipartUpload',
    route: 'DELETE /bucket/key?uploadId',
    run: abortMultipartUpload
  },
  {
    name: 'ListParts',
    permission: 's3:ListMultipartUploadParts',
    route: 'GET /bucket/key?uploadId',
    query: ['max-parts', 'part-number-marker'],
    run: listParts
  },
  {
    name: 'ListMultipartUploads',
    permission: 's3:ListBucketMultipartUploads',
    route: 'GET /bucket?uploads',
    query: [...LIST, 'max-uploads', 'key-marker', 'upload-id-marker'],
    run: listMultipartUploads
  }
]

export const S3_OPERATIONS: readonly S3Operation[] = ROWS.map((row) => ({
  ...row,
  action: kindOf(row.permission)
}))
