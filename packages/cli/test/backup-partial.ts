/** Partial states of long and of interrupted backups. */
// limit: 120 s
import { randomBytes } from 'node:crypto'
import { mkdir, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type BackupEvent, type BackupOptions, createBackups } from '@cairn/backup'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { openHost } from '../src/session/host.ts'
import { inScope, type Scope } from './support/scope.ts'

const REASON = new Error('interrupted')

async function writeOld(folder: string, sizes: Record<string, number>): Promise<void> {
  await mkdir(folder, { recursive: true })
  for (const [name, bytes] of Object.entries(sizes)) {
    await writeFile(join(folder, name), randomBytes(bytes))
    await utimes(join(folder, name), 1_000, 1_000)
  }
}

interface Run extends Partial<BackupOptions> {
  passMs?: number
  stopsAt?(event: BackupEvent): boolean
}

/** Backs up `in` as `b`. */
async function run({ folder, url, node }: Scope, { passMs, stopsAt, ...options }: Run) {
  const controller = new AbortController()
  const partials: string[] = []
  const emit = (event: BackupEvent): void => {
    if (event.type === 'partial') partials.push(`${event.root}`)
    if (stopsAt?.(event) === true) controller.abort(REASON)
  }
  process.env.CAIRN_TOKEN = node.token
  try {
    const host = await openHost({ home: join(folder, 'home'), node: [url] })
    const reporter = { info() {}, warn() {}, emit, showsProgress: false }
    const backups = createBackups({ ...host, reporter, signal: controller.signal })
    const result = await backups
      .run(join(folder, 'in'), { name: 'b', ...options }, { passMs })
      .catch((error: unknown) => {
        if (!controller.signal.aborted) throw error
      })
    return { result, partials }
  } finally {
    delete process.env.CAIRN_TOKEN
  }
}

const namesIn = async (folder: string) => (await readdir(folder)).sort()

for (const encrypt of [false, true]) {
  test(`a long ${encrypt ? 'encrypted' : 'plain'} run saves partial states for the next`, () =>
    inScope(async (scope) => {
      const { cairn, folder } = scope
      const at = (name: string) => join(folder, name)
      await writeOld(at('in'), { a: 300_000, b: 2_000, c: 300_000, d: 300_000 })
      let partials = 0
      const stopsAt = ({ type }: BackupEvent) => type === 'partial' && ++partials === 2
      assert.is((await run(scope, { encrypt, passMs: 0, stopsAt })).result, undefined)

      assert.match((await cairn('backup', 'ls')).stderr, 'a run of b has not finished')
      const refused = await cairn('restore', 'b', '--target', at('part'))
      assert.equal([refused.exit, /b@partial/.test(refused.stderr)], [4, true], refused.stderr)
      const part = await cairn('restore', 'b@partial', '--target', at('part'), '--check')
      assert.equal([part.exit, /restored a partial state/.test(part.stderr)], [0, true], part.stderr)
      assert.equal(await namesIn(at('part')), ['a', 'b'])
      assert.is((await cairn('restore', 'b@partial', '--target', at('in'), '--delete')).exit, 2)

      const { result } = await run(scope, { passMs: 0 })
      assert.equal([result?.copies, result?.summary.newFiles], [1, 4])
      assert.ok((result?.summary.addedBytes ?? 0) < 700_000, 'the first two files are not sent again')
      assert.is(/partial/.test((await cairn('ls')).stdout), false)
      await cairn('gc', '--now')
      assert.is((await cairn('verify', at('in'), 'b')).exit, 0)
      assert.is((await cairn('restore', 'b', '--target', at('all'), '--check')).exit, 0)
      assert.equal(await readFile(at('all/a')), await readFile(at('in/a')))
      assert.is('hiddenAs' in JSON.parse((await cairn('ref', 'get', 'b', '--json')).stdout), encrypt)
    }))
}

test('an interrupted run saves what it has read, and displaces no complete state', () =>
  inScope(async (scope) => {
    const { cairn, folder } = scope
    const at = (name: string) => join(folder, name)
    await writeOld(at('in'), { z: 1_000 })
    const first = await run(scope, { retention: { last: 1 } })
    await writeOld(at('in'), { a: 3_000_000, large: 150_000_000 })
    const stopsAt = (event: BackupEvent) => event.type === 'uploading' && event.storedBytes > 20_000_000
    assert.is((await run(scope, { stopsAt })).partials.length, 1)
    assert.is((await cairn('restore', 'b@partial', '--target', at('part'))).exit, 0)
    assert.equal(await namesIn(at('part')), ['a'], 'no file is stored in part')
    assert.is((await cairn('restore', 'b', '--target', at('whole'))).exit, 0)
    assert.equal(await namesIn(at('whole')), ['z'])

    const { result } = await run(scope, {})
    assert.ok(
      (result?.summary.addedBytes ?? 0) < 135_000_000,
      'the start of the large file is not sent again'
    )
    assert.equal(result?.pruned, [first.result?.title])
  }))

test('backup rm removes a backup that has only a partial state', () =>
  inScope(async (scope) => {
    await writeOld(join(scope.folder, 'in'), { a: 1_000, b: 1_000 })
    await run(scope, { passMs: 0, stopsAt: ({ type }) => type === 'partial' })
    await rm(join(scope.folder, 'in'), { recursive: true })
    assert.is((await scope.cairn('backup', 'rm', 'b')).exit, 0)
    assert.not.match((await scope.cairn('ls')).stdout, 'partial')
  }))

test.run()
