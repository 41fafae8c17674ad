// own process
// limit: 180 s
import { execFileSync } from 'node:child_process'
import {
  appendFile,
  chmod,
  lstat,
  mkdir,
  readdir,
  readFile,
  rm,
  symlink,
  truncate,
  utimes,
  writeFile
} from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LeftOut, walkPath, writeTree } from '../../src/fs.ts'
import {
  type ByteSource,
  CHUNK_BYTES,
  cidOf,
  type Root,
  readDirectory,
  symlinkBlock,
  treeBlocks
} from '../../src/index.ts'
import { bytesOf, collect, inScratch, listed, noise, oracle, rejects } from '../support/dag.ts'

const walk = suite('walkPath')

walk('a directory has the same CID as from the reference importer', () =>
  inScratch(async (dir) => {
    await mkdir(join(dir.path, 'd', 'e'), { recursive: true })
    const paths = ['b', 'a', 'd/x', 'd/e/y', 'd/ä 😀']
    for (const [i, path] of paths.entries()) await writeFile(join(dir.path, path), noise(2_000_000 * i, i))
    const { root } = await collect(treeBlocks(walkPath(dir.path)))
    const theirs = await oracle(paths.map((path, i) => ({ path, content: noise(2_000_000 * i, i) })))
    assert.is(String(root.cid), theirs.cid)
    assert.is(root.size, 20_000_000)
  })
)

walk('entries are sorted by bytes, and a directory precedes its contents', () =>
  inScratch(async (dir) => {
    await mkdir(join(dir.path, 'b'))
    for (const name of ['b/z', 'b/a', 'c', 'B', '\uffff', '\u{1F600}'])
      await writeFile(join(dir.path, name), '')
    const found = (await listed(walkPath(dir.path))).map(({ type, path }) => `${type} ${path.join('/')}`)
    const files = ['B', 'b/a', 'b/z', 'c', '\uffff', '\u{1F600}'].map((name) => `file ${name}`)
    assert.equal(found, ['directory ', files[0], 'directory b', ...files.slice(1)])
  })
)

walk('a cached file is not read and gives the same tree; the stats of the others are reported', () =>
  inScratch(async (dir) => {
    for (const name of ['a', 'b']) await writeFile(join(dir.path, name), noise(2_000_000, 1))
    const files = new Map<string, Root>()
    const sizes: string[] = []
    const onFile = (path: readonly string[], file: Root) => void files.set(path.join('/'), file)
    const onRead = (path: readonly string[], { size }: { size: bigint }) => void sizes.push(`${path} ${size}`)
    const first = await collect(treeBlocks(walkPath(dir.path, { onRead }), { onFile }))
    assert.equal(sizes, ['a 2000000', 'b 2000000'])
    const known = (path: readonly string[]) => (path[0] === 'a' ? files.get('a') : undefined)
    const again = await collect(treeBlocks(walkPath(dir.path, { onRead, known }), { onFile }))
    assert.is(`${again.root.cid}`, `${first.root.cid}`)
    assert.is(again.root.dagSize, first.root.dagSize)
    assert.equal(sizes.slice(2), ['b 2000000'])
  })
)

walk('empty and multi-chunk files are read completely', () =>
  inScratch(async (dir) => {
    for (const length of [0, 1, CHUNK_BYTES - 1, CHUNK_BYTES, CHUNK_BYTES + 1, 3 * CHUNK_BYTES]) {
      const path = join(dir.path, `${length}`)
      await writeFile(path, noise(length))
      const [entry, ...more] = await listed(walkPath(path))
      assert.is(more.length, 0)
      assert.ok(entry?.type === 'file' && entry.size === length && entry.path.length === 0)
      assert.equal(await bytesOf(entry.content as AsyncIterable<Uint8Array>), Buffer.from(noise(length)))
    }
  })
)

walk('reused buffers give the same blocks for any chunk size', () =>
  inScratch(async (dir) => {
    for (const [i, length] of [5 * CHUNK_BYTES + 9, 0, 3, 2 * CHUNK_BYTES].entries()) {
      await writeFile(join(dir.path, `${i}`), noise(length, i))
    }
    for (const chunkBytes of [CHUNK_BYTES, 700_000, 2 * CHUNK_BYTES]) {
      const fresh = await collect(treeBlocks(walkPath(dir.path), { chunkBytes }))
      const reused = treeBlocks(walkPath(dir.path, { reuse: true }), { chunkBytes })
      const cids: string[] = []
      const memory = new Set<ArrayBufferLike>()
      for await (const { cid, bytes } of reused) {
        assert.ok(cid.equals(cidOf(bytes, { codec: cid.code === 0x55 ? 'raw' : 'dag-pb' })))
        if (bytes.length === CHUNK_BYTES) memory.add(bytes.buffer)
        cids.push(`${cid}`)
      }
      assert.equal(cids, fresh.order.map(String))
      if (chunkBytes === CHUNK_BYTES) assert.is(memory.size, 2)
    }
  })
)

walk('synchronous reads of small files give the same blocks and callbacks', () =>
  inScratch(async (dir) => {
    const sizes = [0, 1, 65_536, 65_537, CHUNK_BYTES + 3]
    for (const [i, length] of sizes.entries()) await writeFile(join(dir.path, `${i}`), noise(length, i))
    await symlink(join(dir.path, '1'), join(dir.path, 'link'))
    for (const { chunkBytes = CHUNK_BYTES, preserve } of [{}, { preserve: true }, { chunkBytes: 1_000 }]) {
      const read = async (atOnce: boolean) => {
        const reported: string[] = []
        const onRead = (path: readonly string[], { size }: { size: bigint }) =>
          reported.push(`${path} ${size}`)
        const onFile = (path: readonly string[], { cid }: { cid: CID }) => reported.push(`${path} is ${cid}`)
        const how = { atOnce, reuse: true, onRead, ...(preserve === undefined ? {} : { preserve }) }
        const { order } = await collect(treeBlocks(walkPath(dir.path, how), { chunkBytes, onFile }))
        return { cids: order.map(String), reported: new Set(reported) }
      }
      const found = await read(true)
      assert.equal(found, await read(false))
      assert.is(found.reported.size, 2 * sizes.length)
    }
    await rejects(() => listed(walkPath(join(dir.path, 'none'), { atOnce: true })), 'NOT_FOUND', /none/)
  })
)

walk('a symlink named on the command line is followed, one inside is kept', () =>
  inScratch(async (dir) => {
    await mkdir(join(dir.path, 'real'))
    await writeFile(join(dir.path, 'file'), noise(3))
    await symlink('../nowhere', join(dir.path, 'real', 'inside'))
    await symlink('real', join(dir.path, 'to-directory'))
    await symlink('file', join(dir.path, 'to-file'))
    const found = await listed(walkPath(join(dir.path, 'to-directory')))
    assert.equal(
      found.map(({ type }) => type),
      ['directory', 'symlink']
    )
    const { root, blocks } = await collect(treeBlocks(walkPath(join(dir.path, 'real'))))
    assert.ok(blocks.all.size === 2 && root.size === 0)
    assert.equal([...blocks.all.values()][0], symlinkBlock('../nowhere').bytes)
    assert.ok(
      (await collect(treeBlocks(walkPath(join(dir.path, 'to-file'))))).root.cid.equals(cidOf(noise(3)))
    )
  })
)

walk('hidden files are skipped and reported, or included on request', () =>
  inScratch(async (dir) => {
    await mkdir(join(dir.path, '.git'))
    for (const name of ['.git/x', '.env', 'seen']) await writeFile(join(dir.path, name), name)
    const leftOut: LeftOut[] = []
    const names = async (hidden: boolean) => {
      const found = await listed(walkPath(dir.path, { hidden, onLeftOut: (left) => leftOut.push(left) }))
      return found.map(({ path }) => path.join('/'))
    }
    assert.equal(await names(false), ['', 'seen'])
    assert.equal(
      leftOut.map(({ path, why }) => `${path} ${why}`),
      [`${join(dir.path, '.env')} hidden`, `${join(dir.path, '.git')} hidden`]
    )
    assert.equal(await names(true), ['', '.env', '.git', '.git/x', 'seen'])
    assert.is(leftOut.length, 2)
    assert.is((await listed(walkPath(join(dir.path, '.git')))).length, 2, 'the argument itself is taken')
  })
)

walk('sockets and pipes are skipped and reported; as the argument they are refused', () =>
  inScratch(async (dir) => {
    const path = join(dir.path, 'socket')
    const server = createServer().listen(path)
    try {
      execFileSync('mkfifo', [join(dir.path, 'pipe')])
      const leftOut: string[] = []
      const found = await listed(walkPath(dir.path, { onLeftOut: ({ path }) => leftOut.push(path) }))
      assert.is(found.length, 1)
      assert.equal(leftOut, [join(dir.path, 'pipe'), path])
      await rejects(() => listed(walkPath(path)), 'BAD_NAME', /neither/)
    } finally {
      server.close()
    }
  })
)

walk('names that are not UTF-8 round-trip', () =>
  inScratch(async (dir) => {
    if (process.platform !== 'linux') return console.log('SKIPPED: names are text here')
    const [from, to] = [join(dir.path, 'from'), join(dir.path, 'to')]
    const name = Buffer.from('caf\xe9', 'latin1')
    await mkdir(Buffer.concat([Buffer.from(`${from}/`), name]), { recursive: true })
    await writeFile(Buffer.concat([Buffer.from(`${from}/`), name, Buffer.from('/'), name]), 'x')
    await symlink('x', Buffer.concat([Buffer.from(`${from}/l`), name]))
    const { root, blocks } = await collect(treeBlocks(walkPath(from)))
    await writeTree(root.cid, blocks.get, to)
    assert.equal(await readdir(to, { encoding: 'buffer' }), await readdir(from, { encoding: 'buffer' }))
    assert.is(`${(await collect(treeBlocks(walkPath(to)))).root.cid}`, `${root.cid}`)
  })
)

walk('a missing path is NOT_FOUND', () =>
  inScratch(async (dir) => {
    await rejects(() => listed(walkPath(join(dir.path, 'none'))), 'NOT_FOUND', /none/)
  })
)

/** Reads a file, and does something to it after the first piece. */
async function readWhile(path: string, change: () => Promise<void>): Promise<Buffer> {
  const pieces: Uint8Array[] = []
  for await (const entry of walkPath(path)) {
    assert.ok(entry.type === 'file')
    for await (const piece of entry.content as AsyncIterable<Uint8Array>) {
      if (pieces.push(piece) === 1) await change()
    }
  }
  return Buffer.concat(pieces)
}

walk('a growing file is read as of open, even if it never stops growing', () =>
  inScratch(async (dir) => {
    const path = join(dir.path, 'log')
    await writeFile(path, noise(3 * CHUNK_BYTES + 7))
    const read = await readWhile(path, () => appendFile(path, noise(5 * CHUNK_BYTES, 2)))
    assert.ok(read.equals(noise(3 * CHUNK_BYTES + 7)))
    assert.ok((await readWhile(path, () => utimes(path, 1, 1))).equals(await readFile(path)), 'touched')
  })
)

walk('a file with a wrong reported size is refused, not read as empty', () =>
  inScratch(async () => {
    if (process.platform !== 'linux') return console.log('SKIPPED: there is no /proc')
    for (const atOnce of [true, false]) {
      await rejects(
        async () => void (await collect(treeBlocks(walkPath('/proc/self/status', { atOnce })))),
        'BAD_NAME',
        /longer than its reported size/
      )
    }
  })
)

walk('with onUnread, an unreadable entry is skipped without affecting the others', () =>
  inScratch(async (dir) => {
    for (const name of ['a', 'b', 'c', 'd']) await writeFile(join(dir.path, name), noise(2 * CHUNK_BYTES, 3))
    await mkdir(join(dir.path, 'e'))
    const at = (name: string) => join(dir.path, name)
    const spoilt: string[] = []
    async function* spoiling(onUnread?: (path: string) => void) {
      for await (const entry of walkPath(dir.path, onUnread === undefined ? {} : { onUnread })) {
        const name = entry.path.join('/')
        if (name === 'a') await rm(at('b'))
        if (name === 'c' && entry.type === 'file')
          yield { ...entry, content: cutShort(at('c'), entry.content) }
        else yield entry
        if (name === 'd') await rm(at('e'), { recursive: true })
      }
    }
    await rejects(async () => void (await collect(treeBlocks(spoiling()))), 'NOT_FOUND')
    await writeFile(at('b'), 'b')
    const { root, blocks } = await collect(treeBlocks(spoiling((path) => spoilt.push(path))))
    assert.equal(spoilt, ['b', 'c', 'e'].map(at))
    const names: string[] = []
    for await (const { name } of readDirectory(root.cid, blocks.get)) names.push(name)
    assert.equal(names, ['a', 'd'])
  })
)

/** The file loses its end after the first piece. */
async function* cutShort(path: string, content: ByteSource): AsyncGenerator<Uint8Array> {
  let first = true
  for await (const piece of content) {
    if (first) await truncate(path, 10)
    first = false
    yield piece
  }
}

walk('modes and times round-trip on request', () =>
  inScratch(async (dir) => {
    const [from, to] = [join(dir.path, 'from'), join(dir.path, 'to')]
    await mkdir(join(from, 'd'), { recursive: true })
    const modes = { run: 0o755, secret: 0o600, 'd/shared': 0o664 }
    for (const [name, mode] of Object.entries(modes)) {
      await writeFile(join(from, name), name)
      await chmod(join(from, name), mode)
      await utimes(join(from, name), 1_000_000_000.5, 1_000_000_000.5)
    }
    await symlink('run', join(from, 'link'))
    await chmod(join(from, 'd'), 0o500)
    await utimes(join(from, 'd'), -86_400.25, -86_400.25)
    const { root, blocks } = await collect(treeBlocks(walkPath(from, { preserve: true })))
    for (let again = 0; again < 2; again++) await writeTree(root.cid, blocks.get, to)
    for (const name of ['', ...Object.keys(modes), 'd', 'link']) {
      const [a, b] = await Promise.all([from, to].map((side) => lstat(join(side, name))))
      assert.is(b?.mode, a?.mode, name)
      assert.ok(
        Math.abs((b?.mtimeMs ?? 0) - (a?.mtimeMs ?? 1)) < 0.01,
        `${name}: ${a?.mtimeMs} ${b?.mtimeMs}`
      )
    }
    const plain = await collect(treeBlocks(walkPath(from)))
    assert.is(`${(await collect(treeBlocks(walkPath(to)))).root.cid}`, `${plain.root.cid}`)
    await chmod(join(from, 'd'), 0o700)
    await chmod(join(to, 'd'), 0o700)
  })
)

walk('ignored entries are skipped with their contents', () =>
  inScratch(async (dir) => {
    await mkdir(join(dir.path, 'build/deep'), { recursive: true })
    for (const name of ['build/x', 'build/deep/y', 'keep', 'b']) await writeFile(join(dir.path, name), name)
    const requested: string[] = []
    const ignores = async (path: readonly string[]) => {
      requested.push(path.join('/'))
      return (name: string, isDirectory: boolean) => isDirectory && name === 'build'
    }
    const found = (await listed(walkPath(dir.path, { ignores }))).map(({ path }) => path.join('/'))
    assert.equal([found, requested], [['', 'b', 'keep'], ['']])
  })
)

walk('a file that changes while it is read is refused', () =>
  inScratch(async (dir) => {
    const path = join(dir.path, 'file')
    const changes: [string, () => Promise<void>][] = [
      ['shrinks', () => truncate(path, 10)],
      ['is written again', () => writeFile(path, noise(4 * CHUNK_BYTES, 9))],
      ['is written again and grows', () => writeFile(path, noise(5 * CHUNK_BYTES, 9))]
    ]
    for (const [what, change] of changes) {
      await writeFile(path, noise(4 * CHUNK_BYTES))
      await rejects(async () => void (await readWhile(path, change)), 'FILE_CHANGED').catch((cause) =>
        assert.unreachable(`${what}: ${cause}`)
      )
    }
  })
)

walk('files are closed when the reader stops early', () =>
  inScratch(async (dir) => {
    if (process.platform !== 'linux') return
    await writeFile(join(dir.path, 'file'), noise(4 * CHUNK_BYTES))
    const { readdirSync } = await import('node:fs')
    const open = () => readdirSync('/proc/self/fd').length
    const before = open()
    for (let i = 0; i < 5; i++) {
      for await (const entry of walkPath(join(dir.path, 'file'))) {
        if (entry.type === 'file') for await (const piece of entry.content) if (piece.length > 0) break
      }
    }
    assert.is(open(), before)
  })
)

walk.run()
