/** A backup commits an unchanged folder without building its tree, and no change passes for none. */
// limit: 300 s
// beside others
import { chmod, link, mkdir, readdir, rename, rm, stat, symlink, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonLines } from '../support/run.ts'
import { FILES, inScope, type Scope } from '../support/scope.ts'
import { inSettledScope } from '../support/settled.ts'

const test = suite('unchanged folders')
/** More than one hash of the fingerprint covers. */
const FURTHER_FILES = 300

async function backUp({ cairn, folder }: Scope, ...flags: string[]) {
  const { exit, stdout, stderr } = await cairn(
    '--json',
    'backup',
    join(folder, 'tree'),
    '--name',
    'b',
    ...flags
  )
  assert.is(exit, 0, stderr)
  const [{ cid, digests, size, replicas, unchanged } = {}] = jsonLines(stdout)
  return { result: { cid, digests, size, replicas }, unread: (unchanged as { files: number }).files }
}

/** Without the stat cache, only the fingerprint can spare a run from reading the files. */
async function removeStatCache({ folder }: Scope): Promise<void> {
  const cache = join(folder, 'home', 'cache')
  for (const name of await readdir(cache)) if (name.endsWith('.files')) await rm(join(cache, name))
}

test('every kind of change gives the tree that a run without caches gives', () =>
  inSettledScope(async (scope) => {
    const at = (path: string): string => join(scope.folder, 'tree', path)
    /** Leaves the folder's own time as it was, so that only the entry shows the change. */
    const quietly = (change: () => Promise<void>) => () => change().then(() => utimes(at(''), 1, 1))
    await rm(at('sub/big'))
    await symlink('a.txt', at('alias'))
    await utimes(at('a.txt'), 1, 1)
    await utimes(at(''), 1, 1)
    const changes: Record<string, () => Promise<unknown>> = {
      'content of the same size and time': () =>
        writeFile(at('a.txt'), 'z').then(() => utimes(at('a.txt'), 1, 1)),
      'the mode of a folder': () => chmod(at('sub'), 0o700),
      'an empty folder': quietly(() => mkdir(at('zz'))),
      'the last entry is removed': quietly(() => rm(at('zz'), { recursive: true })),
      'a name': quietly(() => rename(at('sub'), at('sup'))),
      'an exclusion': () => writeFile(at('sup/.cairnignore'), 'new*')
    }
    let before = await backUp(scope, '--encrypt')
    for (const [what, change] of Object.entries(changes)) {
      await change()
      const after = await backUp(scope)
      assert.not.equal(after.result, before.result, what)
      before = after
    }
    assert.equal((await backUp(scope, '--no-cache')).result, before.result)

    await backUp(scope, '--no-preserve', '--no-encrypt')
    await rm(at('alias'))
    await symlink('empty', at('alias'))
    assert.equal((await backUp(scope)).result, (await backUp(scope, '--no-cache')).result, 'a target')
    await link(at('a.txt'), at('twin'))
    const plain = await backUp(scope, '--hard-links')
    assert.not.equal((await backUp(scope, '--owners')).result, plain.result, 'the metadata file')
  }))

for (const flag of ['--encrypt', '--no-encrypt']) {
  test(`with ${flag}, the same tree is committed again only while the name has it`, () =>
    inSettledScope(async (scope) => {
      const tree = join(scope.folder, 'tree')
      await rm(join(tree, 'sub/big'))
      for (let i = 0; i < FURTHER_FILES; i++) await writeFile(join(tree, `${i}`), '')
      const files = Object.keys(FILES).length - 1 + FURTHER_FILES
      const { result } = await backUp(scope, flag)
      await removeStatCache(scope)
      assert.equal(await backUp(scope), { result, unread: files })

      await writeFile(join(scope.folder, 'other'), 'other')
      await scope.put(join(scope.folder, 'other'), '--name', 'b')
      await removeStatCache(scope)
      assert.equal(await backUp(scope), { result, unread: 0 })
      await writeFile(join(tree, '0'), 'first')
      assert.is((await backUp(scope)).unread, files - 1)
      assert.is((await scope.cairn('cat', 'b/0')).stdout, 'first')
    }))
}

test('a folder with a recent file is not taken for unchanged', () =>
  inScope(async (scope) => {
    const path = join(scope.folder, 'tree', 'a.txt')
    await rm(join(scope.folder, 'tree', 'sub'), { recursive: true })
    await utimes(path, 1, (await stat(path)).mtimeMs / 1_000 + 3_600)
    await backUp(scope)
    await removeStatCache(scope)
    assert.is((await backUp(scope)).unread, 0)
  }))

test.run()
