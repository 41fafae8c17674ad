/** What a key that cannot delete may do to existing objects and to the uploads of other keys. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { codeOf } from '../support/s3.ts'
import { Bucket, withOwner } from '../support/s3-settings.ts'

const object = { Bucket, Key: 'a' }
const YEAR_MS = 365 * 86_400_000

test(
  "it locks for ten years at most, or for the bucket's default retention",
  withOwner(async ({ owner, as }) => {
    const adder = as('ADDER')
    await owner.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } })
    const setDefault = (Years: number) => {
      const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Years } } as const
      return owner.putObjectLockConfiguration({
        Bucket,
        ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled', Rule }
      })
    }
    const lockFor = async (years: number, client = adder) => {
      const [Mode, RetainUntilDate] = ['COMPLIANCE', new Date(Date.now() + years * YEAR_MS)] as const
      const lock = { ...object, Key: 'new', ObjectLockMode: Mode, ObjectLockRetainUntilDate: RetainUntilDate }
      const codes = [
        await codeOf(client.putObjectRetention({ ...object, Retention: { Mode, RetainUntilDate } })),
        await codeOf(client.putObject({ ...lock, Body: '' })),
        await codeOf(client.copyObject({ ...lock, CopySource: 'photos/a' })),
        await codeOf(client.createMultipartUpload(lock))
      ]
      return [...new Set(codes)].join()
    }
    await setDefault(1)
    await owner.putObject({ ...object, Body: 'private' })
    assert.equal([await lockFor(10), await lockFor(11)], ['none', 'AccessDenied'])
    await setDefault(30)
    assert.equal([await lockFor(30), await lockFor(31)], ['none', 'AccessDenied'])
    assert.is(await lockFor(200, owner), 'none')
  })
)

test(
  'it publishes what it uploads, but no existing object by copying',
  withOwner(async ({ owner, as, anonymous }) => {
    const adder = as('ADDER')
    await owner.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } })
    await owner.putObject({ ...object, Body: 'private' })
    const CopySource = 'photos/a'
    for (const Key of ['a', 'b']) {
      const target = { Bucket, Key, ACL: 'public-read' } as const
      const copy = adder.copyObject({ ...target, CopySource, MetadataDirective: 'REPLACE' })
      assert.is(await codeOf(copy), 'AccessDenied')
      const { UploadId } = await adder.createMultipartUpload(target)
      const part = adder.uploadPartCopy({ Bucket, Key, UploadId, PartNumber: 1, CopySource })
      assert.is(await codeOf(part), 'AccessDenied')
    }
    await adder.copyObject({ Bucket, Key: 'private copy', CopySource })
    await adder.putObject({ Bucket, Key: 'own', Body: 'public', ACL: 'public-read' })
    assert.equal([(await anonymous('/a')).status, (await anonymous('/own')).status], [403, 200])
  })
)

test(
  'it changes and aborts its own uploads, and none of another key',
  withOwner(async ({ owner, as }) => {
    const adder = as('ADDER')
    const begin = async (client: typeof owner) => ({
      ...object,
      UploadId: (await client.createMultipartUpload(object)).UploadId
    })
    const foreign = await begin(owner)
    const { ETag } = await owner.uploadPart({ ...foreign, PartNumber: 1, Body: 'part' })
    const completion = { ...foreign, MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] } }
    for (const attempt of [
      () => adder.uploadPart({ ...foreign, PartNumber: 1, Body: 'other' }),
      () => adder.completeMultipartUpload(completion),
      () => adder.abortMultipartUpload(foreign)
    ])
      assert.is(await codeOf(attempt()), 'AccessDenied', `${attempt}`)
    await owner.completeMultipartUpload(completion)
    for (const client of [adder, owner]) await client.abortMultipartUpload(await begin(adder))
  })
)

test(
  'its repeated put is applied with a new date, or refused if it would change or destroy anything',
  withOwner(async ({ owner, as, buckets }) => {
    const adder = as('ADDER')
    const put = (Tagging: string) => codeOf(adder.putObject({ ...object, Body: 'same', Tagging }))
    await put('tmp=yes')
    const stored = async () => (await buckets.get(Bucket, 'a'))!
    await buckets.change(Bucket, [{ key: 'a', object: { ...(await stored()), modifiedMs: 1 } }])
    assert.equal([await put('tmp=no'), (await stored()).modifiedMs], ['AccessDenied', 1])
    const startMs = Date.now()
    assert.equal(await Promise.all([put('tmp=yes'), put('tmp=yes')]), ['none', 'none'])
    assert.ok((await stored()).modifiedMs >= startMs)

    await owner.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } })
    await put('tmp=no')
    await owner.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Suspended' } })
    assert.is(await put('tmp=no'), 'AccessDenied', 'it would replace the older null version')
  })
)

test(
  'a put that requires a free key hides no object behind a folder of that name, also when uploads race',
  withOwner(async ({ owner, as }) => {
    const put = (Key: string, client = as('ADDER')) =>
      codeOf(client.putObject({ Bucket, Key, Body: Key, IfNoneMatch: '*' }))
    for (const keys of [
      ['a', 'a/b/c'],
      ['d/', 'd']
    ])
      assert.equal((await Promise.all(keys.map((key) => put(key)))).sort(), ['AccessDenied', 'none'])
    for (const key of ['old', 'old/1']) await put(key, owner)
    assert.equal([await put('old/2'), await put('old/1/x')], ['none', 'AccessDenied'])
    assert.is(await codeOf(as('ADDER').putObject({ Bucket, Key: 'old/1/x', Body: 'x' })), 'none')
  })
)

test.run()
