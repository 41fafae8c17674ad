/** `cairn ls` lists names and pins together, and every command accepts the listed labels. */
// limit: 300 s
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonLines } from './support/run.ts'
import { inScope } from './support/scope.ts'
import { inBothScopes } from './support/stranger.ts'

const kept = suite('kept')

kept('every command accepts the labels of names and pins', async () => {
  await inBothScopes(async ({ folder, cairn, put }) => {
    const tree = join(folder, 'tree')
    const cid = await put(tree)
    await put(tree, '--name', 'my photos')
    const list = jsonLines((await cairn('ls', '--json')).stdout)
    assert.equal(
      list.map(({ name, root, kind, bytes }) => [name, root, kind, bytes]),
      [
        ['my photos', cid, 'name', 2_500_003],
        ['tree/', cid, 'pin', 2_500_003]
      ]
    )
    for (const name of list.map((one) => String(one.name))) {
      for (const command of ['ls', 'stat', 'status', 'sums']) {
        const { exit, stdout, stderr } = await cairn(command, name)
        assert.is(exit, 0, `${command} ${name}: ${stdout}${stderr}`)
      }
      const verified = await cairn('verify', tree, name)
      assert.is(verified.exit, 0, verified.stdout + verified.stderr)
      assert.is((await cairn('cat', `${name.replace(/\/$/, '')}/a.txt`)).stdout, 'a')
    }
    const before = process.cwd()
    const back = join(folder, 'home')
    process.chdir(back)
    try {
      assert.is((await cairn('get', 'my photos')).exit, 0)
      assert.is((await cairn('get', 'tree/')).exit, 0)
    } finally {
      process.chdir(before)
    }
    for (const name of ['my photos', 'tree'])
      assert.is(await readFile(join(back, name, 'a.txt'), 'utf8'), 'a')
    assert.not.ok((await readdir(back)).some((name) => name.startsWith('baf')))
    assert.is((await cairn('rm', 'my photos')).exit, 0)
    assert.is((await cairn('rm', 'tree/')).exit, 0)
    assert.is((await cairn('ls', '--json')).stdout, '')
    assert.is((await cairn('cat', 'tree/a.txt')).exit, 4)
  })
})

kept('an ambiguous title is reported with the candidates', async () => {
  await inBothScopes(async ({ folder, cairn, put }) => {
    const file = join(folder, 'report.txt')
    await writeFile(file, 'one')
    const one = await put(file)
    await writeFile(file, 'two')
    const two = await put(file)
    const forATime = await cairn('put', file, '--lifetime', '1h')
    assert.match(forATime.stderr, /no effect without --name; this pin never expires/)
    const unsure = await cairn('cat', 'report.txt')
    assert.is(unsure.exit, 2)
    assert.match(unsure.stderr, new RegExp(`2 different things.*${two}, put .*${one}, put`, 's'))
    assert.is((await cairn('rm', 'report.txt')).exit, 2, 'neither is taken for the other')
    assert.is((await cairn('rm', one)).exit, 0)
    assert.is((await cairn('cat', 'report.txt')).stdout, 'two')
  })
})

kept('putting the wrong folder twice retains the original for a month', async () => {
  await inScope(async ({ folder, cairn, put }) => {
    const cid = await put(join(folder, 'tree'), '--name', 'photos')
    const wrong = join(folder, 'wrong.txt')
    await writeFile(wrong, 'wrong')
    const reported = await cairn('put', wrong, '--name', 'photos')
    assert.match(reported.stderr, /this replaced most of photos \(2\.5 MB\); .* until \d{4}-.* as photos@1/)
    await writeFile(wrong, 'wrong again')
    assert.is((await cairn('put', wrong, '--name', 'photos')).exit, 0)
    assert.match((await cairn('ref', 'log', 'photos')).stdout, new RegExp(` 1 +${cid} +kept until \\d{4}-`))
    assert.is((await cairn('cat', 'photos@1/a.txt')).stdout, 'a')
    assert.is((await cairn('gc', '--now')).exit, 0)
    assert.is((await cairn('cat', 'photos@1/a.txt')).stdout, 'a', 'nothing of it was collected')
    const removed = await cairn('rm', 'photos@1')
    assert.is(removed.exit, 0, removed.stderr)
    assert.is((await cairn('cat', 'photos')).stdout, 'wrong again')
  })
})

kept('a failed update pins nothing, and removing an earlier state removes only its pin', async () => {
  await inBothScopes(async ({ folder, cairn, put, node, url }) => {
    await put(join(folder, 'tree'), '--name', 'photos')
    const { token } = node
    const client = createClient({ url, ...(token !== undefined && { token }) })
    const failed = client.put('wrong', { ref: { name: 'photos', ifSequence: 7 } })
    await failed.then(
      () => assert.unreachable(),
      (error) => assert.ok(CairnError.is(error, 'REF_STALE'), String(error))
    )
    assert.equal(
      jsonLines((await cairn('pin', 'ls', '--json')).stdout).map(({ name }) => name),
      []
    )
    await writeFile(join(folder, 'tree', 'a.txt'), 'b')
    await put(join(folder, 'tree'), '--name', 'photos')
    const earlier = await cairn('rm', 'photos@1')
    assert.is(earlier.exit, 4)
    assert.match(earlier.stderr, 'photos@1 has no pin of its own: it is part of photos')
    assert.is((await cairn('ref', 'rm', 'phtos')).exit, 4, 'there is none to remove')
    assert.is((await cairn('ref', 'rm', 'photos')).exit, 0)
    assert.is((await cairn('ref', 'rm', 'photos')).exit, 4, 'it is gone already')
  })
})

kept('rm removes one file or folder from a name and keeps the rest', async () => {
  await inScope(async ({ folder, cairn, put, node }) => {
    await put(join(folder, 'tree'), '--name', 'my photos')
    const names = async (...path: string[]) =>
      jsonLines((await cairn('ls', '--json', ['my photos', ...path].join('/'))).stdout).map(
        ({ name }) => name
      )
    assert.is((await cairn('pin', 'add', 'my photos/a.txt')).exit, 0)
    const pin = await cairn('rm', 'my photos/a.txt')
    assert.match(pin.stderr, /repeat the command to remove it from my photos/, 'as ever, the pin goes first')
    const one = await cairn('rm', 'my photos/sub/new\nline')
    assert.is(one.exit, 0, one.stderr)
    assert.equal(await names('sub'), ['big'])
    assert.is((await cairn('cat', 'my photos/a.txt')).stdout, 'a')
    assert.is((await cairn('cat', 'my photos@1/sub/new\nline')).stdout, 'c', 'as it was')
    const earlier = await cairn('rm', 'my photos@1/a.txt')
    assert.is(earlier.exit, 2, earlier.stdout)
    for (const missing of ['sub/new\nline', 'su', 'a.txt/b'])
      assert.is((await cairn('rm', `my photos/${missing}`)).exit, 4, missing)
    await node.client.bucket('my photos').put('sub/', '') // as S3 clients mark a folder
    const all = await cairn('rm', 'my photos/sub/', '--json')
    const [reported] = jsonLines(all.stdout)
    assert.equal([reported?.removed, reported?.name, reported?.objects], ['sub/', 'my photos', 2], all.stderr)
    assert.equal(await names(), ['a.txt', 'back\\slash', 'empty'])
    assert.is((await cairn('get', 'my photos', '-o', join(folder, 'back'))).exit, 0)
    assert.equal((await readdir(join(folder, 'back'))).sort(), ['a.txt', 'back\\slash', 'empty'])
  })
})

kept('an update that keeps or moves most files does not warn', async () => {
  await inScope(async ({ folder, cairn, put }) => {
    await put(join(folder, 'tree'), '--name', 'photos')
    await writeFile(join(folder, 'tree', 'a.txt'), 'b')
    const changed = await cairn('put', join(folder, 'tree'), '--name', 'photos', '--json')
    const moved = await cairn('put', folder, '--exclude', 'home', '--name', 'photos', '--json')
    for (const { exit, stdout, stderr } of [changed, moved]) {
      assert.is(exit, 0, stdout + stderr)
      assert.is(jsonLines(stdout)[0]?.replaced, undefined, stdout)
    }
    const requested = await cairn(
      'put',
      join(folder, 'tree', 'a.txt'),
      '--name',
      'photos',
      '--keep',
      '0',
      '--json'
    )
    assert.is(jsonLines(requested.stdout)[0]?.replaced, undefined, 'nothing earlier was asked for')
  })
})

kept('an unchanged update reports the actual number of copies', async () => {
  const use: Parameters<typeof inScope>[0] = async ({ folder, cairn }) => {
    const how = ['--name', 'photos', '--exclude', 'sub', '--digests', 'none', '--json']
    assert.is((await cairn('put', join(folder, 'tree'), ...how)).exit, 6)
    const { exit, stdout } = await cairn('put', join(folder, 'tree'), ...how)
    const [{ blocks, replicas, wanted } = {}] = jsonLines(stdout)
    assert.equal([exit, blocks, replicas, wanted], [6, 0, 1, 2])
  }
  await inScope(use, { open: false, replicas: 2 })
})

kept('cat and rm use a key that is not a path literally', async () => {
  await inScope(async ({ cairn, node }) => {
    const bucket = node.client.bucket('a/odd')
    const odd = ['x//y', '/lead', './dot', 'x/']
    for (const key of [...odd, 'x/y', 'lead', 'dot', 'x', 'folder/a']) await bucket.put(key, `of ${key}`)
    await bucket.put('folder/', '')
    const cat = async (key: string) => (await cairn('cat', `a/odd/${key}`)).stdout
    for (const key of odd) {
      assert.is(await cat(key), `of ${key}`)
      assert.is(await (await node.client.get(`a/odd/${key}`)).text(), `of ${key}`)
    }
    assert.is(await cat('folder//./a'), 'of folder/a')
    assert.match((await cairn('ls', 'a/odd/folder/')).stdout, /^a\s/m)
    for (const key of odd.slice(0, 3)) assert.is((await cairn('rm', `a/odd/${key}`)).exit, 0)
    assert.equal(
      (await bucket.list()).map(({ key }) => key),
      ['dot', 'folder/', 'folder/a', 'lead', 'x', 'x/', 'x/y']
    )
  })
})

kept('a bucket replaced by a put is retained unless --keep 0 is given', async () => {
  await inScope(async ({ folder, cairn, put, node }) => {
    for (const name of ['mistaken', 'meant']) await node.client.bucket(name).put('only/here', `of ${name}`)
    const file = join(folder, 'tree', 'a.txt')
    assert.match((await cairn('put', file, '--name', 'mistaken')).stderr, /cairn .*ref rollback mistaken/)
    await put(file, '--name', 'meant', '--keep', '0')
    assert.equal(
      jsonLines((await cairn('pin', 'ls', '--json')).stdout).map(({ name }) => name),
      ['mistaken@2']
    )
    assert.is((await cairn('gc', '--now')).exit, 0)
    assert.is((await cairn('ref', 'rollback', 'mistaken')).exit, 0)
    assert.is((await cairn('cat', 'mistaken/only/here')).stdout, 'of mistaken')
  })
})

kept('a restored state keeps its digests through the next put', async () => {
  await inScope(async ({ folder, cairn, put }) => {
    const tree = join(folder, 'tree')
    const putVersion = async (text: string) => {
      await writeFile(join(tree, 'a.txt'), text)
      await put(tree, '--name', 'photos')
    }
    for (const text of ['one', 'two']) await putVersion(text)
    assert.is((await cairn('ref', 'rollback', 'photos')).exit, 0)
    await putVersion('three')
    assert.is((await cairn('ref', 'rollback', 'photos')).exit, 0)
    const got = await cairn('get', 'photos', '--check', '-o', join(folder, 'back'))
    assert.is(await readFile(join(folder, 'back', 'a.txt'), 'utf8'), 'one')
    assert.match(got.stderr, '5 files read back')
  })
})

kept('an encrypted name is judged by its files when a put replaces some', async () => {
  await inScope(async ({ node, url }) => {
    const { token } = node
    const client = createClient({ url, secrets: [new Uint8Array(32)], ...(token !== undefined && { token }) })
    const replacedBy = async (...texts: string[]) => {
      const entries = texts.map((text, i) => ({ path: `sub/${i}.txt`, content: text.repeat(20) }))
      return (await client.putDir(entries, { encrypt: true, ref: { name: 'notes' } })).replaced
    }
    await replacedBy('a', 'b', 'c')
    assert.is(await replacedBy('a', 'b', 'd'), undefined)
    assert.ok((await replacedBy('a', 'e', 'f'))?.pin)
  })
})

kept.run()
