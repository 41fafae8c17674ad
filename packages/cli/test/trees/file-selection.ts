// limit: 120 s
/** `put` and `get` with unreadable, sparse and special files, against one real node. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFile,
  chmod,
  link,
  mkdir,
  readdir,
  readFile,
  stat,
  truncate,
  writeFile
} from 'node:fs/promises'
import { join } from 'node:path'
import { digestsOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { cleanEnv, jsonLines, LAUNCHER } from '../support/run.ts'
import { FILES, inScope } from '../support/scope.ts'

const MIB = 1024 * 1024
const taken = suite('taken')
/** Files that report a size of 0 but have content: the only ones that fail to read even as root. */
const UNREADABLE = '/proc/sys/kernel/random'

taken('an unreadable file is skipped with exit code 10, or fails the put with --strict', async () => {
  if ((await readdir(UNREADABLE).catch(() => [])).length === 0)
    return console.log(`SKIPPED: no ${UNREADABLE}`)
  await inScope(async ({ cairn }) => {
    const put = await cairn('put', UNREADABLE, '--json')
    assert.is(put.exit, 10)
    const { cid, unread } = jsonLines(put.stdout)[0] as {
      cid: string
      unread: { path: string; why: string }[]
    }
    assert.ok(
      unread.some(({ path, why }) => path === join(UNREADABLE, 'boot_id') && /its reported size/.test(why))
    )
    assert.match(
      (await cairn('put', UNREADABLE)).stderr,
      /warning: left out \d+ entries that could not be read/
    )
    assert.match(cid, /^bafy/)
    const strict = await cairn('put', UNREADABLE, '--strict')
    assert.equal([strict.exit, strict.stdout], [1, ''])
  })
})

taken('the holes of a sparse file take no space, stored or restored', async () => {
  await inScope(async ({ folder, cairn, put, node }) => {
    const [path, back] = [join(folder, 'disk.img'), join(folder, 'back.img')]
    await writeFile(path, 'start')
    await truncate(path, 20 * MIB)
    await appendFile(path, 'middle')
    await truncate(path, 40 * MIB)
    if (512 * (await stat(path)).blocks > MIB) return console.log('SKIPPED: this file system has no holes')
    assert.is((await cairn('get', await put(path), '-o', back)).exit, 0)
    assert.ok((await readFile(back)).equals(await readFile(path)))
    assert.ok(512 * (await stat(back)).blocks < 4 * MIB)
    assert.ok((await node.status()).usage.bytes < 4 * MIB)
  })
})

for (const isGroup of [true, false])
  taken(
    `SIGINT to the ${isGroup ? 'process group' : 'launcher'} of a put explains how to resume`,
    async () => {
      await inScope(async ({ folder, url, node }) => {
        const args = [LAUNCHER, 'put', '-', '--home', join(folder, 'home'), '--node', url]
        const child = spawn(process.execPath, args, {
          env: cleanEnv({ CAIRN_TOKEN: node.token }),
          detached: true
        })
        const [output, closed] = [child.stderr.toArray(), once(child, 'close')]
        // More than a pipe buffers, so the put has started once this write completes.
        await new Promise((resolve) => child.stdin.write(Buffer.alloc(8 * MIB, 1), resolve))
        process.kill((isGroup ? -1 : 1) * (child.pid as number), 'SIGINT') // a terminal signals the group
        assert.equal(await closed, [130, null])
        assert.match((await output).join(''), 'stopped; run the same command again to resume')
      })
    }
  )

taken('--preserve restores modes, and a put without it warns', async () => {
  await inScope(async ({ folder, cairn, put }) => {
    const tree = join(folder, 'tree')
    for (const name of ['a.txt', 'empty']) await chmod(join(tree, name), 0o700)
    const plain = await cairn('put', tree)
    assert.match(plain.stderr, /the modes of 2 files .*--preserve/)
    const cid = await put(tree, '--preserve')
    assert.not.match(plain.stdout, cid)
    assert.is((await cairn('cid', tree, '--preserve')).stdout.trim(), cid)
    assert.is((await cairn('get', cid, '-o', join(folder, 'back'), '--check')).exit, 0)
    assert.is((await stat(join(folder, 'back/a.txt'))).mode & 0o777, 0o700)
    assert.is((await cairn('verify', tree, cid)).exit, 0)
  })
})

taken('get writes into an existing directory, and restores by name and by range', async () => {
  await inScope(async ({ folder, cairn, put }) => {
    const cid = await put(join(folder, 'tree'), '--name', 'papers')
    const into = join(folder, 'into')
    await mkdir(into)
    for (const what of [`${cid}/a.txt`, 'papers/sub/big']) {
      const got = await cairn('get', what, '-o', into)
      assert.is(got.exit, 0, got.stderr)
    }
    assert.equal(await readdir(into), ['a.txt', 'big'])
    assert.is((await cairn('cat', 'papers/sub/big', '--range', '-4')).stdout, 'bigb')
    const before = process.cwd()
    process.chdir(into)
    try {
      assert.is((await cairn('get', 'papers')).exit, 0)
      assert.equal(await readFile(join(into, 'papers/a.txt')), FILES['a.txt'])
    } finally {
      process.chdir(before)
    }
  })
})

taken('a checksum file from Windows is accepted, and excluded files are not expected', async () => {
  await inScope(async ({ folder, put }) => {
    const lines = ['a.txt', 'sub/big'].map(async (path) => {
      const { sha256 = '' } = await digestsOf([FILES[path] as Buffer])
      return `SHA256          ${sha256.toUpperCase()}       C:\\tree\\${path.replace('/', '\\')}`
    })
    const sums = join(folder, 'sums.txt')
    await writeFile(sums, Buffer.from(`\ufeff\r\n${(await Promise.all(lines)).join('\r\n')}\r\n`, 'utf16le'))
    await writeFile(join(folder, 'tree/.cairnignore'), 'empty\r\nnew*\r\n')
    await put(join(folder, 'tree'), '--expect', `@${sums}`, '--exclude', 'back*')
  })
})

taken('--preserve reports hard links, which it cannot store', async () => {
  await inScope(async ({ cairn, folder }) => {
    await link(join(folder, 'tree/a.txt'), join(folder, 'tree/same'))
    const { stderr } = await cairn('put', join(folder, 'tree'), '--preserve')
    assert.match(stderr, 'hard links are not stored: 2 files')
  })
})

taken.run()
