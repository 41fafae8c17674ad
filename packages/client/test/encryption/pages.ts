/** Backups with pages: what an update stores and reads, what a link reveals, and older backups. */
// limit: 600 s
import { createHash, hash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import {
  accessTo,
  createSealer,
  DIGEST_NAMES,
  dagBlocks,
  digestsOf,
  encryptedRoot,
  isPacked,
  keptAs,
  readFile,
  resolvePath,
  type TreeEntry,
  walk
} from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { findByDigest, withDigests } from '../../src/download/digest-lookup.ts'
import { createDecryptingReader } from '../../src/encryption/decrypting-reader.ts'
import { encrypted, type PlainBlocks } from '../../src/encryption/encrypt-upload.ts'
import { encryptedFiles } from '../../src/encryption/file-map.ts'
import { reuseSubtree } from '../../src/encryption/subtree.ts'
import { listOf } from '../../src/nodes/list.ts'
import type { Pin } from '../../src/nodes/types.ts'
import type { UploadBlocks } from '../../src/nodes/upload-blocks.ts'
import { contentDefined } from '../../src/upload/chunking.ts'
import { digestedBlocks, type KnownFile } from '../../src/upload/file-digests.ts'

const test = suite('encrypted pages')
const SECRET = new Uint8Array(32).fill(7)
const LINK_SECRET = new Uint8Array(32).fill(8)
const attributes = { mode: 0o644, mtime: { seconds: 1_700_000_000, nanoseconds: 5 } }
const noise = (seed: string, outputLength = 200): Uint8Array =>
  createHash('shake128', { outputLength }).update(seed).digest()
const folder = (name: string, count: number, size?: number) =>
  Array.from({ length: count }, (_, i) => [`${name}/${i}`, noise(`${name}/${i}`, size)] as const)

interface BackupOptions {
  /** Default: both true. False stands for a lost stat cache, and for version 0.4.0. */
  usesCache?: boolean
  packs?: boolean
  /** What a second read of an unchanged file finds. */
  readAgain?: (bytes: Uint8Array) => Uint8Array
}

/** A folder, its stat cache and the store of its backups, in memory. */
function backupsOf(initial: readonly (readonly [string, Uint8Array])[]) {
  const files = new Map(initial)
  const blocks = new Map<string, Uint8Array>()
  const cache = new Map<string, { bytes: Uint8Array | undefined; known: KnownFile }>()
  /** The stored blocks that were fetched. */
  const fetched: string[] = []
  const getStored = async (cid: CID) => {
    fetched.push(`${cid}`)
    return blocks.get(`${cid}`) as Uint8Array
  }
  const readerWith = (secret = SECRET) => createDecryptingReader(getStored, [secret])
  const store = async (upload: UploadBlocks) => {
    for (let addedBytes = 0, fileBytes = 0; ;) {
      const { done, value } = await upload.next()
      if (done === true) return { root: value.cid, addedBytes, fileBytes }
      fileBytes += value.fileBytes ?? 0
      if (blocks.has(`${value.cid}`)) continue
      blocks.set(`${value.cid}`, value.bytes.slice())
      addedBytes += value.bytes.length
    }
  }
  let parent: CID | undefined

  async function backUp({
    usesCache = true,
    packs = true,
    readAgain = (bytes) => bytes
  }: BackupOptions = {}) {
    const reader = readerWith()
    const counts = { reads: 0, downloads: 0 }
    const tree = [...files.keys()].sort().map((path): TreeEntry => {
      const [bytes, cached] = [files.get(path) as Uint8Array, usesCache ? cache.get(path) : undefined]
      const known = cached?.bytes === bytes ? { known: cached.known } : undefined
      const content = {
        // As from a walk that reads ahead.
        ...(!known && { digests: Object.fromEntries(DIGEST_NAMES.map((name) => [name, hash(name, bytes)])) }),
        readSmall() {
          counts.reads++
          return known === undefined ? bytes : readAgain(bytes)
        },
        [Symbol.asyncIterator]: () => assert.unreachable('the file is small') as never
      }
      return { type: 'file', path: path.split('/'), content, attributes, ...known }
    })
    const plain: PlainBlocks = (layout) =>
      digestedBlocks(tree, {
        names: ['md5', 'sha1', 'sha256', 'sha512'],
        rootName: '-',
        layout,
        onFile(parts, file, digests) {
          const path = parts.join('/')
          cache.set(path, { bytes: files.get(path), known: { ...file, digests } })
        }
      })
    const readLeaf = (leaf: CID) => {
      counts.downloads++
      return reader.fetchBlock(leaf)
    }
    const previous = usesCache && parent ? await encryptedFiles(reader, parent) : undefined
    const stored = previous && { files: previous, reader, readLeaf, signal: undefined }
    const request = { reader, signal: undefined, parentOf: async () => parent, onParentTooLarge: undefined }
    const format = contentDefined(request, { secret: SECRET, hash: undefined })
    const result = await store(
      encrypted(plain, SECRET, { ...format, stored, ...(!packs && { packs: undefined }) })
    )
    parent = result.root
    return { ...result, ...counts, version: encryptedRoot(parent, await getStored(parent))?.version }
  }

  async function share(path: string): Promise<CID> {
    const reader = readerWith()
    const cid = await resolvePath(parent as CID, path, reader.fetchBlock)
    const sealer = createSealer(SECRET, { headSecret: LINK_SECRET })
    async function* linkBlocks(): UploadBlocks {
      const size = yield* reuseSubtree({ reader, sealer, signal: undefined }, { cid, start: 0, bytes: 0 })
      return yield* sealer.end({ cid, size })
    }
    return (await store(linkBlocks())).root
  }

  /** Checks that a root has exactly the files below `prefix`, and that its set has their blocks. */
  async function check(root: CID, prefix = '', secret = SECRET): Promise<Set<string>> {
    const set = new Set<string>()
    for await (const { cid } of dagBlocks(root, getStored)) set.add(`${cid}`)
    const { fetchBlock } = readerWith(secret)
    const found = new Map<string, Uint8Array>()
    fetched.length = 0
    for await (const { type, path, cid } of walk(root, fetchBlock)) {
      if (type !== 'file') continue
      found.set(prefix + path.join('/'), await buffer(readFile(cid, fetchBlock)))
    }
    const expected = [...files].filter(([path]) => path.startsWith(prefix))
    assert.is(found.size, expected.length)
    for (const [path, bytes] of expected)
      assert.is(Buffer.compare(found.get(path) as Uint8Array, bytes), 0, path)
    assert.ok(fetched.every((cid) => set.has(cid)))
    return set
  }
  return { files, blocks, fetched, readerWith, backUp, share, check }
}

test('an edit among 30,000 files stores at most 150 kB, and a restore of one reads one page', async () => {
  const small = Array.from({ length: 75 }, (_, i) => folder(`${i}`, 200)).flat()
  const { files, blocks, fetched, readerWith, backUp } = backupsOf([...small, ...folder('flat', 15_000)])
  const first = await backUp()
  assert.is(first.fileBytes, 30_000 * 200)
  assert.ok(first.addedBytes < 30_000 * 280, `${first.addedBytes} bytes`)
  assert.ok(blocks.size < 700, `${blocks.size} blocks`)
  const edits = [
    () => files.set('7/7', noise('changed')),
    () => files.set('flat/777x', noise('added')),
    () => files.delete('flat/1234')
  ]
  for (const edit of edits) {
    edit()
    const { addedBytes, reads, downloads } = await backUp()
    assert.ok(addedBytes > 0 && addedBytes <= 150_000, `${addedBytes} bytes after ${edit}`)
    assert.ok(reads <= 430 && downloads === 0, `${reads} reads after ${edit}`)
  }
  const { fetchBlock } = readerWith()
  fetched.length = 0
  const cid = await resolvePath(first.root, 'flat/1234', fetchBlock)
  assert.is(fetched.splice(0).length, 5) // two for the root, its directory, the ranges and one of them
  assert.equal(await buffer(readFile(cid, fetchBlock)), noise('flat/1234'))
  assert.equal(fetched, [`${keptAs(cid)}`])
})

test('an update gives the root of a first backup, with neighbours from the disk or their page', async () => {
  const vanished = (): never => {
    throw new CairnError('NOT_FOUND', 'it has vanished')
  }
  const equal = Array.from({ length: 30 }, (_, i) => [`a/${i}x`, noise('equal', 4_000)] as const)
  for (const readAgain of [(bytes: Uint8Array) => bytes, () => noise('overwritten'), vanished]) {
    const { files, backUp, check } = backupsOf([...folder('a', 60, 4_000), ...equal, ...folder('a/b', 3)])
    await backUp()
    files.set('a/1', noise('changed', 4_000)).delete('a/b/1')
    const { root, downloads } = await backUp({ readAgain })
    assert.is(downloads > 0, readAgain.length === 0)
    await check(root)
    assert.is(`${root}`, `${(await backupsOf([...files]).backUp()).root}`)
    const again = await backUp()
    assert.equal([`${again.root}`, again.reads], [`${root}`, 0])
  }
})

test('every file has its digests and is found once, whether or not the record lists it', async () => {
  const sizes = [0, 512, 513, 70_000].map((size) => [`a/${size}`, noise('sized', size)] as const)
  for (const initial of [sizes, folder('only tiny', 130)]) {
    const { files, readerWith, backUp } = backupsOf(initial)
    const { root } = await backUp()
    const reader = readerWith()
    async function* retained() {
      yield { root, owner: 'me' } as Pin
    }
    const records = { reader, signal: undefined, peers: async () => [], pins: () => reader.records(retained) }
    const listed = await listOf(() => withDigests(records, root, walk(root, reader.fetchBlock)))
    assert.is(listed.length, files.size)
    for (const { path, digests } of listed)
      assert.equal(digests, await digestsOf([files.get(path.join('/')) as Uint8Array]))
    for (const { path, digests } of listed.slice(-4)) {
      const found = await listOf(() => findByDigest(records, { name: 'md5', hex: digests.md5 as string }))
      assert.equal(
        found.map((file) => file.path),
        [path.join('/')]
      )
    }
  }
})

test('a backup of version 2 is not stored again, even without the stat cache', async () => {
  const { files, readerWith, backUp, check } = backupsOf([
    ...folder('a', 20, 4_000),
    ...folder('b', 20, 4_000)
  ])
  const old = await backUp({ packs: false })
  for (const usesCache of [true, false]) {
    const { addedBytes, version } = await backUp({ usesCache })
    assert.equal([addedBytes, version], [0, 2])
  }
  files.set('a/1', noise('changed'))
  const mixed = await backUp({ usesCache: false })
  assert.ok(mixed.version === 3 && mixed.addedBytes < old.addedBytes / 8, `${mixed.addedBytes} bytes`)
  for (const usesCache of [true, false]) assert.is((await backUp({ usesCache })).addedBytes, 0)
  await check(mixed.root)
  const changed = await resolvePath(mixed.root, 'a/1', readerWith().fetchBlock)
  assert.ok(isPacked(accessTo(changed) as Uint8Array))
})

test('a link reaches no block that holds a file outside it, even where files are equal', async () => {
  const equal = ['a/0x', 'a/b/x', 'a/b/y/x', 'c/x'].map((path) => [path, noise('equal')] as const)
  const folders = [...folder('a', 5), ...folder('a/b', 300), ...folder('a/b/y', 2), ...folder('c', 5)]
  const { files, readerWith, backUp, share, check } = backupsOf([...folders, ...equal])
  const { root } = await backUp()
  const { fetchBlock } = readerWith()
  const pages = new Map<string, string>()
  for await (const { type, path, cid } of walk(root, fetchBlock))
    if (type === 'file') pages.set(path.join('/'), `${keptAs(cid)}`)
  assert.is(pages.size, files.size)
  for (const prefix of ['a/b/x', 'c/0', 'a/b/', 'a/b/y/']) {
    const set = await check(await share(prefix), prefix, LINK_SECRET)
    for (const [path, page] of pages)
      assert.is(set.has(page), prefix.endsWith('/') && path.startsWith(prefix), path)
  }
})

test.run()
