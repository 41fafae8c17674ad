// limit: 120 s
import { chmod, chown, mkdir, stat, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inScope } from './support/scope.ts'

const target = suite('get target')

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
