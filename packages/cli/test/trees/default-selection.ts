/** What a backup stores without options, and what it goes on leaving out. */
// limit: 180 s
import { chown, link, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inScope, type Scope } from '../support/scope.ts'
import { titleAt } from '../support/titles.ts'

const test = suite('default selection')

async function projectIn({ cairn, folder }: Scope) {
  const project = join(folder, 'project')
  await mkdir(project)
  for (const name of ['.env', 'main.c', 'passwords']) await writeFile(join(project, name), name)
  return {
    project,
    async backUp(...args: string[]) {
      const { exit, stderr } = await cairn('backup', project, ...args, '--name', 'b')
      assert.is(exit, 0, stderr)
    },
    has: async (path: string) => (await cairn('cat', `b/${path}`)).exit === 0
  }
}

test('a new backup has hidden files, and remembers --no-hidden', () =>
  inScope(async (scope) => {
    const { backUp, has } = await projectIn(scope)
    for (const [flags, expected] of [
      [[], true],
      [[], true],
      [['--no-hidden'], false],
      [[], false]
    ] as const) {
      await backUp(...flags)
      assert.is(await has('.env'), expected)
    }
  }))

test('a backup of an earlier release gains hidden files only once it is encrypted', () =>
  inScope(async (scope) => {
    const { backUp, has } = await projectIn(scope)
    const client = createClient({ url: scope.url, token: scope.node.token })
    await client.putDir([{ path: 'main.c', content: 'old' }], { name: titleAt('b', Date.now() - 60_000) })
    for (const [flags, expected] of [
      [[], false],
      [[], false],
      [['--encrypt'], true]
    ] as const) {
      await backUp(...flags)
      assert.is(await has('.env'), expected)
    }
  }))

test('a purged path stays out under other exclusions and paths, until --no-exclude', () =>
  inScope(async (scope) => {
    const { backUp, has } = await projectIn(scope)
    await backUp('--exclude', '*.tmp')
    const { exit, stderr } = await scope.cairn('backup', 'rewrite', 'b', '--exclude', '/passwords', '--yes')
    assert.is(exit, 0, stderr)
    await backUp('--exclude', '*.tmp')
    assert.equal([await has('main.c'), await has('passwords')], [true, false])
    const other = join(scope.folder, 'tree')
    await backUp(other)
    assert.equal([await has('project/main.c'), await has('project/passwords')], [true, false])
    await backUp(other, '--no-exclude')
    assert.ok(await has('project/passwords'))
  }))

test('exclusions that are too long for the name are remembered by the state', () =>
  inScope(async (scope) => {
    const { backUp, has } = await projectIn(scope)
    const patterns = Array.from({ length: 100 }, (_, i) => `--exclude=*.${'x'.repeat(60)}${i}`)
    await backUp(...patterns, '--exclude=passwords')
    await backUp()
    assert.equal([await has('main.c'), await has('passwords')], [true, false])
  }))

test("root's backup records owners and hard links where a plain restore would lose them", async () => {
  if (process.getuid?.() !== 0) return console.log('SKIPPED: needs root')
  await inScope(async (scope) => {
    const { project, backUp, has } = await projectIn(scope)
    await backUp()
    assert.not.ok(await has('.cairn-metadata.json'))
    await chown(join(project, 'main.c'), 1234, 5678)
    await link(join(project, '.env'), join(project, 'env'))
    await backUp()
    const { links, owners } = JSON.parse((await scope.cairn('cat', 'b/.cairn-metadata.json')).stdout)
    assert.equal({ links, owners }, { links: [['.env', 'env']], owners: { '1234:5678': ['main.c'] } })
    await backUp('--no-owners', '--no-hard-links')
    assert.not.ok(await has('.cairn-metadata.json'))
  })
})

test.run()
