/** Dry runs, several paths, summaries, diff, restore and listings. The node and the CLI run in-process. */
// limit: 240 s
import { randomBytes } from 'node:crypto'
import { mkdir, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readSecret } from '../src/session/secret.ts'
import { jsonLines } from './support/run.ts'
import { FILES, inScope } from './support/scope.ts'
import { inBothScopes } from './support/stranger.ts'

const test = suite('backup commands')
const CHANGES = ['changed  a.txt', 'removed  empty', 'added    empty/in/file', 'added    link']

for (const flags of [['--no-preserve'], ['--encrypt', '--owners']]) {
  test(`the dry run, the summary and the diff agree on what changed: ${flags}`, () =>
    inScope(async ({ cairn, folder }) => {
      const tree = join(folder, 'tree')
      const backUp = (...more: string[]) =>
        cairn('backup', tree, '--name', 'b', '--no-hidden', ...flags, ...more)
      const json = async (...args: string[]) => jsonLines((await cairn('--json', ...args)).stdout)
      assert.match((await backUp('-n')).stdout, 'nothing saved: 5 new files, 0 changed')
      assert.equal([await json('ls'), await readSecret(join(folder, 'home'))], [[], undefined])

      const first = await backUp()
      assert.match(first.stdout, /^b@\S+ {2}5 new files, 0 changed, 0 unchanged, 0 removed, 0 skipped; /m)
      assert.is((first.stdout + first.stderr).match(/bafy/g)?.length, 1)
      const [state] = await json('backup', 'ls', 'b')
      const [listed] = await json('backup', 'ls')
      const fileBytes = Buffer.concat(Object.values(FILES)).length
      assert.ok(Math.abs(Number(state?.bytes) - fileBytes) < 200, `${state?.bytes}`) // the metadata file
      assert.is(listed?.bytes, state?.bytes)
      for (const row of await json('ls')) assert.is(row.bytes, state?.bytes)

      await writeFile(join(tree, 'a.txt'), randomBytes(100_000))
      await writeFile(join(tree, '.hidden'), '')
      await rm(join(tree, 'empty'))
      await mkdir(join(tree, 'empty', 'in'), { recursive: true })
      await writeFile(join(tree, 'empty', 'in', 'file'), 'x')
      await symlink('a.txt', join(tree, 'link'))
      const dry = (await backUp('--dry-run', '--keep', '1')).stdout.trimEnd().split('\n')
      assert.equal(dry.slice(0, -2).sort(), CHANGES.toSorted())
      assert.is(dry.at(-2), `would remove ${state?.name}, which expires under --keep-last 1`)
      assert.match(`${dry.at(-1)}`, '2 new files, 1 changed, 3 unchanged, 1 removed, 1 skipped; 100 kB')

      const [, saved = {}] = jsonLines((await backUp('--json')).stdout)
      const { addedBytes, ...counts } = saved.summary as { addedBytes: number }
      const expected = { newFiles: 2, changedFiles: 1, unchangedFiles: 3, removedFiles: 1, skippedEntries: 1 }
      assert.equal(counts, expected)
      assert.ok(addedBytes > 100_000 && addedBytes < 150_000, `${addedBytes}`)
      for (const args of [['b'], [`${state?.name}`], [`${state?.name}`, 'b@latest']]) {
        const lines = (await cairn('backup', 'diff', ...args)).stdout.trimEnd().split('\n')
        assert.equal(
          lines.filter((line) => !line.includes('.cairn-metadata')),
          CHANGES
        )
      }
      for (const command of ['sums', 'stat', 'status']) {
        const [byState, byName] = [await cairn(command, 'b@latest'), await cairn(command, 'b')]
        assert.equal([byState.exit, byState.stdout], [0, byName.stdout], byState.stderr)
      }
      assert.match(
        (await backUp()).stderr,
        /nothing has changed .* 6 unchanged, 0 removed, 1 skipped; 0 B added/
      )
      assert.match(
        (await backUp('-n')).stdout,
        /^dry run, nothing saved: 0 new files, 0 changed, 6 unchanged/
      )
    }))
}

test('several paths form one backup, which restore writes only to a named target', () =>
  inScope(async ({ cairn, folder }) => {
    const at = (path: string) => join(folder, path)
    for (const path of ['tree/.ssh', 'tree-2/sub', 'unmounted'])
      await mkdir(at(path), { recursive: true, mode: 0o700 })
    for (const path of ['tree/.ssh/key', 'tree-2/sub/file']) await writeFile(at(path), path)
    const backUp = (...paths: string[]) => cairn('backup', ...paths.map(at), '--name', 'b')
    assert.match((await backUp('tree', 'tree-2', 'tree/sub')).stderr, /NOT saved: .*sub is inside .*tree\b/)
    assert.match((await backUp('tree', 'unmounted')).stderr, /NOT saved: .*unmounted contains no files/)
    assert.is((await backUp('tree', 'missing')).exit, 4)
    const saved = await backUp('tree/sub', 'tree-2/sub', 'tree/.ssh', 'tree/a.txt', 'tree/sub/')
    assert.match(saved.stdout, '5 new files')
    assert.is((await cairn('restore', 'b')).exit, 2)
    assert.is((await cairn('restore', 'b@latest', '--target', at('back'))).exit, 0)
    assert.equal(await readdir(at('back/tree')), ['.ssh', 'a.txt', 'sub'])
    assert.is((await stat(at('back/tree/.ssh'))).mode & 0o777, 0o700)
    assert.is((await cairn('backup', 'restore', 'b/tree-2/sub/file', '-o', at('file'))).exit, 0)
    assert.is(await readFile(at('file'), 'utf8'), 'tree-2/sub/file')
    assert.match((await cairn('backup', 'diff', 'b')).stderr, 'b has only one state')

    assert.not.match((await backUp('tree', 'tree-2/sub')).stderr, 'previous run')
    const forgotten = await backUp('tree')
    assert.match(forgotten.stderr, /warning: the previous run of b also had \S+tree-2.sub, which this one/)
    assert.is(forgotten.exit, 0)
    assert.not.match((await backUp('tree')).stderr, 'previous run')
    assert.match((await backUp('tree-2')).stderr, /previous run of b also had \S+tree,/)
  }))

test('the time zone is remembered for retention and schedules, and ls has one row per backup', () =>
  inBothScopes(async ({ cairn, folder, node, url }) => {
    const file = join(folder, 'tree', 'a.txt')
    const client = createClient({ url, token: node.token })
    const day = new Date(Date.now() - 5 * 86_400_000).toISOString().slice(0, 10)
    // In Tokyo, a day ends at 15:00 UTC.
    for (const [i, time] of ['130000', '140000', '145959', '150000'].entries())
      await client.put(`${i}`, { name: `b@${day}T${time}` })
    const backUp = (...flags: string[]) => cairn('backup', file, '--name', 'b', ...flags)
    assert.not.match((await backUp('--time-zone', 'Asia/Tokyo')).stdout, 'which expired')
    const { stdout } = await backUp('--keep-daily', '3')
    assert.equal(stdout.match(/\d+(?=, which expired)/g), ['140000', '130000'])

    const schedule = (...flags: string[]) => cairn('backup', 'schedule', file, '--name', 'b', ...flags)
    assert.is((await schedule('--at', '3am', '--every', '6h')).exit, 2)
    assert.is((await schedule()).exit, 2)
    await schedule('--at', '3am', '--time-zone', 'Asia/Tokyo')
    assert.match((await cairn('backup', 'ls')).stdout, 'every day at 03:00 Asia/Tokyo')
    const changeTo = async (path: string) => (await cairn('backup', 'schedule', path, '--name', 'b')).stderr
    assert.not.match(await changeTo(join(folder, 'tree')), 'no longer')
    const narrowed = await changeTo(file)
    assert.match(narrowed, `b no longer backs up ${join(folder, 'tree')}.`)
    assert.match(narrowed, 'The next backup begins')

    const rows = async () => (await cairn('ls')).stdout.match(/^b\S*/gm)
    assert.equal(await rows(), ['b'])
    assert.is(jsonLines((await cairn('--json', 'ls')).stdout).length, 4)
    const [newest] = jsonLines((await cairn('--json', 'backup', 'ls', 'b')).stdout)
    await cairn('ref', 'rm', 'b')
    assert.equal(await rows(), [newest?.name])
  }))

test.run()
