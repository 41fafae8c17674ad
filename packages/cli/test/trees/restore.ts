/** A restore by an ordinary user reproduces folder modes and hard links, also over an earlier restore. */
// limit: 180 s
import { execFile } from 'node:child_process'
import { chmod, link, mkdir, readFile, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { cairn as spawnCairn } from '../support/run.ts'
import { inScope, type Scope } from '../support/scope.ts'

const test = suite('restore')
const modeOf = async (...path: string[]) => ((await stat(join(...path))).mode & 0o7777).toString(8)
const linksOf = async (...path: string[]) => (await stat(join(...path))).nlink

function unprivileged({ url, node, folder }: Scope, ...args: string[]) {
  const env = { CAIRN_HOME: join(folder, 'home'), CAIRN_NODE: url, CAIRN_TOKEN: node.token }
  return spawnCairn(args, { env, unprivileged: true })
}

test('read-only, sticky and setgid folders are restored without root, and repaired with --force', () =>
  inScope(async (scope) => {
    const [tree, back] = [join(scope.folder, 'tree'), join(scope.folder, 'back')]
    const modes = { frozen: 0o555, drop: 0o1777, team: 0o2775 }
    try {
      for (const [name, mode] of Object.entries(modes)) {
        await mkdir(join(tree, name))
        await writeFile(join(tree, name, 'a'), name)
        await link(join(tree, name, 'a'), join(tree, name, 'b'))
        await chmod(join(tree, name), mode)
      }
      await chmod(join(tree, 'a.txt'), 0o6755)
      await scope.cairn('backup', tree, '--name', 'b', '--hard-links')
      const get = (...flags: string[]) =>
        unprivileged(scope, 'get', 'b', '-o', back, '--hard-links', ...flags)
      const first = await get()
      assert.is(first.exit, 0, first.stderr)
      assert.is(await linksOf(back, 'frozen/a'), 2)
      await writeFile(join(back, 'frozen/a'), 'damaged')
      assert.is((await get()).exit, 1)
      assert.is(await modeOf(back, 'frozen'), '555', 'a refused restore leaves the mode as it was')
      const forced = await get('--force')
      assert.is(forced.exit, 0, forced.stderr)
      assert.is(await readFile(join(back, 'frozen/b'), 'utf8'), 'frozen')
      const restored = await Promise.all([...Object.keys(modes), 'a.txt'].map((name) => modeOf(back, name)))
      assert.equal(restored, ['555', '1777', '2775', '755'])
    } finally {
      await new Promise((resolve) => execFile('chmod', ['-R', 'u+w', tree, back], resolve))
    }
  }))

test('files that a newer state has apart do not stay linked', () =>
  inScope(async ({ cairn, folder }) => {
    const [tree, back] = [join(folder, 'tree'), join(folder, 'back')]
    const save = (name: string, ...flags: string[]) => cairn('backup', tree, '--name', name, ...flags)
    const linksAfter = async (name: string, ...flags: string[]) => {
      await cairn('get', 'linked', '-o', back, '--force', '--hard-links')
      assert.is(await linksOf(back, 'twin'), 2)
      await cairn('get', name, '-o', back, '--force', ...flags)
      return await linksOf(back, 'twin')
    }
    await utimes(join(tree, 'a.txt'), 1_000, 1_000)
    await link(join(tree, 'a.txt'), join(tree, 'twin'))
    await save('linked', '--hard-links')
    await rm(join(tree, 'twin'))
    await writeFile(join(tree, 'twin'), 'a')
    await utimes(join(tree, 'twin'), 1_000, 1_000)
    await save('apart', '--hard-links')
    await chmod(join(tree, 'twin'), 0o600)
    await save('unrecorded')
    assert.is(await linksAfter('linked'), 2, 'links that the state may have are left alone')
    assert.is(await linksAfter('apart', '--hard-links'), 1)
    assert.is(await linksAfter('unrecorded'), 1, 'one inode cannot have two modes')
    assert.equal(
      [await modeOf(back, 'a.txt'), await modeOf(back, 'twin')],
      [await modeOf(tree, 'a.txt'), '600']
    )
    assert.is(
      await linksAfter('unrecorded', '--hard-links'),
      1,
      'the metadata of the earlier restore is ignored'
    )
  }))

test('the metadata file is private, also that of a 0.2.0 backup, which has no mode', () =>
  inScope(async ({ cairn, folder, url, node }) => {
    const metadataFile = '.cairn-metadata.json'
    const old = [{ path: metadataFile, content: '{"v":1,"links":[],"owners":{}}' }]
    await createClient({ url, token: node.token }).putDir(old, { ref: { name: 'old' } })
    await cairn('backup', join(folder, 'tree'), '--name', 'new', '--owners')
    for (const name of ['old', 'new']) {
      assert.is((await cairn('get', name, '-o', join(folder, name))).exit, 0)
      assert.is(await modeOf(folder, name, metadataFile), '600', name)
    }
  }))

test.run()
