import { CHUNK_BYTES, type TreeEntry, treeBlocks } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parentTree } from '../../src/upload/parent-tree.ts'

const test = suite('parent tree')

test('a parent beyond a limit is reported once, and one at the limit is not', async () => {
  const files = [1, 2, 3].map((n) => ({ path: [`${n}`], size: CHUNK_BYTES + n }))
  const entries = files.map(
    ({ path, size }, i): TreeEntry => ({ type: 'file', path, content: [new Uint8Array(size).fill(i)] })
  )
  const blocks = new Map<string, Uint8Array>()
  let root: CID | undefined
  for await (const { cid, bytes } of treeBlocks(entries)) {
    blocks.set(`${cid}`, bytes.slice())
    root = cid
  }
  const reportsWith = async (limits: { files: number; leaves: number }): Promise<number> => {
    let reports = 0
    const get = async (cid: CID) => blocks.get(`${cid}`) as Uint8Array
    const parent = parentTree(
      async () => root,
      get,
      () => reports++,
      limits
    )
    for (const { path, size } of files) await parent.hasFixedFile(path, size)
    return reports
  }
  assert.is(await reportsWith({ files: 3, leaves: 6 }), 0)
  assert.is(await reportsWith({ files: 1, leaves: 6 }), 1)
  assert.is(await reportsWith({ files: 3, leaves: 2 }), 1)
})

test.run()
