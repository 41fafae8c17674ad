// limit: 180 s
import { CairnError, pick, seeded } from '@cairn/core'
import { CarReader } from '@ipld/car'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { encodeDirectory, encodeFile, encodeShard } from '../../src/dag/unixfs.ts'
import {
  type Block,
  carOf,
  cidOf,
  dagBlocks,
  keyOf,
  readDirectory,
  readFile,
  type TreeEntry,
  treeBlocks,
  walk
} from '../../src/index.ts'
import { Blocks, bytesOf, collect, listed, noise, rejects } from '../support/dag.ts'

const walks = suite('walk')
const node = (bytes: Uint8Array): Block => ({ cid: cidOf(bytes, { codec: 'dag-pb' }), bytes })

const TREE: TreeEntry[] = [
  { type: 'directory', path: [] },
  { type: 'file', path: ['a'], content: [noise(25)] },
  { type: 'directory', path: ['d'] },
  { type: 'directory', path: ['d', 'empty'] },
  { type: 'file', path: ['d', 'same as a'], content: [noise(25)] },
  { type: 'symlink', path: ['d', 'x'], target: '../a' },
  { type: 'file', path: ['small'], content: [noise(4)] }
]

walks('every file, directory and symlink is yielded with its path, in pre-order', async () => {
  const { root, blocks } = await collect(treeBlocks(TREE, { chunkBytes: 10 }))
  const found = await listed(walk(root.cid, blocks.get))
  assert.equal(
    found.map(({ type, path }) => `${type} ${path.join('/')}`),
    [
      'directory ',
      'file a',
      'directory d',
      'directory d/empty',
      'file d/same as a',
      'symlink d/x',
      'file small'
    ]
  )
  assert.equal(
    found.flatMap((entry) => (entry.type === 'file' ? [entry.size] : [])),
    [25, 25, 4]
  )
  const link = found.find(({ type }) => type === 'symlink')
  assert.is(link?.type === 'symlink' && Buffer.from(link.target).toString(), '../a')
})

walks('no leaf is fetched', async () => {
  const { root, blocks } = await collect(treeBlocks(TREE, { chunkBytes: 10 }))
  await listed(walk(root.cid, blocks.get))
  assert.ok(blocks.requested.every(({ code }) => code === 0x70))
})

walks('the root may be a file or a symlink', async () => {
  for (const entry of [TREE[1], TREE[5]] as TreeEntry[]) {
    const { root, blocks } = await collect(treeBlocks([{ ...entry, path: [] }]))
    const found = await listed(walk(root.cid, blocks.get))
    assert.is(found.length, 1)
    assert.is(found[0]?.type, entry.type)
    assert.equal(found[0]?.path, [])
  }
})

walks('a sharded directory is yielded once, without its shards', async () => {
  const many: TreeEntry[] = Array.from({ length: 5_000 }, (_, i) => ({
    type: 'file',
    path: ['d', `${i}`, 'f'],
    content: [noise(3)]
  }))
  const { root, blocks } = await collect(treeBlocks(many))
  const found = await listed(walk(root.cid, blocks.get))
  assert.is(found.length, 2 + 2 * 5_000)
  assert.is(new Set(found.map(({ path }) => path.join('/'))).size, found.length)
  const before = new Set<string>()
  for (const { path } of found) {
    assert.ok(path.length === 0 || before.has(path.slice(0, -1).join('/')))
    before.add(path.join('/'))
  }
})

walks('a tree of few blocks and many entries ends at the limit', async () => {
  const blocks = new Blocks()
  let cid = blocks.add(node(encodeDirectory([])))
  for (let level = 0; level < 20; level++) {
    const { bytes } = cid
    const links = Array.from({ length: 1_000 }, (_, i) => ({ name: `${i}`, cid: bytes, size: 1 }))
    cid = blocks.add(node(encodeDirectory(links)))
  }
  const count = { entries: 0 }
  await rejects(
    async () => {
      for await (const entry of walk(cid, blocks.get, { entriesMax: 5_000 })) {
        assert.ok(entry)
        count.entries++
      }
    },
    'BAD_DAG',
    /more than 5000/
  )
  assert.is(count.entries, 5_000)
})

walks('directory nesting is limited', async () => {
  const blocks = new Blocks()
  let cid = blocks.add(node(encodeDirectory([])))
  for (let level = 0; level < 2_000; level++) {
    cid = blocks.add(node(encodeDirectory([{ name: 'd', cid: cid.bytes, size: 1 }])))
  }
  await rejects(() => listed(walk(cid, blocks.get)), 'BAD_DAG', /directories/)
  await rejects(() => listed(dagBlocks(cid, blocks.get)), 'BAD_DAG', /levels/)
})

walks('millions of links are refused before they exhaust memory', async () => {
  const blocks = new Blocks()
  const { bytes: leaf } = cidOf(noise(1))
  let cid = blocks.add(node(encodeDirectory([])))
  for (let level = 0; level < 14; level++) {
    const links = Array.from({ length: 20_000 }, (_, i) => ({ name: `y${i}`, cid: leaf, size: 1 }))
    cid = blocks.add(node(encodeDirectory([{ name: 'x', cid: cid.bytes, size: 1 }, ...links])))
  }
  blocks.add({ cid: cidOf(noise(1)), bytes: noise(1) })
  await rejects(() => listed(walk(cid, blocks.get)), 'BAD_DAG', /pending links/)
})

walks('every block of a DAG is yielded once, in pre-order', async () => {
  const { root, blocks } = await collect(treeBlocks(TREE, { chunkBytes: 10, linksPerNode: 2 }))
  const found = await listed(dagBlocks(root.cid, blocks.get))
  assert.is(keyOf(found[0]?.cid as Block['cid']), keyOf(root.cid))
  const keys = found.map(({ cid }) => keyOf(cid))
  assert.is(new Set(keys).size, keys.length)
  assert.equal(keys.toSorted(), [...blocks.all.keys()].toSorted())
  const reader = await CarReader.fromBytes(await bytesOf(carOf([root.cid], found)))
  assert.is((await listed(reader.blocks())).length, blocks.all.size)
})

walks('beyond its limit a walk forgets small subtrees, but none that could multiply', async () => {
  const blocks = new Blocks()
  const directory = (...children: Block['cid'][]) =>
    blocks.add(node(encodeDirectory(children.map(({ bytes }, i) => ({ name: `${i}`, cid: bytes, size: 1 })))))
  const small = directory(cidOf(noise(1)))
  const wide = directory(...Array.from({ length: 100 }, (_, i) => cidOf(noise(5, i))))
  const parent = directory(small)
  const root = directory(directory(parent, wide), parent, wide, small)
  const found = await listed(dagBlocks(root, blocks.get, { unread: true, rememberedMax: 1 }))
  const times = (one: Block['cid']) => found.filter(({ cid }) => cid.equals(one)).length
  assert.equal([small, wide, parent].map(times), [2, 1, 1])
})

walks('unread leaves are yielded without fetching, and nodes are fetched in batches', async () => {
  const files = Array.from({ length: 2_000 }, (_, i) => ({
    type: 'file' as const,
    path: [`${Math.floor(i / 10)}`, `${i}`],
    content: [noise(5, i)]
  }))
  const { root, blocks } = await collect(treeBlocks(files))
  let rounds = 0
  let isAsking = false
  const getBlock = async (cid: Block['cid']) => {
    if (!isAsking) rounds++
    isAsking = true
    await new Promise((resolve) => setImmediate(resolve))
    isAsking = false
    return blocks.get(cid)
  }
  const found = await listed(dagBlocks(root.cid, getBlock, { unread: true, readAhead: 64 }))
  assert.equal(found.map(({ cid }) => keyOf(cid)).toSorted(), [...blocks.all.keys()].toSorted())
  assert.ok(blocks.requested.every(({ code }) => code === 0x70))
  assert.ok(rounds < 15, `${rounds} turns for 201 directories`)
})

walks('a repeated block is yielded at its first occurrence', async () => {
  const blocks = new Blocks()
  const c = blocks.add({ cid: cidOf(noise(3)), bytes: noise(3) })
  const b = blocks.add(node(encodeFile([{ name: '', cid: c.bytes, size: 3 }], [3])))
  const d = blocks.add({ cid: cidOf(noise(4)), bytes: noise(4) })
  const link = (name: string, { bytes }: Block['cid']) => ({ name, cid: bytes, size: 3 })
  const a = blocks.add(node(encodeDirectory([link('1', b), link('2', d), link('3', c)])))
  const found = (await listed(dagBlocks(a, blocks.get))).map(({ cid }) => String(cid))
  assert.equal(found, [a, b, c, d].map(String))
})

walks('a DAG bomb yields only its few distinct blocks', async () => {
  const blocks = new Blocks()
  let cid = blocks.add({ cid: cidOf(noise(1)), bytes: noise(1) })
  for (let level = 0; level < 60; level++) {
    const { bytes } = cid
    const links = Array.from({ length: 1_000 }, (_, i) => ({ name: `${i}`, cid: bytes, size: 1 }))
    cid = blocks.add(node(encodeDirectory(links)))
  }
  assert.is((await listed(dagBlocks(cid, blocks.get))).length, 61)
  assert.ok(blocks.requested.length < 130, `${blocks.requested.length} asked for`)
})

walks('a slow consumer fetches no more than twice the read-ahead', async () => {
  const { root, blocks } = await collect(
    treeBlocks(
      Array.from({ length: 900 }, (_, i) => ({
        type: 'file' as const,
        path: [`${Math.floor(i / 30)}`, `${i}`],
        content: [noise(100, i)]
      })),
      { chunkBytes: 10 }
    )
  )
  let held = 0
  let most = 0
  const getBlock = async (cid: Block['cid']) => {
    most = Math.max(most, ++held)
    return blocks.get(cid)
  }
  let supplied = 0
  for await (const block of dagBlocks(root.cid, getBlock, { readAhead: 16 })) {
    assert.ok(block)
    supplied++
    held--
  }
  assert.is(supplied, blocks.all.size)
  assert.ok(most <= 2 * 16 + 1 + (blocks.requested.length - supplied), `${most} held`)
  assert.ok(blocks.requested.length < 1.3 * supplied, `${blocks.requested.length} asked for ${supplied}`)
})

walks('a cycle from an unverified block source ends in a CairnError', async () => {
  const { cid } = node(noise(5))
  const self = (bytes: Uint8Array) => async () => bytes
  const { bytes } = cid
  const directory = self(encodeDirectory([{ name: 'd', cid: bytes, size: 1 }]))
  await rejects(() => listed(walk(cid, directory)), 'BAD_DAG')
  const file = self(encodeFile([{ name: '', cid: bytes, size: 1 }], [1]))
  await rejects(() => listed(readFile(cid, file)), 'BAD_DAG', /levels/)
  const shard = self(encodeShard([{ name: '00', cid: bytes, size: 1 }], [0], 256))
  await rejects(() => listed(readDirectory(cid, shard)), 'BAD_DAG', /deeper/)
  await rejects(() => listed(walk(cid, shard)), 'BAD_DAG', /deeper/)
})

walks('a mutated DAG gives its content or a CairnError, in every reader', async () => {
  const many: TreeEntry[] = Array.from({ length: 6_000 }, (_, i) => ({
    type: 'file',
    path: ['m', `${i}`],
    content: []
  }))
  const { root, blocks } = await collect(treeBlocks([...TREE, ...many], { chunkBytes: 10, linksPerNode: 2 }))
  const nodes = [...blocks.all].filter(([key]) => blocks.all.get(key)?.[0] === 0x12)
  const random = seeded(9)
  for (let i = 0; i < 100; i++) {
    const bent = new Blocks()
    for (const [key, bytes] of blocks.all) bent.all.set(key, bytes)
    for (let changes = 0; changes < 3; changes++) {
      // Prefer the first few nodes to the many shards, so that every kind is mutated often.
      const [key, bytes] = nodes[pick(random, i % 2 === 0 ? nodes.length : 8)] as [string, Uint8Array]
      const other = bytes.slice()
      other[pick(random, other.length)] = pick(random, 256)
      bent.all.set(key, other)
    }
    for (const read of [walk, dagBlocks, readDirectory, readFile]) {
      try {
        for await (const item of read(root.cid, bent.get)) assert.ok(item)
      } catch (error) {
        if (!CairnError.is(error)) throw error
      }
    }
  }
})

walks.run()
