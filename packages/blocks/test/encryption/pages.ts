/** Version 3 of the encrypted format: seeded round trips, boundaries, and malformed pages and nodes. */
// limit: 300 s
import zlib from 'node:zlib'
import { CairnError, concat, pick, seeded } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { encodeFile, encodeRanges } from '../../src/dag/unixfs.ts'
import { uint32 } from '../../src/encryption/access.ts'
import { encryptBlock, FORMS, newScratch, type Plaintext } from '../../src/encryption/block.ts'
import { createGrouper } from '../../src/encryption/boundaries.ts'
import { compressedNodeText, decompressNode } from '../../src/encryption/compressed-node.ts'
import { packedAccess } from '../../src/encryption/packed-access.ts'
import { type Abortable, createPageReader, PAGE_BYTES_MAX, pageText } from '../../src/encryption/page.ts'
import { rangeShards } from '../../src/encryption/range-shards.ts'
import { compress } from '../../src/encryption/zstd.node.ts'
import {
  type Block,
  cidOf,
  createOpener,
  dagBlocks,
  encodeDirectory,
  encryptedRoot,
  type Link,
  readDirectory,
  readFile,
  resolvePath,
  type TreeEntry,
  walk
} from '../../src/index.ts'
import { Blocks, bytesOf, letters, listed, noise, rejects } from '../support/dag.ts'
import { putPacked } from '../support/encrypted.ts'

const test = suite('encrypted format 3')

function textOfPage(files: readonly Uint8Array[]) {
  const bytes = Buffer.concat(files)
  return pageText(new Uint8Array(32), bytes, compress(bytes))
}
const SECRET = new Uint8Array(32).fill(7)
const UNPOOLED = { take: (length: number) => new Uint8Array(length), give() {}, has: () => false }
const scratch = newScratch()

test('random trees read back with one read of each block, and their sets list every block', async () => {
  for (let seed = 0; seed < 8; seed++) {
    const random = seeded(seed)
    const files = new Map<string, Uint8Array>()
    for (const folder of ['a/', 'a/b/', 'c/', '']) {
      const count = seed === 0 && folder === 'c/' ? 700 : 1 + pick(random, 12)
      for (let i = 0; i < count; i++) {
        const size = pick(random, [1, 300, 5_000, 90_000][pick(random, count > 100 ? 2 : 4)] as number)
        files.set(
          `${folder}${i}${'é😀\uffff'.repeat(i % 2)}`,
          (i % 3 ? letters : noise)(size, 100 * seed + i)
        )
      }
    }
    const attributes = seed % 2 === 0 ? { attributes: { mode: 0o640 } } : {}
    const tree = [...files].map(
      ([path, bytes]): TreeEntry => ({ type: 'file', path: path.split('/'), content: [bytes], ...attributes })
    )
    const { root, blocks } = await putPacked(tree, SECRET)
    const { fetch } = createOpener(blocks.get, [SECRET], UNPOOLED)
    const found = (await listed(walk(root.cid, fetch))).filter(({ type }) => type === 'file')
    assert.is(found.length, files.size)
    for (const { path, cid, attributes: read } of found) {
      const bytes = await bytesOf(readFile(cid, fetch))
      assert.is(Buffer.compare(bytes, files.get(path.join('/')) as Uint8Array), 0, `seed ${seed}`)
      assert.equal(read, attributes.attributes)
    }
    assert.is(new Set(blocks.requested.map(String)).size, blocks.requested.length, `seed ${seed}`)
    for (const { path, cid } of found.filter((_, i) => i % 20 === 0))
      assert.ok((await resolvePath(root.cid, path, fetch)).equals(cid))
    assert.is(encryptedRoot(root.cid, await blocks.get(root.cid))?.version, 3)
    assert.is((await listed(dagBlocks(root.cid, blocks.get))).length, blocks.all.size)
  }
})

test('groups stay within their limit, depend on the key, and one edit alters at most twice the limit', () => {
  const LIMIT = 1_000
  type Item = { name: string; weight: number }
  const weightOf = (items: Item[]) => items.reduce((sum, { weight }) => sum + weight, 0)
  const groupsOf = (items: Item[], key = SECRET): Item[][] => {
    const grouper = createGrouper<Item>(key, LIMIT)
    return [...items.flatMap((item) => grouper.add(item, item.name, item.weight)), ...grouper.end()]
  }
  for (let seed = 0; seed < 40; seed++) {
    const random = seeded(seed)
    const item = (name: string): Item => ({ name, weight: 1 + pick(random, seed % 2 ? 60 : 600) })
    const items = Array.from({ length: 200 }, (_, i) => item(`${seed} ${i}`))
    const groups = groupsOf(items)
    assert.equal(groups.flat(), items)
    assert.ok(groups.every((group) => weightOf(group) <= LIMIT))
    assert.not.equal(groupsOf(items, new Uint8Array(32)), groups)
    const before = new Set(groups.map((group) => JSON.stringify(group)))
    const at = pick(random, items.length)
    const [added, changed] = [item('new'), item(`${seed} ${at}`)]
    for (const edited of [items.toSpliced(at, 1), items.toSpliced(at, 0, added), items.with(at, changed)]) {
      const altered = groupsOf(edited).filter((group) => !before.has(JSON.stringify(group)))
      assert.ok(weightOf(altered.flat()) <= 2 * LIMIT + added.weight, `seed ${seed}`)
    }
  }
})

const nodeBlock = (bytes: Uint8Array): Block => ({ cid: cidOf(bytes, { codec: 'dag-pb' }), bytes })
const linkTo = ({ cid }: Block, name: string): Link => ({ name, cid: cid.bytes, size: 0 })
const LEAF = { cid: cidOf(noise(16)), bytes: noise(16) }

test('a directory in several levels of ranges lists in order, and finds each name', async () => {
  const names = Array.from({ length: 40 }, (_, i) => `${110 + 2 * i}`)
  const blocks = new Blocks()
  const links = names.map((name) => linkTo(LEAF, name))
  const root = [...rangeShards(SECRET, 4)(links, nodeBlock)].map((block) => blocks.add(block)).at(-1) as CID
  const entries = await listed(readDirectory(root, blocks.get))
  assert.equal(
    entries.map(({ name }) => name),
    names
  )
  for (const name of names) assert.ok(await resolvePath(root, name, blocks.get))
  for (const name of ['0', '111', '999'])
    await rejects(() => resolvePath(root, name, blocks.get), 'NOT_FOUND')
})

test('ranges that overlap, repeat or nest too deeply are refused', async () => {
  const blocks = new Blocks()
  const stored = (bytes: Uint8Array): Block => ({ cid: blocks.add(nodeBlock(bytes)), bytes })
  const directory = (...names: string[]) => stored(encodeDirectory(names.map((name) => linkTo(LEAF, name))))
  const ranges = (...links: Link[]) => stored(encodeRanges(links))
  let deep = directory('a')
  for (let i = 0; i < 10; i++) deep = ranges(linkTo(deep, 'a'))
  for (const { cid } of [
    ranges(linkTo(directory('a', 'c'), 'a'), linkTo(directory('c'), 'c')),
    ranges(linkTo(directory('a'), 'a'), linkTo(directory('a'), 'a')),
    ranges(linkTo(directory('a'), 'a'), linkTo(directory('a'), 'b')),
    ranges(linkTo(directory(), 'a')),
    deep
  ]) {
    await rejects(() => listed(walk(cid, blocks.get)), 'BAD_DAG', /sharded directory/)
  }
})

async function storePage(text: Plaintext) {
  const { block, access } = await encryptBlock(SECRET, text, scratch)
  const page = { access: concat([access, uint32(block.bytes.length)]), id: new Uint8Array(32) }
  return { page, bytes: block.bytes.slice() }
}

/** Either the right bytes or BAD_DAG. Returns whether they were refused. */
async function isRefused(reading: Promise<Uint8Array>, expected: Uint8Array): Promise<boolean> {
  const result = await reading.catch((error: unknown) => {
    if (!CairnError.is(error, 'BAD_DAG')) throw error
  })
  if (result !== undefined) assert.is(Buffer.compare(result, expected), 0)
  return result === undefined
}

function mutated(bytes: Uint8Array, random: () => number): Uint8Array {
  const [copy, at] = [Uint8Array.from(bytes), pick(random, bytes.length)]
  return pick(random, 4) === 0 ? copy.subarray(0, at) : copy.with(at, pick(random, 256))
}

test('a damaged or oversized page gives the right file or is refused', async () => {
  const files = [letters(3_000), letters(2_000, 2)] as const
  const text = textOfPage(files)
  const span = { start: 3_000, length: 2_000 }
  const refuses = async (change: Partial<Plaintext>, at = span) => {
    const { page, bytes } = await storePage({ ...text, ...change })
    const read = createPageReader(async () => bytes, UNPOOLED.give)
    return await isRefused(read(cidOf(files[1]), packedAccess(page, at)), files[1])
  }
  assert.not(await refuses({}))
  const tooLarge = concat([...files, new Uint8Array(PAGE_BYTES_MAX)])
  const bomb = zlib.zstdCompressSync(new Uint8Array(32 * 1024 * 1024))
  assert.ok(await refuses(textOfPage([tooLarge])))
  assert.ok(await refuses({ bytes: tooLarge, length: tooLarge.length, trailer: undefined }))
  assert.ok(await refuses({ bytes: bomb, length: bomb.length }))
  assert.ok(await refuses({ trailer: { form: FORMS.node, count: 0 } }))
  for (const start of [2_999, 3_001, 2 ** 32 - 1]) assert.ok(await refuses({}, { ...span, start }))
  let refused = 0
  for (let seed = 0; seed < 100; seed++)
    if (await refuses({ bytes: mutated(text.bytes, seeded(seed)) })) refused++
  assert.ok(refused > 50, `${refused}`)
})

test('a damaged or oversized compressed node gives the right node or is refused', async () => {
  const page = { access: concat([noise(64), uint32(256)]), id: noise(32) }
  const file = nodeBlock(encodeFile([linkTo(LEAF, '')], [16], { mode: 0o600 }))
  const span = { start: 0, length: 16 }
  const children = [packedAccess(page, span, file.bytes), packedAccess(page, span), noise(64, 2)]
  const { cid, bytes } = nodeBlock(encodeDirectory([linkTo(file, 'a'), linkTo(LEAF, 'b'), linkTo(LEAF, 'c')]))
  const { bytes: body, accesses } = compressedNodeText(bytes, children) as Plaintext
  assert.equal(await decompressNode(cid, { bytes: body, below: accesses }), { bytes, children })
  const listing = zlib.zstdDecompressSync(body.subarray(4))
  assert.not(listing.includes(Buffer.from(page.access.subarray(32, 40))), 'a key is compressed')
  const bodyOf = (plain: Uint8Array) => concat([uint32(plain.length), zlib.zstdCompressSync(plain)])
  const refuses = (changed: Uint8Array, below = accesses) =>
    isRefused(
      decompressNode(cid, { bytes: changed, below }).then((node) => node.bytes),
      bytes
    )
  assert.ok(await refuses(body, accesses.subarray(0, 64)))
  assert.ok(await refuses(bodyOf(concat([listing, new Uint8Array(2 * 1024 * 1024)]))))
  let refused = 0
  for (let seed = 0; seed < 300; seed++) {
    const random = seeded(seed)
    if (await refuses(seed % 3 === 0 ? mutated(body, random) : bodyOf(mutated(listing, random)))) refused++
  }
  assert.ok(refused > 150, `${refused}`)
})

test("a reader's abort or failure does not fail another reader of the page", async () => {
  const { page, bytes } = await storePage(textOfPage([LEAF.bytes]))
  const access = packedAccess(page, { start: 0, length: LEAF.bytes.length })
  let fetches = 0
  const read = createPageReader<Abortable>(async (_, options) => {
    if (++fetches === 1) throw new CairnError('NO_PROVIDER', 'offline')
    options?.signal?.throwIfAborted()
    return bytes
  }, UNPOOLED.give)
  await rejects(() => read(LEAF.cid, access), 'NO_PROVIDER')
  const results = await Promise.allSettled([
    read(LEAF.cid, access, { signal: AbortSignal.abort() }),
    read(LEAF.cid, access)
  ])
  assert.equal(
    results.map(({ status }) => status),
    ['rejected', 'fulfilled']
  )
})

test.run()
