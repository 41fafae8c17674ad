/** Names that are spelled like a path, a state or a time of another name. */
// limit: 180 s
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { inScope, type Scope } from './support/scope.ts'

const LONGER = ['site/a.txt', 'site/b.txt', 'site@1']

async function succeed({ cairn }: Scope, ...args: string[]): Promise<string> {
  const { exit, stdout, stderr } = await cairn(...args)
  assert.is(exit, 0, `${args.join(' ')}: ${stderr}`)
  return stdout
}

async function createFolder({ folder }: Scope): Promise<string> {
  await mkdir(join(folder, 'site'))
  await writeFile(join(folder, 'site/a.txt'), 'in the folder')
  return join(folder, 'site')
}

/** The content is the name itself. */
async function putName(scope: Scope, name: string, ...flags: string[]): Promise<void> {
  await writeFile(join(scope.folder, 'file'), name)
  await succeed(scope, 'put', join(scope.folder, 'file'), '--name', name, ...flags)
}

for (const [order, flags] of [
  ['first', []],
  ['last', []],
  ['last', ['--encrypt']]
] as const) {
  test(`cat and rm mean what put meant, if the folder came ${order} ${flags.join()}`, () =>
    inScope(async (scope) => {
      const put = ['put', await createFolder(scope), '--name', 'site', ...flags]
      if (order === 'first') await succeed(scope, ...put)
      for (const name of LONGER) await putName(scope, name, ...flags)
      if (order === 'last') await succeed(scope, ...put)
      for (const name of LONGER) assert.is(await succeed(scope, 'cat', name), name)
      for (const path of ['site/./a.txt', 'site@01/a.txt'])
        assert.is(await succeed(scope, 'cat', path), 'in the folder')

      await succeed(scope, 'rm', ...LONGER)
      for (const path of ['site/a.txt', 'site@1/a.txt'])
        assert.is(await succeed(scope, 'cat', path), 'in the folder')
      assert.is((await scope.cairn('cat', 'site/b.txt')).exit, 4)
    }))
}

test('a name that is spelled like a time of a backup is read and removed as a name', () =>
  inScope(async (scope) => {
    await succeed(scope, 'backup', await createFolder(scope), '--name', 'site')
    for (const name of ['site@latest', 'site@2001-01-01']) {
      await putName(scope, name)
      assert.is(await succeed(scope, 'cat', name), name)
      await succeed(scope, 'rm', name)
    }
    assert.is(await succeed(scope, 'cat', 'site@latest/a.txt'), 'in the folder')
  }))

test('a name that ends in a number is compared with its own earlier state', () =>
  inScope(async (scope) => {
    const site = await createFolder(scope)
    await succeed(scope, 'put', site, '--name', 'app@1')
    await writeFile(join(site, 'b.txt'), 'added')
    await succeed(scope, 'put', site, '--name', 'app@1')
    assert.match(await succeed(scope, 'ref', 'diff', 'app@1'), /added +b\.txt/)
  }))

test('a name that a read would take for a CID or for that of another owner is refused', () =>
  inScope(async (scope) => {
    const cid = await scope.put(await createFolder(scope))
    for (const name of [`${cid}/a.txt`, `ipfs:${cid}`, `${scope.node.id}/site`]) {
      const { stderr } = await scope.cairn('ref', 'set', name, cid)
      assert.match(stderr, `${name} cannot be a name`)
    }
  }))

test.run()
