// limit: 180 s
/** A put beyond a limit of its caches succeeds, and prints one warning. */
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { createContent, type UploadOptions } from '@cairn/backup'
import { Command } from 'commander'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { act, type Program } from '../src/session/session.ts'
import type { Scope } from './support/scope.ts'
import { inSettledScope } from './support/settled.ts'

type Limits = NonNullable<UploadOptions['limits']>

const test = suite('incremental limits')
const FOLDER = fileURLToPath(new URL('.', import.meta.resolve('commander')))

async function put({ folder, url, node }: Scope, encrypt: boolean, max: Limits) {
  const stderr = new PassThrough().setEncoding('utf8')
  const streams = { stdout: new PassThrough().resume(), stderr } as unknown as Program['streams']
  const program = { streams, exit: 0 }
  const options: UploadOptions = { name: 'tree', ack: 'all', encrypt, limits: max }
  let root = ''
  const action = act(program, async (session) => {
    const upload = await createContent(session).preparePut(FOLDER)
    const { result } = await upload(options)
    root = `${result.cid}`
  })
  process.env.CAIRN_TOKEN = node.token
  await action(new Command().setOptionValue('home', join(folder, 'home')).setOptionValue('node', [url]))
  delete process.env.CAIRN_TOKEN
  const text = (await stderr.end().toArray()).join('')
  assert.is(program.exit, 0, text)
  return { root, warnings: text.split('\n').filter((line) => line.includes('warning:')) }
}

const CASES: [Limits, RegExp][] = [
  [{ files: 2 }, /file cache is full at 2 files.*separate names/],
  [{ statBytes: 900 }, /file cache is full at 900 B/],
  [{ treeBlocks: 1 }, /structure cache is full at 1 block/],
  [{ treeBytes: 500 }, /structure cache is full at 500 B/],
  [{ entries: 3 }, /more than 3 files and folders/],
  [{ entries: 3, files: 2, treeBlocks: 1 }, /more than 3 files and folders/],
  [{ folders: 0 }, /at most 0 folders.*fewer names/]
]

for (const encrypt of [false, true]) {
  test(`every run beyond a limit warns once, and stores the same root: encrypt ${encrypt}`, () =>
    inSettledScope(async (scope) => {
      const { root } = await put(scope, encrypt, {})
      for (const [max, expected] of CASES) {
        for (let run = 0; run < 2; run++) {
          const limited = await put(scope, encrypt, max)
          assert.equal([limited.root, limited.warnings.length], [root, 1], JSON.stringify(max))
          assert.match(limited.warnings.join(), expected)
        }
        assert.equal(await put(scope, encrypt, {}), { root, warnings: [] })
      }
    }))
}

test.run()
