import { type Block, cidOf, keyOf, type TreeEntry, treeBlocks } from '@cairn/blocks'
import type { BlockKey } from '@cairn/core'
import { createScratchSet } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { walkTrees } from '../../src/blocks/tree-walk.ts'
import type { Shell } from '../../src/shell/shell.ts'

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

  const walk = { visited: createScratchSet('unused'), prefix: '01' }
  const shell = { reads: { get } } as unknown as Shell
  const below = async (top: CID): Promise<string[]> => {
    const cids: string[] = []
    for await (const found of walkTrees(shell, [top], walk)) cids.push(...found.map(({ cid }) => `${cid}`))
    return cids
  }
  const expected = [root, folder, cidOf(copy), cidOf(letter)].map(String)
  assert.equal((await below(root)).sort(), expected.sort())
  assert.equal(await below(folder), [], 'it has been visited')
})

trees.run()
