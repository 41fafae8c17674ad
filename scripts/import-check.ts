/**
 * Checks `cairn import` against a real MinIO and Garage, whose programs must be on the PATH. It fills a
 * bucket, kills the command and then the node during imports, changes the source, and compares both sides
 * with the AWS SDK. Usage: `node scripts/bootstrap.mjs scripts/import-check.ts [minio] [garage]`.
 */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { hash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { get, type IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { paginateListObjectsV2, S3 } from '@aws-sdk/client-s3'
import { createDaemons, type Daemons, freePorts, run, until } from './bench/daemons.ts'
import { isIsolated, isolated } from './bench/network.ts'
import { BUCKET as Bucket, type Endpoint, REGION } from './bench/s3-client.ts'
import { garage } from './bench/systems/garage.ts'
import { minio } from './bench/systems/minio.ts'

const CLI = ['--conditions=cairn-src', join(import.meta.dirname, '../packages/cli/src/main.ts')]
const MIB = 1024 * 1024
/** More than a page of a listing. */
const SMALL_OBJECTS = 1_100
const ODD_KEYS = ['a b+c%2F?#&=ä😀', 'folder/', "quote'(*)!", 'dots..x/.y']

function clientOf({ url, id, secret }: Endpoint): S3 {
  const credentials = { accessKeyId: id, secretAccessKey: secret }
  const checksums = {
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED'
  } as const
  return new S3({ endpoint: url, region: REGION, credentials, forcePathStyle: true, ...checksums })
}

const put = (s3: S3, Key: string, Body: Buffer | string = '') =>
  s3.putObject({ Bucket, Key, Body: Buffer.from(Body) })

async function inBatches<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = []
  for (let at = 0; at < items.length; at += 16)
    results.push(...(await Promise.all(items.slice(at, at + 16).map(work))))
  return results
}

async function fill(s3: S3): Promise<void> {
  const keys = [...ODD_KEYS, ...Array.from({ length: SMALL_OBJECTS }, (_, i) => `small/${i}`)]
  await inBatches(keys, (key) => put(s3, key, key.endsWith('/') ? '' : randomBytes(2_000)))
  const headers = { ContentType: 'text/x', ContentEncoding: 'gzip', CacheControl: 'max-age=5' }
  await s3.putObject({ Bucket, Key: 'rich', Body: 'not gzip', Metadata: { who: 'me' }, ...headers })
  const upload = {
    Bucket,
    Key: 'parts',
    UploadId: (await s3.createMultipartUpload({ Bucket, Key: 'parts' })).UploadId
  }
  const Parts = await inBatches([1, 2, 3], async (PartNumber) => {
    const { ETag } = await s3.uploadPart({ ...upload, PartNumber, Body: randomBytes((5 + PartNumber) * MIB) })
    return { PartNumber, ETag }
  })
  await s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } })
  const Rules = [
    { ID: 'tmp', Status: 'Enabled' as const, Filter: { Prefix: 'tmp/' }, Expiration: { Days: 9 } }
  ]
  await s3.putBucketLifecycleConfiguration({ Bucket, LifecycleConfiguration: { Rules } })
}

/** The features that Garage lacks. MinIO in turn has no CORS rules. */
async function addHistory(s3: S3): Promise<void> {
  await s3.deleteBucket({ Bucket })
  await s3.createBucket({ Bucket, ObjectLockEnabledForBucket: true })
  for (let i = 0; i < 30; i++)
    await (i % 7 === 1 ? s3.deleteObject({ Bucket, Key: 'history' }) : put(s3, 'history', `${i}`))
  await s3.putObject({
    Bucket,
    Key: 'locked',
    Body: 'x',
    Tagging: 'a=1&b=x%20y',
    ChecksumAlgorithm: 'CRC32',
    ObjectLockMode: 'COMPLIANCE',
    ObjectLockRetainUntilDate: new Date(Date.now() + 86_400_000),
    ObjectLockLegalHoldStatus: 'ON'
  })
  await s3.putBucketTagging({ Bucket, Tagging: { TagSet: [{ Key: 'team', Value: 'blue' }] } })
  const grant = {
    Effect: 'Allow',
    Principal: '*',
    Action: 's3:GetObject',
    Resource: `arn:aws:s3:::${Bucket}/a*`
  }
  const Statement = [
    { ...grant, Resource: [grant.Resource, `arn:aws:s3:::${Bucket}/small/*`] },
    { ...grant, Effect: 'Deny', Resource: `arn:aws:s3:::${Bucket}/small/5*` }
  ]
  await s3.putBucketPolicy({ Bucket, Policy: JSON.stringify({ Version: '2012-10-17', Statement }) })
}

interface Listed {
  Key?: string | undefined
  VersionId?: string | undefined
  LastModified?: Date | undefined
  IsLatest?: boolean | undefined
}

async function list(s3: S3, isVersioned: boolean): Promise<{ objects: Listed[]; markers: Listed[] }> {
  const [objects, markers]: [Listed[], Listed[]] = [[], []]
  if (!isVersioned)
    for await (const page of paginateListObjectsV2({ client: s3 }, { Bucket }))
      objects.push(...(page.Contents ?? []))
  for (let position = {}, isTruncated = isVersioned; isTruncated;) {
    const page = await s3.listObjectVersions({ Bucket, ...position })
    objects.push(...(page.Versions ?? []))
    markers.push(...(page.DeleteMarkers ?? []))
    position = { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker }
    isTruncated = page.IsTruncated === true
  }
  return { objects, markers }
}

/** Everything that must be the same on both sides. */
async function describe(s3: S3, isVersioned: boolean): Promise<unknown[]> {
  const { objects, markers } = await list(s3, isVersioned)
  const described = await inBatches(objects, async ({ Key, VersionId, LastModified, IsLatest }) => {
    const got = await s3.getObject({ Bucket, Key, VersionId })
    const tags = got.TagCount ? (await s3.getObjectTagging({ Bucket, Key, VersionId })).TagSet : []
    return [
      ...[
        Key,
        LastModified,
        IsLatest,
        got.ETag,
        hash('sha256', (await got.Body?.transformToByteArray()) ?? '')
      ],
      got.ContentType ?? 'binary/octet-stream', // Garage has no default
      ...[got.ContentEncoding, got.CacheControl, got.Metadata],
      ...[got.ObjectLockMode, got.ObjectLockRetainUntilDate, got.ObjectLockLegalHoldStatus],
      tags?.map(({ Key, Value }) => `${Key}=${Value}`).sort()
    ]
  })
  const { Rules = [] } = await s3.getBucketLifecycleConfiguration({ Bucket })
  const cors = isVersioned ? [] : (await s3.getBucketCors({ Bucket })).CORSRules
  const settings = isVersioned && [
    (await s3.getBucketTagging({ Bucket })).TagSet,
    (await s3.getObjectLockConfiguration({ Bucket })).ObjectLockConfiguration
  ]
  return [
    ...described,
    ...markers.map(({ Key, LastModified, IsLatest }) => [Key, LastModified, IsLatest]),
    ...Rules.map(({ ID, Filter, Expiration }) => [ID, Filter?.Prefix, Expiration?.Days]),
    cors?.map(({ AllowedOrigins, AllowedMethods }) => [AllowedOrigins, AllowedMethods]),
    settings
  ]
}

const DOMAIN = 'www.example.org'
const PAGES = { 'index.html': 'home', 'docs/index.html': 'docs', 'missing.html': 'sorry' }

/** Makes the bucket a website with a domain, in Garage's way. */
async function addWebsite(s3: S3, directory: string): Promise<void> {
  for (const [key, body] of Object.entries(PAGES)) await put(s3, key, body)
  const WebsiteConfiguration = {
    IndexDocument: { Suffix: 'index.html' },
    ErrorDocument: { Key: 'missing.html' }
  }
  await s3.putBucketWebsite({ Bucket, WebsiteConfiguration })
  await run('garage', ['-c', join(directory, '0.toml'), 'bucket', 'alias', Bucket, DOMAIN])
}

/** The status and body of a request without a key. */
async function getUnsigned(url: string, path: string, headers = {}): Promise<[number | undefined, string]> {
  const [response] = (await once(get(url + path, { headers }), 'response')) as [IncomingMessage]
  return [response.statusCode, await text(response)]
}

async function checkPublicAccess(source: string, copy: string, hasWebsite: boolean): Promise<void> {
  if (hasWebsite) {
    const pages = await Promise.all(
      ['/', '/docs/', '/none'].map((path) => getUnsigned(copy, path, { host: DOMAIN }))
    )
    assert.deepEqual(pages.flat(), [200, 'home', 200, 'docs', 404, 'sorry'])
  }
  for (const path of hasWebsite ? [''] : ['', '/rich', '/small/4', '/small/5']) {
    const [before, after] = await Promise.all(
      [source, copy].map((url) => getUnsigned(url, `/${Bucket}${path}`))
    )
    assert.equal(after?.[0], before?.[0], path)
  }
}

async function check(
  source: Endpoint,
  isVersioned: boolean,
  directory: string,
  nodes: Daemons
): Promise<void> {
  const old = clientOf(source)
  const CORSRules = [{ AllowedOrigins: ['https://app.example'], AllowedMethods: ['GET', 'PUT'] }]
  await (isVersioned ? addHistory(old) : old.putBucketCors({ Bucket, CORSConfiguration: { CORSRules } }))
  if (!isVersioned) await addWebsite(old, directory)
  await fill(old)
  const [port] = await freePorts(1)
  const none = join(directory, 'none')
  const env = {
    CAIRN_HOME: join(directory, 'cairn'),
    AWS_CONFIG_FILE: none,
    AWS_SHARED_CREDENTIALS_FILE: none,
    AWS_ACCESS_KEY_ID: source.id,
    AWS_SECRET_ACCESS_KEY: source.secret,
    AWS_REGION: 'wrong-1' // the server corrects it
  }
  const startNode = async (): Promise<S3> => {
    await nodes.start(
      process.execPath,
      [...CLI, 'start', '--replicas', '1', '--s3', '--s3-port', `${port}`],
      env
    )
    const key = await until('Cairn has a key', async () =>
      JSON.parse(await run(process.execPath, [...CLI, 's3', 'keys', '--json'], env))
    )
    return clientOf({ ...key, url: `http://127.0.0.1:${port}` })
  }
  const copy = await startNode()
  const startImport = (...flags: string[]) => {
    const args = [...CLI, 'import', `s3://${Bucket}`, '--endpoint', source.url, ...flags]
    const child = spawn(process.execPath, args, { env: { ...process.env, ...env }, stdio: 'inherit' })
    return { child, exit: once(child, 'exit').then(([code]) => code) }
  }
  const untilCopied = (count: number) =>
    until(`${count} objects are copied`, async () => {
      assert.equal((await copy.listObjectsV2({ Bucket, MaxKeys: count })).KeyCount, count)
    })
  const importAndCompare = async (...flags: string[]): Promise<void> => {
    assert.equal(await startImport(...flags).exit, 0)
    assert.deepEqual(await describe(copy, isVersioned), await describe(old, isVersioned))
  }

  const first = startImport()
  await untilCopied(SMALL_OBJECTS / 5)
  first.child.kill('SIGKILL')
  assert.equal(await first.exit, null)
  const second = startImport()
  await untilCopied(SMALL_OBJECTS / 2)
  await nodes.close()
  assert.equal(await second.exit, 3)
  await startNode()
  await importAndCompare()
  await checkPublicAccess(source.url, `http://127.0.0.1:${port}`, !isVersioned)

  await put(old, 'small/1', 'changed')
  await old.deleteObject({ Bucket, Key: 'small/2' })
  if (isVersioned) {
    await old.putObjectTagging({ Bucket, Key: 'locked', Tagging: { TagSet: [{ Key: 'a', Value: '2' }] } })
    await old.putObjectLegalHold({ Bucket, Key: 'locked', LegalHold: { Status: 'OFF' } })
    const { VersionId } = await old.headObject({ Bucket, Key: 'small/3' })
    await old.deleteObject({ Bucket, Key: 'small/3', VersionId })
  }
  await importAndCompare('--delete', '--verify')
}

const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
const [wrapper = '', ...wrapped] = isIsolated ? self : isolated(self)
if (wrapper !== process.execPath) process.exit(spawnSync(wrapper, wrapped, { stdio: 'inherit' }).status ?? 1)

const chosen = process.argv.slice(2)
for (const [name, system] of Object.entries({ minio, garage })) {
  if (chosen.length > 0 && !chosen.includes(name)) continue
  const directory = await mkdtemp(join(tmpdir(), 'cairn-import-'))
  const [servers, nodes] = [createDaemons(directory), createDaemons(directory)]
  try {
    const source = await system.startS3(directory, servers)
    await check(source, system === minio, directory, nodes)
    console.log(`ok: ${system.name} ${await system.version()}`)
  } finally {
    await Promise.all([servers.close(), nodes.close()])
    await rm(directory, { recursive: true, force: true })
  }
}
