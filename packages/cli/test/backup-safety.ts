/** Backups and named puts never lose, expose or misreport data. The nodes and the CLI run in this process. */
// limit: 300 s
import { chmod, mkdir, readFile, readlink, rm, stat, symlink, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@cairn/client'
import { serveNode } from '@cairn/gateway'
import { createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../src/local/processes.ts'
import { readSecret } from '../src/session/secret.ts'
import { jsonLines } from './support/run.ts'
import { inProcess, inScope, type Scope } from './support/scope.ts'
import { inBothScopes } from './support/stranger.ts'

const test = suite('backup safety')

const statesOf = async ({ cairn }: Scope, name: string) =>
  jsonLines((await cairn('--json', 'backup', 'ls', name)).stdout).map((state) => `${state.name}`)

test('a restore has modes, times and symlinks; states are found by date and by file', async () => {
  await inScope(async (scope) => {
    const { cairn, folder } = scope
    const [tree, back] = [join(folder, 'tree'), join(folder, 'back')]
    await chmod(join(tree, 'a.txt'), 0o600)
    await chmod(join(tree, 'empty'), 0o755)
    await utimes(join(tree, 'a.txt'), new Date(0), new Date('2001-02-03'))
    await utimes(join(tree, 'empty'), new Date(0), new Date('1965-02-03'))
    await symlink('a.txt', join(tree, 'link'))
    for (const [name, ...flags] of [['plain'], ['secret', '--encrypt']] as const) {
      assert.is((await cairn('backup', tree, '--name', name, ...flags)).exit, 0)
      assert.is((await cairn('get', `${name}@2999-01-01`, '-o', back)).exit, 0)
      for (const file of ['a.txt', 'empty', 'sub']) {
        const [was, is] = await Promise.all([stat(join(tree, file)), stat(join(back, file))])
        assert.is(is.mode, was.mode, file)
        assert.ok(Math.abs(is.mtimeMs - was.mtimeMs) < 1, `${name}/${file}: ${is.mtime}`)
      }
      assert.is(await readlink(join(back, 'link')), 'a.txt')
      await rm(back, { recursive: true })
    }
    assert.is((await cairn('get', 'plain@2001-01-01', '-o', back)).exit, 4)
    for (const file of ['other', 'a.txt']) {
      await writeFile(join(tree, file), 'new')
      await cairn('backup', tree, '--name', 'secret')
    }
    const versions = jsonLines((await cairn('--json', 'backup', 'versions', 'secret/a.txt')).stdout)
    assert.equal(
      versions.map(({ size, states }) => [size, states]),
      [
        [3, 1],
        [1, 2]
      ]
    )
    assert.is((await cairn('cat', `${versions[1]?.path}`)).stdout, 'a')
    const all = jsonLines((await cairn('--json', 'backup', 'ls')).stdout)
    assert.equal(
      all.map(({ name, states }) => [name, states]),
      [
        ['plain', 1],
        ['secret', 3]
      ]
    )
  })
})

test('an empty or much smaller folder ages out no good state until that is confirmed', async () => {
  await inBothScopes(async (scope) => {
    const tree = join(scope.folder, 'tree')
    const backUp = (...flags: string[]) =>
      scope.cairn('backup', tree, '--name', 'usb', '--keep', '1', ...flags)
    await backUp()
    const [good] = await statesOf(scope, 'usb')
    await rm(tree, { recursive: true })
    await mkdir(join(tree, 'mount'), { recursive: true })
    const empty = await backUp()
    assert.is(empty.exit, 4)
    assert.match(empty.stderr, /backup NOT saved: .* contains no files/)
    assert.is((await scope.cairn('cat', 'usb/a.txt')).stdout, 'a')
    for (const text of ['one', 'three']) {
      await writeFile(join(tree, 'stray'), text)
      assert.match((await backUp()).stderr, /much smaller/)
    }
    assert.equal((await statesOf(scope, 'usb')).slice(1), [good])
    await backUp('--allow-shrink')
    assert.not((await statesOf(scope, 'usb')).includes(`${good}`))
  })
})

test('an encrypted name stays encrypted, and turning encryption on lists the readable states', async () => {
  await inScope(async (scope) => {
    const { cairn, folder, url, node } = scope
    const tree = join(folder, 'tree')
    const outsider = createClient({ url, token: node.token })
    const isEncrypted = async () => (await outsider.content.nameState('p'))?.encrypted
    await cairn('backup', tree, '--name', 'p')
    const [plain] = await statesOf(scope, 'p')
    const { stderr } = await cairn('backup', tree, '--name', 'p', '--encrypt')
    assert.match(stderr.slice(stderr.indexOf('can still read')), `${plain}`)
    for (const command of ['backup', 'put']) {
      await writeFile(join(tree, 'a.txt'), command)
      assert.is((await cairn(command, tree, '--name', 'p')).exit, 0)
      assert.is(await isEncrypted(), true, command)
    }
    const keyless = await inProcess(
      ['put', tree, '--name', 'p', '--home', join(folder, 'other'), '--node', url],
      node.token
    )
    assert.match(keyless.stderr, /is encrypted, and this machine has no key/)
    const secrets = [(await readSecret(join(folder, 'home'))) as Uint8Array]
    await createClient({ url, token: node.token, secrets }).put('text', { ref: { name: 'p' } })
    assert.is(await isEncrypted(), true, 'library')
    await cairn('backup', tree, '--name', 'p', '--no-encrypt')
    assert.is(await isEncrypted(), false)
  })
})

test("another node's state is retained when replaced; a backup without a quorum waits for it", async () => {
  const create = { open: false, replicas: 2 }
  await inScope(async ({ cairn, folder, node, url }) => {
    const tree = join(folder, 'tree')
    const client = createClient({ url, token: node.token })
    const home = join(folder, 'two')
    const listen = ['/ip4/127.0.0.1/tcp/0']
    const two = await createNode({
      home,
      join: await client.invite(),
      capacity: 2 ** 29,
      local: true,
      listen
    })
    const server = await serveNode(two, { onStop: () => {} })
    try {
      const alive = async () => (await client.peers()).filter(({ state }) => state === 'alive').length
      await until(async () => ((await alive()) === 2 ? true : undefined), { limitMs: 30_000 })
      assert.is((await cairn('backup', tree, '--name', 'd')).exit, 0)
      assert.is((await cairn('backup', tree, '--name', 'e')).exit, 0)
      // With an encryption key, every lookup also asks for the encrypted form of the name.
      assert.is((await cairn('put', tree, '--name', 'unrelated', '--encrypt')).exit, 0)
      await cairn('put', tree, '--name', 'etc')
      await writeFile(join(tree, 'a.txt'), 'host 1')
      assert.not.match((await cairn('put', tree, '--name', 'etc')).stderr, /another node/)
      await writeFile(join(tree, 'a.txt'), 'host 2')
      const put = ['put', tree, '--name', 'etc', '--keep', '0', '--home', home, '--node', server.url]
      assert.match(
        (await inProcess(put, two.token)).stderr,
        /another node wrote; the old state is kept until/
      )
      const pins = (await client.pins.list()).filter(({ name }) => name?.startsWith('etc@'))
      assert.equal(
        pins.map(({ lifetimeMs }) => lifetimeMs),
        [30 * 86_400_000]
      )
      await cairn('get', `${pins[0]?.root}/a.txt`, '-o', join(folder, 'old'))
      assert.is(await readFile(join(folder, 'old'), 'utf8'), 'host 1')
    } finally {
      await server.close()
      await two.stop()
    }
    const remote = ['backup', tree, '--name', 'e', '--home', join(folder, 'other'), '--node', url]
    const failed = await inProcess(remote, node.token)
    assert.is(failed.exit, 11, 'no local node could update the name later')
    assert.match(failed.stderr, /backup NOT saved/)
    assert.not.match(failed.stderr, /nothing has changed/)
    assert.is((await cairn('cat', 'etc/a.txt')).stdout, 'host 2', 'a plain name is readable without a quorum')
    const refused = await cairn('put', tree, '--name', 'etc')
    assert.match(refused.stderr, /no quorum for etc /)
    const pending = await cairn('backup', tree, '--name', 'd', '--keep-daily', '9')
    assert.is(pending.exit, 6, pending.stderr)
    assert.match(pending.stderr, /backup saved, but the name d has no quorum/)
    const byDate = await cairn('cat', 'd@2999-01-01/a.txt')
    assert.is(byDate.stdout, 'host 2', `by date: ${byDate.stderr}`)
    const back = await createNode({ home, local: true, listen })
    try {
      const publish = async () => (await cairn('backup', 'publish', 'd')).exit === 0 || undefined
      assert.ok(await until(publish, { limitMs: 60_000, everyMs: 1_000 }))
      const byName = await cairn('cat', 'd/a.txt')
      assert.is(byName.stdout, 'host 2', `by name: ${byName.stderr}`)
      assert.match((await cairn('backup', 'ls', 'd')).stderr, 'Settings: --keep-daily 9')
    } finally {
      await back.stop()
    }
  }, create)
})

test.run()
