import {
  type Block,
  cidOf,
  emptyBucket,
  encodeDigested,
  getObject,
  keyOf,
  pageOf,
  RECORD_HEADER,
  type StoredObject,
  treeBlocks
} from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { RefRecordView } from '../../src/api/refs.ts'
import { createBucketTrees, timesOf } from '../../src/buckets/trees.ts'

const contents = suite('bucket trees')

/** Blocks in memory, and how often each was asked for. */
function memory() {
  const all = new Map<string, Uint8Array>()
  const requested: string[] = []
  const add = ({ cid, bytes }: Block): CID => {
    all.set(keyOf(cid), bytes)
    return cid
  }
  const get = async (cid: CID): Promise<Uint8Array> => {
    requested.push(`${cid}`)
    return all.get(keyOf(cid)) as Uint8Array
  }
  const reads = { get } as Parameters<typeof createBucketTrees>[0]['reads']
  return { add, requested, reads }
}

function refTo(root: CID, metadata: Record<string, string> = {}): RefRecordView & { root: CID } {
  return { name: 'photos', root, metadata } as unknown as RefRecordView & { root: CID }
}

contents('a file in a directory gets its ETag from the digest record, or else from its CID', async () => {
  const { add, reads } = memory()
  const [first, second] = ['one', 'two'].map((text) => new TextEncoder().encode(text)) as [
    Uint8Array,
    Uint8Array
  ]
  const files = [first, second].map((content, i) => {
    return { type: 'file', path: [`${i}`], content: [content] } as const
  })
  let root = emptyBucket().cid
  for await (const block of treeBlocks(files)) root = add(block)
  const md5 = '5'.repeat(32)
  const reported = encodeDigested({ path: '0', cid: cidOf(first), size: 3, digests: { md5 } })
  const bytes = new TextEncoder().encode(`${RECORD_HEADER}${reported}`)
  const digests = add({ cid: cidOf(bytes), bytes })
  const reader = createBucketTrees({ reads, secrets: async () => [] })
  const opened = await reader.open(refTo(root, { digests: `${digests}`, created: '7' }))
  const { entries } = await pageOf(opened.root, opened.getBlock, { limit: 10 })
  const objects = entries as readonly StoredObject[]
  assert.equal(
    objects.map(({ key, modifiedMs }) => [key, modifiedMs]),
    [
      ['0', 7],
      ['1', 7]
    ]
  )
  assert.is(objects[0]?.etag, md5)
  assert.match(objects[1]?.etag ?? '', /-1$/)
})

contents('a tree node is fetched once, and not at all after it was written', async () => {
  const { add, requested, reads } = memory()
  const first = add(emptyBucket())
  const reader = createBucketTrees({ reads, secrets: async () => [] })
  const opened = await reader.open(refTo(first))
  await reader.open(refTo(first))
  assert.equal(requested, [`${first}`])
  const object = { cid: first, size: 1, etag: '0'.repeat(32), modifiedMs: 0 }
  const changed = await reader.change(opened, [{ key: 'a', object }])
  const after = await reader.open(refTo(changed.root))
  assert.is((await pageOf(after.root, after.getBlock, { limit: 1 })).entries.length, 1)
  assert.is(requested.length, 1)
})

contents('concurrent readers share the fetch of each new tree node', async () => {
  const { add, requested, reads } = memory()
  const first = add(emptyBucket())
  const writer = createBucketTrees({ reads, secrets: async () => [] })
  const objects = Array.from({ length: 300 }, (_, i) => {
    return { key: `${i}`, object: { cid: first, size: 1, etag: '0'.repeat(32), modifiedMs: 0 } }
  })
  const { root, blocks } = await writer.change(await writer.open(refTo(first)), objects)
  for (const block of blocks) add(block)
  requested.length = 0
  const reader = createBucketTrees({ reads, secrets: async () => [] })
  const found = await Promise.all(
    objects.map(async ({ key }) => {
      const opened = await reader.open(refTo(root))
      return (await getObject(opened.root, key, opened.getBlock))?.key
    })
  )
  assert.equal(
    found,
    objects.map(({ key }) => key)
  )
  assert.equal(requested.sort(), blocks.map(({ cid }) => `${cid}`).sort())
})

contents('creation and put times come from the metadata, and invalid values are ignored', () => {
  const put = 'bafy 6 2000'
  const cases: [Record<string, string>, [number, number]][] = [
    [{ created: '1000', put }, [1_000, 2_000]],
    [{ put }, [2_000, 2_000]],
    [{ created: '1000' }, [1_000, 1_000]],
    [{ created: 'in summer', put: 'it there' }, [0, 0]],
    [{ created: '9e99' }, [0, 0]],
    [{}, [0, 0]]
  ]
  for (const [metadata, times] of cases) assert.equal(Object.values(timesOf(metadata)), times)
})

contents.run()
