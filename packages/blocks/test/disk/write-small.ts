/** Batches of small files, on the event loop and in threads, against the writes of single files. */
import { lstatSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pick, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { partName } from '../../src/disk/file-names.ts'
import { INLINE_FILES_MAX } from '../../src/disk/write-small.ts'
import { writeTree } from '../../src/fs.ts'
import { cidOf, type TreeEntry, treeBlocks } from '../../src/index.ts'
import { textOfName } from '../../src/text/raw-names.ts'
import { collect, inScratch, noise } from '../support/dag.ts'

const batches = suite('batches of small files')

const SIZES = [0, 1, 100, 5_000, 70_000]
const MODES = [0o644, 0o400, 0o755]
const RESUMED = noise(300)
/** Only Linux takes a name that is not UTF-8. */
const LAST_NAME = process.platform === 'linux' ? textOfName(Buffer.of(0x7a, 0xff)) : 'z'

function generatedTree(): TreeEntry[] {
  const random = seeded(1)
  const files = Array.from({ length: 2 * INLINE_FILES_MAX }, (_, i): TreeEntry => {
    const size = SIZES[pick(random, SIZES.length)] as number
    const mtime = { seconds: pick(random, 2_000_000) - 1_000_000, nanoseconds: 500_000_000 }
    return {
      type: 'file',
      path: [`${1_000 + i}`],
      content: [pick(random, 5) === 0 ? new Uint8Array(size) : noise(size, i + 1)],
      attributes: { mode: MODES[pick(random, MODES.length)] as number, mtime }
    }
  })
  const plain = (name: string): TreeEntry => ({ type: 'file', path: [name], content: [RESUMED] })
  return [{ type: 'directory', path: [] }, ...files, plain('resumed'), plain(LAST_NAME)]
}

function stateOf(folder: string): unknown[] {
  return readdirSync(folder, 'buffer').map((name) => {
    const path = Buffer.concat([Buffer.from(`${folder}/`), name])
    const { mode, mtimeMs } = lstatSync(path)
    return [name.toString('hex'), mode, /^\d/.test(`${name}`) && mtimeMs, `${cidOf(readFileSync(path))}`]
  })
}

batches('give the same names, bytes, modes and times, also where a part is left from an earlier run', () =>
  inScratch(async (dir) => {
    const { root, blocks } = await collect(treeBlocks(generatedTree()))
    const results: unknown[] = []
    for (const atOnce of [false, true]) {
      const target = join(dir.path, `${atOnce}`)
      mkdirSync(target)
      writeFileSync(join(target, partName(cidOf(RESUMED), 'resumed')), 'truncated')
      results.push([await writeTree(root.cid, blocks.get, target, { atOnce }), stateOf(target)])
    }
    assert.equal(results[1], results[0])
  })
)

batches.run()
