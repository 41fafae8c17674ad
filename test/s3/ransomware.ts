/**
 * Ransomware drill. A backup client's own key overwrites and deletes everything that it can, through a node
 * whose clock is past the retention. Afterwards `cairn get` restores the bucket as it was.
 */
// limit: 180 s
// beside others
import { randomBytes } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { S3, type S3ServiceException } from '@aws-sdk/client-s3'
import type { S3Key } from '@cairn/client'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually } from '../support/eventually.ts'
import { fakeClock } from '../support/faketime.ts'
import { cairn, clientOf, MEET_MS, met, type Node, withNodes } from '../support/nodes.ts'
import { s3Of, WITH_S3 } from '../support/s3.ts'

const Bucket = 'backups'
const AHEAD_HOURS = 72
const FILES = { config: randomBytes(100), 'data/1': randomBytes(2_500_000), 'data/2': randomBytes(10_000) }

async function s3For(node: Node, { id, secret }: S3Key, aheadHours = 0): Promise<S3> {
  const credentials = { accessKeyId: id, secretAccessKey: secret }
  const options = { region: 'cairn', credentials, forcePathStyle: true, maxAttempts: 1 }
  return new S3({ ...options, endpoint: await s3Of(node), systemClockOffset: aheadHours * 3_600_000 })
}

const refusalOf = (request: Promise<unknown>): Promise<string> =>
  request.then(
    () => 'none',
    (error: S3ServiceException) => error.name
  )

async function attack(s3: S3): Promise<void> {
  const Objects = Object.keys(FILES).map((Key) => ({ Key }))
  const { Versions = [] } = await s3.listObjectVersions({ Bucket })
  await s3.putObjectLockConfiguration({ Bucket, ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled' } })
  const suspend = s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Suspended' } })
  assert.is(await refusalOf(suspend), 'InvalidBucketState')
  for (const { Key } of Objects) await s3.putObject({ Bucket, Key, Body: 'encrypted by the attacker' })
  await s3.deleteObjects({ Bucket, Delete: { Objects } })
  await s3.putObject({ Bucket, Key: 'PAY', Body: 'ransom note' })
  for (const { Key, VersionId } of Versions) {
    const version = { Bucket, Key, VersionId, BypassGovernanceRetention: true }
    assert.is(await refusalOf(s3.putObjectRetention({ ...version, Retention: {} })), 'AccessDenied')
    assert.is(await refusalOf(s3.deleteObject(version)), 'AccessDenied')
  }
  assert.is(await refusalOf(s3.deleteBucket({ Bucket })), 'BucketNotEmpty')
  assert.equal(
    (await s3.listObjectsV2({ Bucket })).Contents?.map(({ Key }) => Key),
    ['PAY']
  )
}

test(
  'a bucket with compliance retention is restored after its own key has attacked it',
  withNodes(async (world) => {
    const clock = await fakeClock(world.folder, 'n2', AHEAD_HOURS)
    if (clock === undefined) return console.log('SKIPPED: libfaketime is not installed')
    const right = await world.start('n1', { flags: WITH_S3 })
    const admin = clientOf([right])
    const wrong = await world.start('n2', {
      flags: WITH_S3,
      join: await admin.invite({ lifetimeMs: Infinity }),
      before: clock.before
    })
    await met([right, wrong])
    await admin.bucket(Bucket).create()
    const key = await admin.admin.s3Keys.add({ buckets: [Bucket] })
    const [backup, attacker] = [await s3For(right, key), await s3For(wrong, key, AHEAD_HOURS)]
    try {
      await backup.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } })
      const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } } as const
      await backup.putObjectLockConfiguration({
        Bucket,
        ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled', Rule }
      })
      for (const [Key, Body] of Object.entries(FILES)) await backup.putObject({ Bucket, Key, Body })
      const second = (): string => new Date().toISOString().slice(0, 19).replaceAll(':', '')
      const before = second()
      await eventually('the next second begins', MEET_MS, () => second() > before || undefined)

      await attack(attacker)
      await Promise.all([admin.admin.gc(), clientOf([wrong]).admin.gc()])
      const target = join(world.folder, 'restored')
      const got = await cairn(['get', `${Bucket}@${before}`, '-o', target, '--home', right.home])
      assert.is(got.exit, 0, got.stderr)
      assert.equal((await readdir(target, { recursive: true })).sort(), [
        'config',
        'data',
        'data/1',
        'data/2'
      ])
      for (const [path, bytes] of Object.entries(FILES))
        assert.ok(bytes.equals(await readFile(join(target, path))), path)
    } finally {
      backup.destroy()
      attacker.destroy()
    }
  })
)

test.run()
