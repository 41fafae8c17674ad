/** A backup remembers its settings, reports what it removes or leaves out, and distrusts wrong dates. */
// limit: 300 s
import { hash } from 'node:crypto'
import { chmod, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createScheduler } from '@cairn/backup'
import { createClient } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { watchNode } from '../src/local/alert-monitor.ts'
import { backupJobs } from '../src/local/backup-jobs.ts'
import { until } from '../src/local/processes.ts'
import { jsonLines, type RunOptions, cairn as spawnCairn } from './support/run.ts'
import { inProcess, inScope, type Scope } from './support/scope.ts'
import { inBothScopes } from './support/stranger.ts'

const test = suite('backup retention')
const DAY_MS = 86_400_000
const titleOf = (atMs: number) => `b@${new Date(atMs).toISOString().slice(0, 19).replaceAll(':', '')}`

/** Helpers for the backup `b` of a small folder, which changes before each run. */
function backupIn({ cairn, folder, url, node }: Scope) {
  const tree = join(folder, 'tree', 'sub')
  const client = createClient({ url, token: node.token })
  let runs = 0
  const args = async (flags: string[]) => {
    await rm(join(tree, 'big'), { force: true })
    await writeFile(join(tree, 'version'), `${++runs}`.padEnd(100))
    return ['backup', tree, '--name', 'b', ...flags]
  }
  const list = async (...what: string[]) => jsonLines((await cairn('--json', ...what)).stdout)
  return {
    tree,
    client,
    list,
    run: async (...flags: string[]) => cairn(...(await args(flags))),
    async elsewhere(...flags: string[]) {
      return inProcess([...(await args(flags)), '--home', join(folder, 'other'), '--node', url], node.token)
    },
    async spawn({ env, ...options }: RunOptions) {
      const own = { CAIRN_HOME: join(folder, 'home'), CAIRN_NODE: url, CAIRN_TOKEN: node.token }
      return spawnCairn(await args([]), { ...options, env: { ...own, ...env } })
    },
    states: async () => (await list('backup', 'ls', 'b')).map(({ name }) => `${name}`),
    files: async () => (await list('ls', 'b')).map(({ name }) => `${name}`),
    /** Adds states as version 0.2.0 made them. */
    async addStates(...times: number[]) {
      for (const atMs of times) await client.put(`${atMs}`.padEnd(100), { name: titleOf(atMs) })
    }
  }
}

const daysAgo = (days: number) => Array.from({ length: days }, (_, i) => Date.now() - (i + 1) * DAY_MS)

test('every machine uses the remembered retention and selection, until flags change them', () =>
  inBothScopes(async (scope) => {
    const b = backupIn(scope)
    for (const name of ['.env', 'ä.tmp']) await writeFile(join(b.tree, name), 'x')
    await b.run('--keep-last', '2', '--hidden', '--exclude', 'ä.*', '--exclude', 'new*')
    const [first] = await b.states()
    await b.run()
    const { stdout } = await b.elsewhere('-q')
    assert.match(stdout, `removed ${first}, which expired under --keep-last 2\n`)
    assert.equal(await b.files(), ['.env', 'version'])
    assert.match(`${await scope.cairn('backup', '.', '--exclude', '').catch(String)}`, '--exclude is empty')
    const before = await b.states()
    const changed = jsonLines((await b.run('--json', '--keep', '1', '--no-hidden', '--no-exclude')).stdout)
    assert.equal(
      changed.flatMap(({ pruned }) => pruned ?? []),
      before
    )
    await b.elsewhere()
    assert.equal(await b.files(), ['new\nline', 'version', 'ä.tmp'])
    assert.is((await b.states()).length, 1)
    await scope.cairn('backup', 'rm', 'b')
    assert.match(
      (await b.run()).stderr,
      'Later backups also use: --keep-last 30 --keep-daily 30 --keep-weekly 13'
    )
  }))

test('nodes cannot read the settings of an encrypted backup', () =>
  inScope(async (scope) => {
    const b = backupIn(scope)
    await writeFile(join(b.tree, '.diary'), 'x')
    const patterns = (count: number) => Array.from({ length: count }, (_, i) => `--exclude=diary-${i}`)
    await b.run('--encrypt', '--exclude', 'new*', ...patterns(100))
    await b.run()
    assert.equal(await b.files(), ['.diary', 'version'])
    assert.not.match(JSON.stringify((await b.client.refs.list()).map(({ metadata }) => metadata)), 'diary')
    await b.run('--keep', '7', ...patterns(1_000))
    assert.match((await b.run()).stderr, /Later backups also use: --keep-last 7 .* --exclude diary-999\n/)
  }))

test('the states and the schedule of version 0.2.0 keep their retention', () =>
  inScope(async (scope) => {
    const b = backupIn(scope)
    const home = join(scope.folder, 'home')
    await b.addStates(...daysAgo(32))
    assert.match((await b.elsewhere()).stderr, 'has 33 states, and its retention is not known')
    const args = ['--name=b', '--keep-last=33', '--exclude=new*']
    const schedule = { v: 1, name: 'b', path: b.tree, everyMs: DAY_MS, args, createdMs: 1 }
    await mkdir(join(home, 'backups'), { recursive: true })
    await writeFile(
      join(home, 'backups', `${hash('sha256', 'b').slice(0, 32)}.schedule`),
      JSON.stringify(schedule)
    )
    await b.run()
    assert.equal([(await b.states()).length, await b.files()], [33, ['version']])
    await b.elsewhere('--keep-last', '34')
    await writeFile(join(b.tree, '.ssh'), 'x')
    await writeFile(join(b.tree, 'version'), 'scheduled'.padEnd(100))
    const oldest = (await b.states()).at(-1)
    const log = await scheduledRun(scope)
    assert.is((await b.states()).length, 34, 'the schedule does not undo the later change')
    assert.match(log, `removed ${oldest}, which expired under --keep-last 34`)
    assert.match(log, 'the backup b left out 1 hidden entry (.ssh)')
    assert.match((await scope.cairn('backup', 'ls')).stderr, 'left out 1 hidden entry;')
    const scheduled = await scope.cairn('backup', 'schedule', b.tree, '--name', 'b', '--every', '1d')
    assert.match(scheduled.stderr, 'hidden files are left out, such as .ssh')
    await writeFile(join(b.tree, 'version'), '')
    assert.match(await scheduledRun(scope), 'backup b: this backup is much smaller')
    assert.match((await scope.cairn('backup', 'ls')).stderr, 'b: this backup is much smaller')
  }))

/** Runs the node's scheduler, whose clock is wrong at first, until a backup is saved. Returns its log. */
async function scheduledRun({ folder, url }: Scope): Promise<string> {
  const home = join(folder, 'home')
  // The scheduler's command finds the node's token by this file.
  await writeFile(join(home, 'running.json'), JSON.stringify({ pid: process.pid, url, addresses: [] }))
  const log: string[] = []
  const add = (text: string) => log.push(text)
  const over = new AbortController()
  const problems = [{ earliestMs: 0, message: '', hint: '' }]
  const clock = { problem: async () => problems.pop() ?? void add('the clock is set') }
  const out = { info: add, warn: add }
  const running = createScheduler(home).run({
    jobs: backupJobs({ home, url, out }),
    clock,
    out,
    signal: over.signal
  })
  await until(() => /backup b saved|NOT saved/.test(log.join()) || undefined, { limitMs: 60_000 })
  over.abort()
  await running
  assert.is(log[0], 'the clock is set')
  return log.join('\n')
}

test('a wrong clock removes nothing and shifts no later title, and redate resumes retention', () =>
  inScope(async (scope) => {
    const b = backupIn(scope)
    const shifted = (days: number) => {
      const code = `const now=Date.now;Date.now=()=>now()+${days * DAY_MS}`
      return b.spawn({ env: { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(code)}` } })
    }
    await b.addStates(Date.now() - 400 * DAY_MS)
    assert.match(
      (await b.run('--keep', '1')).stderr,
      'no old states were removed: two consecutive runs of b are 400 d apart'
    )
    assert.match((await b.run()).stderr, 'Retention is paused', 'also in the second run')
    assert.match((await shifted(30)).stderr, "clock is 30 d ahead of the nodes'")
    const refused = await shifted(-9_000)
    assert.match(refused.stderr, "backup NOT saved: this machine's clock shows")
    assert.is(refused.exit, 11)
    await b.addStates(Date.now() - 9_000 * DAY_MS) // as an earlier release would have saved it
    const paused = await b.run()
    assert.match(paused.stderr, 'and 1 more have an implausible date')
    assert.match((await scope.cairn('backup', 'ls')).stderr, 'cairn backup redate b')
    assert.is((await b.states()).length, 6)
    const soon = new Date(Date.now() + DAY_MS).toISOString().slice(0, 10)
    assert.is((await scope.cairn('cat', `b@${soon}/version`)).stdout.trim(), '5')
    assert.is((await scope.cairn('backup', 'redate', 'b')).exit, 2, 'it asks first')
    assert.is((await b.list('backup', 'redate', 'b', '--yes')).length, 2)
    assert.is((await b.states()).length, 6)
    await b.run()
    assert.is((await b.states()).length, 1)
  }))

test('an incomplete backup shows in the list, status, metrics and alerts until a run is complete', () =>
  inScope(async (scope) => {
    const { cairn, folder, node, url } = scope
    const b = backupIn(scope)
    await writeFile(join(b.tree, 'closed'), 'x', { mode: 0 })
    assert.is((await b.spawn({ unprivileged: true })).exit, 10)
    const listed = await cairn('backup', 'ls')
    assert.match(listed.stdout, 'INCOMPLETE')
    assert.match(listed.stderr, 'the backup b is incomplete: 1 entry could not be read (closed)')
    assert.match((await cairn('status')).stdout, '! the backup b is incomplete')
    const metrics = await fetch(`${url}/metrics`, { headers: { authorization: `Bearer ${node.token}` } })
    assert.match(await metrics.text(), /^cairn_backup_unread_entries\{.*name="b"\} 1$/m)
    const alerts = join(folder, 'alerts')
    const alerted = async (text: string) => {
      const has = async () => (await readFile(alerts, 'utf8').catch(() => '')).includes(text) || undefined
      assert.ok(await until(has, { limitMs: 60_000 }), text)
    }
    const over = new AbortController()
    const options = { home: join(folder, 'home'), out: { warn() {} }, signal: over.signal, everyMs: 50 }
    const watching = watchNode(node, { ...options, receivers: { command: `cat >> '${alerts}'` } })
    try {
      await alerted('the backup b is incomplete')
      await chmod(join(b.tree, 'closed'), 0o600)
      await b.run()
      await alerted('the backup b is no longer incomplete')
    } finally {
      over.abort()
      await watching
    }
    assert.not.match((await cairn('status')).stdout, /incomplete|lacks|ATTENTION/)
    assert.equal(
      (await b.list('backup', 'ls', 'b')).map(({ incomplete }) => incomplete),
      [false, true]
    )
  }))

test('a time may be written in the usual ways, and other spellings and commands get a hint', () =>
  inBothScopes(async (scope) => {
    const { cairn } = scope
    const [early, late] = [Date.UTC(2024, 0, 5, 9, 30, 10), Date.UTC(2024, 0, 5, 14)]
    await backupIn(scope).addStates(early, late)
    const read = async (time: string) => Number((await cairn('cat', `b@${time}`)).stdout)
    for (const time of ['T09:30', ' 9:30', 'T093010', 'T13:59:59Z', 'T14:30+01:00', '_13', ' 10:00 UTC'])
      assert.is(await read(`2024-01-05${time}`), early, time)
    for (const time of ['2024-1-5', '2024-01-05T14:00:00.000Z']) assert.is(await read(time), late, time)
    for (const time of ['latest', 'today', 'Yesterday', '3d-ago', '2 weeks ago'])
      assert.is(await read(time), late, time)
    assert.match((await cairn('cat', 'b@9999 weeks ago')).stderr, 'has no state from 9999 weeks ago')
    assert.match((await cairn('ref', 'diff', 'b@2024-01-05T10:00', 'b@2024-01-06')).stdout, 'changed')
    assert.is((await cairn('cat', 'b@2024-01-05T093011')).exit, 4, 'a title selects only its own state')
    for (const time of [
      'last week',
      'tuesday',
      '3 moons ago',
      '05.01.2024',
      '2024/01/05',
      '2024-02-30',
      '2024-01-05T25:00'
    ])
      assert.match((await cairn('ls', `b@${time}`)).stderr, 'b@2026-01-31T14:30', time)
    for (const [hint, ...args] of [
      ['cairn restore', 'backup', 'get', 'b'],
      ['cairn backup diff', 'diff']
    ])
      assert.match((await spawnCairn(args)).stderr, `${hint}`)
  }))

test('a removal that is interrupted after its last state leaves no name behind', () =>
  inScope(async ({ cairn, folder, node }) => {
    assert.is((await cairn('backup', join(folder, 'tree', 'sub'), '--name', 'b')).exit, 0)
    const { unpin } = node
    node.unpin = async (...args) => {
      await unpin(...args)
      throw new CairnError('DISK_FAILED', 'the node fails before it answers')
    }
    assert.is.not((await cairn('backup', 'rm', 'b')).exit, 0)
    assert.is((await cairn('--json', 'ls')).stdout, '')
  }))

test.run()
