// limit: 180 s
/** Deletions within a name are one step, and can be restored whole. */
import { randomBytes } from 'node:crypto'
import { chmod, readdir, readFile, stat, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@cairn/client'
import type { CairnNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { FILES, inScope } from './support/scope.ts'
import { inBothScopes } from './support/stranger.ts'

const trash = suite('trash')
const objectsOf = async ({ buckets }: CairnNode, name: string) =>
  (await buckets.page(name, { limit: 100 })).entries.map((one) => JSON.stringify(one))

trash('several paths are restored after the name was replaced and its blocks collected', () =>
  inBothScopes(async ({ folder, cairn, put, node }) => {
    await put(join(folder, 'tree'), '--name', 'my photos', '--keep', '0')
    assert.is((await cairn('rm', 'my photos/a.txt', 'my photos/missing')).exit, 4)
    const removed = await cairn('rm', 'my photos/sub', 'my photos/a.txt', 'my photos/sub/big')
    assert.match(removed.stdout, '3 files')
    const id = /To undo: cairn .*trash restore (\w+)/.exec(removed.stderr)?.[1] as string
    assert.match((await cairn('trash', 'ls')).stdout, /my photos +deleted sub\/ and 2 more +3 +2\.5 MB/)
    for (const args of [['ls'], ['ref', 'ls']]) assert.not.match((await cairn(...args)).stdout, 'trash')

    await node.client.refs.rm('my photos')
    await node.client.bucket('my photos').put('a.txt', 'newer')
    await cairn('gc', '--now')
    assert.match((await cairn('usage')).stdout, /trash: 2\.5 MB, of which 2\.5 MB not shared/)
    const restored = await cairn('trash', 'restore', id)
    assert.equal([restored.exit, restored.stdout], [1, 'restored in my photos: 2 files\n'])
    assert.match(restored.stderr, /1 file not restored .*: a\.txt/)
    assert.is((await cairn('cat', 'my photos/a.txt')).stdout, 'newer')
    assert.ok((await cairn('cat', 'my photos/sub/big')).stdout === `${FILES['sub/big']}`)
    assert.is((await cairn('trash', 'restore', 'my photos', '--into', 'old')).exit, 0)
    assert.is((await cairn('cat', 'my photos/old/a.txt')).stdout, 'a')
    assert.is((await cairn('trash', 'restore', id)).exit, 4)

    await cairn('rm', 'my photos/old', 'my photos/sub')
    await cairn('rm', 'my photos/a.txt', '--permanent')
    assert.match(
      (await cairn('trash', 'purge', 'my photos')).stdout,
      /^purged \w+ of my photos: 5 files.*\n$/
    )
    assert.match((await cairn('usage')).stdout, /total: \d+ blocks?, \d+ B/)
  })
)

trash('every command that removes a whole name or pin can be undone after a collection', () =>
  inBothScopes(async (scope) => {
    const { folder, put, node } = scope
    const must = async (...args: string[]) => {
      const { exit, stdout, stderr } = await scope.cairn(...args)
      assert.is(exit, 0, `${args.join(' ')}: ${stderr}`)
      return stdout
    }
    const file = join(folder, 'note')
    for (const command of [['rm'], ['ref', 'rm'], ['pin', 'rm']]) {
      const text = `removed by ${command.join(' ')}`
      await writeFile(file, text)
      const root = await put(file, ...(command[0] === 'pin' ? [] : ['--name', 'note']))
      const target = command[0] === 'pin' ? root : 'note'
      const { id } = JSON.parse(await must(...command, target, '--json')).trash
      await must('gc', '--now')
      await must('trash', 'restore', id)
      assert.is(await must('cat', 'note'), text)
      await must(...command, target, '--permanent')
      assert.equal(await node.client.trash.list(), [])
    }
  })
)

trash('a restored pin shortens the life of no later pin of the same content', () =>
  inScope(async ({ cairn, node: { client } }) => {
    const HOUR_MS = 3_600_000
    const cases = [
      { removed: { name: 'a', lifetimeMs: HOUR_MS }, later: { name: 'a', lifetimeMs: 0 }, after: ['a 0'] },
      { removed: { name: 'b', lifetimeMs: 0 }, later: { name: 'b', lifetimeMs: HOUR_MS }, after: ['b 0'] },
      { removed: { lifetimeMs: HOUR_MS }, later: { name: 'c', lifetimeMs: 0 }, after: [` ${HOUR_MS}`, 'c 0'] }
    ]
    for (const [i, { removed, later, after }] of cases.entries()) {
      const { cid } = await client.put(`content ${i}`, { ref: `name ${i}` })
      await client.pins.add(cid, removed)
      const { id } = JSON.parse((await cairn('pin', 'rm', `${cid}`, '--json')).stdout).trash
      await client.pins.add(cid, later)
      assert.is((await cairn('trash', 'restore', id)).exit, 0)
      const pins = await client.pins.list({ cid })
      assert.equal(pins.map(({ name = '', lifetimeMs }) => `${name} ${lifetimeMs}`).sort(), after)
    }
  })
)

trash('a name comes back with its own metadata and key, and a bucket with its versions', () =>
  inScope(async ({ folder, cairn, put, node }) => {
    const root = await put(join(folder, 'tree'))
    await node.client.refs.set('site', root, { metadata: { colour: 'red' }, keep: 4 })
    await node.client.bucket('b').put('a', 'first')
    await node.buckets.updateSettings('b', () => ({ versioning: 'enabled' }))
    await node.client.bucket('b').put('a', 'second')
    const usage = await node.client.bucket('b').usage()
    assert.is((await cairn('rm', 'site', 'b', '--yes')).exit, 0)
    assert.is((await cairn('trash', 'restore', 'site')).exit, 0)
    const { metadata, keep } = await node.client.refs.get('site')
    assert.equal([metadata.colour, keep], ['red', 4])
    assert.equal(await node.client.bucket('b').usage(), usage)
    assert.match((await cairn('ref', 'set', 'b', root)).stderr, 'it is a bucket with versioning')

    await cairn('key', 'new', 'mine')
    await cairn('ref', 'set', 'signed', root, '--key', 'mine')
    assert.is((await cairn('rm', 'signed', '--key', 'mine')).exit, 0)
    assert.match((await cairn('trash', 'restore', 'signed')).stderr, 'belongs to the signing key')
    assert.is((await cairn('trash', 'restore', 'signed', '--key', 'mine')).exit, 0)
    assert.match((await cairn('ref', 'get', 'signed', '--key', 'mine')).stdout, root)
  })
)

trash('an object that only S3 decrypts cannot be read, but can be removed, restored and moved', () =>
  inScope(async ({ cairn, folder, node }) => {
    const { buckets, client } = node
    await client.bucket('b').put('seed', 'content')
    const seed = await buckets.get('b', 'seed')
    assert.ok(seed)
    const headers = { 'x-cairn-encryption': '1 customer wrapped' }
    await buckets.change('b', [{ key: 'a', object: { ...seed, headers } }])
    assert.match((await cairn('cat', 'b/a')).stderr, 'only S3 decrypts')
    const copy = join(folder, 'copy')
    assert.match((await cairn('get', 'b', '-o', copy)).stderr, /left out: "a".*with an S3 client$/ms)
    for (const name of ['a', 'seed']) await writeFile(join(copy, name), 'changed')
    const verified = await cairn('verify', copy, 'b')
    assert.equal([verified.exit, verified.stdout], [7, 'seed: differs\n'])
    assert.match(verified.stderr, 'left out: "a"')
    assert.is((await cairn('rm', 'b/a')).exit, 0)
    assert.is((await cairn('trash', 'restore', 'b')).exit, 0)
    await client.trash.move('b', [{ path: 'a', to: 'c' }])
    assert.equal((await buckets.get('b', 'c'))?.headers, headers)
  })
)

trash('rollback undoes a whole deletion or move, with metadata and tags', () =>
  inScope(async ({ cairn, node }) => {
    const { buckets, client } = node
    await client.bucket('b').put('seed', 'content')
    const seed = await buckets.get('b', 'seed')
    assert.ok(seed)
    const object = { ...seed, type: 'a/b', metadata: { a: 'b' }, tags: { C: 'd' } }
    await buckets.change(
      'b',
      ['f/1', 'f/2', 'f/g/3'].map((key) => ({ key, object }))
    )
    const before = await objectsOf(node, 'b')
    await client.trash.move('b', [
      { path: 'f/', to: 'x/y/' },
      { path: 'seed', to: 'x/seed' }
    ])
    assert.match((await cairn('ref', 'rollback', 'b')).stdout, '4 files')
    assert.equal(await objectsOf(node, 'b'), before)
    await cairn('rm', 'b/f/')
    await client.refs.set('b', 'same') // as a change of voters does
    await cairn('gc', '--now')
    assert.match((await cairn('ref', 'rollback', 'b')).stdout, '3 files')
    assert.equal(await objectsOf(node, 'b'), before)

    await cairn('rm', 'b/f/')
    await client.bucket('b').put('later', '')
    assert.match((await cairn('ref', 'rollback', 'b')).stderr, 'earlier deletions are not undone')
    await buckets.updateSettings('b', () => ({ versioning: 'suspended' }))
    await cairn('rm', 'b/seed')
    assert.is((await cairn('ref', 'rollback', 'b')).exit, 0)
    assert.is((await cairn('trash', 'restore', 'b')).exit, 0)
    assert.equal((await buckets.get('b', 'f/g/3'))?.tags, object.tags)
    assert.is((await cairn('cat', 'b/seed')).stdout, 'content')
  })
)

trash('a node without the key retains an encrypted deletion, and sees no name or content', () =>
  inScope(async ({ cairn, node, url }) => {
    const sent: string[] = []
    const spy: typeof fetch = (to, init) => {
      sent.push(`${to} ${typeof init?.body === 'string' ? init.body : ''}`)
      return fetch(to, init)
    }
    const client = createClient({ url, token: node.token, secrets: [randomBytes(32)], fetch: spy })
    const vault = client.bucket('vault')
    await vault.create({ encrypt: true })
    for (const key of ['classified/a', 'classified/b', 'other']) await vault.put(key, `classified ${key}`)
    await client.trash.delete('vault', ['classified/'])
    assert.equal(
      (await vault.list()).map(({ key }) => key),
      ['other']
    )
    await cairn('gc', '--now')
    assert.match((await cairn('trash', 'ls')).stdout, 'deleted (encrypted)')
    assert.is((await cairn('trash', 'restore', 'vault')).exit, 8)
    const [entry] = await client.trash.list()
    assert.ok(entry)
    assert.is(entry.label, 'classified/')
    assert.is((await client.trash.restore(entry)).restored, 2)
    assert.is(await (await vault.get('classified/b'))?.text(), 'classified classified/b')
    assert.equal(await client.trash.list(), [])
    assert.ok(sent.some((request) => request.includes('/vault/trash {')))
    assert.not.match(sent.join(), 'classified')
    for (const file of await readdir(node.home, { recursive: true, withFileTypes: true })) {
      const bytes = file.isFile() && (await readFile(join(file.parentPath, file.name)).catch(() => false))
      assert.not.ok(Buffer.isBuffer(bytes) && bytes.includes('classified'), file.name)
    }
  })
)

trash('an encrypted bucket with versioning is restored by a node that has its key', () =>
  inScope(async ({ cairn, node }) => {
    await cairn('key', 'phrase')
    await node.buckets.create('vault', { encrypt: true })
    await node.buckets.updateSettings('vault', () => ({ versioning: 'enabled' }))
    const files = await node.buckets.encrypted('vault')
    assert.ok(files)
    const { cid, size } = await files.put(new Blob(['text']).stream())
    const object = { cid, size, etag: '0'.repeat(32), modifiedMs: 1, tags: { a: 'b' } }
    await node.buckets.change('vault', [{ key: 'f/a', object }])
    assert.is((await cairn('rm', 'vault/f')).exit, 0)
    assert.is((await cairn('trash', 'restore', 'vault', '--into', 'back')).exit, 0)
    assert.is((await cairn('cat', 'vault/back/f/a')).stdout, 'text')
    assert.equal((await node.buckets.get('vault', 'back/f/a'))?.tags, object.tags)
  })
)

trash("a token for one name reaches no other name's trash, and purges nothing", () =>
  inScope(async ({ node, url }) => {
    for (const name of ['mine', 'other']) await node.client.bucket(name).put('a', name)
    const { entry } = await node.client.trash.delete('other', ['a'])
    const { token } = await node.access.tokens.add({ may: ['name:mine'] })
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    const status = async (method: string, path: string, body?: object) =>
      (await fetch(`${url}/v1/${path}`, { method, headers, ...(body && { body: JSON.stringify(body) }) }))
        .status
    const id = entry?.id as string
    const edits = [{ path: 'a' }]
    assert.is(await status('POST', `buckets/other/trash/${id}/restore`, {}), 403)
    assert.is(await status('POST', `buckets/mine/trash/${id}/restore`, {}), 404)
    assert.is(await status('POST', 'buckets/mine/edits', { id, edits }), 412)
    assert.is(await status('POST', 'buckets/mine/edits', { id: '0000000a', edits }), 200)
    assert.is(await status('DELETE', 'trash/0000000a'), 403)
    assert.is(await status('POST', 'buckets/mine/trash/0000000a/restore', {}), 200)
    assert.equal(
      (await node.client.trash.list()).map((one) => one.id),
      [id]
    )
  })
)

trash('files have their modes and times after a deletion and its undo', () =>
  inScope(async ({ folder, cairn, put }) => {
    const modes = { 'a.txt': 0o600, 'sub/big': 0o755 }
    for (const [path, mode] of Object.entries(modes)) {
      await chmod(join(folder, 'tree', path), mode)
      await utimes(join(folder, 'tree', path), 1e9, 1e9)
    }
    await put(join(folder, 'tree'), '--name', 'm', '--preserve')
    assert.match((await cairn('rm', 'm/sub')).stderr, 'folders of m no longer have their modes')
    await cairn('trash', 'restore', 'm')
    assert.is((await cairn('get', 'm', '-o', join(folder, 'out'))).exit, 0)
    for (const [path, mode] of Object.entries(modes)) {
      const found = await stat(join(folder, 'out', path))
      assert.equal([found.mode & 0o777, found.mtimeMs], [mode, 1e12], path)
    }
  })
)

trash('a purge names the command that frees what the earlier state retains', () =>
  inScope(async ({ folder, cairn, put }) => {
    await put(join(folder, 'tree'), '--name', 'm')
    await cairn('rm', 'm/sub')
    assert.match((await cairn('trash', 'purge', 'm')).stderr, /cairn .*ref set m m --keep 0/)
    assert.is((await cairn('ref', 'set', 'm', 'm', '--keep', '0')).exit, 0)
    assert.is((await cairn('ls', 'm/sub')).exit, 4)
  })
)

trash('the removal of a whole name is listed without amounts that its entry lacks', () =>
  inBothScopes(async ({ folder, cairn, put }) => {
    for (const name of ['intact', 'edited']) await put(join(folder, 'tree'), '--name', name)
    for (const target of ['intact', 'edited/a.txt', 'edited']) assert.is((await cairn('rm', target)).exit, 0)
    const { stdout } = await cairn('trash', 'ls')
    assert.match(stdout, /intact +removed as a whole +- +2\.5 MB/)
    assert.match(stdout, /edited +removed as a whole +- +- /)
  })
)

trash.run()
