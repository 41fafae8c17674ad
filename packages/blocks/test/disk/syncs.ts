/** An extraction syncs each file before it has its name, and each directory after its last change. */
import fs from 'node:fs'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { writeTree } from '../../src/fs.ts'
import { type TreeEntry, treeBlocks } from '../../src/index.ts'
import { collect, inScratch, noise, rejects } from '../support/dag.ts'

const test = suite('syncs of an extraction')

const attributes = { mode: 0o555, mtime: { seconds: 1_000_000, nanoseconds: 0 } }
const TREE: TreeEntry[] = [
  { type: 'directory', path: [] },
  { type: 'file', path: ['large'], content: [noise(5_000)], attributes },
  { type: 'symlink', path: ['links', 'up'], target: '../large' },
  // More than one batch.
  ...Array.from({ length: 150 }, (_, i): TreeEntry => {
    return { type: 'file', path: ['small', `${1_000 + i}`], content: [noise(100, i + 1)], attributes }
  })
]
const made = () => collect(treeBlocks(TREE, { chunkBytes: 1_000 }))

/** The folder, and all that can be synced below it. */
function entriesIn(folder: string): string[] {
  const below = fs.readdirSync(folder, { recursive: true, withFileTypes: true })
  return [folder, ...below.flatMap((one) => (one.isSymbolicLink() ? [] : join(one.parentPath, one.name)))]
}

const stateOf = ({ size, mode, mtimeMs }: fs.Stats): string => `${size} ${mode} ${mtimeMs}`

/** Runs the work with another `fsync`, which may throw in place of the real one. */
async function withFsync<T>(onSync: (stats: fs.Stats) => void, work: () => Promise<T>): Promise<T> {
  const { fsync } = fs
  const observed = (file: number, done: fs.NoParamCallback): void => {
    onSync(fs.fstatSync(file))
    fsync(file, done)
  }
  Object.assign(fs, { fsync: observed })
  return await work().finally(() => Object.assign(fs, { fsync }))
}

for (const atOnce of [false, true]) {
  test(`each entry is synced in its final state, a file before its rename (at once: ${atOnce})`, () =>
    inScratch(async (dir) => {
      const { root, blocks } = await made()
      const target = join(dir.path, 'out')
      const files = TREE.flatMap(({ type, path }) => (type === 'file' ? join(target, ...path) : []))
      for (const isRepeated of [false, true]) {
        const synced = new Map<number, string>()
        const onSync = (stats: fs.Stats): void => void synced.set(stats.ino, stateOf(stats))
        const early: string[] = []
        const write = () =>
          writeTree(root.cid, blocks.get, target, {
            atOnce,
            onProgress({ done }) {
              if (!done || isRepeated) return
              const named = files.filter((path) => fs.existsSync(path))
              early.push(...named.filter((path) => !synced.has(fs.statSync(path).ino)))
            }
          })
        await withFsync(onSync, write)
        assert.equal(early, [])
        for (const path of entriesIn(dirname(target))) {
          const stats = fs.statSync(path)
          assert.is(synced.get(stats.ino), stateOf(stats), path)
        }
      }
    }))

  test(`a file whose sync fails does not get its name, and a rerun completes it (at once: ${atOnce})`, () =>
    inScratch(async (dir) => {
      const { root, blocks } = await made()
      const target = join(dir.path, 'out')
      const write = () => writeTree(root.cid, blocks.get, target, { atOnce })
      const fail = (): never => {
        throw Object.assign(new Error('EIO: i/o error, fsync'), { code: 'EIO', syscall: 'fsync' })
      }
      await rejects(() => withFsync(fail, write), 'DISK_FAILED')
      const named = entriesIn(target).filter((path) => fs.statSync(path).isFile() && !path.endsWith('.part'))
      assert.equal(named, [])
      assert.is((await write()).files, 151)
    }))
}

test.run()
