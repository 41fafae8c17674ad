/** Directories from other software, with entries that are not files or have invalid names. */
import { mkdtemp, readFile as readDisk, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { encodeDirectory, encodeFile } from '../../src/dag/unixfs.ts'
import { writeTree } from '../../src/disk/write-tree.ts'
import {
  cidOf,
  completeness,
  dagBlocks,
  readDirectory,
  readFile,
  resolvePath,
  walk
} from '../../src/index.ts'
import { Blocks, bytesOf, listed, noise, rejects } from '../support/dag.ts'

const odd = suite('unusual directories')
const TEXT = new TextEncoder().encode('carried by the CID')

/** A file of an inlined leaf and a block, beside every kind of invalid entry. */
function oddDirectory(): { blocks: Blocks; root: CID } {
  const blocks = new Blocks()
  const node = (bytes: Uint8Array) => blocks.add({ cid: cidOf(bytes, { codec: 'dag-pb' }), bytes })
  const leaf = blocks.add({ cid: cidOf(noise(40)), bytes: noise(40) })
  const inlined = CID.createV1(0x55, Digest.create(0, TEXT))
  const parts = [inlined, leaf].map(({ bytes }) => ({ name: '', cid: bytes, size: 1 }))
  const file = node(encodeFile(parts, [TEXT.length, 40]))
  const cbor = Uint8Array.of(0xa0)
  const document = blocks.add({ cid: CID.createV1(0x71, cidOf(cbor).multihash), bytes: cbor })
  const noUnixfs = node(Uint8Array.of(0x0a, 2, 8, 3))
  const entries: [string, CID][] = [
    ...([
      ['', leaf],
      ['..', leaf],
      ['a/b', leaf],
      ['document', document]
    ] as [string, CID][]),
    ...([
      ['file', file],
      ['twice', leaf],
      ['twice', file],
      ['inlined', inlined],
      ['kind', noUnixfs]
    ] as [string, CID][]),
    ['x'.repeat(300), leaf]
  ]
  const links = entries.map(([name, { bytes }]) => ({ name, cid: bytes, size: 1 }))
  return { blocks, root: node(encodeDirectory(links)) }
}

odd('each bad entry is skipped by itself, and reported at the end', async () => {
  const { blocks, root } = oddDirectory()
  const left: string[] = []
  const walked = await listed(walk(root, blocks.get, { onLeftOut: (name) => left.push(name) }))
  assert.equal(
    walked.map(({ path }) => path.join('/').slice(0, 9)),
    ['', 'file', 'inlined', 'x'.repeat(9)]
  )
  assert.equal(left.sort(), ['', '..', 'a/b', 'document', 'kind', 'twice', 'twice'])
  await rejects(
    () => listed(walk(root, blocks.get)),
    'UNSAFE_PATH',
    /"document" \(.*0x71.*"kind" \(it is not a file\)/
  )
  const names: string[] = []
  for await (const { name } of readDirectory(root, blocks.get, { onLeftOut: () => {} })) names.push(name)
  assert.equal(names.slice(0, 3), ['file', 'inlined', 'kind'], 'what a block is, its directory does not know')
  await rejects(() => resolvePath(root, ['..'], blocks.get), 'NOT_FOUND')
})

odd('the other entries are written, and inlined CIDs are read like blocks', async () => {
  const { blocks, root } = oddDirectory()
  const folder = await mkdtemp(join(tmpdir(), 'cairn-odd-'))
  try {
    const target = join(folder, 'out')
    await rejects(() => writeTree(root, blocks.get, target), 'UNSAFE_PATH', /x{300}" \(.*too long/)
    assert.equal((await readdir(target)).sort(), ['file', 'inlined'])
    assert.equal(await readdir(folder), ['out'])
    const full = Buffer.concat([TEXT, noise(40)])
    assert.equal(await readDisk(join(target, 'file')), full)
    const file = await resolvePath(root, ['file'], blocks.get)
    const part = await bytesOf(readFile(file, blocks.get, { offset: 3, length: 20 }))
    assert.equal(Buffer.from(part), full.subarray(3, 23))
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
})

odd('all blocks are walked, and a missing one is detected in any arrival order', async () => {
  const { blocks, root } = oddDirectory()
  const all = await listed(dagBlocks(root, blocks.get))
  assert.is(all.length, blocks.all.size)
  const full = completeness(root)
  assert.equal(full.missing().map(String), [`${root}`])
  const [first, ...rest] = all.toReversed()
  for (const block of rest) full.add(block)
  assert.equal(full.missing().map(String), [`${first?.cid}`])
  if (first !== undefined) full.add(first)
  assert.equal(full.missing(), [])
})

odd.run()
