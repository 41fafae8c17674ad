/** A put or backup never stores Cairn's keys or blocks, and names the earlier states that contain a key. */
// limit: 120 s
import { link, mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { createClient } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ownSecret } from '../../src/session/secret.ts'
import { inScope } from '../support/scope.ts'
import { titleAt } from '../support/titles.ts'

const test = suite('own directories')

const KEY = `${'ab'.repeat(32)}\n`

async function writeFiles(folder: string, files: Record<string, string>): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), content)
  }
}

test('data directories, stores and indexes are left out and named, and similar folders are not', () =>
  inScope(async ({ cairn, folder }) => {
    await ownSecret(join(folder, 'home'))
    const index = `index-${'0'.repeat(32)}`
    await writeFiles(join(folder, 'more'), {
      'node/identity.key': '',
      'node/token': '',
      'node/network.json': '',
      'client/keys/secret': KEY,
      'client/cairn.toml': '',
      'disk/store/store.json': await readFile(join(folder, 'home/store/store.json'), 'utf8'),
      'disk/store/00000001.car': '',
      'disk/photo': '',
      [`${index}/CURRENT`]: '',
      'app/identity.key': '',
      'app/keys/secret': KEY,
      'shop/store.json': '{"format": 1}',
      'shop/index/page': ''
    })
    await link(join(folder, 'home/keys/secret'), join(folder, 'more/linked'))
    await symlink(folder, join(folder, 'more/alias'))
    for (const [command, path] of [
      ['backup', folder],
      ['put', join(folder, 'more/alias')]
    ] as const) {
      const { exit, stderr } = await cairn(command, path, '--name', command, '--hidden')
      assert.is(exit, 0, stderr)
      assert.match(stderr, `${join(path, 'home')} (data directory)`)
      assert.match(stderr, `${join(path, 'more/disk/store')} (block store)`)
      const back = join(folder, 'home', 'cache', command)
      assert.is((await cairn('get', command, '-o', back)).exit, 0)
      assert.equal(await readdir(back), ['more', 'tree'])
      assert.equal(await readdir(join(back, 'more')), ['alias', 'app', 'disk', 'shop'])
      assert.equal(await readdir(join(back, 'more/disk')), ['photo'])
      assert.equal(await readdir(join(back, 'more/app/keys')), ['secret'])
    }
    const cid = (await cairn('cid', folder, '--hidden')).stdout
    assert.is((await cairn('put', '-Q', folder, '--hidden')).stdout, cid)
    assert.is((await cairn('verify', folder, cid.trim(), '--hidden')).exit, 0)
  }))

test('a path that is a data directory, or is inside its keys or its store, is refused', () =>
  inScope(async ({ cairn, folder }) => {
    await ownSecret(join(folder, 'home'))
    await symlink(join(folder, 'home/keys'), join(folder, 'alias'))
    for (const path of ['home', 'home/keys/secret', 'home/identity.key', 'alias', 'home/store/index']) {
      for (const args of [['put'], ['backup', '--name', 'b', join(folder, 'tree')]]) {
        const { exit, stderr } = await cairn(...args, join(folder, path))
        assert.is(exit, 2, `${args[0]} ${path}`)
        assert.match(stderr, 'Cairn never stores its own keys or blocks')
      }
    }
    await writeFile(join(folder, 'home/node.log'), 'a line')
    assert.is((await cairn('put', join(folder, 'home/node.log'))).exit, 0)
  }))

test('earlier states that contain the key are named until they are removed', () =>
  inScope(async ({ cairn, folder, node, url }) => {
    const client = createClient({ url, token: node.token })
    const files = [{ path: 'home/keys/secret', content: KEY }]
    const title = titleAt('b', Date.now() - 60_000)
    await client.putDir(files, { name: title })
    await client.putDir(files, { ref: { name: 'p', keep: 1 } })
    const backUp = () => cairn('backup', folder, '--name', 'b', '--exclude', 'home')
    for (const { stderr } of [await backUp(), await cairn('backup', 'ls', 'b')]) {
      assert.match(stderr, `unencrypted in these earlier states:\n  ${title}/home\n`)
      assert.match(stderr, 'cairn rm STATE')
    }
    assert.match((await cairn('put', folder, '--name', 'p')).stderr, 'earlier states:\n  p@1/home\n')
    assert.is((await cairn('rm', title)).exit, 0)
    assert.not.match((await backUp()).stderr, 'earlier states')
  }))

test.run()
