import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { contentSize, dagBlocks, type TreeEntry, treeBlocks } from '../../src/index.ts'
import { collect, noise } from '../support/dag.ts'

const sizes = suite('content size')

const file = (path: string, bytes: number): TreeEntry => {
  return { type: 'file', path: path.split('/'), content: [noise(bytes)] }
}

async function sizeOf(tree: readonly TreeEntry[]): Promise<number | undefined> {
  const { root, blocks } = await collect(treeBlocks(tree, { chunkBytes: 10 }))
  const size = contentSize()
  const get = async (cid: typeof root.cid) => {
    const bytes = await blocks.get(cid)
    size.add(cid, bytes)
    return bytes
  }
  for await (const _ of dagBlocks(root.cid, get, { unread: true }));
  return size.of(root.cid)
}

sizes('a duplicated file counts each time, although its blocks occur once', async () => {
  const twice = [file('a/one', 25), file('a/small', 4), file('b/one', 25), file('b/small', 4)]
  const link: TreeEntry = { type: 'symlink', path: ['link'], target: 'a' }
  assert.is(await sizeOf([...twice, file('c', 7), link, { type: 'directory', path: ['none'] }]), 65)
})

sizes('a sharded directory includes the files of its shards', async () => {
  const many = Array.from({ length: 9_000 }, (_, i) => file(`a folder/with quite a long name ${i}`, 3))
  assert.is(await sizeOf(many), 27_000)
})

sizes('an incomplete tree or a non-tree has no size', async () => {
  const { root, blocks } = await collect(treeBlocks([file('a/b', 25)], { chunkBytes: 10 }))
  const size = contentSize()
  assert.is(size.of(root.cid), undefined)
  size.add(root.cid, await blocks.get(root.cid))
  assert.is(size.of(root.cid), undefined, 'what is below it is missing')
  const other = contentSize()
  other.add(root.cid, new Uint8Array(9))
  assert.is(other.of(root.cid), undefined, 'it can not be read')
})

sizes.run()
