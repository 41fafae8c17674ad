/** Bucket settings that Cairn does not store. Reads return the default or "not set". */

import { bucketExists } from './buckets.ts'
import { type S3Code, S3Error } from './errors.ts'
import type { Permission } from './permissions.ts'
import { type S3Request, sendXml } from './request.ts'
import { element, type Xml } from './xml.ts'

/** A row of the operation table. `fixed` is the default document, or S3's error for "not set". */
function operation(
  name: string,
  permission: Permission,
  subresource: string,
  fixed: { root: string; content?: Xml } | S3Code
) {
  const run = async (request: S3Request): Promise<void> => {
    await bucketExists(request)
    if (typeof fixed === 'object') return sendXml(request, fixed.root, [fixed.content])
    throw new S3Error(fixed, `The bucket has no ${subresource}.`, { BucketName: request.bucket })
  }
  return { name, permission, route: `GET /bucket?${subresource}`, run } as const
}

export const FIXED_SETTING_OPERATIONS = [
  operation('GetBucketAccelerateConfiguration', 's3:GetAccelerateConfiguration', 'accelerate', {
    root: 'AccelerateConfiguration'
  }),
  operation('GetBucketLogging', 's3:GetBucketLogging', 'logging', { root: 'BucketLoggingStatus' }),
  operation('GetBucketNotificationConfiguration', 's3:GetBucketNotification', 'notification', {
    root: 'NotificationConfiguration'
  }),
  operation(
    'GetBucketOwnershipControls',
    's3:GetBucketOwnershipControls',
    'ownershipControls',
    'OwnershipControlsNotFoundError'
  ),
  operation(
    'GetBucketReplication',
    's3:GetReplicationConfiguration',
    'replication',
    'ReplicationConfigurationNotFoundError'
  ),
  operation('GetBucketRequestPayment', 's3:GetBucketRequestPayment', 'requestPayment', {
    root: 'RequestPaymentConfiguration',
    content: element('Payer', 'BucketOwner')
  })
]
