// limit: 180 s
import { toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { roundedUp } from '../../src/encryption/block.ts'
import {
  type Block,
  createOpener,
  createSealer,
  dagBlocks,
  type GetBlock,
  hideName,
  openLabel,
  openName,
  readDirectory,
  readFile,
  resolvePath,
  sealLabel,
  stat,
  type TreeEntry,
  treeBlocks,
  walk
} from '../../src/index.ts'
import { Blocks, bytesOf, collect, listed, noise, rejects } from '../support/dag.ts'
import { putEncrypted } from '../support/encrypted.ts'

const MIB = 1024 * 1024
const SECRET = new Uint8Array(32).fill(7)
const OTHER = new Uint8Array(32).fill(8)
const memory = { take: (length: number) => new Uint8Array(length), give: () => {}, has: () => false }

function file(path: string, bytes: Uint8Array): TreeEntry {
  return { type: 'file', path: path.split('/').filter((name) => name !== ''), content: [bytes] }
}

const put = (tree: TreeEntry[], secret = SECRET) => putEncrypted(tree, secret)
const opened = (blocks: Blocks, secret = SECRET): GetBlock =>
  createOpener((cid: CID) => blocks.get(cid), [secret], memory).fetch

const TREE = [
  file('a/large', noise(3 * MIB + 12_345)),
  file('a/same', noise(99)),
  file('b/empty', new Uint8Array(0)),
  file('b/zeros', new Uint8Array(2 * MIB)),
  file('b/é.txt', noise(1_000))
]

test('with the secret, an encrypted tree reads like a plain one', async () => {
  const plain = await collect(treeBlocks(TREE))
  const { root, blocks } = await put(TREE)
  const get = opened(blocks)
  const found = await listed(walk(root.cid, get))
  const wanted = await listed(walk(plain.root.cid, plain.blocks.get))
  assert.equal(
    found.slice(1).map((entry) => [entry.type, entry.path.join('/'), `${entry.cid}`]),
    wanted.slice(1).map((entry) => [entry.type, entry.path.join('/'), `${entry.cid}`])
  )
  for (const entry of TREE) {
    const cid = await resolvePath(root.cid, entry.path, get)
    const content = entry.type === 'file' ? (entry.content as Uint8Array[])[0] : undefined
    assert.equal(Buffer.from(await bytesOf(readFile(cid, get))), Buffer.from(content as Uint8Array))
  }
})

test('a single file of any length is readable, and its size is known without its bytes', async () => {
  for (const length of [0, 5, MIB, MIB + 1]) {
    const bytes = noise(length)
    const { root, blocks } = await put([file('', bytes)])
    const get = opened(blocks)
    assert.is((await stat(root.cid, get)).size, length)
    assert.equal(Buffer.from(await bytesOf(readFile(root.cid, get))), Buffer.from(bytes))
  }
})

test('a range reads only the blocks that it overlaps', async () => {
  const bytes = noise(6 * MIB)
  const { root, blocks } = await put([file('film', bytes)])
  const get = opened(blocks)
  const cid = await resolvePath(root.cid, ['film'], get)
  blocks.requested.length = 0
  const part = await bytesOf(readFile(cid, get, { offset: 3 * MIB + 5, length: 10 }))
  assert.equal(Buffer.from(part), Buffer.from(bytes.subarray(3 * MIB + 5, 3 * MIB + 15)))
  assert.is(blocks.requested.length, 2, 'the node of the file, and a leaf')
})

test('a missing or wrong secret gives an error that says the tree is encrypted', async () => {
  const { root, blocks } = await put(TREE)
  for (const secrets of [[], [OTHER]]) {
    const { fetch } = createOpener((cid: CID) => blocks.get(cid), secrets, memory)
    await rejects(() => fetch(root.cid), 'WRONG_SECRET')
  }
})

test('without the secret it is a plain directory that reveals no names or content', async () => {
  const { root, blocks, order } = await put(TREE)
  const kept = await listed(dagBlocks(root.cid, blocks.get))
  assert.equal(new Set(kept.map(({ cid }) => `${cid}`)), new Set(order.map(String)))
  const all = Buffer.concat(kept.map(({ bytes }) => bytes))
  const text = noise(1_000)
  assert.is(all.indexOf('large'), -1)
  assert.is(all.indexOf(text.subarray(0, 16)), -1)
  assert.equal(
    (await listed(readDirectory(root.cid, blocks.get))).map(({ name }) => name),
    ['blocks', 'cairn-encrypted-1']
  )
})

test('equal files deduplicate for one owner, and share no blocks between owners', async () => {
  const [first, again, other] = await Promise.all([put(TREE), put(TREE), put(TREE, OTHER)])
  assert.is(`${first.root.cid}`, `${again.root.cid}`)
  assert.equal(
    other.order.filter((cid) => first.order.some((one) => one.equals(cid))),
    []
  )
})

test('files of similar length have indistinguishable stored sizes', async () => {
  const lengthsOf = async (length: number): Promise<number[]> => {
    const { blocks } = await put([file('', new Uint8Array(length).fill(length % 251))])
    return [...blocks.all.values()].map((bytes) => bytes.length).sort((a, b) => a - b)
  }
  const pairs = [
    [3, 250],
    [10_000, 10_200],
    [9_700_000, 9_900_000],
    [20 * MIB - 900_000, 20 * MIB - 600_000]
  ] as const
  for (const [a, b] of pairs) assert.equal(await lengthsOf(a), await lengthsOf(b), `${a} and ${b}`)
})

test('a length is rounded up by at most 1/32', () => {
  for (let length = 1; length < 2 ** 40; length = Math.ceil(length * 1.37)) {
    const rounded = roundedUp(length)
    assert.ok(rounded >= length && rounded <= length * (1 + 1 / 32), `${length}: ${rounded}`)
    assert.is(roundedUp(rounded), rounded)
  }
})

test('changing one of thousands of files costs its own blocks and a few directory blocks', async () => {
  const files = Array.from({ length: 5_000 }, (_, i) => file(`d${i % 50}/${i}`, Buffer.from(`file ${i}`)))
  const sorted = files.sort((a, b) => (a.path.join('/') < b.path.join('/') ? -1 : 1))
  const before = await put(sorted)
  const after = await put(sorted.with(2_000, file(sorted[2_000]?.path.join('/') as string, noise(20))))
  const fresh = [...after.blocks.all].filter(([key]) => !before.blocks.all.has(key))
  const bytes = fresh.reduce((sum, [, block]) => sum + block.length, 0)
  assert.ok(fresh.length < 24 && bytes < 35_000, `${fresh.length} blocks, ${bytes} bytes`)
})

test('a link opens only until it expires, and only with its own secret', async () => {
  const sealAs = async (endsMs: number) => {
    const sealer = createSealer(SECRET, { headSecret: OTHER, endsMs })
    const blocks = new Blocks()
    const retain = (block: Block) => blocks.add({ cid: block.cid, bytes: block.bytes.slice() })
    const plain = await collect(treeBlocks([file('', noise(5))]))
    for await (const block of sealer.seal({ cid: plain.root.cid, bytes: noise(5) })) retain(block)
    const rest = sealer.end(plain.root)
    for (;;) {
      const next = await rest.next()
      if (next.done) return { cid: next.value.cid, blocks }
      retain(next.value)
    }
  }
  const open = await sealAs(Date.now() + 3_600_000)
  assert.equal(
    Buffer.from(await bytesOf(readFile(open.cid, opened(open.blocks, OTHER)))),
    Buffer.from(noise(5))
  )
  await rejects(() => opened(open.blocks)(open.cid), 'WRONG_SECRET')
  const over = await sealAs(1)
  await rejects(() => opened(over.blocks, OTHER)(over.cid), 'NOT_FOUND')
})

test('only the owner can read the label of a tree', async () => {
  const { root } = await put([file('a', noise(5))])
  const label = await sealLabel(SECRET, root.cid, 'Fotos 2024/')
  assert.not.match(label, 'Fotos')
  assert.is(await openLabel(SECRET, root.cid, label), 'Fotos 2024/')
  assert.is(await openLabel(OTHER, root.cid, label), label)
  assert.is(await openLabel(SECRET, root.cid, 'encrypted: no'), 'encrypted: no')
})

test('a name is encrypted deterministically, and only its owner can read it', async () => {
  for (const name of ['a', 'Fotos%202024', 'é'.repeat(77)]) {
    const hidden = (await hideName(SECRET, name)) as string
    assert.is(hidden, await hideName(SECRET, name))
    assert.is(toRefName(hidden), hidden, 'members can take it')
    assert.is(await openName(SECRET, hidden), name)
    assert.is(await openName(OTHER, hidden), undefined)
  }
  assert.is(await openName(SECRET, 'encrypted:what somebody typed'), undefined)
  assert.is(await hideName(SECRET, 'a'.repeat(156)), undefined, 'it would be no name')
})

test.run()
