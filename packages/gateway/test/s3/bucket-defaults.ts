import { SETTINGS_KEY } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { BUCKET_DEFAULTS, createWithDefaults } from '../../src/s3/bucket-defaults.ts'
import { changeSettings } from '../../src/s3/settings-change.ts'
import { createMemoryBuckets } from '../support/memory.ts'
import { Bucket, policyOf, withOwner } from '../support/s3-settings.ts'

const outcomeOf = (work: Promise<unknown>) =>
  work.then(
    () => 'accepted',
    ({ message }: Error) => message
  )

test(
  'a bucket that drops leading slashes resolves every key, and judges access by the resolved one',
  withOwner(async ({ owner, buckets, anonymous }) => {
    const keys = async (Prefix = '') =>
      (await owner.listObjectsV2({ Bucket, Prefix })).Contents?.map(({ Key }) => Key) ?? []
    const policy = policyOf({ Action: 's3:GetObject', Resource: `arn:aws:s3:::${Bucket}/public/*` })
    await changeSettings(buckets, Bucket, { policy })
    assert.is((await buckets.get(Bucket, SETTINGS_KEY))?.metadata?.version, '1')
    await changeSettings(buckets, Bucket, { dropsLeadingSlashes: true })
    assert.is((await buckets.get(Bucket, SETTINGS_KEY))?.metadata?.version, '2', 'older nodes refuse it')
    for (const Key of ['/public/a', '//private//b', 'c//d']) await owner.putObject({ Bucket, Key, Body: Key })
    await owner.copyObject({ Bucket, Key: '/copy', CopySource: `${Bucket}//public/a` })
    assert.equal(await keys(), ['c//d', 'copy', 'private/b', 'public/a'])
    assert.equal(await keys('/'), [])
    assert.is((await anonymous('//public/a')).text, '/public/a')
    assert.is((await anonymous('//private/b')).status, 403)

    await buckets.create('literal')
    await owner.copyObject({ Bucket: 'literal', Key: '/e', CopySource: `${Bucket}//copy` })
    await owner.copyObject({ Bucket, Key: '/e', CopySource: 'literal//e' })
    assert.ok(await buckets.get('literal', '/e'))

    await owner.deleteObject({ Bucket, Key: '/copy' })
    await owner.deleteObjects({ Bucket, Delete: { Objects: [{ Key: '/public/a' }, { Key: 'c//d' }] } })
    assert.equal(await keys(), ['e', 'private/b'])
    assert.match(await outcomeOf(owner.putObject({ Bucket, Key: '/', Body: '' })), 'drops leading slashes')
    assert.match(await outcomeOf(buckets.change(Bucket, [{ key: '/e' }])), 'drops leading slashes')
  })
)

test(
  'the setting is refused while it would hide an object or a version',
  withOwner(async ({ owner, buckets }) => {
    const turnOn = () => outcomeOf(changeSettings(buckets, Bucket, { dropsLeadingSlashes: true }))
    await changeSettings(buckets, Bucket, { versioning: 'enabled' })
    await owner.putObject({ Bucket, Key: '/a', Body: 'a' })
    assert.match(await turnOn(), 'while it has keys with one')
    await owner.deleteObject({ Bucket, Key: '/a' })
    assert.match(await turnOn(), 'while it has keys with one')
  })
)

test('only a new bucket gets the defaults, also if their first commit fails', async () => {
  const buckets = createMemoryBuckets()
  const failures = [new CairnError('BAD_REQUEST', 'older node'), new CairnError('TIMEOUT', 'no answer')]
  const updateSettings: typeof buckets.updateSettings = async (name, update) => {
    if (failures.length > 0) throw failures.shift()
    return await buckets.updateSettings(name, update)
  }
  const create = createWithDefaults({ ...buckets, updateSettings }, 'minio')
  const settingsOf = async (name: string) => (await buckets.snapshot(name)).settings()
  assert.is(await outcomeOf(create('new')), 'older node')
  assert.equal(await buckets.list(), [])
  assert.is(await outcomeOf(create('new')), 'no answer')
  const cors = [{ origins: ['https://example.org'], methods: ['GET'] }]
  await changeSettings(buckets, 'new', { cors })
  assert.ok(await create('new'))
  assert.equal(await settingsOf('new'), { ...BUCKET_DEFAULTS.minio, cors })
  await buckets.create('old')
  assert.not(await create('old'))
  assert.equal(await settingsOf('old'), {})
})

test(
  'mc admin is refused with the alternative, and other clients can use its paths as keys',
  withOwner(async ({ owner, buckets, serving }) => {
    const headers = { 'user-agent': 'MinIO (linux; amd64) madmin-go/3.0.70 mc' }
    const response = await fetch(`${serving.url}/minio/admin/v3/add-user`, { method: 'PUT', headers })
    assert.match(await response.text(), 'cairn s3 keys import')
    await buckets.create('minio')
    await owner.putObject({ Bucket: 'minio', Key: 'admin/v3/add-user', Body: 'a' })
    assert.ok(await buckets.get('minio', 'admin/v3/add-user'))
  })
)

test.run()
