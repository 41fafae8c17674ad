import { readdir, readFile } from 'node:fs/promises'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { writeTree } from '../../src/fs.ts'
import {
  applyChanges,
  cidOf,
  emptyBucket,
  readDirectory,
  resolvePath,
  stat,
  type WalkEntry,
  walk
} from '../../src/index.ts'
import { Blocks, inScratch, listed, rejects } from '../support/dag.ts'

const folders = suite('a bucket as directories')

/** A bucket whose objects have their keys as their content; those that end in a slash are empty. */
async function bucketOf(keys: readonly string[]): Promise<{ root: CID; blocks: Blocks }> {
  const blocks = new Blocks()
  const empty = blocks.add(emptyBucket())
  const changes = keys.map((key) => {
    const bytes = new TextEncoder().encode(key.endsWith('/') ? '' : key)
    const cid = blocks.add({ cid: cidOf(bytes), bytes })
    return { key, object: { cid, size: bytes.length, etag: '0'.repeat(32), modifiedMs: 0 } }
  })
  const changed = await applyChanges(empty, changes, blocks.get)
  for (const block of changed.blocks) blocks.add(block)
  return { root: changed.root, blocks }
}

const KEYS = ['2024/a.jpg', '2024/b/c.jpg', '2024-list', 'z.txt', 'empty/']
/** Keys that are not valid paths, or that collide with other keys. */
const ODD = ['2024', '../up', 'a//b', '/root', 'x'.repeat(300), 'x/./y', '..']

folders('directories are listed, paths resolve to files, and each file is visited once', async () => {
  const { root, blocks } = await bucketOf(KEYS)
  const names = async (cid: CID) => (await listed(readDirectory(cid, blocks.get))).map(({ name }) => name)
  assert.equal(await names(root), ['2024-list', '2024', 'empty', 'z.txt'])
  const folder = await resolvePath(root, '2024', blocks.get)
  assert.is((await stat(folder, blocks.get)).type, 'directory')
  assert.equal(await names(folder), ['a.jpg', 'b'])
  const file = await resolvePath(folder, 'b/c.jpg', blocks.get)
  assert.is(`${file}`, `${await resolvePath(root, ['2024', 'b', 'c.jpg'], blocks.get)}`)
  assert.is(Buffer.from(await blocks.get(file)).toString(), '2024/b/c.jpg')
  await rejects(() => resolvePath(root, '2024/b/d', blocks.get), 'NOT_FOUND')
  const reported = ({ type, path }: WalkEntry) => `${type} ${path.join('/')}`
  assert.equal((await listed(walk(root, blocks.get))).map(reported), [
    'directory ',
    'file 2024-list',
    'directory 2024',
    'file 2024/a.jpg',
    'directory 2024/b',
    'file 2024/b/c.jpg',
    'directory empty',
    'file z.txt'
  ])
  assert.equal((await listed(walk(folder, blocks.get))).map(reported), [
    'directory ',
    'file a.jpg',
    'directory b',
    'file b/c.jpg'
  ])
})

folders('keys that are not paths are skipped, reported at the end, and readable by key', async () => {
  const { root, blocks } = await bucketOf([...KEYS, ...ODD])
  const left: string[] = []
  await listed(walk(root, blocks.get, { onLeftOut: (key) => left.push(key) }))
  assert.equal(left.sort(), [...ODD].sort())
  await inScratch(async ({ path }) => {
    const error = await rejects(() => writeTree(root, blocks.get, `${path}/out`), 'UNSAFE_PATH', /"\.\.\/up"/)
    assert.match(error.message, /"a\/\/b"/)
    assert.equal(await readdir(path), ['out'])
    assert.equal((await readdir(`${path}/out`)).sort(), ['2024', '2024-list', 'empty', 'z.txt'])
    assert.is(await readFile(`${path}/out/2024/b/c.jpg`, 'utf8'), '2024/b/c.jpg')
  })
  for (const key of ODD) {
    const cid = await resolvePath(root, key, blocks.get)
    assert.is(Buffer.from(await blocks.get(cid)).toString(), key)
  }
})

folders.run()
