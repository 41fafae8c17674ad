/** Bucket and object settings that Cairn does not store. Reads return the default or "not set". */

import { openBody, readWhole } from './body.ts'
import { bucketExists } from './buckets.ts'
import { type S3Code, S3Error } from './errors.ts'
import { owner } from './listing.ts'
import { objectAt, type S3Request, sendEmpty, sendXml } from './request.ts'
import { childText, element, readXml, type Xml, type XmlElement } from './xml.ts'

type Setting = { root: string; contents: Xml[] } | { code: S3Code }

const SETTINGS: Readonly<Record<string, Setting>> = {
  acl: { root: 'AccessControlPolicy', contents: [owner(), element('AccessControlList', grant())] },
  versioning: { root: 'VersioningConfiguration', contents: [] },
  logging: { root: 'BucketLoggingStatus', contents: [] },
  notification: { root: 'NotificationConfiguration', contents: [] },
  accelerate: { root: 'AccelerateConfiguration', contents: [] },
  requestPayment: { root: 'RequestPaymentConfiguration', contents: [element('Payer', 'BucketOwner')] },
  policy: { code: 'NoSuchBucketPolicy' },
  cors: { code: 'NoSuchCORSConfiguration' },
  lifecycle: { code: 'NoSuchLifecycleConfiguration' },
  tagging: { code: 'NoSuchTagSet' },
  website: { code: 'NoSuchWebsiteConfiguration' },
  encryption: { code: 'ServerSideEncryptionConfigurationNotFoundError' },
  replication: { code: 'ReplicationConfigurationNotFoundError' },
  'object-lock': { code: 'ObjectLockConfigurationNotFoundError' },
  publicAccessBlock: { code: 'NoSuchPublicAccessBlockConfiguration' },
  ownershipControls: { code: 'OwnershipControlsNotFoundError' }
}

function grant(): Xml {
  const grantee = owner('Grantee').xml.replace(
    '<Grantee>',
    '<Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser">'
  )
  return element('Grant', { xml: grantee }, element('Permission', 'FULL_CONTROL'))
}

export async function getBucketSetting(asked: S3Request, name: string): Promise<void> {
  await bucketExists(asked)
  const setting = SETTINGS[name] as Setting
  if ('code' in setting)
    throw new S3Error(setting.code, `The bucket has no ${name}.`, { BucketName: asked.bucket })
  sendXml(asked, setting.root, setting.contents)
}

export async function getObjectAcl(asked: S3Request): Promise<void> {
  await objectAt(asked.s3, asked.bucket, asked.key)
  const { root, contents } = SETTINGS.acl as { root: string; contents: Xml[] }
  sendXml(asked, root, contents)
}

export async function getObjectTagging(asked: S3Request): Promise<void> {
  await objectAt(asked.s3, asked.bucket, asked.key)
  sendXml(asked, 'Tagging', [element('TagSet')])
}

/** Accepts only the private ACL, which is always in effect. */
export async function putAcl(asked: S3Request): Promise<void> {
  const { s3, bucket, key, req, res, signed } = asked
  const body = await readWhole(openBody(req, res, signed, { optional: true }))
  if (body.length > 0 && !isPrivate(readXml(body)))
    throw new S3Error(
      'NotImplemented',
      'Only the private ACL is supported. Use restricted keys: `cairn s3 keys add --help`.'
    )
  await (key === '' ? bucketExists(asked) : objectAt(s3, bucket, key))
  sendEmpty(asked, 200)
}

/** Whether the only grant is the owner's. */
function isPrivate(root: XmlElement): boolean {
  const grants = root.children.find(({ name }) => name === 'AccessControlList')?.children ?? []
  const [only] = grants
  if (only === undefined || grants.length > 1 || childText(only, 'Permission') !== 'FULL_CONTROL')
    return false
  const grantee = only.children.find(({ name }) => name === 'Grantee')
  return grantee !== undefined && childText(grantee, 'ID') === childText(root.children[0] as XmlElement, 'ID')
}
