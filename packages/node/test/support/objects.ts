/** Bucket writes as the S3 gateway makes them. */
import { cidOf } from '@cairn/blocks'
import type { CairnNode } from '../../src/api/node.ts'

/** Objects per commit of `loadObjects`. */
export const LOAD_OBJECTS = 1_250

export const keyAt = (i: number): string => `${i}`.padStart(5, '0')

/** The put of a tiny object that contains its key. */
export function putAt(i: number) {
  const bytes = Buffer.from(keyAt(i))
  const object = { cid: cidOf(bytes), size: bytes.length, etag: '0'.repeat(32), modifiedMs: 1 }
  return { key: keyAt(i), bytes, object }
}

/** Stores the objects from index `from` up to, but excluding, `to`. */
export async function loadObjects(node: CairnNode, bucket: string, from: number, to: number): Promise<void> {
  for (let first = from; first < to; first += LOAD_OBJECTS) {
    const changes = Array.from({ length: Math.min(LOAD_OBJECTS, to - first) }, (_, i) => putAt(first + i))
    await node.buckets.change(bucket, changes)
  }
}

/** Stores the objects in one commit. Small ones travel with it. */
export async function putObjects(
  node: CairnNode,
  bucket: string,
  objects: Readonly<Record<string, Uint8Array>>
): Promise<void> {
  const files = await Promise.all(
    Object.entries(objects).map(async ([key, content]) => {
      return { key, ...(await node.files.put(once(content), { inline: true })) }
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
