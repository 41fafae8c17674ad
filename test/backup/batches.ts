/** In a backup or restore of small files, requests, syncs and calls to other threads are per batch. */
// limit: 300 s
// own process
// beside others
import { randomBytes } from 'node:crypto'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inScope, type Scope } from '../../packages/cli/test/support/scope.ts'
import { countsDuring } from '../../packages/node/test/support/cost.ts'
import { threadWorkDuring } from '../../packages/node/test/support/threads.ts'

const test = suite('batches of small files')

const FILES = 1_000
/** Like a source tree: a few files per directory, and now and then a larger one. */
const pathOf = (i: number) => join(`${i % 10}`, `${i % 250}`, `${i}`)
const FOLDERS = 10 + 250
const contentOf = (i: number) => randomBytes(i % 101 === 0 ? 50_000 : 1_500).toString('hex')
const REQUEST = 'http.server.request.start'

/** @param flushed the entries that the command must make durable, with one call each */
async function assertBatched({ node, cairn }: Scope, args: string[], flushed = 0): Promise<void> {
  let [requests, syncs] = [0, 0]
  const onRequest = () => requests++
  subscribe(REQUEST, onRequest)
  const { messages, fileCalls } = await threadWorkDuring(async () => {
    const [counts] = await countsDuring([node], async () => {
      const { exit, stderr } = await cairn(...args)
      assert.is(exit, 0, stderr)
    })
    syncs = counts?.syncs as number
  }).finally(() => unsubscribe(REQUEST, onRequest))
  const cost = `${args[0]}: ${JSON.stringify({ requests, syncs, messages, fileCalls })}`
  assert.ok(requests > 0 && Math.max(requests, syncs, messages) < FILES / 8, cost)
  assert.ok(fileCalls < flushed + FILES / 2, cost) // the node's journals and votes included
}

for (const flag of ['--no-encrypt', '--encrypt']) {
  test(`a backup with ${flag} and its restore`, () =>
    inScope(async (scope) => {
      const [source, copy] = [join(scope.folder, 'source'), join(scope.folder, 'copy')]
      const contents = Array.from({ length: FILES }, (_, i) => contentOf(i))
      for (const [i, content] of contents.entries()) {
        mkdirSync(dirname(join(source, pathOf(i))), { recursive: true })
        writeFileSync(join(source, pathOf(i)), content)
      }
      await assertBatched(scope, ['backup', source, '--name', 'b', flag])
      await assertBatched(scope, ['get', 'b', '-o', copy], FILES + FOLDERS)
      assert.ok(contents.every((content, i) => readFileSync(join(copy, pathOf(i)), 'utf8') === content))
    }))
}

test.run()
