// limit: 180 s
import { spawn } from 'node:child_process'
import {
  appendFile,
  lstat,
  mkdir,
  readdir,
  readFile,
  readlink,
  symlink,
  truncate,
  writeFile
} from 'node:fs/promises'
import { join } from 'node:path'
import { ASLEEP_PREFIX, CairnError, pick, seeded } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { encodeDirectory } from '../../src/dag/unixfs.ts'
import { unsafeName } from '../../src/disk/file-names.ts'
import { writeTree as plainly, type WriteProgress, walkPath } from '../../src/fs.ts'
import {
  type Block,
  CODECS,
  cidOf,
  keyOf,
  resolvePath,
  symlinkBlock,
  type TreeEntry,
  treeBlocks
} from '../../src/index.ts'
import { Blocks, collect, inScratch, noise, rejects } from '../support/dag.ts'

const write = suite('writeTree')
const node = (bytes: Uint8Array): Block => ({ cid: cidOf(bytes, { codec: 'dag-pb' }), bytes })
const link = (name: string, { bytes }: CID) => ({ name, cid: bytes, size: 1 })

const TREE: TreeEntry[] = [
  { type: 'directory', path: [] },
  { type: 'file', path: ['a'], content: [noise(35)] },
  { type: 'directory', path: ['d', 'empty'] },
  { type: 'file', path: ['d', 'ä 😀\\"\n'], content: [noise(2_000, 2)] },
  { type: 'symlink', path: ['d', 'up'], target: '../a' },
  { type: 'symlink', path: ['dangling'], target: '/nowhere' },
  { type: 'file', path: ['none'], content: [] }
]
const made = () => collect(treeBlocks(TREE, { chunkBytes: 10, linksPerNode: 4 }))

/** A listing of the tree on disk, one line per entry. */
async function picture(path: string, prefix = ''): Promise<string[]> {
  const lines: string[] = []
  for (const name of (await readdir(path)).sort()) {
    const full = join(path, name)
    const stats = await lstat(full)
    if (stats.isSymbolicLink()) lines.push(`${prefix}${name} -> ${await readlink(full)}`)
    else if (stats.isDirectory())
      lines.push(`${prefix}${name}/`, ...(await picture(full, `${prefix}${name}/`)))
    else lines.push(`${prefix}${name} ${cidOf(await readFile(full))}`)
  }
  return lines
}

/** Runs a test with and without synchronous writes of small files. */
function bothWays(name: string, run: (writeTree: typeof plainly) => Promise<void>): void {
  write(name, () => run(plainly))
  write(`at once: ${name}`, () =>
    run((cid, getBlock, target, options) => plainly(cid, getBlock, target, { atOnce: true, ...options }))
  )
}

bothWays('names, symlinks and bytes round-trip', (writeTree) =>
  inScratch(async (dir) => {
    const { root, blocks } = await made()
    const target = join(dir.path, 'out')
    const written = await writeTree(root.cid, blocks.get, target)
    assert.equal(written, { files: 3, directories: 3, symlinks: 2, bytes: 2_035, kept: 0 })
    const again = await collect(treeBlocks(walkPath(target), { chunkBytes: 10, linksPerNode: 4 }))
    assert.ok(again.root.cid.equals(root.cid))
  })
)

bothWays('the root may be a file or a symlink', (writeTree) =>
  inScratch(async (dir) => {
    const file = await collect(
      treeBlocks([{ type: 'file', path: [], content: [noise(35)] }], { chunkBytes: 10 })
    )
    await writeTree(file.root.cid, file.blocks.get, join(dir.path, 'file'))
    assert.equal(await readFile(join(dir.path, 'file')), Buffer.from(noise(35)))
    const to = await collect(treeBlocks([{ type: 'symlink', path: [], target: 'file' }]))
    await writeTree(to.root.cid, to.blocks.get, join(dir.path, 'link'))
    assert.is(await readlink(join(dir.path, 'link')), 'file')
    await rejects(
      () => writeTree(file.root.cid, file.blocks.get, dir.path),
      'FILE_EXISTS',
      /directory is in the way/
    )
  })
)

bothWays('a second run keeps everything and fetches no leaf', (writeTree) =>
  inScratch(async (dir) => {
    const { root, blocks } = await made()
    await writeTree(root.cid, blocks.get, dir.path)
    blocks.requested.length = 0
    const written = await writeTree(root.cid, blocks.get, dir.path)
    assert.equal(written, { files: 3, directories: 3, symlinks: 2, bytes: 2_035, kept: 2_035 })
    assert.ok(blocks.requested.every(({ code }) => code === 0x70))
  })
)

bothWays('after a failure a second run fetches only what is missing', (writeTree) =>
  inScratch(async (dir) => {
    const { root, blocks } = await collect(
      treeBlocks([{ type: 'file', path: ['f'], content: [noise(1_000)] }], { chunkBytes: 10 })
    )
    const missing = [...blocks.all.keys()][60] as string
    const bytes = blocks.all.get(missing) as Uint8Array
    blocks.all.delete(missing)
    await rejects(() => writeTree(root.cid, blocks.get, dir.path), 'NO_PROVIDER')
    const [part, ...others] = await readdir(dir.path)
    assert.match(part as string, /^\.cairn-[0-9a-f]{32}\.part$/)
    assert.is(others.length, 0)
    blocks.all.set(missing, bytes)
    blocks.requested.length = 0
    const progress: WriteProgress[] = []
    const written = await writeTree(root.cid, blocks.get, dir.path, {
      onProgress: (step) => progress.push(step)
    })
    assert.is(written.kept, 600)
    assert.is(blocks.requested.filter(({ code }) => code === 0x55).length, 40)
    assert.equal(await readdir(dir.path), ['f'])
    assert.equal(await readFile(join(dir.path, 'f')), Buffer.from(noise(1_000)))
    assert.is(
      progress.reduce((sum, { bytes }) => sum + bytes, 0),
      1_000
    )
  })
)

bothWays('two concurrent extractions to the same place both succeed', (writeTree) =>
  inScratch(async (dir) => {
    const { root, blocks } = await made()
    const target = join(dir.path, 'out')
    const first = Promise.withResolvers<void>()
    /** Delivers the file's last five bytes only after the other extraction has finished. */
    const late = async (cid: CID): Promise<Uint8Array> => {
      const bytes = await blocks.get(cid)
      if (bytes.length === 5) await first.promise
      return bytes
    }
    const second = writeTree(root.cid, late, target)
    await writeTree(root.cid, blocks.get, target)
    first.resolve()
    await second
    assert.equal(
      (await picture(target)).filter((line) => line.includes('.part')),
      []
    )
  })
)

bothWays('a partial download with holes, garbage and excess bytes is repaired', (writeTree) =>
  inScratch(async (dir) => {
    const { root, blocks } = await collect(
      treeBlocks([{ type: 'file', path: ['f'], content: [noise(1_000)] }], { chunkBytes: 10 })
    )
    const gone = [...blocks.all.keys()][99] as string
    const last = blocks.all.get(gone) as Uint8Array
    blocks.all.delete(gone)
    await rejects(() => writeTree(root.cid, blocks.get, dir.path), 'NO_PROVIDER')
    blocks.all.set(gone, last)
    const part = join(dir.path, (await readdir(dir.path))[0] as string)
    const bytes = await readFile(part)
    bytes.fill(0, 300, 320)
    await writeFile(part, Buffer.concat([bytes, noise(5_000)]))
    blocks.requested.length = 0
    await writeTree(root.cid, blocks.get, dir.path)
    assert.equal(await readFile(join(dir.path, 'f')), Buffer.from(noise(1_000)))
    assert.is(blocks.requested.filter(({ code }) => code === 0x55).length, 3)
  })
)

bothWays('a file with different content is refused, unless overwrite is set', (writeTree) =>
  inScratch(async (dir) => {
    const { root, blocks } = await made()
    for (const spoil of [
      () => writeFile(join(dir.path, 'a'), 'mine'),
      () => truncate(join(dir.path, 'a'), 34),
      () => appendFile(join(dir.path, 'a'), 'x')
    ]) {
      await writeTree(root.cid, blocks.get, dir.path, { overwrite: true })
      await spoil()
      await rejects(() => writeTree(root.cid, blocks.get, dir.path), 'FILE_EXISTS', /different content/)
      await writeTree(root.cid, blocks.get, dir.path, { overwrite: true })
      assert.equal(await readFile(join(dir.path, 'a')), Buffer.from(noise(35)))
    }
  })
)

bothWays('existing symlinks are never followed', (writeTree) =>
  inScratch(async (dir) => {
    const { root, blocks } = await made()
    const outside = join(dir.path, 'outside')
    await mkdir(outside)
    await writeFile(join(outside, 'victim'), 'victim')
    for (const [name, to] of [
      ['a', 'victim'],
      ['d', ''],
      ['none', 'victim']
    ] as const) {
      const target = join(dir.path, `target-${name}`)
      await mkdir(target)
      await symlink(join(outside, to), join(target, name))
      await rejects(() => writeTree(root.cid, blocks.get, target), 'UNSAFE_PATH', /symlink is in the way/)
      await writeTree(root.cid, blocks.get, target, { overwrite: true }).catch((error) => {
        if (!CairnError.is(error, 'UNSAFE_PATH') || name !== 'd') throw error
      })
    }
    assert.equal(await picture(outside), [`victim ${cidOf(Buffer.from('victim'))}`])
  })
)

bothWays(
  'an existing small file is kept, refused or replaced, and its partial download is repaired',
  (writeTree) =>
    inScratch(async (dir) => {
      const at = (name: string) => join(dir.path, 'out', name)
      const contents = new Map([...'abcde'].map((name, i) => [name, noise(5_000, i)]))
      const tree = [...contents].map(
        ([name, bytes]) => ({ type: 'file', path: [name], content: [bytes] }) as const
      )
      const { root, blocks } = await collect(treeBlocks(tree))
      const { cid } = root
      // leave a partial download, with garbage in it
      await rejects(() => plainly(cid, withoutLeaves(blocks), join(dir.path, 'out')), 'NO_PROVIDER')
      const parts = await readdir(join(dir.path, 'out'))
      assert.ok(parts.length > 0)
      for (const part of parts) await writeFile(at(part), noise(9_000, 9))
      await writeFile(at('a'), noise(5_000, 0))
      await writeFile(join(dir.path, 'outside'), 'mine')
      await symlink('../outside', at('b'))
      await rejects(() => writeTree(cid, blocks.get, join(dir.path, 'out')), 'UNSAFE_PATH', /symlink/)
      const written = await writeTree(cid, blocks.get, join(dir.path, 'out'), { overwrite: true })
      assert.is(written.files, 5)
      const names = (await readdir(join(dir.path, 'out'))).filter((name) => !parts.includes(name))
      assert.equal(names, [...'abcde'])
      for (const [name, bytes] of contents) assert.equal(await readFile(at(name)), Buffer.from(bytes))
      assert.is(await readFile(join(dir.path, 'outside'), 'utf8'), 'mine')
      await writeFile(at('c'), 'changed')
      await rejects(() => writeTree(cid, blocks.get, join(dir.path, 'out')), 'FILE_EXISTS', /c exists/)
    })
)

function withoutLeaves({ get }: Blocks): Blocks['get'] {
  return async (cid) => {
    if (cid.code === 0x55) throw new CairnError('NO_PROVIDER', `nobody has ${cid}`)
    return get(cid)
  }
}

bothWays('a partial download that is a symlink or a hard link is not written through', (writeTree) =>
  inScratch(async (dir) => {
    const { root, blocks } = await collect(
      treeBlocks([{ type: 'file', path: ['f'], content: [noise(30)] }], { chunkBytes: 10 })
    )
    const last = [...blocks.all.keys()][2] as string
    const bytes = blocks.all.get(last) as Uint8Array
    blocks.all.delete(last)
    const target = join(dir.path, 'target')
    await rejects(() => writeTree(root.cid, blocks.get, target), 'NO_PROVIDER')
    blocks.all.set(last, bytes)
    const part = join(target, (await readdir(target))[0] as string)
    const victim = join(dir.path, 'victim')
    const { link: hardLink, unlink } = await import('node:fs/promises')
    for (const plant of [() => symlink(victim, part), () => hardLink(victim, part)]) {
      await writeFile(victim, 'victim')
      await unlink(part).catch(() => {})
      await plant()
      await writeTree(root.cid, blocks.get, target, { overwrite: true })
      assert.is(await readFile(victim, 'utf8'), 'victim')
      await unlink(join(target, 'f'))
    }
  })
)

bothWays('hostile names and malformed trees never write outside the target', (writeTree) =>
  inScratch(async (dir) => {
    const blocks = new Blocks()
    const evil = blocks.add({ cid: cidOf(noise(6)), bytes: noise(6) })
    const away = blocks.add(symlinkBlock('../..'))
    const holds = (...links: { name: string; cid: Uint8Array; size: number }[]) =>
      blocks.add(node(encodeDirectory(links)))
    const inner = holds(link('evil', evil))
    const bad: [CID, RegExp][] = [
      [holds(link('../evil', evil)), /slash/],
      [holds(link('..', inner)), /another directory/],
      [holds(link('.', inner)), /another directory/],
      [holds(link('/evil', evil)), /slash/],
      [holds(link('', evil)), /empty/],
      [holds(link('a\0b', evil)), /NUL/],
      [holds(link('x', away), link('x', inner)), /duplicate entry name/],
      [holds(link(`.cairn-${'0'.repeat(32)}.part`, evil)), /partial downloads/]
    ]
    for (const [i, [cid, why]] of bad.entries()) {
      const target = join(dir.path, `${i}`, 'a', 'b')
      await mkdir(target, { recursive: true })
      try {
        await writeTree(cid, blocks.get, target)
        assert.unreachable(String(why))
      } catch (error) {
        assert.ok(CairnError.is(error), `${error}`)
        assert.match(error.message, why)
      }
      assert.equal(await picture(join(dir.path, `${i}`)), ['a/', 'a/b/'])
    }
  })
)

bothWays('a thousand random hostile trees write nothing outside the target', (writeTree) =>
  inScratch(async (dir) => {
    const random = seeded(77)
    const names = ['a', 'b', 'A', '..', '.', '/x', 'x/../..', '\0', 'l', 'c:\\x', '..\\x', 'aux']
    const targets = ['..', '../..', '/', 'a', '../outside', 'l/l']
    const grow = (blocks: Blocks, depth: number): CID => {
      const kind = pick(random, depth === 0 ? 2 : 4)
      if (kind === 0) return blocks.add({ cid: cidOf(noise(4)), bytes: noise(4) })
      if (kind === 1) return blocks.add(symlinkBlock(targets[pick(random, targets.length)] as string))
      // Mostly good names, or nothing would ever get as far as the disk.
      const name = () => names[pick(random, pick(random, 12) === 0 ? names.length : 3)] as string
      const links = Array.from({ length: 1 + pick(random, 3) }, () => link(name(), grow(blocks, depth - 1)))
      return blocks.add(node(encodeDirectory(links)))
    }
    let full = 0
    for (let i = 0; i < 1_000; i++) {
      const blocks = new Blocks()
      const cid = grow(blocks, 4)
      // Twice into the same place, so that the symlinks of the last tree lie in the way of the next.
      const target = join(dir.path, 'in', `${i >> 2}`)
      await mkdir(target, { recursive: true })
      try {
        await writeTree(cid, blocks.get, join(target, 't'), { overwrite: i % 2 === 0 })
        full++
      } catch (error) {
        if (!CairnError.is(error)) throw error
      }
      assert.ok((await readdir(target)).every((name) => name === 't' || name.endsWith('.part')))
    }
    assert.equal(await readdir(dir.path), ['in'])
    assert.ok(full > 100, `${full} were written whole`)
  })
)

write('names that are unsafe only on Windows are refused there', () => {
  for (const name of ['..\\x', 'c:x', 'CON', 'nul.txt', 'com1', 'x.', 'x ']) {
    assert.ok(unsafeName(name, 'win32'), name)
    assert.is(unsafeName(name, 'linux'), undefined)
  }
  for (const name of ['console', 'a.b', '.x', 'com']) assert.is(unsafeName(name, 'win32'), undefined)
})

write('a kill at any moment leaves no partial file under its final name, and a second run completes', () =>
  inScratch(async (dir) => {
    const target = join(dir.path, 'out')
    const tree: TreeEntry[] = Array.from({ length: 40 }, (_, i) => ({
      type: 'file',
      path: [`${i}`],
      content: [noise(5_000 + i, i)]
    }))
    const { root, blocks } = await collect(treeBlocks(tree, { chunkBytes: 100 }))
    const car = join(dir.path, 'blocks.json')
    await writeFile(
      car,
      JSON.stringify([...blocks.all].map(([key, bytes]) => [key, Buffer.from(bytes).toString('hex')]))
    )
    const child = join(import.meta.dirname, '..', 'support', 'get.ts')
    for (let round = 1; round <= 4; round++) {
      const args = [...process.execArgv, child, car, String(root.cid), target, '400']
      const killed = spawn(process.execPath, args, { stdio: 'inherit' })
      await new Promise((resolve) => killed.once('close', resolve))
      assert.is(killed.signalCode, 'SIGKILL', `round ${round}`)
      for (const name of await readdir(target)) {
        if (name.endsWith('.part')) continue
        assert.equal(
          await readFile(join(target, name)),
          Buffer.from(noise(5_000 + Number(name), Number(name)))
        )
      }
    }
    const written = await plainly(root.cid, blocks.get, target)
    assert.ok(written.kept > 0)
    assert.ok((await collect(treeBlocks(walkPath(target), { chunkBytes: 100 }))).root.cid.equals(root.cid))
    assert.is((await readdir(target)).length, 40)
  })
)

write('with onUnreadable, all other files are written, and each missing one is reported', async () => {
  const files = ['a', 'd/b', 'd/c', 'e/f', 'g'].map((path, i): TreeEntry => {
    return { type: 'file', path: path.split('/'), content: [noise(path === 'd/c' ? 25 : 5, i + 1)] }
  })
  const { root, blocks } = await collect(treeBlocks(files, { chunkBytes: 10 }))
  const lost = [
    cidOf(noise(5, 1)),
    cidOf(noise(25, 3).subarray(10, 20)),
    await resolvePath(root.cid, 'e', blocks.get)
  ]
  for (const cid of lost) assert.ok(blocks.all.delete(keyOf(cid)))
  await inScratch(async ({ path: scratch }) => {
    const reported: string[] = []
    await plainly(root.cid, blocks.get, join(scratch, 'out'), {
      onUnreadable: ({ path }) => reported.push(path)
    })
    assert.equal(reported.sort(), ['a', 'd/c', 'e'])
    const written = (await picture(join(scratch, 'out'))).filter((line) => !line.includes('.part'))
    assert.equal(written, ['d/', `d/b ${cidOf(noise(5, 2))}`, `g ${cidOf(noise(5, 5))}`])
  })
})

bothWays(
  'with retry, holders that are never online together complete a tree, and send each leaf once',
  (writeTree) =>
    inScratch(async (dir) => {
      const { root, blocks } = await made()
      const holderOf = (cid: CID): number => (cid.multihash.digest[0] as number) % 3
      const leaves: string[] = []
      let rounds = 0
      const getBlock = async (cid: CID): Promise<Uint8Array> => {
        if (!cid.equals(root.cid) && holderOf(cid) !== rounds % 3)
          throw new CairnError(
            'NO_PROVIDER',
            `no node could provide ${cid}: ${ASLEEP_PREFIX}m${holderOf(cid)}`
          )
        if (cid.code === CODECS.raw) leaves.push(`${cid}`)
        return await blocks.get(cid)
      }
      const [whole, target] = [join(dir.path, 'whole'), join(dir.path, 'out')]
      const expected = await writeTree(root.cid, blocks.get, whole)
      const complete = await picture(whole)
      const retry = async (): Promise<boolean> => {
        for (const line of await picture(target))
          assert.ok(line.includes('.part') || complete.includes(line), line)
        // The tree has 200 leaves, but is only seven blocks deep.
        return ++rounds < 3 * 7
      }
      assert.equal(await writeTree(root.cid, getBlock, target, { retry }), expected)
      assert.equal(await picture(target), complete)
      assert.ok(rounds > 2)
      assert.is(new Set(leaves).size, leaves.length)
    })
)

write.run()
