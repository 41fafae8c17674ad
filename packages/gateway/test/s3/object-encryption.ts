// limit: 180 s
// beside others
/** SSE-C and SSE-S3 on two nodes with disks, of which only the first has the owner's key. */
import { createHmac, hash, randomBytes } from 'node:crypto'
import { mkdtemp, readFile as readDisk, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { type GetObjectCommandInput, S3 } from '@aws-sdk/client-s3'
import { type ImportFinding, readFile, walk } from '@cairn/blocks'
import { type CairnNode, createNode, type StoredObject } from '@cairn/node'
import type { CID } from 'multiformats/cid'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { importBucket } from '../../src/import/run.ts'
import type { ServingS3 } from '../../src/s3/serve.ts'
import { zipOf } from '../../src/web/zip.ts'
import { codeOf } from '../support/s3.ts'
import { serveS3 } from '../support/splitting.ts'

const MIB = 1024 * 1024
const Bucket = 'files'
const secret = 'secret'
const [KEY, OTHER_KEY] = [randomBytes(32), randomBytes(32)]
const keyOf = (key: Buffer) => ({ SSECustomerAlgorithm: 'AES256', SSECustomerKey: key.toString('base64') })
const [withKey, withOtherKey] = [keyOf(KEY), keyOf(OTHER_KEY)]
const fromKey = { CopySourceSSECustomerAlgorithm: 'AES256', CopySourceSSECustomerKey: withKey.SSECustomerKey }
/** Random, so that compression cannot hide them on a disk. Nothing stores them unencrypted. */
const [SMALL, LARGE] = [randomBytes(100), randomBytes(6 * MIB + 3)]
const PLAIN = randomBytes(100)

interface Served {
  node: CairnNode
  serving: ServingS3
  s3: S3
  /** With an access key that every node can read. */
  exposed: S3
}

async function serve(options: Parameters<typeof createNode>[0]): Promise<Served> {
  const node = await createNode({ capacity: 256 * MIB, ...options })
  const { files, buckets } = node
  const keys = { find: async (id: string) => ({ secret, readOnly: false, exposed: id === 'EXPOSED' }) }
  const serving = await serveS3({ files, buckets, keys, port: 0 })
  const clientOf = (accessKeyId: string) =>
    new S3({
      endpoint: serving.url,
      region: 'cairn',
      credentials: { accessKeyId, secretAccessKey: secret },
      forcePathStyle: true,
      maxAttempts: 2
    })
  return { node, serving, s3: clientOf('PRIVATE'), exposed: clientOf('EXPOSED') }
}

async function reads(
  s3: S3,
  input: Omit<GetObjectCommandInput, 'Bucket'> & { Bucket?: string },
  bytes: Buffer
) {
  const response = await s3.getObject({ Bucket, ...input })
  assert.ok(bytes.equals((await response.Body?.transformToByteArray()) ?? Buffer.of()), `${input.Key}`)
  return response
}

const messageOf = (work: Promise<unknown>): Promise<string> => work.then(() => 'no error', String)

test('objects are encrypted on every path of S3, and nothing else reveals them', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'cairn-sse-'))
  const open: Served[] = []
  try {
    const create = { open: false, replicas: 2 }
    const one = await serve({ home: join(directory, 'one'), create, secrets: [randomBytes(32)] })
    open.push(one)
    const two = await serve({ home: join(directory, 'two'), join: one.node.invite() })
    open.push(two)
    await one.s3.createBucket({ Bucket })
    await one.s3.putObject({ Bucket, Key: 'plain', Body: PLAIN })
    await singleObjects(one, two)
    await refusals(one)
    await multipartUploads(one, two)
    await copies(one)
    await formUpload(two)
    await inEncryptedBucket(one)
    await underOwnersKey(one, two)
    await imports(one, two)
    await otherReaders(one)
    await disksRevealNothing(directory)
    await decryptingCopy(two)
  } finally {
    for (const { s3, exposed, serving, node } of open.reverse()) {
      s3.destroy()
      exposed.destroy()
      await serving.close()
      await node.stop()
    }
    await rm(directory, { recursive: true, force: true })
  }
})

async function singleObjects(one: Served, two: Served): Promise<void> {
  const ContentMD5 = hash('md5', SMALL, 'base64')
  const small = { Bucket, Key: 'small', Body: SMALL, ChecksumAlgorithm: 'SHA256', ContentMD5 } as const
  const put = await one.exposed.putObject({ ...small, ...withKey })
  assert.equal([put.SSECustomerKeyMD5, put.ServerSideEncryption], [hash('md5', KEY, 'base64'), undefined])
  const got = await reads(two.exposed, { Key: 'small', ChecksumMode: 'ENABLED', ...withKey }, SMALL)
  assert.equal([got.ETag, got.ChecksumSHA256], [put.ETag, hash('sha256', SMALL, 'base64')])
  assert.match(`${put.ETag}`, /-1"$/, 'no client takes it for an MD5')
  await one.s3.putObject({ Bucket, Key: 'empty', Body: '', ...withKey })
  await reads(two.s3, { Key: 'empty', ...withKey }, Buffer.of())
  const wrong = { ...small, ContentMD5: hash('md5', '', 'base64'), ...withKey }
  assert.is(await codeOf(one.s3.putObject(wrong)), 'BadDigest')
}

async function refusals({ s3, serving }: Served): Promise<void> {
  const [small, put] = [
    { Bucket, Key: 'small' },
    { Bucket, Key: 'refused', Body: SMALL }
  ]
  for (const [request, code] of [
    [() => s3.getObject(small), 'InvalidRequest'],
    [() => s3.headObject(small), '400'],
    [() => s3.getObjectAttributes({ ...small, ObjectAttributes: ['Checksum'] }), 'InvalidRequest'],
    [() => s3.getObject({ ...small, ...withOtherKey }), 'InvalidArgument'],
    [() => s3.getObject({ Bucket, Key: 'plain', ...withKey }), 'InvalidRequest'],
    [() => s3.copyObject({ Bucket, Key: 'refused', CopySource: 'files/small' }), 'InvalidRequest'],
    [() => s3.putObject({ ...put, ...withKey, SSECustomerAlgorithm: 'DES' }), 'InvalidArgument'],
    [() => s3.putObject({ ...put, ...keyOf(randomBytes(16)) }), 'InvalidArgument'],
    [() => s3.putObject({ ...put, ...withKey, ServerSideEncryption: 'AES256' }), 'InvalidArgument'],
    [() => s3.putObject({ ...put, ServerSideEncryption: 'AES256', SSEKMSKeyId: 'a' }), 'InvalidArgument'],
    [() => s3.putObject({ ...put, ServerSideEncryption: 'aws:kms' }), 'NotImplemented']
  ] as const)
    assert.is(await codeOf(request()), code, `${request}`)
  const headers = { 'x-forwarded-proto': 'http' }
  const response = await fetch(`${serving.url}/${Bucket}`, { method: 'POST', body: createForm(), headers })
  assert.match(await response.text(), 'needs HTTPS')
}

async function multipartUploads(one: Served, two: Served): Promise<void> {
  const object = { Bucket, Key: 'large' }
  const sums = { ChecksumAlgorithm: 'SHA256' } as const
  const { UploadId } = await one.s3.createMultipartUpload({ ...object, ...sums, ...withKey })
  const upload = { ...object, UploadId }
  const Parts = []
  for (const [i, Body] of [LARGE.subarray(0, 5 * MIB + 1), LARGE.subarray(5 * MIB + 1)].entries()) {
    const part = { ...upload, ...sums, PartNumber: i + 1, Body }
    const { ETag, ChecksumSHA256 } = await (i === 0 ? one : two).s3.uploadPart({ ...part, ...withKey })
    assert.is.not(ETag, `"${hash('md5', Body)}"`)
    Parts.push({ PartNumber: i + 1, ETag, ChecksumSHA256 })
  }
  const extra = { ...upload, PartNumber: 3, Body: SMALL }
  assert.is(await codeOf(two.s3.uploadPart(extra)), 'InvalidRequest')
  assert.is(await codeOf(two.s3.uploadPart({ ...extra, ...withOtherKey })), 'InvalidArgument')
  const listed = async (key = {}) =>
    (await two.s3.listParts({ ...upload, ...key })).Parts?.[0]?.ChecksumSHA256
  assert.equal([await listed(), await listed(withKey)], [undefined, Parts[0]?.ChecksumSHA256])
  const complete = { ...upload, MultipartUpload: { Parts }, ...withKey }
  const { ChecksumSHA256 } = await two.s3.completeMultipartUpload(complete)
  assert.match(`${ChecksumSHA256}`, /-2$/)
  assert.is((await one.s3.completeMultipartUpload(complete)).ChecksumSHA256, ChecksumSHA256, 'a retry')
  await reads(one.s3, { ...object, ...withKey }, LARGE)
  const Range = `bytes=${5 * MIB - 2}-${5 * MIB + 4}`
  await reads(two.s3, { ...object, Range, ...withKey }, LARGE.subarray(5 * MIB - 2, 5 * MIB + 5))
  const second = { ...object, PartNumber: 2, ChecksumMode: 'ENABLED', ...withKey } as const
  assert.is(
    (await reads(two.s3, second, LARGE.subarray(5 * MIB + 1))).ChecksumSHA256,
    Parts[1]?.ChecksumSHA256
  )
}

async function copies({ s3 }: Served): Promise<void> {
  await s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } })
  const rotated = { Bucket, Key: 'rotated' }
  const { VersionId } = await s3.putObject({ ...rotated, Body: SMALL, ...withKey })
  await s3.copyObject({ ...rotated, CopySource: 'files/rotated', ...fromKey, ...withOtherKey })
  await reads(s3, { ...rotated, ...withOtherKey }, SMALL)
  assert.is(await codeOf(s3.getObject({ ...rotated, ...withKey })), 'InvalidArgument')
  await reads(s3, { ...rotated, VersionId, ...withKey }, SMALL)

  const object = { Bucket, Key: 'excerpt' }
  const { UploadId } = await s3.createMultipartUpload({ ...object, ...withOtherKey })
  const source = { CopySource: 'files/large', CopySourceRange: `bytes=${MIB - 5}-${MIB + 94}`, ...fromKey }
  const part = await s3.uploadPartCopy({ ...object, UploadId, PartNumber: 1, ...source, ...withOtherKey })
  const late = {
    ...object,
    UploadId,
    PartNumber: 1,
    Body: LARGE.subarray(MIB - 5, MIB + 95),
    ...withOtherKey
  }
  assert.is((await s3.uploadPart(late)).ETag, part.CopyPartResult?.ETag, 'a repeated part has the same ETag')
  const Parts = [{ PartNumber: 1, ETag: part.CopyPartResult?.ETag }]
  // Most clients complete an upload without the key.
  await s3.completeMultipartUpload({ ...object, UploadId, MultipartUpload: { Parts } })
  await reads(s3, { ...object, ...withOtherKey }, LARGE.subarray(MIB - 5, MIB + 95))
}

function createForm(): FormData {
  const prefix = 'x-amz-server-side-encryption-customer'
  const signed = {
    key: 'form',
    [`${prefix}-algorithm`]: 'AES256',
    [`${prefix}-key`]: withKey.SSECustomerKey,
    [`${prefix}-key-md5`]: hash('md5', KEY, 'base64')
  }
  const form = new FormData()
  const conditions = Object.entries({ ...signed, bucket: Bucket }).map(([name, value]) => ({ [name]: value }))
  const expiration = new Date(Date.now() + 3_600_000).toISOString()
  const policy = Buffer.from(JSON.stringify({ expiration, conditions })).toString('base64')
  const signature = createHmac('sha1', secret).update(policy).digest('base64')
  const fields = { ...signed, policy, signature, AWSAccessKeyId: 'PRIVATE' }
  for (const [name, value] of Object.entries(fields)) form.append(name, value)
  form.append('file', new Blob([SMALL]))
  return form
}

async function formUpload({ s3, serving }: Served): Promise<void> {
  assert.is((await fetch(`${serving.url}/${Bucket}`, { method: 'POST', body: createForm() })).status, 204)
  await reads(s3, { Key: 'form', ...withKey }, SMALL)
}

/** The owner's key alone does not open such an object. */
async function inEncryptedBucket({ node, s3 }: Served): Promise<void> {
  await node.buckets.create('private', { encrypt: true })
  const object = { Bucket: 'private', Key: 'large' }
  const copy = await s3.copyObject({ ...object, CopySource: 'files/large', ...fromKey, ...withKey })
  assert.equal([copy.SSECustomerAlgorithm, copy.ServerSideEncryption], ['AES256', undefined])
  await reads(s3, { ...object, ...withKey }, LARGE)
  assert.is(await codeOf(s3.getObject(object)), 'InvalidRequest')
  const { cid } = (await node.buckets.get('private', 'large')) as StoredObject
  assert.match(await messageOf(buffer(node.files.get(cid))), 'only S3 decrypts')
}

async function underOwnersKey(one: Served, two: Served): Promise<void> {
  const object = { Bucket: 'default', Key: 'a' }
  await one.s3.createBucket(object)
  const put = { ...object, Body: SMALL }
  const requested = { ...put, ServerSideEncryption: 'AES256' } as const
  assert.is((await one.s3.putObject(requested)).ServerSideEncryption, 'AES256')
  assert.is((await reads(one.s3, object, SMALL)).ServerSideEncryption, 'AES256')
  const Rules = [{ ApplyServerSideEncryptionByDefault: { SSEAlgorithm: 'AES256' as const } }]
  const setting = { ...object, ServerSideEncryptionConfiguration: { Rules } }
  for (const s3 of [two.s3, one.exposed]) {
    const requests = [s3.getObject(object), s3.putObject(requested), s3.putBucketEncryption(setting)]
    assert.equal(await Promise.all(requests.map(codeOf)), Array(3).fill('AccessDenied'))
  }
  await one.s3.putObject({ ...object, Key: 'before', Body: PLAIN })
  await one.s3.putBucketEncryption(setting)
  assert.match(JSON.stringify(await two.s3.getBucketEncryption(object)), '"SSEAlgorithm":"AES256"')
  assert.is((await one.s3.putObject(put)).ServerSideEncryption, 'AES256')
  assert.is(await codeOf(two.s3.putObject({ ...put, Body: PLAIN })), 'AccessDenied')
  assert.is((await reads(two.s3, { ...object, Key: 'before' }, PLAIN)).ServerSideEncryption, undefined)
  await one.s3.deleteBucketEncryption(object)
  assert.is((await two.s3.putObject({ ...put, Key: 'after', Body: PLAIN })).ServerSideEncryption, undefined)
  await reads(one.s3, object, SMALL)
}

async function imports(one: Served, { node: { files, buckets }, s3 }: Served): Promise<void> {
  const source = {
    bucket: Bucket,
    endpoint: one.serving.url,
    accessKeyId: 'PRIVATE',
    secretAccessKey: secret
  }
  const run = async (more: object): Promise<string[]> => {
    const findings: ImportFinding[] = []
    const onFinding = async (finding: ImportFinding) => void findings.push(finding)
    const options = { files, buckets, bucket: 'imported', signal: new AbortController().signal, onFinding }
    await importBucket({ source: { ...source, ...more }, verify: true }, { ...options, onProgress() {} })
    return findings
      .flatMap(({ kind, key, message }) => (kind === 'notice' ? [] : `${key}: ${message}`))
      .sort()
  }
  assert.match((await run({})).join('\n'), /^small: .*--sse-c-key-file/m)
  const customerKey = withKey.SSECustomerKey
  assert.match(await messageOf(run({ customerKey, endpoint: 'http://source.invalid' })), 'over plain HTTP')
  const failed = (await run({ customerKey })).map((finding) => finding.split(':')[0])
  assert.equal(failed, ['excerpt', 'rotated'], 'they have another key')
  const large = { Bucket: 'imported', Key: 'large' }
  await reads(s3, { ...large, PartNumber: 2, ...withKey }, LARGE.subarray(5 * MIB + 1))
  assert.is(await codeOf(s3.getObject(large)), 'InvalidRequest')
  await reads(s3, { Bucket: 'imported', Key: 'plain' }, PLAIN)
  await buckets.updateSettings('imported', (settings) => ({ ...settings, defaultEncryption: 'AES256' }))
  assert.match(await messageOf(run({ customerKey })), 'which only S3 applies')
}

async function otherReaders({ node }: Served): Promise<void> {
  const { client, files } = node
  const getBlock = (cid: CID) => node.get(cid)
  assert.match(await messageOf(client.bucket(Bucket).get('small')), '"small" has S3 server-side encryption')
  const root = await client.content.locate(Bucket)
  assert.match(await messageOf(client.link(`${root}/small`, { server: 'http://a.invalid' })), 'only S3')
  const zip = await buffer(zipOf(root, { files, getBlock, signal: new AbortController().signal }))
  assert.ok(zip.includes(PLAIN) && zip.includes('"large": it has server-side encryption'))
  assert.match(await messageOf(Readable.from(walk(root, getBlock)).toArray()), /left out: "empty"/)
  for (const key of ['small', 'large']) {
    const { cid } = (await node.buckets.get(Bucket, key)) as StoredObject
    assert.match(await messageOf(readFile(cid, getBlock).next()), 'only S3 decrypts')
    // As 0.5.0 reads it, which ignores the mark.
    assert.match(await messageOf(readFile(cid, getBlock, { isDecrypted: true }).next()), 'a file declares')
  }
  assert.is((await node.buckets.salvage(Bucket)).objectCount, 0)
  await client.admin.gc({ now: true })
  assert.equal((await client.admin.fsck()).problems, [])
}

async function disksRevealNothing(directory: string): Promise<void> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true })
  const paths = entries.flatMap((entry) => (entry.isFile() ? join(entry.parentPath, entry.name) : []))
  const all = Buffer.concat(await Promise.all(paths.map((path) => readDisk(path).catch(ifDeleted))))
  const isStored = (bytes: Buffer): boolean =>
    [bytes, bytes.toString('hex'), bytes.toString('base64')].some((form) => all.includes(form))
  assert.ok(isStored(PLAIN) && isStored(hash('md5', PLAIN, 'buffer')), 'the search finds what is plain')
  for (const [name, bytes] of Object.entries({ SMALL, KEY, OTHER_KEY, part: LARGE.subarray(5 * MIB + 1) })) {
    assert.not.ok(isStored(bytes.subarray(0, 30)), name)
    for (const digest of ['md5', 'sha256'])
      assert.not.ok(isStored(hash(digest, bytes, 'buffer')), `${digest} of ${name}`)
  }
}

function ifDeleted(error: NodeJS.ErrnoException): Buffer {
  if (error.code === 'ENOENT') return Buffer.of()
  throw error
}

/** Last, because it stores the plaintext. It also shows that collection has left the object whole. */
async function decryptingCopy({ s3 }: Served): Promise<void> {
  const copy = await s3.copyObject({ Bucket, Key: 'open', CopySource: 'files/small', ...fromKey })
  assert.equal(
    [copy.CopyObjectResult?.ETag, copy.SSECustomerAlgorithm],
    [`"${hash('md5', SMALL)}"`, undefined]
  )
  await reads(s3, { Key: 'open' }, SMALL)
  await reads(s3, { Key: 'large', ...withKey }, LARGE)
}

test.run()
