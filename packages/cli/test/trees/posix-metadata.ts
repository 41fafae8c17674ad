/** Links, owners and attributes survive a backup. */

// limit: 180 s
import { chmod, chown, link, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { getAttribute, setAttribute } from '@napi-rs/xattr'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inScope } from '../support/scope.ts'

const test = suite('hard links and owners')

test('a backup records them, and get restores them on request, repeatedly', async () => {
  await inScope(async ({ cairn, folder }) => {
    const [tree, back] = [join(folder, 'tree'), join(folder, 'back')]
    await link(join(tree, 'a.txt'), join(tree, 'sub/same'))
    if (process.getuid?.() === 0) await chown(join(tree, 'sub/big'), 1234, 5678)
    const saved = await cairn('backup', tree, '--name', 'b', '--hard-links', '--owners', '--encrypt')
    assert.is(saved.exit, 0, saved.stderr)
    assert.not.match(saved.stderr, 'are not stored')
    assert.match(saved.stderr, /Restore with: cairn .*restore b -o restored-tree --hard-links --owners\n/)
    assert.match((await cairn('get', 'b', '-o', back)).stderr, 'add --hard-links, --owners or --xattrs')
    assert.is((await stat(join(back, 'a.txt'))).nlink, 1)
    for (const round of ['first', 'again']) {
      const got = await cairn('get', 'b', '-o', back, '--hard-links', '--owners')
      assert.is(got.exit, 0, got.stderr)
      for (const path of ['a.txt', 'sub', 'sub/same', 'sub/big']) {
        const [was, is] = await Promise.all([stat(join(tree, path)), stat(join(back, path))])
        assert.equal([is.nlink, is.uid, is.gid], [was.nlink, was.uid, was.gid], `${round} ${path}`)
        assert.ok(Math.abs(is.mtimeMs - was.mtimeMs) < 1, path)
      }
    }
  })
})

test('extended attributes and setuid bits are reported if dropped, and restored on request', async () => {
  await inScope(async ({ cairn, folder }) => {
    const [tree, back] = [join(folder, 'tree'), join(folder, 'back')]
    const value = Buffer.of(0, 255, 10)
    for (const path of ['a.txt', 'sub']) await setAttribute(join(tree, path), 'user.note', value)
    await chmod(join(tree, 'a.txt'), 0o444)
    await chmod(join(tree, 'sub/big'), 0o4755)
    const dropped = await cairn('backup', tree, '--name', 'b', '--no-owners', '--no-xattrs')
    assert.match(dropped.stderr, 'setuid, setgid and sticky bits are not stored: 1 file')
    assert.match(dropped.stderr, 'extended attributes are not stored: 1 file')
    const saved = await cairn('backup', tree, '--name', 'b', '--xattrs')
    assert.is(saved.exit, 0, saved.stderr)
    const got = await cairn('get', 'b', '-o', back, '--xattrs')
    assert.is(got.exit, 0, got.stderr)
    for (const path of ['a.txt', 'sub'])
      assert.equal(await getAttribute(join(back, path), 'user.note'), value)
    assert.is((await stat(join(back, 'a.txt'))).mode & 0o777, 0o444)

    assert.not.match((await cairn('backup', tree, '--name', 'b', '--owners')).stderr, 'setuid')
    for (const [flags, mode] of [
      [[], 0o755],
      [['--owners'], 0o4755]
    ] as const) {
      assert.is((await cairn('get', 'b', '-o', back, '--force', ...flags)).exit, 0)
      assert.is((await stat(join(back, 'sub/big'))).mode & 0o7777, mode)
    }
  })
})

test.run()
