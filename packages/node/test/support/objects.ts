/** Bucket writes as the S3 gateway makes them. */
import type { CairnNode } from '../../src/api/node.ts'

/** Stores the objects in one commit. Small ones travel with it. */
export async function putObjects(
  node: CairnNode,
  bucket: string,
  objects: Readonly<Record<string, Uint8Array>>
): Promise<void> {
  const files = await Promise.all(
    Object.entries(objects).map(async ([key, content]) => {
      return { key, ...(await node.files.put(once(content), { carried: true })) }
    })
  )
  const changes = files.map(({ key, cid, size, md5, bytes }) => {
    const object = { cid, size, etag: Buffer.from(md5).toString('hex'), modifiedMs: 1 }
    return { key, object, ...(bytes && { bytes }) }
  })
  await node.buckets.change(bucket, changes)
  await Promise.all(files.map(({ release }) => release()))
}

async function* once(content: Uint8Array): AsyncGenerator<Uint8Array> {
  yield content
}
