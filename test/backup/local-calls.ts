// limit: 120 s
// beside others
/** What a browser with local authority still cannot do: set a command, or write into the data directory. */
import { mkdir, readFile, rename, symlink, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { createBackups, createScheduler } from '@cairn/backup'
import { createClient } from '@cairn/client'
import { LOCAL_ROUTES, type StoredBackup } from '@cairn/gateway/local'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readRecord, writeRecord } from '../../packages/backup/test/support/internals.ts'
import { openHost, openMachine, writeRunning } from '../../packages/cli/test/support/internals.ts'
import { jsonLines } from '../../packages/cli/test/support/run.ts'
import { inProcess, inScope, type Scope } from '../../packages/cli/test/support/scope.ts'

const HOUR_MS = 3_600_000

/** Calls pass the validation of their routes. Commands run in this process. */
async function machineOf({ folder, url, node }: Scope) {
  const home = join(folder, 'home')
  const { signal } = new AbortController()
  await writeRunning(home, { pid: process.pid, url, addresses: [] })
  const { calls, finished } = await openMachine({
    home,
    url,
    scheduler: createScheduler(home),
    signal,
    warn: (text) => assert.unreachable(text),
    async runCommand(_, args) {
      const { exit, stderr } = await inProcess(['--home', home, '--node', url, ...args], node.token)
      return { exit: exit ?? 1, error: stderr }
    }
  })
  const call = (name: keyof typeof calls, body: object): Promise<object> => {
    const route = LOCAL_ROUTES.find(({ path }) => path.endsWith(`/${name}`))
    const context = {
      server: { local: { call: (_: string, valid: never) => calls[name](valid, signal) } },
      work: {}
    }
    assert.ok(route)
    return route.run(
      { params: {}, query: new URLSearchParams(), readJson: async () => body },
      context as never
    )
  }
  const refusal = (...args: Parameters<typeof call>): Promise<string> =>
    call(...args).then(
      () => 'accepted',
      (error: Error) => error.message
    )
  return { home, call, refusal, finished, activity: () => calls.activity({}, signal) }
}

test('no request sets a command, and a change keeps those of the CLI', () =>
  inScope(async (scope) => {
    const { home, call, refusal } = await machineOf(scope)
    const tree = join(scope.folder, 'tree')
    const plan = { name: 'docs', paths: [tree], everyMs: HOUR_MS, isNew: true }
    for (const field of ['before', 'after', 'ping', 'args', 'stdinFromCommand'])
      assert.match(await refusal('schedule', { ...plan, [field]: 'true' }), /Unrecognized key/)
    assert.match(await refusal('schedule', { ...plan, paths: ['--stdin-from-command'] }), /not a full path/)
    assert.match(await refusal('schedule', { ...plan, paths: [home] }), /data directory/)
    assert.match(
      await refusal('schedule', { ...plan, at: { minutes: 0, timeZone: 'UTC' } }),
      /one or more days/
    )
    const empty = join(scope.folder, 'empty')
    await mkdir(join(empty, 'folder'), { recursive: true })
    assert.match(await refusal('schedule', { ...plan, paths: [tree, empty] }), /empty has no files;/)
    assert.match(
      await refusal('measure', { paths: [tree], exclude: ['*'] }),
      /no files that are not excluded/
    )
    const option = '--stdin-from-command'
    await call('schedule', { ...plan, name: option, exclude: [option] })
    const { args } = (await readRecord(home, 'schedule', option)) ?? {}
    assert.equal(args, [`--name=${option}`, '--encrypt', '--hidden', `--exclude=${option}`])
    assert.match(await refusal('schedule', { ...plan, name: option }), /choose another name/)

    const base = { everyMs: HOUR_MS, createdMs: 1 }
    await writeRecord(home, 'schedule', { ...base, name: 'dump', path: 'pg_dump', args: [option] })
    assert.match(
      await refusal('schedule', { ...plan, name: 'dump', isNew: false }),
      /only the CLI changes it/
    )
    assert.is((await readRecord(home, 'schedule', 'dump'))?.path, 'pg_dump')

    const hooks = { before: 'mount /mnt', after: 'umount /mnt' }
    const flags = ['--name=docs', '--key=work', '--keep=3', '--exclude=a']
    await writeRecord(home, 'schedule', { ...base, ...hooks, name: 'docs', path: '/old', args: flags })
    await writeRecord(home, 'runs', { name: 'docs', attemptMs: 2, successMs: 2, failures: 0 })
    await call('schedule', { ...plan, isNew: false, exclude: ['b'] })
    const changed = await readRecord(home, 'schedule', 'docs')
    assert.equal(
      [changed?.before, changed?.after, changed?.paths, changed?.args],
      [hooks.before, hooks.after, [tree], ['--name=docs', '--key=work', '--exclude=b']]
    )
  }))

test('a restore neither writes into the data directory nor overwrites unasked', () =>
  inScope(async (scope) => {
    const { folder } = scope
    const { home, call, refusal, finished, activity } = await machineOf(scope)
    const tree = join(folder, 'tree')
    await mkdir(join(tree, 'home', 'backups'), { recursive: true })
    await writeFile(join(tree, 'home', 'backups', 'x.schedule'), '{}')
    await symlink(home, join(folder, 'link'))
    const backUp = async (name: string, ...paths: string[]): Promise<string> => {
      const { stdout } = await scope.cairn('--json', 'backup', ...paths, '--name', name, '--hidden')
      return `${jsonLines(stdout).findLast(({ title }) => title !== undefined)?.title}`
    }
    const state = await backUp('docs', tree)
    const request = { state, path: [], replace: true }
    for (const target of [folder, home, join(home, 'new'), join(folder, 'link', 'new', 'deeper')])
      assert.match(await refusal('restore', { ...request, folder: target }), /would write into/, target)
    for (const bad of [{ leaf: '..' }, { leaf: 'a/b' }, { path: ['..'] }])
      assert.match(await refusal('restore', { ...request, folder: tree, ...bad }), /name of one entry/)
    for (const bad of ['docs', `http://127.0.0.1/${state}`])
      assert.match(await refusal('restore', { ...request, folder: tree, state: bad }), /not a state/)

    // A backup of the folder around the data directory can be restored in its place.
    const around = { state: await backUp('all', folder), path: [], replace: false }
    const destination = await call('destination', { state: around.state, path: [] })
    await writeFile(join(tree, 'a.txt'), 'edited')
    const { conflicts } = (await call('restore', { ...around, ...destination })) as {
      conflicts: { paths: string[] }
    }
    assert.equal([conflicts.paths, (await activity()).restores], [[join(tree, 'a.txt')], []])
    await call('restore', { ...around, ...destination, replace: true })
    await finished()
    assert.is((await activity()).restores[0]?.status.type, 'done')
    assert.is(await readFile(join(tree, 'a.txt'), 'utf8'), 'a')

    // A comparison that is cut short must lead to the question too.
    const host = await openHost({ home, node: [scope.url] })
    const place = { folder, leaf: 'tree', wasStopped: () => false }
    const compare = async (compareMs: number) =>
      (await createBackups(host).prepareRestore({ name: 'docs', state, path: [] }, { ...place, compareMs }))
        .conflicts
    assert.is(await compare(120_000), undefined)
    assert.equal(await compare(0), { paths: [], hasMore: true, freeLeaf: 'tree (restored)' })

    const several = { state: await backUp('two', join(tree, 'sub'), join(tree, 'home')), path: [] }
    assert.equal(await call('destination', several), { folder: tree, leaf: undefined })

    // A state without a description, as of release 0.6.0, was not made from the backup's present folders.
    const earlier = { state: 'two@2026-01-01T000000', path: [] }
    await scope.put(join(tree, 'sub'), '--preserve', '--name', earlier.state)
    assert.equal(await call('destination', earlier), { folder: homedir(), leaf: 'two' })

    // A link is followed only for a backup that is known to be the user's own.
    const other = join(folder, 'other')
    await mkdir(other)
    await symlink(home, join(other, 'sub'))
    await call('restore', { ...several, folder: other, replace: true })
    await finished()
    assert.match(JSON.stringify((await activity()).restores[0]?.status), 'a symlink is in the way')
    const schedule = { name: 'two', path: join(other, 'sub'), everyMs: HOUR_MS, args: [], createdMs: 1 }
    await writeRecord(home, 'schedule', schedule)
    assert.match(await refusal('restore', { ...several, folder: other, replace: true }), /would write into/)
  }))

test("the estimate and the exclusions are the next run's, and wrong dates and files are corrected", () =>
  inScope(async (scope) => {
    const { folder, cairn } = scope
    const { home, call, activity } = await machineOf(scope)
    const bytesOf = async (plan: object) => ((await call('measure', plan)) as { bytes: number }).bytes
    const tree = join(folder, 'tree')
    assert.is(await bytesOf({ paths: [folder] }), await bytesOf({ paths: [tree] }), 'no data directory')

    await writeFile(join(tree, '.hidden'), 'hidden')
    await cairn('backup', tree, '--name', 'docs', '--no-hidden', '--exclude', join(tree, 'sub'))
    assert.is(await bytesOf({ name: 'docs', paths: [tree] }), 2)
    const moved = join(folder, 'moved')
    await rename(tree, moved)
    assert.equal(await call('exclusions', { name: 'docs', paths: [moved] }), {
      exclude: [join(moved, 'sub')]
    })
    await cairn('backup', moved, '--name', 'docs')
    assert.not.match((await cairn('ls', 'docs')).stdout, 'sub')

    const stored = async () => ((await call('stored', {})) as { backups: StoredBackup[] }).backups[0]
    await createClient({ url: scope.url, token: scope.node.token }).put('x', {
      name: 'docs@2099-01-01T000000'
    })
    assert.is((await stored())?.hasDoubtfulDates, true)
    await call('redate', { name: 'docs' })
    assert.is((await stored())?.hasDoubtfulDates, false)

    await call('schedule', { name: 'docs', paths: [moved], everyMs: HOUR_MS, isNew: true })
    await writeFile(join(home, 'backups', 'x.schedule'), '{}')
    assert.is((await activity()).damaged.length, 1)
    await call('remove-damaged', {})
    const { damaged, schedules } = await activity()
    assert.equal([damaged, schedules.length], [[], 1])
  }))

test.run()
