/** Steps with the S3 operations that change something. */
import { createHmac } from 'node:crypto'
import * as assert from 'uvu/assert'
import type { Steps } from './operator.ts'

const DAY_MS = 86_400_000

export const S3_STEPS: Steps = {
  async 'S3 objects'({ s3, expected }) {
    const at = (key: string) => ({ Bucket: 'busy', Key: `s3/${key}` })
    const [Body, CopySource] = ['object'.repeat(30_000), 'busy/s3/source']
    for (const key of ['source', 'twin']) await s3.putObject({ ...at(key), Body })
    await s3.copyObject({ ...at('copy'), CopySource })
    await s3.putObjectAcl({ ...at('copy'), ACL: 'private' })
    await s3.putObjectTagging({ ...at('copy'), Tagging: { TagSet: [{ Key: 'a', Value: 'b' }] } })
    await s3.deleteObjectTagging(at('copy'))
    const begin = async (key: string) => {
      return { ...at(key), UploadId: (await s3.createMultipartUpload(at(key))).UploadId }
    }
    const [completed, aborted] = [await begin('parts'), await begin('aborted')]
    const { ETag } = await s3.uploadPart({ ...completed, PartNumber: 1, Body })
    await s3.uploadPartCopy({ ...aborted, PartNumber: 1, CopySource })
    await s3.completeMultipartUpload({ ...completed, MultipartUpload: { Parts: [{ ETag, PartNumber: 1 }] } })
    await s3.abortMultipartUpload(aborted)
    await s3.deleteObject(at('source'))
    await s3.deleteObjects({ Bucket: 'busy', Delete: { Objects: [{ Key: 's3/twin' }] } })
    for (const key of ['copy', 'parts']) expected.set(`busy/s3/${key}`, Body)
  },
  async 'an S3 form'({ s3Url, expected, network: { credentials } }) {
    const [key, content] = ['s3/form', 'form'.repeat(50)]
    const expiration = new Date(Date.now() + DAY_MS).toISOString()
    const policy = btoa(JSON.stringify({ expiration, conditions: [{ bucket: 'busy' }, { key }] }))
    const signature = createHmac('sha1', credentials.secretAccessKey).update(policy).digest('base64')
    const body = new FormData()
    for (const field of Object.entries({ key, policy, signature, AWSAccessKeyId: credentials.accessKeyId }))
      body.append(...field)
    body.append('file', new Blob([content]))
    assert.is((await fetch(`${s3Url}/busy`, { method: 'POST', body })).status, 204)
    expected.set(`busy/${key}`, content)
  },
  async 'S3 settings'({ s3 }) {
    const Bucket = 'busy'
    const Statement = [
      { Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource: 'arn:aws:s3:::busy/*' }
    ]
    const CORSRules = [{ AllowedMethods: ['GET'], AllowedOrigins: ['*'] }]
    const rule = {
      ID: 'old',
      Status: 'Enabled',
      Filter: { Prefix: 'old/' },
      Expiration: { Days: 1 }
    } as const
    await s3.putBucketAcl({ Bucket, ACL: 'private' })
    await s3.putBucketCors({ Bucket, CORSConfiguration: { CORSRules } })
    await s3.putBucketPolicy({ Bucket, Policy: JSON.stringify({ Version: '2012-10-17', Statement }) })
    await s3.putBucketTagging({ Bucket, Tagging: { TagSet: [{ Key: 'a', Value: 'b' }] } })
    await s3.putBucketLifecycleConfiguration({ Bucket, LifecycleConfiguration: { Rules: [rule] } })
    await s3.putPublicAccessBlock({ Bucket, PublicAccessBlockConfiguration: { BlockPublicAcls: true } })
    await s3.putBucketWebsite({ Bucket, WebsiteConfiguration: { IndexDocument: { Suffix: 'index.html' } } })
    await s3.deleteBucketWebsite({ Bucket })
    await s3.deleteBucketCors({ Bucket })
    await s3.deleteBucketPolicy({ Bucket })
    await s3.deleteBucketTagging({ Bucket })
    await s3.deleteBucketLifecycle({ Bucket })
    await s3.deletePublicAccessBlock({ Bucket })
    await s3.createBucket({ Bucket: 'empty' })
    // The key is shared, so default encryption is refused once there are several nodes.
    const Rules = [{ ApplyServerSideEncryptionByDefault: { SSEAlgorithm: 'AES256' as const } }]
    await s3
      .putBucketEncryption({ Bucket: 'empty', ServerSideEncryptionConfiguration: { Rules } })
      .catch((error: Error) => assert.match(error.message, 'an access key that other nodes cannot read'))
    await s3.deleteBucketEncryption({ Bucket: 'empty' })
    await s3.deleteBucket({ Bucket: 'empty' })
  },
  async 'S3 versions and locks'({ s3, expected, request }) {
    const [Bucket, Key, Body] = ['versioned', 's3/locked', 'locked'.repeat(40)]
    await s3.putObjectLockConfiguration({ Bucket, ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled' } })
    const { VersionId: versionId } = await s3.putObject({ Bucket, Key, Body })
    const Retention = { Mode: 'GOVERNANCE', RetainUntilDate: new Date(Date.now() + DAY_MS) } as const
    await s3.putObjectRetention({ Bucket, Key, Retention })
    await s3.putObjectLegalHold({ Bucket, Key, LegalHold: { Status: 'ON' } })
    await s3.deleteObject({ Bucket, Key })
    await request('POST', `/v1/buckets/${Bucket}/restore`, { key: Key, versionId })
    expected.set(`${Bucket}/${Key}`, Body)
  }
}
