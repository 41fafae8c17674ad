/** Deny, principals, conditions and the policies of keys, through the S3 API. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { codeOf } from '../support/s3.ts'
import { Bucket, policyOf, withOwner } from '../support/s3-settings.ts'

const ARN = 'arn:aws:s3:::photos'
const DENIED = 'AccessDenied'
const deny = (Action: string, pattern: string, more = {}) => ({
  Effect: 'Deny',
  Action,
  Resource: `${ARN}/${pattern}`,
  ...more
})
const readableIf = (Condition: object) => ({ Action: 's3:GetObject', Resource: `${ARN}/*`, Condition })

test(
  'no version, copy, bulk delete, ACL or attribute of an upload gets around a Deny',
  withOwner(async ({ owner, anonymous, buckets }) => {
    const secret = { Bucket, Key: 'secret/a' }
    await buckets.create('other')
    await owner.putObject({ ...secret, Body: 'a', ACL: 'public-read' })
    const Policy = policyOf(
      ...['s3:GetObject', 's3:DeleteObject'].map((action) => deny(action, 'secret/*')),
      ...['s3:PutObjectAcl', 's3:PutObjectTagging', 's3:PutObjectRetention'].map((action) =>
        deny(action, '*')
      )
    )
    await owner.putBucketPolicy({ Bucket, Policy })
    const copy = { Bucket: 'other', Key: 'copy' }
    const { UploadId } = await owner.createMultipartUpload(copy)
    const upload = { Bucket, Key: 'new', Body: 'a' }
    const lock = { ObjectLockMode: 'COMPLIANCE', ObjectLockRetainUntilDate: new Date('2100-01-01') } as const
    for (const attempt of [
      () => owner.getObject(secret),
      () => owner.getObject({ ...secret, VersionId: 'null' }),
      () => owner.getObjectAttributes({ ...secret, VersionId: 'null', ObjectAttributes: ['ETag'] }),
      () => owner.copyObject({ ...copy, CopySource: 'photos/secret%2Fa' }),
      () =>
        owner.uploadPartCopy({
          ...copy,
          UploadId,
          PartNumber: 1,
          CopySource: 'photos/secret/a?versionId=null'
        }),
      () => owner.deleteObject({ ...secret, VersionId: 'null' }),
      () => owner.deleteObjects({ Bucket, Delete: { Objects: [{ Key: 'a' }, { Key: secret.Key }] } }),
      () => owner.putObject({ ...upload, ACL: 'public-read' }),
      () => owner.putObject({ ...upload, Tagging: 'a=b' }),
      () => owner.putObject({ ...upload, ...lock })
    ])
      assert.is(await codeOf(attempt()), DENIED, `${attempt}`)
    assert.is((await anonymous('/secret/a')).status, 403)
    assert.is(await codeOf(owner.putObject(upload)), 'none')
    assert.is((await owner.getBucketPolicyStatus({ Bucket })).PolicyStatus?.IsPublic, false)
  })
)

test(
  'a policy names keys, and a key can have its own',
  withOwner(async ({ owner, as, anonymous, buckets }) => {
    await buckets.create('other')
    const [reader, logs, home] = [as('READER'), as('LOGS'), as('HOME')]
    const put = (client: typeof owner, Key: string) => codeOf(client.putObject({ Bucket, Key, Body: 'a' }))
    const Policy = policyOf(
      { Principal: { AWS: 'arn:aws:iam:::user/READER' }, Action: 's3:Put*', Resource: `${ARN}/inbox/*` },
      { Principal: { AWS: 'HOME' }, Action: 's3:PutObject', Resource: `${ARN}/*` },
      deny('s3:PutObject', 'logs/audit/*', { Principal: undefined, NotPrincipal: { AWS: ['LOGS'] } })
    )
    await owner.putBucketPolicy({ Bucket, Policy })
    assert.equal([await put(reader, 'inbox/a'), await put(reader, 'a')], ['none', DENIED])
    assert.equal([await put(logs, 'inbox/a'), await put(logs, 'logs/audit/a')], [DENIED, 'none'])
    assert.is(await put(owner, 'logs/audit/a'), DENIED)
    assert.is((await anonymous('/inbox/a', { method: 'PUT', body: 'a' })).status, 403)
    assert.equal([await put(home, 'HOME/a'), await put(home, 'inbox/a')], ['none', DENIED])
    for (const [client, whose] of [
      [owner, 'bucket'],
      [home, 'access key']
    ] as const) {
      const message = await client.putObject({ Bucket, Key: 'logs/audit/a', Body: 'a' }).then(String, String)
      assert.match(message, `The policy of the ${whose} denies s3:PutObject`)
    }
    assert.is(await codeOf(home.getObject({ Bucket, Key: 'HOME/a', VersionId: 'null' })), 'none')
    assert.is(await codeOf(home.listObjectsV2({ Bucket })), 'none')
    assert.is(await codeOf(home.listObjectsV2({ Bucket: 'other' })), DENIED)
    assert.is(await codeOf(home.deleteBucketPolicy({ Bucket })), DENIED)
    assert.equal(
      (await home.listBuckets()).Buckets?.map(({ Name }) => Name),
      [Bucket]
    )
  })
)

test(
  "a key's policy lets it publish only if MinIO would, or if it names the action for that",
  withOwner(async ({ owner, as, anonymous }) => {
    const object = { Bucket, Key: 'a', ACL: 'public-read' } as const
    const block = (IgnorePublicAcls: boolean) =>
      owner.putPublicAccessBlock({ Bucket, PublicAccessBlockConfiguration: { IgnorePublicAcls } })
    await owner.putObject({ Bucket, Key: 'a', Body: 'a' })
    for (const key of [as('APP'), as('WILDCARD')]) {
      for (const attempt of [
        () => key.putObjectAcl(object),
        () => key.putObjectAcl({ ...object, VersionId: 'null' }),
        () => key.putObject({ ...object, Body: 'a' }),
        () => key.copyObject({ ...object, Key: 'b', CopySource: 'photos/a' }),
        () => key.createMultipartUpload(object),
        () => key.putBucketAcl({ Bucket, ACL: 'public-read' }),
        () => key.deletePublicAccessBlock({ Bucket }),
        () => key.putBucketWebsite({ Bucket, WebsiteConfiguration: { IndexDocument: { Suffix: 'a' } } }),
        () => key.getObjectAcl({ Bucket, Key: 'a' })
      ])
        assert.is(await codeOf(attempt()), DENIED, `${attempt}`)
    }
    const message = await as('APP').putObjectAcl(object).then(String, String)
    assert.match(message, 'denies s3:PutBucketPolicy, which s3:PutObjectAcl needs')
    assert.is(await codeOf(as('WILDCARD').deleteObject({ Bucket, Key: 'a', VersionId: 'null' })), DENIED)

    await block(true)
    await as('APP').putObject({ ...object, Body: 'a' })
    assert.is((await anonymous('/a')).status, 403)
    await block(false)
    for (const Key of ['IAM', 'ADMIN']) {
      await as(Key).putObject({ ...object, Key, Body: 'a' })
      assert.is((await anonymous(`/${Key}`)).status, 200)
    }
  })
)

test(
  'whoever may list a key learns from a read that it is absent',
  withOwner(async ({ owner, anonymous }) => {
    await owner.putObject({ Bucket, Key: 'pub/a', Body: 'a' })
    const Condition = { StringLike: { 's3:prefix': 'pub/*' } }
    await owner.putBucketPolicy({
      Bucket,
      Policy: policyOf({ Action: 's3:ListBucket', Resource: ARN, Condition })
    })
    const responses = await Promise.all(
      ['/pub/a', '/pub/b', '/other?prefix=pub/'].map((path) => anonymous(path))
    )
    assert.equal(
      responses.map(({ status }) => status),
      [403, 404, 403]
    )
  })
)

test(
  'a grant to anyone can allow uploads and deletes, but no settings, locks or public ACLs of its own',
  withOwner(async ({ owner, anonymous }) => {
    const status = async (method: string, path: string, headers = {}) =>
      (await anonymous(path, { method, headers, ...(method === 'PUT' && { body: 'a' }) })).status
    const open = (Action: string) =>
      owner.putBucketPolicy({ Bucket, Policy: policyOf({ Action, Resource: [ARN, `${ARN}/drop/*`] }) })
    await open('s3:PutObject')
    assert.equal([await status('PUT', '/drop/a'), await status('PUT', '/a')], [200, 403])
    assert.is(await status('PUT', '/drop/a', { 'x-amz-acl': 'public-read' }), 403)
    assert.equal([await status('GET', '/drop/a'), await status('DELETE', '/drop/a')], [403, 403])
    await open('s3:*')
    assert.equal([await status('GET', '/drop/a'), await status('DELETE', '/drop/a')], [200, 204])
    for (const path of ['?policy', '?versioning', '/drop/a?legal-hold'])
      assert.is(await status('PUT', path), 403)
    assert.is(await status('DELETE', ''), 403)
  })
)

test(
  'conditions see the request and the tags of the object',
  withOwner(async ({ owner, anonymous }) => {
    await owner.putObject({ Bucket, Key: 'a', Body: 'a', Tagging: 'share=yes' })
    const referer = 'https://app.example/page'
    for (const [Condition, expected] of [
      [{ StringLike: { 'AWS:referer': ['x', 'https://app.example/*'] } }, [200, 403]],
      [{ StringNotLike: { 'aws:Referer': ['x', 'https://app.example/*'] } }, [403, 200]],
      [{ StringEqualsIfExists: { 'aws:Referer': 'https://app.example/*' } }, [403, 200]],
      [{ StringEqualsIgnoreCase: { 'aws:Referer': referer.toUpperCase() } }, [200, 403]],
      [{ Null: { 'aws:Referer': true } }, [403, 200]],
      [{ Bool: { 'aws:SecureTransport': false }, Null: { 'aws:Referer': 'false' } }, [200, 403]],
      [{ DateLessThan: { 'aws:CurrentTime': '2020-01-01T00:00:00Z' } }, [403, 403]],
      [{ NumericGreaterThan: { 'aws:EpochTime': 1_600_000_000 } }, [200, 200]],
      [{ StringEquals: { 's3:ExistingObjectTag/share': 'yes' } }, [200, 200]],
      [{ Null: { 's3:ExistingObjectTag/constructor': 'false' } }, [403, 403]]
    ] as const) {
      await owner.putBucketPolicy({ Bucket, Policy: policyOf(readableIf(Condition)) })
      const responses = [await anonymous('/a', { headers: { referer } }), await anonymous('/a')]
      assert.equal(
        responses.map(({ status }) => status),
        expected,
        JSON.stringify(Condition)
      )
    }
  })
)

test(
  'a condition on the headers of an upload judges a multipart upload at its start',
  withOwner(async ({ owner }) => {
    const Condition = { StringNotEquals: { 's3:x-amz-acl': 'private' } }
    await owner.putBucketPolicy({ Bucket, Policy: policyOf(deny('s3:PutObject', '*', { Condition })) })
    const object = { Bucket, Key: 'a' }
    assert.is(await codeOf(owner.createMultipartUpload(object)), DENIED)
    const { UploadId } = await owner.createMultipartUpload({ ...object, ACL: 'private' })
    const { ETag } = await owner.uploadPart({ ...object, UploadId, PartNumber: 1, Body: 'a' })
    const MultipartUpload = { Parts: [{ PartNumber: 1, ETag }] }
    await owner.completeMultipartUpload({ ...object, UploadId, MultipartUpload })
  })
)

for (const [trustedProxies, expected] of [
  [[], { none: 'loopback', '192.0.2.7': 'nothing', '127.0.0.1': 'nothing' }],
  [['127.0.0.1'], { none: 'nothing', '192.0.2.7': 'office', '192.0.2.7, 198.51.100.1': 'nothing' }]
] as const) {
  test(
    `a header cannot choose the source address, with ${trustedProxies.length} declared proxies`,
    withOwner(
      async ({ owner, anonymous }) => {
        const networks = { loopback: '127.0.0.0/8', office: '192.0.2.0/24' }
        // Each object opens for one network: the first by an Allow, and the second by the lack of a Deny.
        const statements = Object.entries(networks).flatMap(([name, network]) => [
          { ...readableIf({ IpAddress: { 'aws:SourceIp': network } }), Resource: `${ARN}/${name}/1` },
          deny('s3:GetObject', `${name}/2`, { Condition: { NotIpAddress: { 'aws:SourceIp': network } } })
        ])
        await owner.putBucketPolicy({ Bucket, Policy: policyOf(...statements) })
        assert.is((await owner.getBucketPolicyStatus({ Bucket })).PolicyStatus?.IsPublic, false)
        for (const Key of Object.keys(networks).flatMap((name) => [`${name}/1`, `${name}/2`])) {
          await owner.putObject({ Bucket, Key, Body: 'a', ...(Key.endsWith('2') && { ACL: 'public-read' }) })
          for (const [forwardedFor, opened] of Object.entries(expected)) {
            const headers = forwardedFor === 'none' ? {} : { 'x-forwarded-for': forwardedFor }
            const { status } = await anonymous(`/${Key}`, { headers })
            assert.is(status, Key.startsWith(opened) ? 200 : 403, `${Key} for ${forwardedFor}`)
          }
        }
      },
      { trustedProxies }
    )
  )
}

test.run()
