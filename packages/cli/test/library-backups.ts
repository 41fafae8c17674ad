/** The library's backups, beside those of the command. */
// limit: 120 s
import { randomBytes } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type BackupEvent, type Backups, openBackups } from '../src/library.ts'
import { FILES, inScope, type Scope } from './support/scope.ts'

const test = suite('backups in the library')

function withBackups(use: (backups: Backups, scope: Scope & { tree: string }) => Promise<void>) {
  return inScope(async (scope) => {
    process.env.CAIRN_TOKEN = scope.node.token
    try {
      const backups = await openBackups({ home: join(scope.folder, 'home'), nodes: [scope.url] })
      await use(backups, { ...scope, tree: join(scope.folder, 'tree') })
    } finally {
      delete process.env.CAIRN_TOKEN
    }
  })
}

test('a run reports its state, prunes by the remembered retention, and the command restores it', () =>
  withBackups(async (backups, { tree, folder, cairn }) => {
    const events: BackupEvent[] = []
    const onEvent = (event: BackupEvent) => void events.push(event)
    const first = await backups.run(tree, { name: 'b', encrypt: true, retention: { last: 1 }, onEvent })
    assert.equal([first.isNew, first.copies, first.summary.newFiles], [true, 1, Object.keys(FILES).length])
    assert.ok(events.some((event) => event.type === 'warning' && /recovery phrase/.test(event.message)))
    assert.ok(events.some((event) => event.type === 'uploading' && event.storedBytes > 0))
    const same = await backups.run([tree], { name: 'b' })
    assert.equal([same.isNew, same.title, same.pruned], [false, first.title, []])

    await writeFile(join(tree, 'a.txt'), 'changed')
    events.length = 0
    const second = await backups.run(tree, { name: 'b', onEvent })
    assert.equal([second.summary.changedFiles, second.pruned], [1, [first.title]])
    const order = events.map(({ type }) => type).filter((type) => type === 'saved' || type === 'pruned')
    assert.equal(order, ['saved', 'pruned'])
    assert.equal(await backups.names(), ['b'])
    assert.equal(
      (await backups.states('b')).map(({ title, isIncomplete }) => [title, isIncomplete]),
      [[second.title, false]]
    )

    const restored = await backups.restore('b', { target: join(folder, 'back'), check: true })
    assert.equal([restored.files, restored.checked], [5, 5])
    assert.is(await readFile(join(folder, 'back', 'a.txt'), 'utf8'), 'changed')
    assert.is((await cairn('cat', `${second.title}/a.txt`)).stdout, 'changed')
  }))

test('a cancelled run rejects with the reason, and leaves the states as they were', () =>
  withBackups(async (backups, { tree }) => {
    const { title } = await backups.run(tree, { name: 'b', retention: { last: 1 } })
    await writeFile(join(tree, 'large'), randomBytes(20_000_000))
    const [controller, reason] = [new AbortController(), new Error('enough')]
    const onEvent = ({ type }: BackupEvent) => (type === 'uploading' ? controller.abort(reason) : undefined)
    const cancelled = backups.run(tree, { name: 'b', signal: controller.signal, onEvent })
    assert.is(await cancelled.catch((error: unknown) => error), reason)
    assert.equal(
      (await backups.states('b')).map((state) => state.title),
      [title]
    )
    assert.equal((await backups.run(tree, { name: 'b' })).pruned, [title])
  }))

test('a run without a path or with an invalid retention saves nothing', () =>
  withBackups(async (backups, { tree }) => {
    const runs = [
      () => backups.run([], { name: 'b' }),
      () => backups.run('-', { name: 'b' }),
      () => backups.run(tree, { name: 'b', retention: { last: 0 } })
    ]
    for (const run of runs) assert.ok(CairnError.is(await run().catch((error) => error), 'BAD_REQUEST'))
    assert.equal(await backups.names(), [])
  }))

test.run()
