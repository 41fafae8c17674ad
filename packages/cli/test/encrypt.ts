// limit: 240 s
/** Encrypted data is readable with its key, and on another machine only after `cairn key recover`. */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { serveFiles } from '@cairn/gateway'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonLines } from './support/run.ts'
import { inProcess, inScope, type Scope } from './support/scope.ts'
import { inSettledScope } from './support/settled.ts'

const encrypt = suite('encrypt')

/** Runs the CLI with a separate data directory, as on another machine. */
function elsewhere({ folder, url, node }: Omit<Scope, 'cairn' | 'put'>, ...args: string[]) {
  return inProcess([...args, '--home', join(folder, 'other'), '--node', url], node.token)
}

encrypt('every read command works on encrypted data, and reports a missing key', async () => {
  await inScope(async ({ cairn, ...scope }) => {
    const { folder } = scope
    const tree = join(folder, 'tree')
    const first = await cairn('put', tree, '--encrypt')
    assert.is(first.exit, 0, first.stderr)
    assert.match(first.stderr, 'cairn key phrase')
    assert.is((await cairn('put', tree, '--encrypt', '--name', 'mine')).exit, 0)
    const list = jsonLines((await cairn('ls', '--json')).stdout)
    assert.equal(list.map(({ name }) => name).sort(), ['mine', 'tree/'])
    assert.is(new Set(list.map(({ root }) => root)).size, 1, 'the same is kept once')
    for (const { bytes } of list) assert.is(bytes, 2_500_003, 'the size of the files, not of their blocks')

    for (const name of ['mine', 'tree/']) {
      for (const command of ['ls', 'stat', 'status', 'sums']) {
        const { exit, stdout, stderr } = await cairn(command, name)
        assert.is(exit, 0, `${command} ${name}: ${stdout}${stderr}`)
      }
      const verified = await cairn('verify', tree, name)
      assert.is(verified.exit, 0, verified.stdout + verified.stderr)
    }
    assert.is((await cairn('cat', 'mine/a.txt')).stdout, 'a')
    assert.is((await cairn('cat', 'tree/sub/big', '--range', '-4')).stdout, 'bigb')
    const sha256 = (await cairn('stat', 'mine/sub/big', '--json')).stdout
    assert.match(sha256, /"sha256":"[0-9a-f]{64}"/)
    assert.match((await cairn('usage')).stdout, 'mine')
    assert.is((await cairn('mirror', 'add', 'mine')).exit, 0)
    assert.match((await cairn('mirror', 'ls')).stdout, 'mine')
    assert.is((await cairn('mirror', 'rm', 'mine')).exit, 0)
    assert.is((await cairn('mirror', 'add', 'mine', '--wait')).exit, 0)
    assert.match((await cairn('mirror', 'promote', 'mine')).stdout, 'mine')
    assert.is((await cairn('mirror', 'promote', 'mine', '--name', 'mine-too')).exit, 0)
    assert.is((await cairn('cat', 'mine-too/a.txt')).stdout, 'a')
    assert.is((await cairn('rm', 'mine-too', '--permanent')).exit, 0)
    const [line = ''] = (await cairn('sums', 'mine')).stdout.split('\n')
    const found = await cairn('find', `sha256:${line.split(' ')[0]}`)
    assert.match(found.stdout, 'a.txt', found.stderr)
    const back = join(folder, 'back')
    assert.is((await cairn('get', 'mine', '-o', back, '--check')).exit, 0)
    assert.equal(await readFile(join(back, 'sub/big')), await readFile(join(tree, 'sub/big')))

    const reported = (await scope.node.refs.list()).map(({ name }) => name)
    assert.is(reported.length > 0 && reported.some((name) => name.includes('mine')), false, `${reported}`)
    assert.is((await elsewhere(scope, 'cat', 'mine/a.txt')).exit, 4, 'it is not called so there')
    const locked = await elsewhere(scope, 'cat', `${list[0]?.root}/a.txt`)
    assert.is(locked.exit, 8, locked.stderr)
    assert.match(locked.stderr, 'cairn key recover')
    const { phrase } = jsonLines((await cairn('key', 'phrase', '--json')).stdout)[0] as { phrase: string }
    const paper = join(folder, 'paper')
    await writeFile(paper, phrase.toUpperCase().replaceAll(' ', '\r\n'))
    assert.is((await elsewhere(scope, 'key', 'recover', paper)).exit, 0)
    assert.is((await elsewhere(scope, 'cat', 'mine/a.txt')).stdout, 'a')

    assert.is((await cairn('rm', 'tree/')).exit, 0)
    assert.is((await cairn('rm', 'mine')).exit, 0)
    assert.is((await cairn('ls', '--json')).stdout, '')
  })
})

encrypt(
  'titles of encrypted data stay hidden from nodes after a rename or a change of replicas',
  async () => {
    await inScope(async ({ folder, node, cairn, put }) => {
      const cid = await put(join(folder, 'tree', 'a.txt'), '--encrypt')
      assert.is((await cairn('pin', 'add', cid, '--title', 'diary')).exit, 0)
      const changed = await cairn('network', 'set', 'replicas', '2', '--yes')
      assert.match(changed.stdout, '2 names changed', changed.stderr)
      const reported = await node.client.pins.list()
      assert.equal(
        reported.map(({ name, replicas }) => [name?.slice(0, 10), replicas]),
        [
          ['encrypted:', 2],
          ['encrypted:', 2]
        ]
      )
      const list = jsonLines((await cairn('pin', 'ls', '--json')).stdout)
      assert.equal(list.map(({ name }) => name).sort(), ['a.txt', 'diary'])
    })
  }
)

encrypt('a link opens one folder without a node, key or token until it is revoked', async () => {
  await inScope(async ({ folder, node, cairn, put }) => {
    const tree = join(folder, 'tree')
    await put(tree, '--encrypt', '--name', 'mine')
    const files = await serveFiles(node, { port: 0 })
    try {
      const shared = await cairn('share', 'mine/sub', '--expires', '2h', '--at', files.url)
      assert.is(shared.exit, 0, shared.stderr)
      const link = shared.stdout.trim()
      const alone = (...args: string[]) => inProcess([...args, '--home', join(folder, 'other')])
      const back = join(folder, 'back')
      const got = await alone('get', link, '-o', back)
      assert.is(got.exit, 0, got.stderr)
      assert.equal((await readdir(back)).sort(), ['big', 'new\nline'])
      assert.equal(await readFile(join(back, 'big')), await readFile(join(tree, 'sub/big')))
      assert.is((await alone('cat', `${link}/big`, '--range', '0-5')).stdout, 'bigbig')
      assert.is((await alone('cat', `${link.slice(0, -20)}`)).exit, 2, 'half a link')

      const one = (await cairn('share', 'mine/a.txt', '--at', files.url)).stdout.trim()
      assert.is((await alone('cat', one)).stdout, 'a')

      const pins = jsonLines((await cairn('ls', '--json')).stdout).filter(({ kind }) => kind === 'pin')
      assert.equal(pins.map(({ name }) => name).sort(), ['link to mine/a.txt', 'link to mine/sub'])
      assert.is(pins.find(({ name }) => name === 'link to mine/sub')?.lifetimeMs, 2 * 3_600_000)
      await cairn('share', 'mine/sub', '--at', files.url) // the title is now ambiguous
      assert.is((await cairn('rm', `${/To revoke it: cairn .*rm (\S+)/.exec(shared.stderr)?.[1]}`)).exit, 0)
      assert.is((await cairn('rm', 'link to mine/sub')).exit, 0)
      assert.is((await cairn('rm', 'mine')).exit, 0)
      assert.is((await cairn('gc', '--now')).exit, 0)
      assert.is((await alone('get', link, '-o', join(folder, 'late'))).exit, 5)
      assert.is((await alone('cat', one)).stdout, 'a', 'its pin keeps it')
    } finally {
      await files.close()
    }
  })
})

encrypt('an encrypted bucket is readable locally, and elsewhere with only the phrase', async () => {
  await inScope(async ({ cairn, ...scope }) => {
    const { node } = scope
    const made = await cairn('s3', 'bucket', 'diary', '--encrypt')
    assert.is(made.exit, 0, made.stderr)
    assert.match(made.stderr, 'cairn key phrase')
    assert.is((await cairn('s3', 'bucket', 'diary')).exit, 2)
    const files = await node.buckets.encrypted('diary')
    const file = await files?.put(Readable.from([Buffer.alloc(2_500_000, 'dear diary, ')]))
    const object = { cid: file?.cid as CID, size: 2_500_000, etag: '0'.repeat(32), modifiedMs: 1 }
    await node.buckets.change('diary', [{ key: 'may/monday', object }])
    assert.match((await cairn('ls', 'diary/may')).stdout, 'monday')
    assert.is((await cairn('cat', 'diary/may/monday', '--range', '2499996-2499999')).stdout, 'dear')
    const back = join(scope.folder, 'back')
    assert.is((await cairn('get', 'diary', '-o', back)).exit, 0)
    assert.is((await readFile(join(back, 'may/monday'))).length, 2_500_000)
    assert.is((await cairn('status', 'diary')).exit, 0)
    const locked = await elsewhere(scope, 'ls', 'diary')
    assert.is(locked.exit, 8, locked.stderr)
    assert.match(locked.stderr, 'cairn key recover')
  })
})

encrypt('an update reads and sends only changed files, and keeps the rest', async () => {
  await inSettledScope(async ({ folder, cairn, put, node }) => {
    const tree = join(folder, 'tree')
    await put(tree, '--encrypt', '--name', 'mine')
    const bytes = (await node.status()).usage.bytes
    await writeFile(join(tree, 'a.txt'), 'changed')
    const update = await cairn('put', tree, '--encrypt', '--name', 'mine', '--keep', '0', '--json')
    const reported = jsonLines(update.stdout)[0] as { unchanged: { files: number }; size: number }
    assert.ok(reported.unchanged.files >= 1, update.stdout)
    assert.is(reported.size, 2_500_009)
    assert.ok((await node.status()).usage.bytes - bytes < 20_000, 'the large file is not kept again')
    assert.is((await cairn('gc', '--now')).exit, 0)
    const verified = await cairn('verify', tree, 'mine')
    assert.is(verified.exit, 0, verified.stdout + verified.stderr)
    assert.equal(
      await readFile(join(tree, 'sub/big')),
      Buffer.from((await cairn('cat', 'mine/sub/big')).stdout)
    )
    // Switching between plain and encrypted rewrites the whole tree.
    await put(tree, '--no-encrypt', '--name', 'mine', '--keep', '0')
    await put(tree, '--encrypt', '--name', 'mine', '--keep', '0')
    assert.is((await cairn('gc', '--now')).exit, 0)
    assert.is((await cairn('verify', tree, 'mine')).exit, 0)
  })
})

encrypt('nodes cannot read the titles of an encrypted backup', async () => {
  await inScope(async ({ folder, cairn, ...scope }) => {
    const made = await cairn('backup', join(folder, 'tree'), '--name', 'mine', '--encrypt')
    assert.is(made.exit, 0, made.stderr)
    const states = jsonLines((await cairn('backup', 'ls', 'mine', '--json')).stdout)
    assert.match(String(states[0]?.name), /^mine@/)
    const md5OfA = '0cc175b9c0f1b6a831c399e269772661'
    assert.match((await cairn('find', md5OfA)).stdout, `a.txt  1 B  in ${states[0]?.name}`)
    const reported = await elsewhere({ folder, ...scope }, 'ls', '--json')
    assert.equal([reported.exit, reported.stdout.includes('mine')], [0, false], reported.stdout)

    const friend = (...args: string[]) => elsewhere({ folder, ...scope }, ...args)
    assert.match((await friend('ls')).stdout, /^Encrypted by [\w-]+: 1 name and 1 pin, [^\n]+\n$/)
    const [name = '', state = ''] = jsonLines(reported.stdout).map((row) => `${row.name}`)
    const root = `${states[0]?.root}`
    for (const removal of [
      ['rm', name],
      ['rm', state],
      ['rm', root],
      ['pin', 'rm', root],
      ['ref', 'rm', name]
    ])
      assert.is((await friend(...removal)).exit, 8, removal.join(' '))
    const forced = await friend('rm', name, state, '--force')
    assert.is(forced.exit, 0, forced.stderr)
    assert.is((await cairn('ls', '--json')).stdout, '')
    assert.is((await friend('trash', 'purge', '--all')).exit, 8)
    assert.is((await cairn('gc', '--now')).exit, 0)
    const expectRestored = async (): Promise<void> => {
      const restored = await cairn('trash', 'restore', 'mine')
      assert.is(restored.stdout, 'restored: mine  2 items\n', restored.stderr)
      assert.is((await cairn('cat', 'mine/a.txt')).stdout, 'a')
      assert.is(jsonLines((await cairn('backup', 'ls', 'mine', '--json')).stdout)[0]?.name, states[0]?.name)
    }
    await expectRestored()
    assert.is((await cairn('backup', 'rm', 'mine')).exit, 0)
    await expectRestored()
    assert.is((await cairn('backup', 'rm', 'mine', '--permanent')).exit, 0)
    assert.equal([(await cairn('ls', '--json')).stdout, (await cairn('trash', 'ls')).stdout], ['', ''])
  })
})

encrypt('encrypt in cairn.toml applies to every put without --no-encrypt', async () => {
  await inScope(async ({ put, ...scope }) => {
    await writeFile(join(scope.folder, 'home', 'cairn.toml'), 'encrypt = true\n')
    const tree = join(scope.folder, 'tree')
    const [hidden, plain] = [await put(tree), await put(tree, '--no-encrypt')]
    assert.is.not(hidden, plain)
    assert.is((await elsewhere(scope, 'cat', `${hidden}/a.txt`)).exit, 8)
    assert.is((await elsewhere(scope, 'cat', `${plain}/a.txt`)).stdout, 'a')
  })
})

encrypt.run()
