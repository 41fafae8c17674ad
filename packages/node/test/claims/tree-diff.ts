// limit: 180 s
import { cidOf, dagBlocks, emptyBucket, type TreeEntry, treeBlocks, writeBucket } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { encodeIndex, readIndex } from '../../src/claims/claim-group-index.ts'
import { sharedBlocks, treeSize } from '../../src/claims/tree-diff.ts'

const test = suite('comparison of trees')
const stored = new Map<string, Uint8Array>()
let reads = 0

async function get(cid: CID): Promise<Uint8Array> {
  reads++
  return stored.get(`${cid}`) as Uint8Array
}

/** A tree of 1,000 files in 110 directories. Each file has a node, and a leaf per four bytes. */
async function treeWith(changes: Record<string, string | undefined> = {}) {
  const files = Array.from({ length: 1_000 }, (_, i) => [[...`${1_000 + i}`].join('/'), `file ${i}`])
  const entries = Object.entries({ ...Object.fromEntries(files), ...changes } as typeof changes)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([path, text]): TreeEntry[] =>
      text === undefined ? [] : [{ type: 'file', path: path.split('/'), content: [Buffer.from(text)] }]
    )
  const blocks = treeBlocks(entries, { chunkBytes: 4, linksPerNode: 2 })
  for (let count = 0; ; count++) {
    const { done, value } = await blocks.next()
    if (done === true) return { tree: value.cid, size: { blocks: count, bytes: value.size } }
    stored.set(`${value.cid}`, new Uint8Array(value.bytes))
  }
}

async function blocksOf(root: CID, skip = (_: CID) => false): Promise<string[]> {
  const found: string[] = []
  for await (const { cid } of dagBlocks(root, get, { skip, unread: true })) found.push(`${cid}`)
  return found
}

/** The cost of finding all that `root` adds to `base`, which stays retained. */
async function costOfUpdate(root: CID, base: CID): Promise<number> {
  reads = 0
  const found = await blocksOf(root, (await sharedBlocks(get, [root, base], [base])).has)
  const cost = reads + found.length
  const covered = new Set([...(await blocksOf(base)), ...found])
  assert.ok((await blocksOf(root)).every((cid) => covered.has(cid)))
  return cost
}

const CHANGES = [
  { '1/2/3/4': 'a longer text than before' },
  { '1/2/3/4': undefined, '1/9/new': 'file 234' },
  { '1/2/3/4': undefined, top: 'file 234', '1/0/0/deep/copy': 'file 999' }
]

test('the new blocks and the size of a changed tree are found without reading the rest', async () => {
  const base = await treeWith()
  assert.equal(await treeSize(get, base.tree), base.size)
  for (const changes of CHANGES) {
    const { tree, size } = await treeWith(changes)
    assert.ok((await costOfUpdate(tree, base.tree)) < 60)
    reads = 0
    assert.equal(await treeSize(get, tree, base), size)
    assert.ok(reads < 30, `${reads} reads`)
  }
})

test('so are those of a claim group that gains or drops a state', async () => {
  const states = []
  for (const changes of [{}, ...CHANGES]) states.push({ ...(await treeWith(changes)), pin: 'pin', after: 2 })
  const roots = [states.slice(0, 3), states, states.slice(1)].map((entries) => {
    const { root = cidOf(new Uint8Array()), blocks = [] } = encodeIndex(entries) ?? {}
    for (const { cid, bytes } of blocks) stored.set(`${cid}`, bytes)
    return root
  }) as [CID, CID, CID]
  assert.is(
    JSON.stringify((await readIndex(roots[1], get)).map(({ size }) => size)),
    JSON.stringify(states.map(({ size }) => size))
  )
  assert.ok((await costOfUpdate(roots[1], roots[0])) < 60)
  assert.ok((await costOfUpdate(roots[2], roots[1])) < 10)
})

test('so are those of a bucket whose deltas are folded, which moves its tree up', async () => {
  const empty = emptyBucket()
  stored.set(`${empty.cid}`, empty.bytes)
  const write = async (root: CID, numbers: readonly number[], pace: 'defer' | 'fold') => {
    const changes = numbers.map((n) => {
      const object = { cid: cidOf(Buffer.from(`${n}`)), size: 5, etag: '0'.repeat(32), modifiedMs: 1 }
      return { key: `${n}`, object }
    })
    const written = await writeBucket(root, changes, get, { pace })
    for (const { cid, bytes } of written.blocks) stored.set(`${cid}`, bytes)
    return written.root
  }
  const tree = await write(empty.cid, [...Array(20_000).keys()], 'fold')
  let deltas = tree
  for (const n of [20_001, 20_002, 20_003]) deltas = await write(deltas, [n], 'defer')
  const folded = await write(deltas, [], 'fold')
  for (const [root, base] of [[folded, deltas] as const, [deltas, folded] as const]) {
    const cost = await costOfUpdate(root, base)
    assert.ok(cost < 40, `${cost} blocks`)
  }
})

test.run()
