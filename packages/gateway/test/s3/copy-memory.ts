/** Copies within S3 on a real node return the block buffers of their source, which V8 would not collect. */
import { randomBytes } from 'node:crypto'
import { S3 } from '@aws-sdk/client-s3'
import { blockBuffers, createNode, type Files } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { serveS3 } from '../support/splitting.ts'

const Bucket = 'photos'
const secret = 'secret'

test('a part copy and a copy with a new checksum release every buffer that they read', async () => {
  const node = await createNode({ home: ':memory:', create: { open: false, replicas: 1 } })
  /** Pieces that were read and not yet released. */
  const borrowed = new Set<Uint8Array>()
  const { give } = blockBuffers
  blockBuffers.give = (bytes) => {
    borrowed.delete(bytes)
    give(bytes)
  }
  let pieces = 0
  const files: Files = {
    ...node.files,
    async *get(cid, options) {
      for await (const piece of node.files.get(cid, options)) {
        pieces++
        borrowed.add(piece)
        yield piece
      }
    }
  }
  const keys = { find: async () => ({ secret, readOnly: false }) }
  const serving = await serveS3({ files, buckets: node.buckets, keys, port: 0 })
  const credentials = { accessKeyId: 'CKTEST', secretAccessKey: secret }
  const s3 = new S3({ endpoint: serving.url, region: 'cairn', credentials, forcePathStyle: true })
  try {
    const Body = randomBytes(6_000_000)
    await s3.createBucket({ Bucket })
    await s3.putObject({ Bucket, Key: 'source', Body })
    const CopySource = 'photos/source'
    await s3.copyObject({ Bucket, Key: 'summed', CopySource, ChecksumAlgorithm: 'SHA256' })
    const { UploadId } = await s3.createMultipartUpload({ Bucket, Key: 'copy' })
    const upload = { Bucket, Key: 'copy', UploadId }
    const part = await s3.uploadPartCopy({
      ...upload,
      PartNumber: 1,
      CopySource,
      CopySourceRange: 'bytes=7-5999999'
    })
    assert.equal([pieces, borrowed.size], [12, 0])
    const Parts = [{ PartNumber: 1, ETag: part.CopyPartResult?.ETag }]
    await s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } })
    const copied = await (await s3.getObject({ Bucket, Key: 'copy' })).Body?.transformToByteArray()
    assert.ok(Body.subarray(7).equals(copied as Uint8Array))
  } finally {
    blockBuffers.give = give
    s3.destroy()
    await serving.close()
    await node.stop()
  }
})

test.run()
