// limit: 240 s
// beside others
/** S3 and the file server refuse writes that would get too few copies. Deletes and other puts go on. */
import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { S3, type S3ServiceException } from '@aws-sdk/client-s3'
import { CairnError } from '@cairn/core'
import { serveFiles, serveS3 } from '@cairn/gateway'
import type { CairnNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually, openNodes, shellOf } from '../../packages/node/test/support/nodes.ts'
import { scoped } from '../../packages/node/test/support/scope.ts'

const Bucket = 'photos'
const LARGE_BYTES = 300_000
const SHORTAGE = /a write needs 2 copies, and only 1 of 3 storing nodes is online: .* set min-copies 1$/

async function s3Of({ files, buckets }: CairnNode): Promise<S3 & AsyncDisposable> {
  const keys = { find: async () => ({ secret: 'secret', readOnly: false }) }
  const serving = await serveS3({ files, buckets, keys, port: 0 })
  const credentials = { accessKeyId: 'CKTEST', secretAccessKey: 'secret' }
  const s3 = new S3({ endpoint: serving.url, region: 'cairn', credentials, maxAttempts: 1 })
  const close = async () => {
    s3.destroy()
    await serving.close()
  }
  return Object.assign(s3, { [Symbol.asyncDispose]: close })
}

async function assertRefused(request: Promise<unknown>, status: number, text: RegExp): Promise<void> {
  const { $metadata, message } = await request.then(
    () => assert.unreachable('the request succeeded') as never,
    (error: S3ServiceException) => error
  )
  assert.is($metadata.httpStatusCode, status, message)
  assert.match(message, text)
}

const minimum = suite('the minimum number of copies')

minimum(
  'with one of three homes beside a relay, only writes through S3 and the file server are refused',
  scoped(async (use) => {
    const net = use(await openNodes(4, { capacity: 0 }))
    const [relay, home] = [net.at(0), net.at(1)]
    const [viaRelay, s3] = [use(await s3Of(relay)), use(await s3Of(home))]
    const files = await serveFiles(home, { port: 0 })
    use({ [Symbol.asyncDispose]: () => files.close() })
    await viaRelay.createBucket({ Bucket })
    await viaRelay.putBucketTagging({ Bucket, Tagging: { TagSet: [{ Key: 'a', Value: 'b' }] } })
    await viaRelay.putObject({ Bucket, Key: 'old', Body: randomBytes(LARGE_BYTES) })
    const { UploadId } = await s3.createMultipartUpload({ Bucket, Key: 'parts' })
    const upload = { Bucket, Key: 'parts', UploadId }
    const { ETag } = await s3.uploadPart({ ...upload, PartNumber: 1, Body: 'part' })

    await net.at(3).stop()
    await eventually(async () => {
      const refs = await shellOf(home).refs.list(undefined, { keys: ['names', 'pins'] })
      const isReplaced = refs.every(({ electorate }) => electorate.every(({ peer }) => peer !== net.at(3).id))
      return isReplaced && !shellOf(home).core.holders.standing.has(net.at(3).id)
    }, 'the voter is replaced')
    await s3.putObject({ Bucket, Key: 'two copies', Body: 'small' })
    await net.at(2).stop()
    await eventually(
      async () => [relay, home].every((node) => shellOf(node).core.holders.standing.size === 2),
      'both homes are missed'
    )

    for (const write of [
      () => s3.putObject({ Bucket, Key: 'new', Body: 'small' }),
      () => viaRelay.putObject({ Bucket, Key: 'new', Body: randomBytes(LARGE_BYTES) }),
      () => s3.copyObject({ Bucket, Key: 'new', CopySource: `${Bucket}/old` }),
      () => s3.uploadPart({ ...upload, PartNumber: 2, Body: 'part' }),
      () => s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] } }),
      () => s3.putObjectTagging({ Bucket, Key: 'old', Tagging: { TagSet: [{ Key: 'a', Value: 'b' }] } }),
      () => s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }),
      () => s3.createBucket({ Bucket: 'other' })
    ]) {
      await assertRefused(write(), 503, SHORTAGE)
    }
    const headers = { authorization: `Bearer ${home.token}` }
    const response = await fetch(`${files.url}/name/${Bucket}/new`, { method: 'PUT', headers, body: 'small' })
    assert.is(response.status, 503, await response.text())

    // The leader and the upload enforce the minimum, even if the node that took the request saw no shortage.
    const file = await home.files.put(Readable.from(randomBytes(100)), { inline: true })
    const object = { cid: file.cid, size: file.size, etag: '0'.repeat(32), modifiedMs: 0 }
    const change = { key: 'new', object, bytes: file.bytes as Uint8Array }
    const target = (await home.buckets.snapshot(Bucket)).uploadTarget?.()
    for (const write of [
      () => relay.buckets.change(Bucket, [Object.assign({ minCopies: true }, change)]),
      () =>
        home.files.put(Readable.from(randomBytes(100)), { bucket: target && { ...target, minCopies: true } })
    ]) {
      assert.ok(CairnError.is(await write().catch((error: unknown) => error), 'TOO_FEW_REPLICAS'))
    }
    assert.equal(
      (await s3.listObjectsV2({ Bucket })).Contents?.map(({ Key }) => Key),
      ['old', 'two copies']
    )

    await s3.createBucket({ Bucket })
    await s3.abortMultipartUpload(upload)
    await s3.deleteBucketTagging({ Bucket })
    await viaRelay.deleteObject({ Bucket, Key: 'old' })
    await relay.buckets.change(Bucket, [change])
    assert.is((await relay.client.put(randomBytes(100), { name: 'file' })).complete, false)

    await relay.setMinCopies(1)
    await s3.putObject({ Bucket, Key: 'one copy', Body: randomBytes(LARGE_BYTES) })
    assert.is(relay.stored().blocks, 0)
    const back = await net.restart(2)
    await eventually(async () => back.network.minCopies === 1, 'a returning node has the setting')
  })
)

minimum(
  'the setting survives a restart without a quorum, and a network that never had it needs a majority',
  scoped(async (use) => {
    const net = use(await openNodes(2))
    await net.stopAll()
    assert.is((await net.restart(1)).network.minCopies, 'majority')
    await net.stopAll()
    for (const i of [0, 1]) await rm(join(net.home(i), 'min-copies.json'))
    await Promise.all([net.restart(0), net.restart(1)])
    const joined = await net.add({ capacity: 0 })
    await net.gathered()
    assert.equal(
      net.nodes.map(({ network }) => network.minCopies),
      ['majority', 'majority', 'majority']
    )

    const s3 = use(await s3Of(joined))
    await s3.createBucket({ Bucket })
    shellOf(net.at(1)).dispatch({ type: 'describe', metadata: { full: true } })
    await eventually(async () => joined.peers().some(({ full }) => full), 'a node is full')
    await assertRefused(s3.putObject({ Bucket, Key: 'a', Body: 'a' }), 507, /1 of 2 storing nodes is full/)
    await joined.setMinCopies(1)
    await s3.putObject({ Bucket, Key: 'a', Body: 'one copy' })
    await joined.setMinCopies('majority')
    await assertRefused(s3.putObject({ Bucket, Key: 'b', Body: 'b' }), 507, /1 of 2 storing nodes is full/)
    await s3.deleteObject({ Bucket, Key: 'a' })
  })
)

minimum.run()
