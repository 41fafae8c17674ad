/** A restore over an existing folder: obstacles, entries that the state lacks, and `--delete`. */
// limit: 180 s
import { mkdir, readdir, readFile, rename, rm, stat, symlink, utimes, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inProcess, inScope } from '../support/scope.ts'

const test = suite('restore in place')

async function write(folder: string, files: Readonly<Record<string, string>>): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), text)
  }
}

async function filesIn(folder: string): Promise<Record<string, string>> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  const paths = entries.filter((one) => !one.isDirectory()).map((one) => join(one.parentPath, one.name))
  const read = async (path: string) => [path.slice(folder.length + 1), await readFile(path, 'utf8')] as const
  return Object.fromEntries(await Promise.all(paths.map(read)))
}

const SAVED = { a: 'old', 'dir/b': 'b', file: 'f', 'photos/1': '1', 'photos/2': '2' }

test('every obstacle is listed, and all other entries are restored', () =>
  inScope(async ({ cairn, folder }) => {
    const at = join(folder, 'in')
    await write(at, SAVED)
    await symlink('a', join(at, 'link'))
    await cairn('backup', at, '--name', 'b')
    await rm(at, { recursive: true })
    const inTheWay = { a: 'edited', dir: 'a file', 'file/x': 'a folder', link: 'no link' }
    await write(at, inTheWay)
    await utimes(join(at, 'link'), 1_000, 1_000)
    const { exit, stderr } = await cairn('restore', 'b', '--target', at)
    assert.not.ok([0, 6, 10].includes(exit ?? 0))
    for (const name of ['a', 'dir', 'file', 'link']) assert.match(stderr, `not restored: ${join(at, name)}`)
    assert.match(stderr, /2 files restored to .*, but 4 entries failed/)
    assert.equal(await filesIn(at), { ...inTheWay, 'photos/1': '1', 'photos/2': '2' })
    assert.is((await stat(join(at, 'link'))).mtimeMs, 1_000_000)
  }))

test('--force names what the state lacks, and --delete removes it unless the backup leaves it out', () =>
  inScope(async ({ cairn, folder }) => {
    const at = join(folder, 'in')
    await write(at, SAVED)
    await utimes(join(at, 'photos'), 1_000, 1_000)
    await cairn(
      'backup',
      at,
      '--name',
      'b',
      '--encrypt',
      '--no-hidden',
      '--exclude',
      '*.tmp',
      '--exclude',
      '/photos/raw'
    )
    const leftOut = { '.ssh/key': 'k', 'new/c.tmp': 't', 'photos/raw/r': 'r' }
    await write(at, { ...leftOut, a: 'edited', 'a-wal': 'w', 'new/c': 'c', 'photos/later/3': '3' })
    const forced = await cairn('restore', 'b', '--target', at, '--force')
    assert.is(forced.exit, 0, forced.stderr)
    assert.match(forced.stderr, /3 entries that the state lacks:\s+a-wal\s+new\s+photos\/later\s+To delete/)

    for (const name of ['dir', 'file']) await rm(join(at, name), { recursive: true })
    await write(at, { dir: 'a file', 'file/x': 'a folder' })
    const before = await filesIn(at)
    const dry = await cairn('restore', 'b', '--target', at, '--delete', '--dry-run')
    const lines = ['changed  dir', 'added    dir/b', 'changed  file', 'removed  file/x', 'removed  a-wal']
    for (const line of lines) assert.ok(dry.stdout.split('\n').includes(line), `${line}\n${dry.stdout}`)
    assert.equal(dry.stdout.match(/^removed {2}(new|photos).*/gm), [
      'removed  new/c',
      'removed  photos/later/3',
      'removed  photos/later'
    ])
    assert.equal(await filesIn(at), before)

    const part = await cairn('restore', 'b/photos', '--target', join(at, 'photos'), '--delete')
    assert.match(part.stdout, /^removed {2}later\/3\nremoved {2}later\n/, part.stderr)
    assert.is((await stat(join(at, 'photos'))).mtimeMs, 1_000_000)
    const whole = await cairn('restore', 'b', '--target', at, '--delete', '--check')
    assert.is(whole.exit, 0, whole.stderr)
    assert.equal(await filesIn(at), { ...SAVED, ...leftOut })
  }))

test('a restore that replaces an entry of another type counts only the unchanged files as present', () =>
  inScope(async ({ cairn, folder }) => {
    const at = join(folder, 'in')
    await write(at, { unchanged: 'ab', deleted: 'cdef', file: 'g' })
    await cairn('backup', at, '--name', 'b')
    for (const name of ['deleted', 'file']) await rm(join(at, name))
    await write(at, { 'file/x': 'a folder' })
    assert.match((await cairn('restore', 'b', '--target', at, '--delete')).stderr, /\b2 B already present/)
  }))

const LATER_EXCLUSIONS: Record<string, { ignored?: string; flags?: string[] }> = {
  'an ignore file': { ignored: '.data/' },
  'an exclusion': { flags: ['--exclude', '/.data'] },
  '--no-hidden': { flags: ['--no-hidden'] }
}

for (const [cause, { ignored, flags }] of Object.entries(LATER_EXCLUSIONS))
  test(`--delete of a part spares a folder that is now left out by ${cause}`, () =>
    inScope(async ({ cairn, folder }) => {
      const at = join(folder, 'in')
      await write(at, { '.data/deep/old': 'o', 'other/old': 'o' })
      await cairn('backup', at, '--name', 'b', '--hidden')
      const { name: state } = JSON.parse((await cairn('backup', 'ls', 'b', '--json')).stdout)
      if (ignored !== undefined) await write(at, { '.cairnignore': ignored })
      if (flags !== undefined)
        assert.is((await cairn('backup', at, '--name', 'b', '--allow-shrink', ...flags)).exit, 0)
      await write(at, { '.data/deep/only-copy': 'n', 'other/new': 'n' })
      for (const part of ['.data', '.data/deep', 'other']) {
        const restored = await cairn('restore', `${state}/${part}`, '--target', join(at, part), '--delete')
        assert.is(restored.exit, 0, restored.stderr)
      }
      assert.equal(await filesIn(join(at, '.data')), { 'deep/old': 'o', 'deep/only-copy': 'n' })
      assert.equal(await filesIn(join(at, 'other')), { old: 'o' })
    }))

test('--delete stays within the paths of the backup, and spares the data directory', () =>
  inScope(async ({ cairn, folder }) => {
    await write(folder, { 'etc/a': 'a', 'srv/www/b': 'b', 'srv/other': 'o' })
    await cairn('backup', join(folder, 'etc'), join(folder, 'srv/www'), '--name', 'host')
    await write(folder, { 'etc/new': 'n', 'usr/c': 'c' })
    const { stdout, stderr } = await cairn('restore', 'host', '--target', folder, '--delete')
    assert.equal(stdout.match(/^removed.*/gm), ['removed  etc/new'], stderr)

    const [, title = ''] = /^(host@\S+)/m.exec((await cairn('backup', 'ls', 'host')).stdout) ?? []
    await cairn('backup', folder, '--name', 'host', '--hidden')
    const earlier = await cairn('restore', title, '--target', folder, '--delete')
    assert.equal([earlier.exit, earlier.stdout.match(/^removed.*/gm)], [0, null], earlier.stderr)
    const latest = await cairn('restore', 'host', '--target', folder, '--delete')
    assert.equal([latest.exit, latest.stdout.match(/^removed.*/gm)], [0, null], latest.stderr)
  }))

for (const encryption of ['--encrypt', '--no-encrypt'])
  test(`--delete spares what was or is left out, and follows its dry run (${encryption})`, () =>
    inScope(async ({ cairn, folder }) => {
      const at = join(folder, 'in')
      const tag = 'Signature: 8a477f597d28d172789f06886806bc55\n'
      const saved = {
        '.cairnignore': 'videos\n',
        'sub/.cairnignore': '*.o\n!keep.o\n',
        'cache/CACHEDIR.TAG': tag
      }
      const neverStored = { 'videos/v': 'v', 'sub/a.o': 'o', 'raw/r': 'r', 'cache/c': 'c' }
      await write(at, { ...saved, ...neverStored })
      await cairn('backup', at, '--name', 'b', encryption, '--exclude', '/raw', '--exclude-caches')
      const [, title = ''] = /^(b@\S+)/m.exec((await cairn('backup', 'ls', 'b')).stdout) ?? []
      await write(at, { '.cairnignore': 'footage\n', 'sub/.cairnignore': '' })
      await rm(join(at, 'cache/CACHEDIR.TAG'))
      await cairn('backup', at, '--name', 'b', '--exclude', '/later', '--no-exclude-caches')
      const ignoredToday = { 'footage/f': 'f', 'later/l': 'l' }
      await write(at, { ...ignoredToday, '.new': 'n', 'sub/keep.o': 'k' })
      const removedBy = async (...flags: string[]) => {
        const { exit, stdout, stderr } = await cairn('restore', title, '--target', at, '--delete', ...flags)
        assert.is(exit, 0, stderr)
        return stdout.match(/^removed.*/gm)
      }
      assert.equal(await removedBy('--dry-run'), ['removed  .new', 'removed  sub/keep.o'])
      assert.equal(await removedBy(), ['removed  .new', 'removed  sub/keep.o'])
      assert.is(await removedBy(), null, 'a repeat spares the same, although .cairnignore is the old one')
      assert.equal(await filesIn(at), { ...saved, ...neverStored, ...ignoredToday })
    }))

for (const first of ['--delete', '--force'])
  test(`--delete spares what a .cairnignore ignored before a restore with ${first} has reverted it`, () =>
    inScope(async ({ cairn, folder }) => {
      const at = join(folder, 'in')
      const saved = { '.cairnignore': 'videos\n', 'sub/a': 'a' }
      await write(at, saved)
      await cairn('backup', at, '--name', 'b')
      const ignored = { 'footage/f': 'f', 'sub/b.o': 'o' }
      await write(at, { ...ignored, '.cairnignore': 'footage\n', 'sub/.cairnignore': '*.o\n' })
      for (const flag of [first, '--delete', '--delete']) {
        const { exit, stderr } = await cairn('restore', 'b', '--target', at, flag)
        assert.is(exit, 0, stderr)
      }
      assert.equal(await filesIn(at), { ...saved, ...ignored })
    }))

test('--delete and its dry run refuse if a folder with ignored files is in the way of a file', () =>
  inScope(async ({ cairn, folder }) => {
    const at = join(folder, 'in')
    await write(at, { a: 'old', build: 'a script' })
    await cairn('backup', at, '--name', 'b', '--exclude', '*.o')
    await rm(join(at, 'build'))
    const before = { a: 'edited', 'build/main.o': 'o', 'build/log': 'l' }
    await write(at, before)
    for (const flags of [['--dry-run'], []]) {
      const { exit, stdout, stderr } = await cairn('restore', 'b', '--target', at, '--delete', ...flags)
      assert.equal([exit, stdout, await filesIn(at)], [2, '', before], stderr)
      assert.match(stderr, 'the state has a file at build, but the folder there has entries')
    }
  }))

test('--delete asks for every target that the state was not made from', () =>
  inScope(async ({ cairn, folder }) => {
    const [home, docs] = [join(folder, 'me'), join(folder, 'me/docs')]
    await write(home, { 'docs/2024/a': 'a', 'docs/2025/b': 'b', 'photos/sea': 's' })
    await cairn('backup', docs, '--name', 'b')
    const isRefused = async (what: string, target: string, why: string) => {
      const before = await filesIn(home)
      const { exit, stderr } = await cairn('restore', what, '--target', target, '--delete')
      assert.equal([exit, await filesIn(home)], [2, before], stderr)
      for (const text of [why, '--yes']) assert.match(stderr, text)
    }
    await isRefused('b', home, `the state was made from ${docs}, not from ${home}`)
    await isRefused('b/2024', docs, '2025/b')
    await rename(docs, join(home, 'moved'))
    await write(docs, { other: 'o' })
    await isRefused('b', docs, 'is another folder or disk than the one that was backed up')
    assert.is((await cairn('restore', 'b', '--target', docs, '--delete', '--yes')).exit, 0)
    assert.equal(await filesIn(docs), { '2024/a': 'a', '2025/b': 'b' })
    assert.is((await cairn('restore', 'b', '--target', join(home, 'empty'), '--delete')).exit, 0)
  }))

test('--delete neither replaces nor deletes what has changed since its plan', () =>
  inScope(async ({ cairn, folder, node, url }) => {
    const [at, other] = [join(folder, 'in'), join(folder, 'other')]
    await write(at, SAVED)
    await cairn('backup', at, '--name', 'b')
    await write(other, { a: 'planned', file: 'planned', extra: 'planned', gone: 'planned' })
    const edits = { a: 'edited', dir: 'new', extra: 'edited', 'photos/1': 'new' }
    const edit = async () => {
      const askedMs = Date.now()
      // The clock of the file system lags by up to a tick.
      do await write(other, edits)
      while ((await stat(join(other, 'a'))).mtimeMs < askedMs + 1)
    }
    const args = [
      'restore',
      'b',
      '--target',
      other,
      '--delete',
      '--home',
      join(folder, 'home'),
      '--node',
      url
    ]
    const { exit, stderr } = await inProcess(args, node.token, edit)
    assert.not.ok([0, 6, 10].includes(exit ?? 0))
    for (const path of Object.keys(edits)) assert.match(stderr, `${join(other, path)} has changed during`)
    assert.equal(await filesIn(other), { ...edits, file: 'f', 'photos/2': '2' })
  }))

test('the versions of a file are found after the backup has gained a folder', () =>
  inScope(async ({ cairn, folder }) => {
    const [docs, pictures] = [join(folder, 'docs'), join(folder, 'pictures')]
    await write(folder, { 'docs/a': 'old', 'pictures/p': 'p' })
    await cairn('backup', docs, '--name', 'b')
    await write(docs, { a: 'newer' })
    await cairn('backup', docs, pictures, '--name', 'b')
    for (const path of ['b/docs/a', 'b/a']) {
      const { stdout } = await cairn('backup', 'versions', path)
      assert.equal(stdout.match(/(?<=b@[\dT-]+)\/\S+/g), ['/docs/a', '/a'], stdout)
    }
  }))

test('--delete is refused for what is no backup', () =>
  inScope(async ({ cairn, folder, put }) => {
    const tree = join(folder, 'tree')
    const cid = await put(tree, '--name', 'plain')
    await write(tree, { extra: 'e' })
    for (const what of [cid, 'plain']) {
      const { exit, stderr } = await cairn('restore', what, '--target', tree, '--delete')
      assert.equal([exit, /nothing was restored or deleted/.test(stderr)], [2, true], stderr)
    }
    assert.is(await readFile(join(tree, 'extra'), 'utf8'), 'e')
  }))

test("verify applies a backup's settings, and --exclude-caches is remembered", () =>
  inScope(async ({ cairn, folder }) => {
    const at = join(folder, 'in')
    const tag = 'Signature: 8a477f597d28d172789f06886806bc55\n'
    await write(at, { doc: 'd', 'junk/j': 'j', 'cache/CACHEDIR.TAG': tag, 'cache/c': 'c' })
    await write(at, { 'real/CACHEDIR.TAG': 'no signature', 'real/r': 'r' })
    await cairn('backup', at, '--name', 'b', '--exclude', '/junk', '--owners', '--exclude-caches')
    await write(at, { 'cache/d': 'd' })
    const again = await cairn('backup', at, '--name', 'b')
    assert.match(again.stderr, `${join(at, 'cache')} (a cache)`)
    assert.is((await cairn('cat', 'b/cache/CACHEDIR.TAG')).stdout, tag)
    assert.is((await cairn('cat', 'b/cache/c')).exit, 4)
    assert.is((await cairn('cat', 'b/real/r')).stdout, 'r')
    assert.is((await cairn('verify', at, 'b')).exit, 0)
    await write(at, { new: 'n' })
    assert.is((await cairn('verify', at, 'b')).stdout, 'new: only here\n')
  }))

test.run()
