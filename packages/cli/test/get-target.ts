// limit: 120 s
import { chmod, chown, mkdir, stat, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { targetOf } from '@cairn/backup'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inTempFolder } from './support/run.ts'
import { inScope } from './support/scope.ts'

const target = suite('get target')

target('a file goes into a target folder; a folder becomes the target', () =>
  inTempFolder(async (at) => {
    await mkdir(join(at, 'there'))
    assert.is(await targetOf(join(at, 'there'), 'a.txt', 'file'), join(at, 'there', 'a.txt'))
    assert.is(await targetOf(join(at, 'new.txt'), 'a.txt', 'file'), join(at, 'new.txt'))
    assert.is(await targetOf(`${join(at, 'new')}/`, 'photos', 'directory'), join(at, 'new'))
  })
)

target('a missing parent folder is reported with a mkdir hint', () =>
  inTempFolder(async (at) => {
    const missing = join(at, 'my photos')
    for (const output of [join(missing, 'a.txt'), `${missing}/`]) {
      const error = await targetOf(output, 'a.txt', 'file').then(
        () => assert.unreachable(),
        (error) => error
      )
      assert.is(error.code, 'NOT_FOUND')
      assert.match(error.message, missing)
      assert.match(error.shellHint, `mkdir -p '${missing}'`)
    }
  })
)

target(
  'an existing folder keeps its mode and owner, also behind a link, and a new one gets the stored mode',
  () =>
    inScope(async ({ cairn, folder }) => {
      const [tree, shared, link] = [join(folder, 'tree'), join(folder, 'shared'), join(folder, 'link')]
      await chmod(tree, 0o750)
      await cairn('backup', tree, '--name', 'b', '--owners')
      await symlink(shared, link)
      assert.match((await cairn('restore', 'b', '--target', link)).stderr, 'FILE_EXISTS')
      await mkdir(shared)
      await writeFile(join(shared, 'unrelated'), 'mine')
      const uid = process.getuid?.() || 1234
      await chown(shared, uid, -1)
      for (const mode of [0o700, 0o1777]) {
        await chmod(shared, mode)
        const { exit, stderr } = await cairn('restore', 'b', '--target', link, '--owners')
        const after = await stat(shared)
        assert.equal([exit, after.mode & 0o7777, after.uid], [0, mode, uid], stderr)
        assert.is(/warning: .* keeps its mode/.test(stderr), mode === 0o1777)
      }
      assert.is((await stat(join(shared, 'a.txt'))).size, 1)
      await cairn('restore', 'b', '--target', join(folder, 'new'))
      assert.is((await stat(join(folder, 'new'))).mode & 0o7777, 0o750)
    })
)

target.run()
