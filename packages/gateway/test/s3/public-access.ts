/** Bucket policies, ACLs and the public access block. */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { matchesWildcard } from '../../src/s3/wildcard.ts'
import { codeOf } from '../support/s3.ts'
import { Bucket, policyOf, SEEDED, type TestBucket, withOwner } from '../support/s3-settings.ts'

const ARN = 'arn:aws:s3:::photos'
const READ_ALL = { Action: 's3:GetObject', Resource: `${ARN}/*` }

async function assertStatuses({ anonymous }: TestBucket, expected: Record<string, number>): Promise<void> {
  for (const [request, status] of Object.entries(expected)) {
    const [method = '', path = ''] = request.split(' ')
    assert.is((await anonymous(path, { method })).status, status, request)
  }
}

test(
  'the policy of `mc anonymous set download` opens its prefix, and nothing else',
  withOwner(async (s3) => {
    const { owner } = s3
    for (const Key of ['pub/a', 'secret']) await owner.putObject({ Bucket, Key, Body: Key })
    const Principal = { AWS: ['*'] }
    const Condition = { StringEquals: { 's3:prefix': ['pub/'] } }
    const Policy = policyOf(
      { Principal, Action: ['s3:GetBucketLocation'], Resource: [ARN], Sid: '' },
      { Principal, Action: ['s3:ListBucket'], Resource: [ARN], Condition },
      { Principal, Action: ['s3:GetObject'], Resource: [`${ARN}/pub/*`] }
    )
    await assertStatuses(s3, { 'GET /pub/a': 403 })
    await owner.putBucketPolicy({ Bucket, Policy })
    assert.is((await owner.getBucketPolicy({ Bucket })).Policy, Policy)
    assert.is((await owner.getBucketPolicyStatus({ Bucket })).PolicyStatus?.IsPublic, true)
    await assertStatuses(s3, {
      'GET /pub/a': 200,
      'HEAD /pub/a': 200,
      'GET /pub/missing': 404,
      'GET ?location': 200,
      'GET ?list-type=2&prefix=pub/': 200,
      'GET /secret': 403,
      'GET /secret?prefix=pub/': 403,
      'GET /pub%2F..%2Fsecret': 404,
      'GET ?list-type=2': 403,
      'GET ?prefix=&prefix=pub/': 403,
      'GET ?versions&prefix=pub/': 403,
      'GET ?uploads&prefix=pub/': 403,
      'GET ?policy': 403,
      'GET /pub/a?versionId=null': 403,
      'GET /pub/a?acl': 403,
      'GET /pub/a?tagging': 403,
      'GET /pub/a?response-content-type=text/html': 400,
      'GET -missing/pub/a': 403,
      'PUT /pub/a': 403,
      'DELETE /pub/a': 403
    })
    assert.not.match((await s3.anonymous('?prefix=pub/&marker=pub/z')).text, 'secret')
    const limited = s3.as('LOGS')
    assert.is(await codeOf(limited.getObject({ Bucket, Key: 'pub/a' })), 'none')
    assert.is(await codeOf(limited.getObject({ Bucket, Key: 'secret' })), 'AccessDenied')
    await owner.deleteBucketPolicy({ Bucket })
    await assertStatuses(s3, { 'GET /pub/a': 403 })
  })
)

test(
  'a policy that cannot be enforced exactly is refused',
  withOwner(async ({ owner }) => {
    for (const change of [
      { Effect: 'deny' },
      { Principal: { AWS: 'arn:aws:iam::1:root' } },
      { Principal: { AWS: 'CK*' } },
      { Principal: { Service: 'cloudfront.amazonaws.com' } },
      { Principal: undefined },
      { Principal: undefined, NotPrincipal: { AWS: 'READER' } },
      { NotResource: `${ARN}/private/*` },
      { Action: ['s3:GetObject', 's3:PutBucketPolicy'] },
      { Action: 's3:GetObjects' },
      { Resource: 'arn:aws:s3:::other/*' },
      { Resource: `${ARN}/\${jwt:sub}/*` },
      { Condition: { IpAddress: { 'aws:SourceIp': '10.0.0.0/33' } } },
      { Condition: { StringEquals: { 'aws:SourceIp': '10.0.0.1' } } },
      { Condition: { StringEquals: { 'aws:SourceVpc': 'vpc-1' } } },
      { Condition: { 'ForAllValues:StringLike': { 'aws:Referer': '*' } } },
      { Condition: { DateLessThan: { 'aws:CurrentTime': '2030-01-01T00:00:00' } } },
      { Sid: 'x'.repeat(12_000) }
    ]) {
      const Policy = policyOf({ ...READ_ALL, ...change })
      assert.is(await codeOf(owner.putBucketPolicy({ Bucket, Policy })), 'MalformedPolicy', Policy)
    }
    const Policy = policyOf(READ_ALL).replace('"Effect"', '"Effect":"Deny","Effect"')
    assert.is(await codeOf(owner.putBucketPolicy({ Bucket, Policy })), 'MalformedPolicy')
    assert.is(await codeOf(owner.getBucketPolicy({ Bucket })), 'NoSuchBucketPolicy')
  })
)

test(
  "an object's ACL opens that object, and a bucket's ACL opens the listing",
  withOwner(async (s3) => {
    const { owner } = s3
    const ACL = 'public-read'
    await owner.putObject({ Bucket, Key: 'open', Body: 'a', ACL })
    await owner.copyObject({ Bucket, Key: 'copy', CopySource: 'photos/open' })
    await owner.copyObject({ Bucket, Key: 'open-copy', CopySource: 'photos/copy', ACL })
    const upload = { Bucket, Key: 'parts' }
    const { UploadId } = await owner.createMultipartUpload({ ...upload, ACL })
    const { ETag } = await owner.uploadPart({ ...upload, UploadId, PartNumber: 1, Body: 'a' })
    const MultipartUpload = { Parts: [{ PartNumber: 1, ETag }] }
    await owner.completeMultipartUpload({ ...upload, UploadId, MultipartUpload })
    await assertStatuses(s3, { 'GET /open': 200, 'GET /open-copy': 200, 'GET /parts': 200 })
    await assertStatuses(s3, { 'GET /copy': 403, 'GET /missing': 403, 'GET ': 403 })
    assert.is(await codeOf(owner.createBucket({ Bucket, ACL })), 'BucketAlreadyOwnedByYou')
    const { Owner, Grants } = await owner.getObjectAcl({ Bucket, Key: 'open' })
    await owner.putBucketAcl({ Bucket, AccessControlPolicy: { Owner, Grants } })
    assert.equal((await owner.getBucketAcl({ Bucket })).Grants, Grants)
    await assertStatuses(s3, { 'GET /copy': 403, 'GET /missing': 404, 'GET ': 200 })
    await owner.putObject({ Bucket, Key: 'open', Body: 'b' })
    await assertStatuses(s3, { 'GET /open': 403 })
    assert.is(await codeOf(owner.putBucketAcl({ Bucket, ACL: 'authenticated-read' })), 'NotImplemented')
    assert.is(await codeOf(owner.putBucketAcl({ Bucket, GrantRead: 'id=other' })), 'NotImplemented')
  })
)

test(
  'public-read-write lets anyone upload, also by form, and delete, but opens no existing object',
  withOwner(async (s3) => {
    const { owner, anonymous } = s3
    const post = async (): Promise<number> => {
      const body = new FormData()
      for (const [name, value] of Object.entries({ key: 'form', acl: 'public-read', file: new Blob(['a']) }))
        body.append(name, value)
      return (await anonymous('', { method: 'POST', body })).status
    }
    await owner.putObject({ Bucket, Key: 'private', Body: 'a' })
    await owner.putObject({ Bucket, Key: 'open', Body: 'a', ACL: 'public-read-write' })
    await assertStatuses(s3, { 'GET /open': 200, 'PUT /open': 403 })
    assert.is(await post(), 403)
    const { Owner, Grants } = await owner.getObjectAcl({ Bucket, Key: 'open' })
    await owner.putBucketAcl({ Bucket, AccessControlPolicy: { Owner, Grants } })
    assert.is(await post(), 204)
    await assertStatuses(s3, { 'GET /form': 200, 'PUT /new': 200, 'DELETE /form': 204, 'GET ': 200 })
    await assertStatuses(s3, {
      'GET /private': 403,
      'PUT /private?acl': 403,
      'DELETE /new?versionId=null': 403
    })
    await owner.putPublicAccessBlock({ Bucket, PublicAccessBlockConfiguration: { IgnorePublicAcls: true } })
    assert.is(await post(), 403)
  })
)

test(
  'a replaced or deleted version is public only by a policy for versions',
  withOwner(async (s3) => {
    const { owner } = s3
    const object = { Bucket, Key: 'a' }
    await owner.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } })
    const { VersionId } = await owner.putObject({ ...object, Body: 'a' })
    const old = `GET /a?versionId=${VersionId}`
    await owner.putObjectAcl({ ...object, ACL: 'public-read' })
    await assertStatuses(s3, { 'GET /a': 200 })
    await owner.deleteObject(object)
    await assertStatuses(s3, { 'GET /a': 403, [old]: 403 })
    await owner.putBucketPolicy({ Bucket, Policy: policyOf(READ_ALL) })
    await assertStatuses(s3, { 'GET /a': 404, [old]: 403 })
    await owner.putBucketPolicy({ Bucket, Policy: policyOf({ ...READ_ALL, Action: 's3:GetObjectVersion' }) })
    await assertStatuses(s3, { 'GET /a': 403, [old]: 200 })
  })
)

test(
  'the public access block refuses new grants and disables existing ones',
  withOwner(async (s3) => {
    const { owner } = s3
    const Policy = policyOf({ ...READ_ALL, Resource: `${ARN}/by-policy` })
    const block = (PublicAccessBlockConfiguration: object) =>
      owner.putPublicAccessBlock({ Bucket, PublicAccessBlockConfiguration })
    const grants = [
      () => owner.putObject({ Bucket, Key: 'by-acl', Body: 'a', ACL: 'public-read' }),
      () => owner.putBucketAcl({ Bucket, ACL: 'public-read' }),
      () => owner.putBucketPolicy({ Bucket, Policy })
    ]
    await owner.putObject({ Bucket, Key: 'by-policy', Body: 'a' })
    for (const grant of grants) await grant()
    await block({ BlockPublicAcls: true, BlockPublicPolicy: true })
    for (const grant of grants) assert.is(await codeOf(grant()), 'AccessDenied')
    await assertStatuses(s3, { 'GET /by-acl': 200, 'GET ': 200, 'GET /by-policy': 200 })
    await block({ IgnorePublicAcls: true })
    await assertStatuses(s3, { 'GET /by-acl': 403, 'GET ': 403, 'GET /by-policy': 200 })
    await block({ RestrictPublicBuckets: true })
    await assertStatuses(s3, { 'GET /by-acl': 200, 'GET ': 200, 'GET /by-policy': 403 })
  })
)

test(
  'every public type that can run scripts is sandboxed',
  withOwner(async ({ owner, anonymous }) => {
    const isSandboxed = async (ContentType: string): Promise<boolean> => {
      await owner.putObject({ Bucket, Key: 'a', Body: 'a', ContentType, ACL: 'public-read' })
      const policy = (await anonymous('/a')).headers.get('content-security-policy') ?? ''
      return policy.startsWith('sandbox') && !policy.includes('allow-same-origin')
    }
    for (const type of [
      'text/html',
      'image/svg+xml',
      'video/mp4,text/html',
      'video/a+xml',
      'unknown/unknown'
    ])
      assert.ok(await isSandboxed(type), type)
    assert.not.ok(await isSandboxed('application/pdf'))
  })
)

test('wildcards match as the equivalent regular expression does', () => {
  const [pattern, text] = [/^[ab*?🪨]{0,7}$/u, /^[ab*🪨]{0,7}$/u].map((form) => fc.stringMatching(form))
  const property = fc.property(pattern as fc.Arbitrary<string>, text as fc.Arbitrary<string>, (p, t) => {
    const expected = new RegExp(`^${p.replaceAll('?', '.').replaceAll('*', '.*')}$`, 'u').test(t)
    assert.is(matchesWildcard(p, t), expected)
  })
  fc.assert(property, { ...SEEDED, numRuns: 3_000 })
})

test(
  'a policy that MinIO exported is accepted, and invalid JSON is refused with its position',
  withOwner(async ({ owner }) => {
    await owner.putBucketPolicy({
      Bucket,
      Policy: JSON.stringify({ ID: 'site', ...JSON.parse(policyOf(READ_ALL)) })
    })
    for (const [Policy, position] of [
      ['{\n  "Statement": [{}, [], -1.5e3, "\\"",],\n}', 'line 2, column 38'],
      ['{"a": {"b": null} "c": 1}', 'line 1, column 19'],
      ["{'a': 1}", 'line 1, column 2'],
      ['{"a": [1}', 'line 1, column 9'],
      ['{} {}', 'line 1, column 4'],
      ['{"a":\n', 'line 2, column 1']
    ]) {
      const message = await owner.putBucketPolicy({ Bucket, Policy }).then(String, (error) => error.message)
      assert.match(message, `It is not valid JSON at ${position}.`)
    }
  })
)

test.run()
