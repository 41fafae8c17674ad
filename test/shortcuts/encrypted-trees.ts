// limit: 600 s
// beside others
// campaign
/** An encrypted update that reuses files, pages and its digest record, against one that reads all files. */
import { buffer } from 'node:stream/consumers'
import { chunks, dagBlocks, type GetBlock, readFile, type TreeEntry, walk } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Blocks } from '../../packages/blocks/test/support/dag.ts'
import {
  contentDefined,
  createDecryptingReader,
  digestedBlocks,
  encrypted,
  encryptedFiles,
  type KnownFile,
  type PlainBlocks
} from '../../packages/client/test/support/internals.ts'
import { createRandom, type Random } from '../simulation/machine/random.ts'
import { sampleOf } from '../support/campaign.ts'
import { drawVersions, type Files } from '../support/edits.ts'
import { changesBetween, withSparseFiles } from './changes.ts'

const SEEDS = sampleOf(6, 200)
const VERSIONS = 8
/** Files that the digest record omits, that share pages, and that are too large for a page. */
const SHAPE = { files: 8, fileBytes: [0, 200, 5_000, 40_000, 65_536] }
const SPARSE_ODDS = 3
/** The smallest first chunk that the packer accepts. Real ones would make the test several times slower. */
const CHUNK_BYTES = 64 * 1024
const CHUNKER = { chunks: chunks(CHUNK_BYTES), endsNode: () => false }
const SECRET = new Uint8Array(32).fill(7)
const ATTRIBUTES = { mode: 0o644, mtime: { seconds: 1_700_000_000, nanoseconds: 0 } }

interface Format {
  readonly isContentDefined: boolean
  readonly preserves: boolean
}

interface State {
  readonly root: CID
  /** Only the blocks that the root retains. */
  readonly blocks: Blocks
  readonly known: Map<string, KnownFile>
}

const drawFormat = ({ below }: Random): Format => ({
  isContentDefined: below(3) > 0,
  preserves: below(3) === 0
})

function entryOf(path: string, bytes: Buffer, { preserves }: Format, known?: KnownFile): TreeEntry {
  const content = {
    // A known file that cannot be read at once is taken from its old page.
    readSmall: () => (bytes.length < CHUNK_BYTES && path.length % 2 === 0 ? bytes : undefined),
    async *[Symbol.asyncIterator]() {
      yield bytes
    }
  }
  const file = { type: 'file', path: path.split('/'), size: bytes.length, content } as const
  return { ...file, ...(preserves && { attributes: ATTRIBUTES }), ...(known && { known }) }
}

async function update(before: State | undefined, files: Files, format: Format, reuses: boolean) {
  const blocks = new Blocks()
  for (const [key, bytes] of before?.blocks.all ?? []) blocks.all.set(key, bytes)
  const reader = createDecryptingReader(blocks.get, [SECRET])
  const request = { reader, signal: undefined, parentOf: async () => before?.root, onParentTooLarge() {} }
  const chunking = format.isContentDefined
    ? contentDefined(request, { secret: SECRET, hash: undefined })
    : undefined
  const reused = reuses ? before : undefined
  const previous = reused && (await encryptedFiles(reader, reused.root))
  const paths = Object.keys(files).sort()
  const tree = paths.map((path) => entryOf(path, files[path]!, format, reused?.known.get(path)))
  const known: State['known'] = new Map()
  const plain: PlainBlocks = (layout) =>
    digestedBlocks(tree, {
      names: ['sha1'],
      rootName: '-',
      layout,
      chunkerFor: async () => CHUNKER,
      onFile: (path, file, digests) => known.set(path.join('/'), { ...file, digests })
    })
  const stored = previous && { files: previous, reader, signal: undefined }
  const upload = encrypted(plain, SECRET, { ...chunking, stored })
  for (;;) {
    const { done, value } = await upload.next()
    if (done === true) return { root: value.cid, blocks: await retainedBy(value.cid, blocks.get), known }
    blocks.add({ cid: value.cid, bytes: new Uint8Array(value.bytes) })
  }
}

async function retainedBy(root: CID, getBlock: GetBlock): Promise<Blocks> {
  const retained = new Blocks()
  for await (const block of dagBlocks(root, getBlock)) retained.add(block)
  return retained
}

const headOf = async ({ root, blocks }: State) =>
  (await createDecryptingReader(blocks.get, [SECRET]).head(root))!

async function filesOf({ root, blocks }: State): Promise<Files> {
  const { fetchBlock } = createDecryptingReader(blocks.get, [SECRET])
  const files: Record<string, Buffer> = {}
  for await (const { type, path, cid } of walk(root, fetchBlock))
    if (type === 'file') files[path.join('/')] = await buffer(readFile(cid, fetchBlock))
  return files
}

async function playSeed(seed: number): Promise<void> {
  const random = createRandom(`encrypted trees ${seed}`)
  let format = drawFormat(random)
  let state: State | undefined
  let before: Files = {}
  for (const [i, version] of drawVersions(VERSIONS, random, SHAPE).entries()) {
    const files = withSparseFiles(version, CHUNK_BYTES, SPARSE_ODDS)
    for (const [path] of changesBetween(before, files)) state?.known.delete(path)
    // As in the stat cache, other options leave no file known.
    if (random.below(5) === 0) {
      format = drawFormat(random)
      state?.known.clear()
    }
    // After a switch to content-defined chunks, a leaf below attributes may have either encryption version.
    const isMixed =
      format.isContentDefined && format.preserves && state && (await headOf(state)).hasVersion1Leaves
    const rootOf = async (one: State) => `${isMixed ? (await headOf(one)).root.cid : one.root}`
    const expected = await update(state, files, format, false)
    state = await update(state, files, format, true)
    const where = `seed ${seed}, version ${i}, ${JSON.stringify(format)}`
    assert.is(changesBetween(await filesOf(state), files).length, 0, `${where}: the files differ`)
    assert.is(await rootOf(state), await rootOf(expected), `${where}: the roots differ`)
    before = files
  }
}

test('an update that reuses encrypted blocks has the root of one that does not', async () => {
  for (let seed = 1; seed <= SEEDS; seed++) await playSeed(seed)
})

test.run()
