/** Data whose lease or lifetime is over never looks healthy. */
// limit: 120 s
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { TESTNET_RULES } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { statusByUrl } from './support/by-url.ts'
import { jsonLines } from './support/run.ts'
import { inScope, type Scope } from './support/scope.ts'

const test = suite('expiry')
const POLL_MS = 100

const stayAway = (home: string) =>
  writeFile(join(home, 'last-contact'), `1 ${Date.now() - TESTNET_RULES.leaseLeastMs} 0\n`)

async function loseLease(home: string): Promise<void> {
  await stayAway(home)
  await rm(join(home, 'store'), { recursive: true })
}

async function afterAbsence(scope: Scope): Promise<void> {
  const { cairn, put, folder } = scope
  const backUp = () => cairn('backup', join(folder, 'tree'), '--name', 'docs')
  const putFile = () => put(join(folder, 'tree/sub/big'), '--name', 'big')
  const verdict = async (): Promise<string> => {
    const status = await scope.node.status()
    return status.reason.includes('checking all') ? await verdict() : status.verdict
  }
  await backUp()
  await putFile()
  await put(join(folder, 'tree/a.txt'))
  await scope.restart(stayAway)
  assert.is(await verdict(), 'healthy')

  await scope.restart(loseLease)
  assert.is(await verdict(), 'lost')
  await scope.restart(async () => {})
  assert.is(await verdict(), 'lost', 'after another restart')
  await put(join(folder, 'tree/empty'), '--name', 'new')
  assert.match((await cairn('ls')).stdout, /^docs +LOST/m)
  const sound = jsonLines((await cairn('ls', '--json')).stdout).filter(({ lost }) => !lost)
  assert.equal(
    sound.map(({ name }) => name),
    ['new']
  )
  for (const name of [[], ['docs']]) assert.match((await cairn('backup', 'ls', ...name)).stdout, 'DATA LOST')

  assert.match((await cairn('status')).stdout, /lease may have expired.*cairn recover --yes/)
  assert.is((await cairn('recover', '--yes')).exit, 7)
  await putFile()
  for (const { exit, stderr } of [await backUp(), await cairn('rm', 'a.txt', '--permanent')])
    assert.is(exit, 0, stderr)
  assert.is((await cairn('cat', 'docs@latest/a.txt')).stdout, 'a')
  while ((await verdict()) !== 'healthy') await delay(POLL_MS)
}

test('after a long absence, lost data shows in status and listings until it is stored again or removed', () =>
  inScope(afterAbsence, { open: true, replicas: 1, rules: TESTNET_RULES }))

async function storeAgain(scope: Scope): Promise<void> {
  const tree = join(scope.folder, 'tree')
  const run = async (...args: string[]): Promise<void> => {
    const { exit, stderr } = await scope.cairn(...args)
    assert.is(exit, 0, `${args.join(' ')}: ${stderr}`)
  }
  const store = async (): Promise<void> => {
    await run('put', join(tree, 'sub'), '--name', 'same', '--no-encrypt', '--no-cache')
    await run('backup', tree, '--name', 'docs')
  }
  await store()
  await scope.restart(loseLease)
  await writeFile(join(tree, 'new.txt'), 'new')
  await store()
  await run('ref', 'rm', 'docs', '--permanent') // so that only the claims of the state remain
  await run('gc', '--now')
  for (const name of ['docs@latest', 'same']) await run('get', name, '-o', join(scope.folder, name))
}

test('data that is stored again after an expired lease stays, also without a recovery', () =>
  inScope(storeAgain, { open: true, replicas: 1, rules: TESTNET_RULES }))

test('a name stops resolving when it leaves the list, and can be used again', () =>
  inScope(async ({ cairn, put, folder, node }) => {
    const file = join(folder, 'tree/a.txt')
    await put(file, '--name', 'brief', '--lifetime', '1s')
    while ((await node.refs.list()).length > 0) await delay(POLL_MS)
    // The node's clock for listings may be a moment ahead.
    while (!(await node.client.refs.get('brief')).expired) await delay(POLL_MS)
    for (const command of ['cat', 'status']) {
      const { exit, stderr } = await cairn(command, 'brief')
      assert.is(exit, 4)
      assert.match(stderr, 'brief has expired')
    }
    assert.equal(await statusByUrl(node, 'brief'), [404])
    await put(file, '--name', 'brief', '--lifetime', '1d')
    assert.is((await cairn('cat', 'brief')).stdout, 'a')
    assert.equal(await statusByUrl(node, 'brief'), [200])
  }))

test.run()
