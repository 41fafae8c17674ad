/** Another owner's names, pins and backups are reached only as `OWNER/NAME`, and only for reading. */
// limit: 120 s
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { statusByUrl } from './support/by-url.ts'
import { jsonLines } from './support/run.ts'
import { inScope } from './support/scope.ts'
import { withStranger } from './support/stranger.ts'

const test = suite('owners')
const STATE = 'docs@2020-01-01T000000'

test("a stranger's content needs its owner, and removing it leaves mine of the same name", () =>
  withStranger(async ({ cairn, put, folder, node }, { id, client: theirs }) => {
    const files = ['a.txt', 'b.txt'].map((path) => ({ path, content: 'theirs' }))
    const { cid } = await theirs.putDir(files, { ref: { name: 'docs' } })
    for (const name of ['notes', STATE]) await theirs.pins.add(cid, { name })
    assert.is((await theirs.trash.delete('docs', ['b.txt'])).entry?.owner, id)

    for (const name of ['docs', 'docs@1', 'notes', STATE, 'docs@latest']) {
      assert.is((await cairn('cat', `${name}/a.txt`)).exit, 4, name)
      assert.is((await cairn('cat', `${id}/${name}/a.txt`)).stdout, 'theirs', name)
    }
    for (const command of ['ref get', 'ref log', 'ref diff', 'backup ls', 'mirror add']) {
      assert.is((await cairn(...command.split(' '), 'docs')).exit, 4, command)
      assert.is((await cairn(...command.split(' '), `${id}/docs`)).exit, 0, command)
    }
    assert.match((await cairn('backup', 'versions', `${id}/docs/a.txt`)).stdout, `${id}/${STATE}/a.txt`)
    for (const group of [[], ['ref'], ['pin'], ['backup'], ['trash']])
      assert.is((await cairn(...group, 'ls', '--json')).stdout, '', `${group}`)
    assert.equal([(await node.usage()).names, await node.buckets.list()], [[], []])
    const { sha256 } = (await node.client.stat(`${id}/docs/a.txt`)).digests
    assert.equal(await node.client.content.find(`sha256:${sha256}`), [])
    assert.equal(await statusByUrl(node, 'docs/a.txt', `${id}/docs/a.txt`), [404, 200])

    await put(join(folder, 'tree'), '--name', 'docs')
    for (const name of ['notes', STATE]) await node.pin(cid, { name })
    const mine = (await cairn('ls', '--json')).stdout
    assert.equal(
      jsonLines(mine).map(({ owner }) => owner),
      [node.id, node.id, node.id]
    )
    for (const name of ['docs', 'docs@1', 'docs/a.txt', 'notes', STATE])
      assert.match((await cairn('rm', `${id}/${name}`)).stderr, `belongs to ${id}`, name)
    for (const command of ['backup rm', 'ref rm', 'ref rollback'])
      assert.is((await cairn(...command.split(' '), `${id}/docs`)).exit, 4, command)
    assert.is((await cairn('ls', '--json')).stdout, mine)
  }))

test("rm of a path in a key's name leaves the network's name of the same spelling", () =>
  inScope(async ({ cairn, put, folder }) => {
    const key = (await cairn('key', 'new', 'mine')).stdout.trim()
    for (const flags of [[], ['--key', 'mine']]) await put(join(folder, 'tree'), '--name', 'docs', ...flags)
    assert.match((await cairn('rm', 'docs/a.txt', '--key', 'mine')).stderr, 'belongs to a key')
    assert.match((await cairn('rm', `${key}/docs/a.txt`)).stderr, `belongs to ${key}`)
    assert.is((await cairn('cat', 'docs/a.txt')).stdout, 'a')
  }))

test.run()
