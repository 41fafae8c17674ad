import { type Block, cidOf, keyOf, type TreeEntry, treeBlocks } from '@cairn/blocks'
import type { BlockKey } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createFound, findBelow } from '../../src/names/trees.ts'

const trees = suite('tree traversal')

const file = (path: string, content: Uint8Array): TreeEntry => {
  return { type: 'file', path: path.split('/'), content: [content] }
}

async function build(entries: readonly TreeEntry[], blocks: Map<BlockKey, Uint8Array>): Promise<CID> {
  const writing = treeBlocks(entries)
  let next = await writing.next()
  for (; next.done !== true; next = await writing.next()) {
    const { cid, bytes } = next.value as Block
    blocks.set(keyOf(cid), bytes)
  }
  return next.value.cid
}

trees('a file with the same bytes as a directory does not hide the children of that directory', async () => {
  const blocks = new Map<BlockKey, Uint8Array>()
  const get = async (cid: CID): Promise<Uint8Array> => blocks.get(keyOf(cid)) as Uint8Array
  const letter = Buffer.from('a letter')
  const folder = await build([file('letter', letter)], blocks)
  const copy = await get(folder)
  const root = await build([file('a copy', copy), file('folder/letter', letter)], blocks)

  const found = createFound()
  const met: string[] = []
  for await (const some of findBelow(root, found, get)) met.push(...some.cids.map(keyOf))
  assert.equal(met.sort(), [root, folder, cidOf(letter)].map(keyOf).sort(), 'each block once')
  for await (const some of findBelow(folder, found, get)) assert.equal(some, [], 'all of it was found')
})

trees.run()
