/** Backups of one name by different people or signing keys never remove each other's states. */
// limit: 300 s
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonLines } from './support/run.ts'
import { inProcess, inScope, type Scope } from './support/scope.ts'

/** A user with a data directory and a folder of their own. Each backup is of new content. */
async function userIn({ folder, url, node }: Scope, name: string, ...globals: string[]) {
  const docs = join(folder, `${name}-docs`)
  await mkdir(docs)
  const cairn = (...args: string[]) =>
    inProcess([...args, ...globals, '--home', join(folder, name), '--node', url], node.token)
  let runs = 0
  return {
    cairn,
    async backUp(...flags: string[]) {
      await writeFile(join(docs, 'note'), `${name} ${++runs}`)
      return await cairn('backup', docs, '--name', 'docs', ...flags)
    },
    states: async () => jsonLines((await cairn('--json', 'backup', 'ls', 'docs')).stdout)
  }
}

test("a backup whose encrypted name was removed does not take over another person's plain name", () =>
  inScope(async (scope) => {
    const [ann, bob] = [await userIn(scope, 'ann'), await userIn(scope, 'bob')]
    await ann.backUp('--encrypt')
    for (let run = 0; run < 2; run++) await bob.backUp()
    const his = await bob.states()
    const expectRefusal = async (...flags: string[]) => {
      const { exit, stderr } = await ann.backUp('--keep-last', '1', ...flags)
      assert.equal(await bob.states(), his)
      assert.is(exit, 2, stderr)
      assert.match(stderr, /backup NOT saved: .* may be another person's/)
    }
    await ann.cairn('rm', 'docs')
    for (const flags of [['--encrypt'], [], ['--no-encrypt']]) await expectRefusal(...flags)

    await bob.cairn('rm', 'docs')
    assert.is((await ann.backUp('--keep-last', '1')).exit, 0)
    assert.equal(await bob.states(), his, 'without his name, hers is encrypted again')

    await bob.cairn('ref', 'set', 'docs', `${his[0]?.root}`)
    await ann.cairn('backup', 'rm', 'docs', '--permanent')
    await expectRefusal('--encrypt')
  }))

test('a user can replace an encrypted backup by a plain one, and encrypt that again', () =>
  inScope(async (scope) => {
    const ann = await userIn(scope, 'ann')
    await ann.backUp('--encrypt')
    await ann.cairn('rm', 'docs')
    for (const flags of [['--no-encrypt'], [], ['--encrypt'], []]) {
      const { exit, stderr } = await ann.backUp(...flags)
      assert.is(exit, 0, stderr)
    }
  }))

test("backups of one name under two signing keys remove none of each other's states", () =>
  inScope(async (scope) => {
    const [one, two] = [await userIn(scope, 'one', '--key', 'k'), await userIn(scope, 'two', '--key', 'k')]
    for (const user of [one, two]) await user.cairn('key', 'new', 'k')
    for (let run = 0; run < 2; run++) await one.backUp()
    const refused = await two.backUp('--keep-last', '1')
    assert.is((await one.states()).length, 2)
    assert.match(refused.stderr, /backup NOT saved: .* also has a backup named docs/)
    assert.is((await two.cairn('backup', 'rm', 'docs')).exit, 2)

    // Releases up to 0.5.1 did create the second name.
    await two.cairn('put', join(scope.folder, 'two-docs'), '--name', 'docs')
    const { exit, stderr } = await two.backUp('--keep-last', '1')
    assert.is(exit, 0, stderr)
    assert.match(stderr, 'no old states were removed')
    assert.is((await two.cairn('backup', 'rm', 'docs')).exit, 0)
    assert.is((await one.states()).length, 3)

    await one.backUp('--keep-last', '1')
    assert.is((await one.states()).length, 1, 'retention resumes')
  }))

test.run()
