/** Bucket settings that Cairn does not store. Reads return the default or "not set". */

import { bucketExists } from './buckets.ts'
import { type S3Code, S3Error } from './errors.ts'
import { type S3Request, sendXml } from './request.ts'
import { element, type Xml } from './xml.ts'

type Setting = { root: string; contents: Xml[] } | { code: S3Code }

const SETTINGS: Readonly<Record<string, Setting>> = {
  logging: { root: 'BucketLoggingStatus', contents: [] },
  notification: { root: 'NotificationConfiguration', contents: [] },
  accelerate: { root: 'AccelerateConfiguration', contents: [] },
  requestPayment: { root: 'RequestPaymentConfiguration', contents: [element('Payer', 'BucketOwner')] },
  website: { code: 'NoSuchWebsiteConfiguration' },
  encryption: { code: 'ServerSideEncryptionConfigurationNotFoundError' },
  replication: { code: 'ReplicationConfigurationNotFoundError' },
  ownershipControls: { code: 'OwnershipControlsNotFoundError' }
}

export async function getBucketSetting(request: S3Request, name: string): Promise<void> {
  await bucketExists(request)
  const setting = SETTINGS[name] as Setting
  if ('code' in setting)
    throw new S3Error(setting.code, `The bucket has no ${name}.`, { BucketName: request.bucket })
  sendXml(request, setting.root, setting.contents)
}
