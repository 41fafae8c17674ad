// limit: 300 s
// beside others
/** An encrypted update that takes over unchanged directories, against one that reads all files. */
import { buffer } from 'node:stream/consumers'
import { CODECS, chunks, dagBlocks, readFile, resolvePath, type TreeEntry, walk } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Blocks } from '../../packages/blocks/test/support/dag.ts'
import {
  createDecryptingReader,
  digestedBlocks,
  encrypted,
  encryptedFiles,
  type KnownFile,
  type PlainBlocks
} from '../../packages/client/test/support/internals.ts'

const SECRET = new Uint8Array(32).fill(7)
const CHUNK_BYTES = 64 * 1024
const CHUNKER = { chunks: chunks(CHUNK_BYTES), endsNode: () => false }
const FORMAT = { compresses: async () => true, packs: async () => true }
const ATTRIBUTES = { mode: 0o644, mtime: { seconds: 1_700_000_000, nanoseconds: 0 } }
const DIRECTORY = Symbol('empty directory')

/** A string is the target of a symlink. */
type Content = Buffer | string | typeof DIRECTORY
type Tree = Map<string, Content>

interface State {
  root: CID
  /** Only the blocks that the root retains. */
  blocks: Blocks
  known: Map<string, { bytes: Buffer; file: KnownFile }>
  /** The blocks that the update has encrypted. */
  encryptedBlocks: number
}

const filesIn = (folder: string, count: number): [string, Buffer][] =>
  Array.from({ length: count }, (_, i) => [`${folder}/${1_000 + i}`, Buffer.from(`file ${i}`.padEnd(600))])

function sampleTree(): Tree {
  const large = (fill: string, length: number) => Buffer.alloc(length, fill)
  return new Map<string, Content>([
    ['note', Buffer.from('first')],
    ['link', 'target'],
    ['a/empty', DIRECTORY],
    ['a/links/link', 'target'],
    ['a/nothing', Buffer.alloc(0)],
    ['a/one/one/chunk', large('c', CHUNK_BYTES)],
    ['a/video', large('video', 2.5 * CHUNK_BYTES)],
    ['video', large('video', 2.5 * CHUNK_BYTES)],
    ...filesIn('a/ranges', 300),
    ...filesIn('a/twin', 70),
    ...filesIn('b/twin', 70),
    ...Array.from({ length: 40 }, (_, i) => filesIn(`c/${i}`, 1 + i)).flat()
  ])
}

async function update(tree: Tree, preserves: boolean, before?: State): Promise<State> {
  const blocks = new Blocks()
  for (const [key, bytes] of before?.blocks.all ?? []) blocks.all.set(key, bytes)
  const reader = createDecryptingReader(blocks.get, [SECRET])
  const entries = [...tree.keys()].sort().map((text): TreeEntry => {
    const [path, bytes, cached] = [text.split('/'), tree.get(text), before?.known.get(text)]
    if (typeof bytes === 'string') return { type: 'symlink', path, target: bytes }
    if (!Buffer.isBuffer(bytes)) return { type: 'directory', path }
    const known = cached?.bytes === bytes && { known: cached.file }
    return { type: 'file', path, content: [bytes], ...(preserves && { attributes: ATTRIBUTES }), ...known }
  })
  const known: State['known'] = new Map()
  const plain: PlainBlocks = (layout) =>
    digestedBlocks(entries, {
      names: ['sha1'],
      rootName: '-',
      layout,
      chunkerFor: async () => CHUNKER,
      onFile: (path, file, digests) =>
        known.set(path.join('/'), { bytes: tree.get(path.join('/')) as Buffer, file: { ...file, digests } })
    })
  const files = before && (await encryptedFiles(reader, before.root))
  const upload = encrypted(plain, SECRET, {
    ...FORMAT,
    stored: files && { files, reader, signal: undefined }
  })
  let encryptedBlocks = 0
  let next = await upload.next()
  for (; next.done !== true; next = await upload.next()) {
    blocks.add({ cid: next.value.cid, bytes: new Uint8Array(next.value.bytes) })
    if (next.value.cid.code === CODECS.raw) encryptedBlocks++
  }
  const retained = new Blocks()
  for await (const block of dagBlocks(next.value.cid, blocks.get)) retained.add(block)
  return { root: next.value.cid, blocks: retained, known, encryptedBlocks }
}

async function assertHasFiles({ root, blocks }: State, tree: Tree): Promise<void> {
  const { fetchBlock } = createDecryptingReader(blocks.get, [SECRET])
  let files = 0
  for await (const { type, path, cid } of walk(root, fetchBlock)) {
    if (type !== 'file') continue
    files++
    assert.ok((await buffer(readFile(cid, fetchBlock))).equals(tree.get(path.join('/')) as Buffer))
  }
  assert.is(files, [...tree.values()].filter(Buffer.isBuffer).length)
}

for (const preserves of [true, false]) {
  test(`an unchanged directory is not encrypted again (attributes: ${preserves})`, async () => {
    const tree = sampleTree()
    const edits = [
      () => tree.set('note', Buffer.from('second')),
      () => tree.set('b/twin/1003', Buffer.from('changed')),
      () => tree.set('a/twin/1003', Buffer.from(tree.get('a/twin/1003') as Buffer)),
      () => tree.set('a/links/link', 'another'),
      () => tree.delete('a/ranges/1100')
    ]
    let state = await update(tree, preserves)
    for (const edit of edits) {
      edit()
      state = await update(tree, preserves, state)
      assert.is(`${state.root}`, `${(await update(tree, preserves)).root}`, `after ${edit}`)
      assert.ok(state.encryptedBlocks < 20, `${state.encryptedBlocks} blocks after ${edit}`)
    }
    await assertHasFiles(state, tree)
  })
}

test('a range is not offered as a directory, because its pages also hold files of the next', async () => {
  const tree: Tree = new Map(filesIn('ranges', 300))
  const before = await update(tree, false)
  const { fetchBlock } = createDecryptingReader(before.blocks.get, [SECRET])
  const ranges = await resolvePath(before.root, 'ranges', fetchBlock)
  const { directories } = (await encryptedFiles(
    createDecryptingReader(before.blocks.get, [SECRET]),
    before.root
  ))!
  assert.ok(directories?.find(ranges))
  let found = 0
  for await (const { cid } of dagBlocks(ranges, fetchBlock, { unread: true })) {
    if (cid.code === CODECS.raw || cid.equals(ranges)) continue
    found++
    assert.is(directories?.find(cid), undefined)
  }
  assert.ok(found >= 2)
})

test.run()
