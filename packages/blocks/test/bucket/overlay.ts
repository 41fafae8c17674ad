// limit: 180 s
import { pick, type Random, seeded } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  applyChanges,
  type BaseTree,
  type Block,
  bucketOver,
  cidOf,
  dagBlocks,
  emptyBucket,
  encodeDigested,
  getObject,
  type ObjectChange,
  type Page,
  type PageOptions,
  pageOf,
  RECORD_HEADER,
  type StoredObject,
  type TreeEntry,
  treeBlocks,
  treeOfBase,
  walk,
  walkObjects,
  withoutBase
} from '../../src/index.ts'
import { type Blocks, collect, listed, noise } from '../support/dag.ts'

const bases = suite('bucket overlay on a directory')

const large = noise(3_000_000)
const file = (path: string, content = noise(5), rest = {}): TreeEntry => {
  return { type: 'file', path: path.split('/'), content: [content], ...rest }
}
const TREE: TreeEntry[] = [
  file('a/b.txt', noise(5), { attributes: { mtime: { seconds: 9, nanoseconds: 5e6 } } }),
  { type: 'symlink', path: ['a', 'link'], target: 'b.txt' },
  file('a.txt', large),
  file('b.txt'),
  { type: 'directory', path: ['bare'] },
  { type: 'directory', path: ['full'] },
  { type: 'directory', path: ['full', 'bare'] }
]

async function over(
  tree: readonly TreeEntry[],
  options: { name?: string; md5s?: Readonly<Record<string, string>> } = {}
): Promise<{ root: CID; top: CID; blocks: Blocks }> {
  const { root, blocks } = await collect(treeBlocks(tree))
  const reported = Object.entries(options.md5s ?? {}).map(([path, md5]) => {
    return encodeDigested({ path, cid: cidOf(noise(5)), size: 5, digests: { md5 } })
  })
  const record = new TextEncoder().encode(RECORD_HEADER + reported.join(''))
  const digests = blocks.add({ cid: cidOf(record), bytes: record })
  const base = { cid: root.cid, name: options.name ?? 'photos', modifiedMs: 1_000, digests }
  const bucket = bucketOver(base, await blocks.get(root.cid))
  return { root: root.cid, top: blocks.add(bucket), blocks }
}

async function changed(root: CID, changes: readonly ObjectChange[], blocks: Blocks): Promise<CID> {
  const { root: after, blocks: made } = await applyChanges(root, changes, blocks.get)
  for (const block of made as readonly Block[]) blocks.add(block)
  return after
}

bases('files, symlinks and empty folders become objects, and the tree is unchanged', async () => {
  const { root, top, blocks } = await over(TREE, { md5s: { 'b.txt': 'f'.repeat(32) } })
  const objects = await listed(walkObjects(top, blocks.get))
  assert.equal(
    objects.map(({ key, size, modifiedMs }) => [key, size, modifiedMs]),
    [
      ['a.txt', large.length, 1_000],
      ['a/b.txt', 5, 9_005],
      ['a/link', 5, 1_000],
      ['b.txt', 5, 1_000],
      ['bare/', 0, 1_000],
      ['full/bare/', 0, 1_000]
    ]
  )
  assert.is(objects[3]?.etag, 'f'.repeat(32))
  assert.match(objects[0]?.etag ?? '', /^[0-9a-f]{32}-1$/)
  for (const object of objects) assert.equal(await getObject(top, object.key, blocks.get), object)
  for (const key of ['a', 'a/', 'a/b', 'a.txt/', 'a/b.txt/c', 'full/', 'bare', '/', '..', 'a//b.txt'])
    assert.is(await getObject(top, key, blocks.get), undefined, key)
  const reported = async (cid: CID) =>
    (await listed(walk(cid, blocks.get)))
      .map(({ type, path, cid }) => [path.join('/'), type, type === 'directory' ? '' : `${cid}`])
      .sort()
  assert.equal(await reported(top), await reported(root))
  const below = await listed(dagBlocks(top, blocks.get))
  assert.ok(below.some(({ cid }) => cid.equals(root)))
})

bases('a single file gives one object, and an empty directory none', async () => {
  const one = await over([{ type: 'file', path: [], content: [large] }], { name: 'film.mp4' })
  const keysIn = async ({ top, blocks }: typeof one) =>
    (await listed(walkObjects(top, blocks.get))).map(({ key }) => key)
  assert.equal(await keysIn(one), ['film.mp4'])
  assert.is((await getObject(one.top, 'film.mp4', one.blocks.get))?.size, large.length)
  assert.is(await getObject(one.top, 'film', one.blocks.get), undefined)
  assert.equal(await keysIn(await over([])), [])
})

/** Folders, files with nearly the same names as folders, and one sharded directory. */
function manyFiles(random: Random): TreeEntry[] {
  const names = ['a', 'a.b', 'a-b', 'a0', 'b', 'ä', '\u{1F600}', '\uffee', 'b%2F']
  const found = new Map<string, TreeEntry>()
  for (const first of names) {
    if (pick(random, 3) === 0) found.set(first, file(first, noise(pick(random, 9), 7)))
    else
      for (const second of names) {
        const path = `${first}/${second}`
        if (pick(random, 2) === 0) found.set(path, file(path, noise(3), pick(random, 4) === 0 ? TIMED : {}))
      }
  }
  for (let i = 0; i < 1_000; i++) {
    const path = `shards/${i}-${'x'.repeat(250)}`
    found.set(path, file(path))
  }
  return [...found.values()]
}

bases('a time beyond the latest valid date is clamped', async () => {
  const mtime = { seconds: Number.MAX_SAFE_INTEGER, nanoseconds: 0 }
  const { top, blocks } = await over([file('a', noise(5), { attributes: { mtime } })])
  const [object] = await listed(walkObjects(top, blocks.get))
  assert.match(new Date(object?.modifiedMs ?? 0).toISOString(), '+275760-09-13')
})

const TIMED = { attributes: { mtime: { seconds: 9, nanoseconds: 0 } } }

bases('after any changes it reads like a bucket with the same objects', async () => {
  const random = seeded(11)
  const { top, blocks } = await over(manyFiles(random))
  const objects = new Map((await listed(walkObjects(top, blocks.get))).map((one) => [one.key, one]))
  assert.is((await listed(walkObjects(top, blocks.get, { prefix: 'shards/' }))).length, 1_000)
  const empty = blocks.add(emptyBucket())
  const keys = () => [...objects.keys()]
  let root = top
  let same = empty
  for (let round = 0; round < 4; round++) {
    const changes = Array.from({ length: 60 }, (): ObjectChange => {
      const known = keys()[pick(random, objects.size)] as string
      const key = pick(random, 3) === 0 ? `${known}${['/x', '0', '-'][pick(random, 3)]}` : known
      if (pick(random, 2) === 0) return { key }
      return { key, object: { cid: cidOf(noise(9)), size: 9, etag: '1'.repeat(32), modifiedMs: round } }
    })
    // Also delete all keys of one folder, so that the folder disappears.
    if (round === 3) changes.push(...keys().flatMap((key) => (key.startsWith('shards/') ? [{ key }] : [])))
    root = await changed(root, changes, blocks)
    for (const { key, object } of changes) {
      if (object === undefined) objects.delete(key)
      else objects.set(key, { key, ...object })
    }
    const all = [...objects.values()].map(({ key, ...object }) => ({ key, object }))
    same = await changed(empty, all, blocks)
    for (const { key } of changes) {
      assert.equal(plain(await getObject(root, key, blocks.get)), plain(objects.get(key)), key)
    }
    for (let tries = 0; tries < 40; tries++) {
      const near = () => (keys()[pick(random, objects.size)] as string).slice(0, pick(random, 12))
      const options: PageOptions = { limit: [1, 3, 50, 10_000][pick(random, 4)] as number }
      if (pick(random, 2) === 0) options.prefix = near()
      if (pick(random, 2) === 0) options.delimiter = ['/', '-', 'a'][pick(random, 3)] as string
      if (pick(random, 2) === 0) options.after = near()
      const [got, wanted] = [
        await pageOf(root, blocks.get, options),
        await pageOf(same, blocks.get, options)
      ].map(shown)
      assert.equal(got, wanted, JSON.stringify(options))
    }
  }
  const tree = (await treeOfBase(top, blocks.get, async () => {})) as BaseTree
  const folded = await withoutBase(root, tree, blocks.get)
  for (const block of folded?.blocks ?? []) blocks.add(block)
  assert.is(`${folded?.root}`, `${same}`, 'folded in, it is the bucket that it reads like')
  const [none, wanted] = [folded?.blocks ?? [], await listed(dagBlocks(same, blocks.get, { unread: true }))]
  assert.is(none.filter(({ cid }) => !wanted.some((one) => one.cid.equals(cid))).length, 0)
})

const plain = (one: StoredObject | undefined) => one && { ...one, cid: `${one.cid}` }
const shown = ({ entries, more }: Page) => ({
  more,
  entries: entries.map((one) => ('key' in one ? plain(one) : one))
})

bases('a change reads and writes little, however large the directory is', async () => {
  const { top, blocks } = await over(manyFiles(seeded(3)))
  blocks.requested.length = 0
  const object = { cid: cidOf(noise(9)), size: 9, etag: '1'.repeat(32), modifiedMs: 1 }
  const { blocks: made } = await applyChanges(top, [{ key: 'new', object }, { key: 'a' }], blocks.get)
  assert.is(made.length, 1)
  assert.ok(blocks.requested.every((cid) => cid.equals(top)))
  assert.is(await getObject(top, `shards/7-${'x'.repeat(250)}`, blocks.get).then((one) => one?.size), 5)
  assert.ok(blocks.requested.length < 12, `${blocks.requested.length} blocks were read`)
})

bases.run()
