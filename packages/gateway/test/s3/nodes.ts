// limit: 180 s
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CreateBucketCommand, GetObjectCommand, ListObjectsV2Command, S3Client } from '@aws-sdk/client-s3'
import { Upload } from '@aws-sdk/lib-storage'
import { type CairnNode, createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ServingS3 } from '../../src/s3/serve.ts'
import { serveS3 } from '../support/splitting.ts'

const CAPACITY_BYTES = 256 * 1024 * 1024
const secret = 'secret'

async function openThree(directory: string, nodes: CairnNode[]): Promise<void> {
  for (let i = 0; i < 3; i++) {
    const network =
      nodes[0] === undefined ? { create: { open: false, replicas: 3 } } : { join: nodes[0].invite() }
    nodes.push(await createNode({ home: join(directory, `${i}`), capacity: CAPACITY_BYTES, ...network }))
  }
  const endMs = Date.now() + 60_000
  while (nodes.some((node) => node.peers().filter(({ state }) => state === 'alive').length < 3)) {
    assert.ok(Date.now() < endMs, 'all see all within a minute')
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
}

function clientOf({ url: endpoint }: ServingS3): S3Client {
  const credentials = { accessKeyId: 'CKTEST', secretAccessKey: secret }
  return new S3Client({ endpoint, region: 'cairn', credentials, forcePathStyle: true })
}

const three = suite('S3 on three nodes')

three('a multipart upload is readable through another node after the first has stopped', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'cairn-s3-'))
  const nodes: CairnNode[] = []
  const serving: ServingS3[] = []
  const clients: S3Client[] = []
  try {
    await openThree(directory, nodes)
    const keys = { find: async () => ({ secret, readOnly: false }) }
    for (const { files, buckets } of nodes) serving.push(await serveS3({ files, buckets, keys, port: 0 }))
    clients.push(...serving.map(clientOf))
    const [one, two, other] = clients as [S3Client, S3Client, S3Client]
    await one.send(new CreateBucketCommand({ Bucket: 'photos' }))
    const Body = randomBytes(6 * 1024 * 1024)
    const object = { Bucket: 'photos', Key: 'a/b' }
    await new Upload({ client: two, params: { ...object, Body } }).done()
    await serving[1]?.close()
    await nodes[1]?.stop()
    const { Contents } = await other.send(new ListObjectsV2Command({ Bucket: 'photos' }))
    assert.equal([Contents?.[0]?.Key, Contents?.[0]?.Size], ['a/b', Body.length])
    const got = await (await other.send(new GetObjectCommand(object))).Body?.transformToByteArray()
    assert.equal(Buffer.from(got ?? []), Body)
  } finally {
    for (const client of clients) client.destroy()
    await Promise.all(serving.map((each) => each.close()))
    await Promise.all(nodes.map((node) => node.stop()))
    await rm(directory, { recursive: true, force: true })
  }
})

three.run()
