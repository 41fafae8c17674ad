import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Block, cidOf, dagNodes, keyOf, treeBlocks } from '../../src/index.ts'
import { collect, listed, noise, rejects } from '../support/dag.ts'

const nodes = suite('dagNodes')

const files = Array.from({ length: 2_000 }, (_, i) => ({
  type: 'file' as const,
  path: [`${Math.floor(i / 10)}`, `${i % 7}-${i}`],
  content: [noise(5, i % 1_500)]
}))

nodes('every leaf is reported with its parent, and only interior nodes are fetched', async () => {
  const { root, blocks } = await collect(treeBlocks(files))
  const found = await listed(dagNodes(root.cid, blocks.get, { readAhead: 64 }))
  const leaves = found.flatMap((node) => node.leaves)
  assert.is(leaves.length, files.length, 'a leaf comes for each link')
  const keys = new Set([...found.map(({ cid }) => cid), ...leaves].map(keyOf))
  assert.equal([...keys].sort(), [...blocks.all.keys()].sort())
  assert.ok(blocks.requested.every(({ code }) => code === 0x70))
  assert.is(`${found[0]?.cid}`, `${root.cid}`)
})

nodes('a skipped node is omitted with its subtree, and a leaf root is not read', async () => {
  const { root, blocks } = await collect(treeBlocks(files))
  const [, first] = await listed(dagNodes(root.cid, blocks.get))
  assert.ok(first)
  const rest = await listed(dagNodes(root.cid, blocks.get, { skip: (cid) => cid.equals(first.cid) }))
  assert.is(rest.flatMap(({ leaves }) => leaves).length, files.length - first.leaves.length)
  const cid = cidOf(noise(3))
  const unread = (): Promise<Uint8Array> => Promise.reject(new RangeError('read'))
  assert.equal(await listed(dagNodes(cid, unread)), [{ cid, depth: 0, leaves: [], isTwig: true }])
})

nodes('a node that does not match its codec is BAD_DAG', async () => {
  const bytes = noise(9)
  const wrong: Block = { cid: cidOf(bytes, { codec: 'dag-pb' }), bytes }
  await rejects(() => listed(dagNodes(wrong.cid, async () => wrong.bytes)), 'BAD_DAG')
})

nodes.run()
