/**
 * A large bucket, built in memory and imported as one CAR. Its objects share a few contents, which saves
 * storing a block for each. A mark reads no leaves, so it does the same work as with distinct contents.
 */
import { hash, randomBytes } from 'node:crypto'
import { applyChanges, type Block, carOf, cidOf, emptyBucket } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { BUCKET } from '../s3-client.ts'

export const OBJECT_BYTES = 256
const CONTENTS = 1_000
const BATCH_OBJECTS = 10_000

export const keyAt = (index: number): string => `object-${String(index).padStart(10, '0')}`

export async function fillBucket(client: Client, objects: number): Promise<void> {
  const leaves = Array.from({ length: Math.min(CONTENTS, objects) }, (): Block => {
    const bytes = new Uint8Array(randomBytes(OBJECT_BYTES))
    return { cid: cidOf(bytes), bytes }
  })
  const contents = leaves.map(({ cid, bytes }) => {
    return { cid, size: bytes.length, etag: hash('md5', bytes), modifiedMs: Date.now() }
  })
  let root = emptyBucket().cid
  const nodes = new Map([[`${root}`, emptyBucket()]])
  for (let done = 0; done < objects; done += BATCH_OBJECTS) {
    const changes = Array.from({ length: Math.min(BATCH_OBJECTS, objects - done) }, (_, i) => {
      return { key: keyAt(done + i), object: contents[(done + i) % contents.length] }
    })
    const changed = await applyChanges(root, changes, async (cid) => (nodes.get(`${cid}`) as Block).bytes)
    for (const cid of changed.gone) nodes.delete(`${cid}`)
    for (const block of changed.blocks) nodes.set(`${block.cid}`, block)
    root = changed.root
  }
  await client.car.import(carOf([root], [...leaves, ...nodes.values()]), { ref: { name: BUCKET } })
}
