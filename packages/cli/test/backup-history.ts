/** Finding files across states, removing them from all, and restoring from a disk without its node. */
// limit: 120 s
import { randomBytes } from 'node:crypto'
import { cp, mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { inProcess, inScope, type Scope } from './support/scope.ts'

const VIDEO = randomBytes(3_000_000)

/** Three states of `b`. The second alone has `Tax 2024.pdf`, and the last two have `private/`. */
async function saveThree({ cairn, folder }: Scope, ...flags: string[]): Promise<string[]> {
  const states = [
    { video: VIDEO, 'docs/note': 'first' },
    { 'docs/Tax 2024.pdf': 'tax', 'private/key': 'secret', 'private/big': randomBytes(1_500_000) },
    { 'docs/note': 'the third' }
  ]
  const titles: string[] = []
  for (const [i, files] of states.entries()) {
    for (const [path, content] of Object.entries(files)) {
      await mkdir(dirname(join(folder, 'in', path)), { recursive: true })
      await writeFile(join(folder, 'in', path), content, { mode: 0o640 })
    }
    if (i === 2) await rm(join(folder, 'in/docs/Tax 2024.pdf'))
    const { stdout } = await cairn('backup', join(folder, 'in'), '--name', 'b', ...flags)
    titles.push(/^b@\S+/m.exec(stdout)?.[0] ?? '')
  }
  return titles
}

test("rewrite leaves a user's own name that is spelled like its staging name", () =>
  inScope(async (scope) => {
    const { cairn, folder } = scope
    await saveThree(scope, '--no-encrypt')
    await cairn('put', join(folder, 'in/docs/note'), '--name', 'b@rewrite')
    const refused = await cairn('backup', 'rewrite', 'b', '--exclude', '/private', '--yes')
    assert.match(refused.stderr, 'nothing was changed, because the name b@rewrite is in use')
    assert.is((await cairn('cat', 'b@rewrite')).stdout, 'the third')
  }))

test('find lists each version of a file once, with the newest state that has it', () =>
  inScope(async (scope) => {
    const [, second, third] = await saveThree(scope, '--encrypt')
    const found = async (...args: string[]) =>
      (await scope.cairn('backup', 'find', ...args)).stdout.match(/b@.*/g)
    assert.equal(await found('tax'), [`${second}/docs/Tax 2024.pdf`])
    assert.equal(await found('*.PDF', 'b'), [`${second}/docs/Tax 2024.pdf`])
    assert.equal(await found('docs/n*'), [`${third}/docs/note`, `${second}/docs/note`])
    assert.is((await scope.cairn('backup', 'find', 'nothing')).exit, 4)
  }))

for (const flag of ['--encrypt', '--no-encrypt']) {
  test(`${flag}: rewrite removes a folder from all states, and keeps the rest as it was`, () =>
    inScope(async (scope) => {
      const { cairn, folder, node } = scope
      const titles = await saveThree(scope, flag, '--owners')
      const listed = async () => (await cairn('backup', 'ls', 'b')).stdout.match(/^b@\S+/gm)?.reverse()
      const rewrite = (...more: string[]) => cairn('backup', 'rewrite', 'b', '--exclude', '/private', ...more)
      assert.is((await rewrite('--dry-run')).stdout, 'removed  private/big\nremoved  private/key\n')
      assert.is((await rewrite()).exit, 2, 'it must be confirmed')
      assert.is((await rewrite('--exclude', '*', '--yes')).exit, 2, 'no state may become empty')
      assert.is((await cairn('cat', 'b/private/key')).stdout, 'secret')

      const done = await rewrite('--yes')
      assert.equal([done.exit, done.stdout.match(/^rewrote/gm)?.length], [0, 2], done.stderr)
      assert.equal(await listed(), titles)
      assert.is((await cairn('backup', 'find', 'private')).exit, 4)
      assert.not.match((await cairn('cat', 'b/.cairn-metadata.json')).stdout, 'private')
      assert.is((await rewrite('--yes')).exit, 4)
      assert.is((await cairn('cat', `${titles[1]}/docs/Tax 2024.pdf`)).stdout, 'tax')
      const back = join(folder, 'back')
      const restored = await cairn('restore', 'b', '--target', back, '--check', '--owners', '--json')
      assert.equal([restored.exit, JSON.parse(restored.stdout).unchecked], [0, 0], restored.stderr)
      assert.ok(VIDEO.equals(await readFile(join(back, 'video'))))
      assert.is((await stat(join(back, 'docs/note'))).mode & 0o777, 0o640)
      assert.ok((await node.status()).usage.bytes < 5_000_000, 'the video is not stored again')
      assert.match((await cairn('backup', join(folder, 'in'), '--name', 'b')).stderr, 'nothing has changed')
    }))

  test(`${flag}: a copy of the store and the key restore a backup without a node`, () =>
    inScope(async (scope) => {
      const { folder } = scope
      await saveThree(scope, flag)
      const [disk, home] = [join(folder, 'disk'), join(folder, 'new-home')]
      await scope.restart((old) => cp(join(old, 'store'), disk, { recursive: true }))
      const offline = (...args: string[]) => inProcess(['--home', home, 'store', 'restore', disk, ...args])
      if (flag === '--encrypt') {
        assert.match((await offline()).stderr, 'another encryption key is needed')
        await cp(join(folder, 'home/keys'), join(home, 'keys'), { recursive: true })
      }
      const rows = (await offline('--json')).stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))
      assert.equal(rows.map(({ files }) => files).sort(), [2, 4, 5])
      assert.ok(rows.every(({ isComplete }) => isComplete))
      const target = join(folder, 'back')
      assert.is((await offline('--target', target)).exit, 2, 'it does not guess among states')
      const { root } = rows.find(({ files }) => files === 5)
      const { exit, stderr } = await offline(`${root['/'] ?? root}`, '--target', target)
      assert.is(exit, 0, stderr)
      assert.equal(await readdir(join(target, 'docs')), ['Tax 2024.pdf', 'note'])
      assert.ok(VIDEO.equals(await readFile(join(target, 'video'))))
    }))
}

test.run()
