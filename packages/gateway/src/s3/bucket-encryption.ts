/** A bucket's default encryption. An encrypted bucket always has it; in a plain one it is a setting. */
import { CIPHER } from './customer-key.ts'
import { checkPrivateKey, NO_KMS } from './encryption.ts'
import { S3Error } from './errors.ts'
import { createEnvelope } from './object-encryption.ts'
import { type S3Request, sendEmpty, sendXml } from './request.ts'
import { readSettingBody } from './setting-operations.ts'
import { changeSettings } from './settings-change.ts'
import { childText, element, readXml, type XmlElement } from './xml.ts'

const ROOT = 'ServerSideEncryptionConfiguration'
const DEFAULT = 'ApplyServerSideEncryptionByDefault'

export async function getBucketEncryption(request: S3Request): Promise<void> {
  const snapshot = await request.snapshot()
  if (snapshot.encrypted === undefined && !(await snapshot.settings()).defaultEncryption) {
    throw new S3Error('ServerSideEncryptionConfigurationNotFoundError', 'The bucket is not encrypted.', {
      BucketName: request.bucket
    })
  }
  const byDefault = element(DEFAULT, element('SSEAlgorithm', CIPHER))
  sendXml(request, ROOT, [element('Rule', byDefault, element('BucketKeyEnabled', 'false'))])
}

export async function putBucketEncryption(request: S3Request): Promise<void> {
  const { s3, bucket } = request
  checkConfiguration(readXml(await readSettingBody(request)))
  if ((await request.snapshot()).encrypted === undefined) {
    // Otherwise the setting would make every later write fail.
    checkPrivateKey(request)
    await createEnvelope(s3.files, undefined)
    await changeSettings(s3.buckets, bucket, { defaultEncryption: CIPHER })
  }
  sendEmpty(request, 200)
}

/** As on AWS, where this restores SSE-S3, an encrypted bucket stays encrypted. */
export async function deleteBucketEncryption(request: S3Request): Promise<void> {
  await changeSettings(request.s3.buckets, request.bucket, { defaultEncryption: null })
  sendEmpty(request, 204)
}

/** @throws S3Error MalformedXML, NotImplemented */
function checkConfiguration({ name, children: [rule, another] }: XmlElement): void {
  const byDefault = rule?.children.find((child) => child.name === DEFAULT)
  const algorithm = byDefault && childText(byDefault, 'SSEAlgorithm')
  if (algorithm?.startsWith('aws:kms') || (byDefault && childText(byDefault, 'KMSMasterKeyID')))
    throw new S3Error('NotImplemented', NO_KMS)
  if (name !== ROOT || rule?.name !== 'Rule' || another !== undefined || algorithm !== CIPHER)
    throw new S3Error('MalformedXML', `The body must be a ${ROOT} with one Rule, for ${CIPHER}.`)
  const blocked = rule.children.find((child) => child.name === 'BlockedEncryptionTypes')
  if (blocked !== undefined && (childText(blocked, 'EncryptionType') ?? 'NONE') !== 'NONE')
    throw new S3Error('NotImplemented', 'Cairn cannot block an encryption type here. Use a bucket policy.')
}
