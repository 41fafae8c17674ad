/** Names with lost blocks: reports, errors and remedies. The node and the CLI run in this process. */
// limit: 400 s
// beside others
import { readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CODECS, cidOf, dagBlocks, keyOf, parseCid } from '@cairn/blocks'
import { createClient } from '@cairn/client'
import { openStore } from '@cairn/store'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonLines } from '../../packages/cli/test/support/run.ts'
import { inScope, type Scope } from '../../packages/cli/test/support/scope.ts'
import { eventually } from '../support/eventually.ts'

const test = suite('names with lost blocks')

const clientOf = ({ url, node }: Scope) => createClient({ url, token: node.token })

async function rootOf({ cairn }: Scope, name: string) {
  const [{ root } = {}] = jsonLines((await cairn('--json', 'ref', 'get', name)).stdout)
  return parseCid(`${root}`)
}

function lose({ restart }: Scope, cids: readonly ReturnType<typeof parseCid>[]): Promise<void> {
  return restart(async (home) => {
    const store = await openStore({ directory: join(home, 'store'), capacity: 2 ** 29 })
    await store.delete(cids.map((cid) => keyOf(cid)))
    await store.close()
  })
}

async function becomesHealthy({ node, cairn }: Scope): Promise<void> {
  await eventually('healthy', 60_000, async () => (await node.status()).verdict === 'healthy' || undefined)
  const { exit, stdout } = await cairn('status')
  assert.is(exit, 0, stdout)
}

for (const flags of [[], ['--encrypt']]) {
  test(`a backup without its top folder falls back, and its loss is reported ${flags}`, async () => {
    await inScope(async (scope) => {
      const { cairn, folder } = scope
      const backUp = (...more: string[]) => cairn('backup', join(folder, 'tree'), '--name', 'docs', ...more)
      await backUp(...flags)
      await writeFile(join(folder, 'tree', 'new'), 'second state')
      await backUp()
      const [second, first] = jsonLines((await cairn('--json', 'backup', 'ls', 'docs')).stdout)
      await lose(scope, [await rootOf(scope, 'docs')])

      const found = await cairn('recover', '--yes')
      assert.is(found.exit, 7, found.stderr)
      assert.match(found.stdout, `docs: the top folder or file is lost, so it was set back to ${first?.name}`)
      assert.match(
        found.stdout,
        `${second?.name}: the top folder or file is lost, so none of its files can be restored`
      )
      assert.not.match(found.stdout, 'OFFLINE VOTERS')
      assert.is(`${await rootOf(scope, 'docs')}`, first?.root)
      const status = await cairn('status')
      assert.is(status.exit, 7)
      assert.match(status.stdout, /^LOST[\s\S]+! (docs@|the pin )\S+: data is lost/)
      assert.match((await cairn('backup', 'ls', 'docs')).stdout, /DATA LOST\n.+ -\n$/)
      assert.is((await cairn('restore', 'docs', '--check', '-o', join(folder, 'first'))).exit, 0)
      for (const args of [
        ['get', `${second?.name}`, '-o', join(folder, 'back')],
        ['ls', `${second?.name}`],
        ['cat', `${second?.name}/new`]
      ]) {
        const { exit, stderr } = await cairn(...args)
        assert.is(exit, 7, stderr)
      }

      await writeFile(join(folder, 'tree', 'new'), 'third state')
      const again = await backUp()
      assert.is(again.exit, 0, again.stderr)
      const client = clientOf(scope)
      assert.is(await client.content.isEncrypted(await rootOf(scope, 'docs')), flags.length > 0)
      await eventually(
        'only the old state is reported',
        60_000,
        async () => (await scope.node.status()).nameProblems?.length === 1 || undefined
      )
      assert.match((await cairn('status')).stdout, /^LOST[\s\S]+! (docs@|the pin )\S+: data is lost/)
      assert.is((await cairn('recover', '--yes', '--accept-losses')).exit, 0)
      await becomesHealthy(scope)
    })
  })
}

test('a lost file leaves no partial download, and the same backup repairs it for good', async () => {
  await inScope(async (scope) => {
    const { cairn, folder, node } = scope
    const backUp = () => cairn('backup', join(folder, 'tree'), '--name', 'docs')
    await backUp()
    const [state] = jsonLines((await cairn('--json', 'backup', 'ls', 'docs')).stdout)
    const leaves = []
    for await (const { cid, bytes } of dagBlocks(await rootOf(scope, 'docs'), (one) => node.get(one)))
      if (bytes.length > 100_000) leaves.push(cid)
    await lose(scope, leaves.slice(-1))
    const get = (what: string) => cairn('get', what, '-o', join(folder, 'back'))
    assert.match((await cairn('recover', '--yes')).stdout, 'docs: 1 entry lost\n  lost: sub/big')
    for (const what of ['docs', `${state?.name}`]) {
      const { exit, stderr } = await get(what)
      assert.is(exit, 7, stderr)
      assert.match(stderr, 'not restored: sub/big (lost)')
    }
    assert.equal(await readdir(join(folder, 'back', 'sub')), ['new\nline'])
    await backUp()
    await becomesHealthy(scope)
    await cairn('ref', 'rm', 'docs', '--permanent')
    await cairn('gc', '--now')
    assert.is((await get(`${state?.name}`)).exit, 0, 'the state retains the block that was stored again')
  })
})

for (const flags of [[], ['--encrypt']]) {
  test(`a backup notices lost blocks without a recovery, and stores them again ${flags}`, async () => {
    await inScope(async (scope) => {
      const { cairn, folder, node } = scope
      const backUp = () => cairn('backup', join(folder, 'tree'), '--name', 'docs', ...flags)
      await backUp()
      const leaves = []
      for await (const { cid } of dagBlocks(await rootOf(scope, 'docs'), (one) => node.get(one)))
        if (cid.code === CODECS.raw) leaves.push(cid)
      await lose(scope, leaves)
      await writeFile(join(folder, 'tree', 'new'), 'second state')
      const again = await backUp()
      assert.is(again.exit, 0, again.stderr)
      assert.match(again.stderr, 'the previous state of docs has lost blocks')
      await cairn('ref', 'rm', 'docs', '--permanent')
      await cairn('gc', '--now')
      const restored = await cairn('restore', 'docs@latest', '--check', '-o', join(folder, 'back'))
      assert.is(restored.exit, 0, restored.stderr)
    })
  })
}

test('a bucket is healthy again once its lost objects are deleted', async () => {
  await inScope(async (scope) => {
    const bucket = clientOf(scope).bucket('photos')
    await bucket.create()
    for (const key of ['lost', 'intact']) await bucket.put(key, key)
    await lose(scope, [cidOf(Buffer.from('lost'))])
    await scope.cairn('recover', '--yes')
    assert.is((await scope.node.status()).verdict, 'lost')
    const preview = await scope.cairn('recover')
    assert.is(preview.exit, 7)
    assert.match(preview.stderr, /data is lost.*\n.*cairn recover --yes/)
    await scope.cairn('rm', 'photos/lost')
    await becomesHealthy(scope)
  })
})

test('a bucket without any index block is rebuilt only if it is known to be plain', async () => {
  await inScope(async (scope) => {
    const { cairn, node } = scope
    await cairn('key', 'phrase')
    await node.buckets.create('plain')
    await node.buckets.create('secret', { encrypt: true })
    await lose(scope, [await rootOf(scope, 'plain'), await rootOf(scope, 'secret')])
    const { exit, stdout, stderr } = await cairn('recover', '--yes', '--discard-lost-ranges')
    assert.match(stdout, 'the lost key ranges were discarded')
    assert.not.match(stdout + stderr, '--discard-lost-ranges')
    assert.is(exit, 7)
    assert.match(stderr, 'not complete for secret')
    assert.equal((await scope.node.buckets.page('plain', { limit: 1 })).entries, [])
    assert.is(await scope.node.buckets.encrypted('secret').catch(() => 'refused'), 'refused')
    assert.match((await cairn('rm', 'secret', '--yes')).stderr, /nothing was removed.*--permanent/s)
    assert.is((await cairn('rm', 'secret', '--yes', '--permanent')).exit, 0)
    await becomesHealthy(scope)
  })
})

test.run()
