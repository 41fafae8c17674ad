/** Version 2 of the encrypted format: seeded round trips, padding, and malformed compressed blocks. */
// limit: 300 s
import zlib from 'node:zlib'
import { pick, seeded } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  accessesIn,
  encryptBlock,
  FORMS,
  newScratch,
  readText,
  roundedUp
} from '../../src/encryption/block.ts'
import { compressedText, decompressLeaf } from '../../src/encryption/compressed-leaf.ts'
import * as onNode from '../../src/encryption/zstd.node.ts'
import * as inBrowsers from '../../src/encryption/zstd.web.ts'
import {
  CODECS,
  cidOf,
  createBuffers,
  createOpener,
  dagBlocks,
  encryptedRoot,
  keyOf,
  readFile,
  type TreeEntry,
  walk
} from '../../src/index.ts'
import { zstd } from '../../src/zstd/inline.ts'
import { bytesOf, letters, listed, noise, rejects } from '../support/dag.ts'
import { putCompressed, putEncrypted } from '../support/encrypted.ts'

const test = suite('encrypted format 2')
const MIB = 1024 * 1024
const SECRET = new Uint8Array(32).fill(7)
const attributes = { mode: 0o640, mtime: { seconds: 1_700_000_000, nanoseconds: 5 } }
const file = (name: string, bytes: Uint8Array): TreeEntry => {
  return { type: 'file', path: name === '' ? [] : name.split('/'), content: [bytes], attributes }
}
type Stored = Awaited<ReturnType<typeof putCompressed>>

/** Reads through a small buffer pool, so that a buffer returned too early or twice shows. */
function openerOf({ blocks }: Stored) {
  const make = (length: number) => new Uint8Array(length)
  const pool = createBuffers({ sizes: [2 * MIB], bytesMin: 50_000, keptBytesMax: 8 * MIB, make })
  const fetch = async (cid: CID): Promise<Uint8Array> => {
    const bytes = await blocks.get(cid)
    const copy = pool.take(bytes.length)
    copy.set(bytes)
    return copy
  }
  return createOpener(fetch, [SECRET], pool)
}

const sizesOf = ({ order, blocks }: Stored): number[] =>
  order.filter(({ code }) => code === CODECS.raw).map((cid) => blocks.all.get(keyOf(cid))?.length ?? 0)

test('random trees with leaves of both versions read back, and their sets list every block', async () => {
  for (let seed = 0; seed < 12; seed++) {
    const random = seeded(seed)
    const files = new Map<string, Uint8Array>()
    const count = seed < 2 ? 1 : 1 + pick(random, 8)
    for (let i = 0; i < count; i++) {
      const size = pick(random, [1, 300, 5_000, 200_000, 3 * MIB][pick(random, 5)] as number)
      const name = seed < 2 ? '' : `${Math.floor(i / 3)}/${i}`
      files.set(name, (pick(random, 3) === 0 ? noise : letters)(size, pick(random, 3)))
    }
    const isMixed = seed % 3 === 2
    let hasVersion1Leaves = false
    const tree = [...files].map(([name, bytes]) => file(name, bytes))
    const stored = await putCompressed(tree, SECRET, async ({ bytes }) => {
      const isOld = isMixed && (bytes.at(-1) as number) % 2 === 0
      hasVersion1Leaves ||= isOld
      return !isOld
    })
    const { fetch, head } = openerOf(stored)
    const found = (await listed(walk(stored.root.cid, fetch))).filter(({ type }) => type === 'file')
    assert.is(found.length, files.size)
    for (const { path, cid, attributes: read } of found) {
      const bytes = await bytesOf(readFile(cid, fetch))
      assert.is(Buffer.compare(bytes, files.get(path.join('/')) as Uint8Array), 0, `seed ${seed}`)
      assert.equal(read, attributes)
    }
    assert.is((await head(stored.root.cid))?.hasVersion1Leaves, hasVersion1Leaves)
    assert.is((await listed(dagBlocks(stored.root.cid, stored.blocks.get))).length, stored.blocks.all.size)
  }
})

test('a tree has version 2 only with a leaf of it, and is otherwise the tree of version 1', async () => {
  const tree = [file('a', letters(5_000)), file('b', letters(9_000))]
  const versionOf = async ({ root, blocks }: Stored) =>
    encryptedRoot(root.cid, await blocks.get(root.cid))?.version
  const old = await putCompressed(tree, SECRET, async () => false)
  assert.is(`${old.root.cid}`, `${(await putEncrypted(tree, SECRET)).root.cid}`)
  assert.equal([await versionOf(old), await versionOf(await putCompressed(tree, SECRET))], [1, 2])
})

test('blocks are compressed and padded, and a small file takes one', async () => {
  const small = Array.from({ length: 40 }, (_, i) => file(`small/${i}`, letters(1_000 + 97 * i, i)))
  const leaves = sizesOf(await putCompressed(small, SECRET)).slice(0, -2) // the directory and the head
  assert.is(leaves.length, small.length)
  const large = sizesOf(await putCompressed([file('', letters(4 * MIB))], SECRET)).slice(0, -2)
  assert.ok(large.reduce((sum, size) => sum + size) < 2 * MIB)
  for (const size of [...leaves, ...large]) assert.is(size, roundedUp(size))
})

test('another frame of the same leaf gets another key', async () => {
  const bytes = letters(50_000)
  const { compress } = zstd
  const encrypt = () =>
    encryptBlock(SECRET, compressedText(bytes, cidOf(bytes).bytes, onNode.compress(bytes)), newScratch())
  const usual = await encrypt()
  const params = { [zlib.constants.ZSTD_c_compressionLevel]: 6, [zlib.constants.ZSTD_c_checksumFlag]: 1 }
  zstd.compress = (input, output) =>
    zlib.zstdCompressSync(input, { params, pledgedSrcSize: input.length }).copy(output)
  const other = await encrypt().finally(() => {
    zstd.compress = compress
  })
  assert.is(other.block.bytes.length, usual.block.bytes.length)
  assert.not.equal(other.access.subarray(32), usual.access.subarray(32))
})

test('the decoder of browsers reads what Node compresses', async () => {
  for (const [seed, size] of [300, 70_000, 131_073, 600_000, MIB].entries()) {
    const random = seeded(seed)
    const bytes = letters(size, seed)
    bytes.set(noise(size / 4), pick(random, size / 2))
    bytes.fill(0, size / 2, size / 2 + pick(random, size / 3))
    bytes.copyWithin(size - size / 8, 0, size / 8) // a match that reaches back across zstd's blocks
    const frame = onNode.compress(bytes) as Uint8Array
    assert.is(Buffer.compare(await inBrowsers.decompress(frame, size), bytes), 0, `${size} bytes`)
  }
})

test('a damaged, truncated or oversized frame is refused, and never inflates beyond its limit', async () => {
  const bytes = letters(20_000)
  const frame = onNode.compress(bytes) as Uint8Array
  const bomb = zlib.zstdCompressSync(new Uint8Array(32 * MIB))
  const random = seeded(1)
  const flipped = Array.from({ length: 30 }, () => {
    const at = 10 + pick(random, frame.length - 10)
    return Uint8Array.from(frame, (byte, i) => (i === at ? byte ^ 0xff : byte))
  })
  for (const bad of [bomb, frame.subarray(0, -1), frame.subarray(0, 5), noise(99), ...flipped]) {
    await rejects(() => decompressLeaf(cidOf(bytes), bad, bytes.length), 'BAD_DAG')
    for (const { decompress } of [onNode, inBrowsers]) {
      const output = await decompress(bad, bytes.length).catch(() => new Uint8Array(0))
      assert.ok(output.length <= bytes.length)
    }
  }
  for (const length of [0, bytes.length - 1, 2 * MIB + 1])
    await rejects(() => decompressLeaf(cidOf(bytes), frame, length), 'BAD_DAG')
})

test('an unknown form and a malformed access are refused', async () => {
  await rejects(() => readText(Uint8Array.of(0, 0, 0, 0, 5, 0, 0, 0)), 'BAD_DAG', /unknown form/)
  for (const below of [Uint8Array.of(0), Uint8Array.of(65, ...noise(65)), Uint8Array.of(68, ...noise(67))])
    await rejects(() => accessesIn({ below, form: FORMS.node }), 'BAD_DAG', /malformed access/)
})

test('a change deep in a large tree replaces few directories of the block set', async () => {
  const directoriesOf = async (version: number) => {
    const deep = Array.from({ length: 12 }, (_, i) => `d${i}`).join('/')
    const files = Array.from({ length: 2_100 }, (_, i) =>
      file(`${deep}/${i}`, Buffer.from(`${i} ${i === 0 ? version : 0}`))
    )
    const stored = await putCompressed(files, SECRET)
    const all = await listed(dagBlocks(stored.root.cid, stored.blocks.get, { unread: true }))
    return all.filter(({ cid }) => cid.code !== CODECS.raw).map(({ cid }) => `${cid}`)
  }
  const before = new Set(await directoriesOf(1))
  const added = (await directoriesOf(2)).filter((cid) => !before.has(cid))
  // The root, the set, its two parts, and two levels on the paths of the old and the new file.
  assert.ok(added.length <= 8, `${added.length}`)
})

test.run()
