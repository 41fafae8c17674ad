// limit: 360 s
// beside others
/** Every way to delete works on a cluster that refuses writes, and the space returns without a command. */

import { randomBytes } from 'node:crypto'
import {
  AbortMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectsCommand,
  ListMultipartUploadsCommand,
  PutObjectCommand,
  S3Client,
  UploadPartCommand
} from '@aws-sdk/client-s3'
import { keyRingOf, serveNode, serveS3OfNode } from '@cairn/gateway'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inProcess } from '../../packages/cli/test/support/scope.ts'
import { assertConsistent } from '../../packages/node/test/support/fsck.ts'
import { openNodes } from '../../packages/node/test/support/nodes.ts'
import { scoped } from '../../packages/node/test/support/scope.ts'
import { eventually } from '../support/eventually.ts'

const MIB = 1024 * 1024
const CAPACITY = 32 * MIB
/** Twice the longest release of a bucket's blocks: its checkpoint, two idle horizon windows, and a scan. */
const RELEASE_MS_MAX = 2 * (30_000 + 60_000 + 20_000)
const Bucket = 'photos'
const full = suite('a full cluster')

full(
  'S3 key removal, AbortMultipartUpload, cairn rm and DeleteObjects work, and free space',
  scoped(async (use) => {
    const net = use(await openNodes(1, { capacity: CAPACITY }))
    for (let i = 0; i < 2; i++) await net.add({ capacity: CAPACITY })
    await net.gathered()
    const node = net.at(0)
    const keyRing = keyRingOf(node)
    const [{ id, secret }, extra] = [await keyRing.add(), await keyRing.add()]
    const s3 = await serveS3OfNode(net.at(1), { port: 0 })
    use({ [Symbol.asyncDispose]: () => s3.close() })
    const api = await serveNode(node, { onStop: () => {} })
    use({ [Symbol.asyncDispose]: () => api.close() })
    const client = new S3Client({
      endpoint: s3.url,
      region: 'cairn',
      credentials: { accessKeyId: id, secretAccessKey: secret },
      forcePathStyle: true,
      maxAttempts: 1
    })
    use({ [Symbol.asyncDispose]: async () => client.destroy() })

    await node.buckets.create(Bucket)
    const { UploadId } = await client.send(new CreateMultipartUploadCommand({ Bucket, Key: 'parts' }))
    const upload = { Bucket, Key: 'parts', UploadId }
    await client.send(new UploadPartCommand({ ...upload, PartNumber: 1, Body: randomBytes(20_000) }))
    const keys: string[] = []
    /** Writes objects of each size until the cluster refuses one. */
    const fill = async (...sizes: number[]): Promise<void> => {
      for (const size of sizes) {
        try {
          for (;;) {
            const Key = `${keys.length}`
            await client.send(new PutObjectCommand({ Bucket, Key, Body: randomBytes(size) }))
            keys.push(Key)
          }
        } catch (error) {
          assert.match((error as Error).message, 'cairn trash purge')
          assert.is((error as { $metadata?: { httpStatusCode: number } }).$metadata?.httpStatusCode, 507)
        }
      }
    }
    // Each delete may free some space, so the cluster is filled again before the next.
    const refill = () => fill(100_000, 10_000, 1)

    await fill(MIB)
    await refill()
    assert.is(await keyRing.remove(extra.id), true)
    assert.ok(await keyRing.wasRevoked(extra.id), 'it leaves the record that the merge of a fork needs')
    assert.equal(
      (await keyRing.list()).map((key) => key.id),
      [id]
    )

    await refill()
    await client.send(new AbortMultipartUploadCommand(upload))
    assert.equal((await client.send(new ListMultipartUploadsCommand({ Bucket }))).Uploads ?? [], [])

    await refill()
    const last = keys.at(-1) as string
    const rm = ['rm', `${Bucket}/${last}`, '--home', net.home(0), '--node', api.url]
    const { exit, stderr } = await inProcess(rm, node.token)
    assert.is(exit, 0, stderr)
    assert.is(await node.buckets.get(Bucket, last), undefined)

    await refill()
    const { entry } = await node.client.trash.delete(Bucket, keys.slice(0, 10))
    assert.is(entry?.bytes, 10 * MIB, 'a full cluster retains what it deletes')
    const purged = await inProcess(['trash', 'purge', '--all', '--yes', ...rm.slice(2)], node.token)
    assert.is(purged.exit, 0, purged.stderr)

    await refill()
    const Delete = { Objects: keys.map((Key) => ({ Key })) }
    assert.equal((await client.send(new DeleteObjectsCommand({ Bucket, Delete }))).Errors ?? [], [])
    assert.equal((await node.buckets.page(Bucket, { limit: 1 })).entries, [])
    await eventually('the space returns', RELEASE_MS_MAX, () =>
      net.nodes.every((one) => one.stored().diskBytes < CAPACITY / 2) ? true : undefined
    )
    await assertConsistent(node)
  })
)

full.run()
