// limit: 120 s
// beside others
/** One scheduled run against a real node: its commands, its ping, and how `status` reports it. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { until } from '@cairn/cli'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { confirmState, readRecord, runBackup } from '../../packages/backup/test/support/internals.ts'
import { backupJobs, writeRunning } from '../../packages/cli/test/support/internals.ts'
import { inScope } from '../../packages/cli/test/support/scope.ts'

test('commands run around a backup, only a success pings, and a failure heads the status', () =>
  inScope(async ({ cairn, folder, url }) => {
    const pings: (string | undefined)[] = []
    const server = createServer((request, response) => {
      pings.push(request.url)
      response.writeHead(200, { connection: 'close' }).end()
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const [home, snapshot, log] = ['home', 'snapshot', 'log'].map((name) => join(folder, name)) as [
      string,
      string,
      string
    ]
    // The child process sends the token only to the node of its data directory.
    await writeRunning(home, { pid: process.pid, url, addresses: [] })
    const out = { info() {}, warn() {} }
    const runner = { home, jobs: backupJobs({ home, url, out }), out, signal: new AbortController().signal }
    const runWith = async (before: string): Promise<void> => {
      const after = `echo "$CAIRN_BACKUP_NAME $CAIRN_BACKUP_EXIT" >> '${log}'; rm -rf '${snapshot}'`
      const ping = `http://127.0.0.1:${(server.address() as AddressInfo).port}/alive`
      const isChange = (await readRecord(home, 'schedule', 'b')) !== undefined
      const others = isChange ? [] : ['--every', '1d', '--after', after, '--ping', ping]
      const flags = ['--name', 'b', '--before', before, ...others]
      const { exit, stderr } = await cairn('backup', 'schedule', snapshot, ...flags)
      assert.is(exit, 0, stderr)
      const schedule = await readRecord(home, 'schedule', 'b')
      assert.ok(schedule)
      await runBackup(runner, schedule, await readRecord(home, 'runs', 'b'))
    }
    try {
      await runWith('echo no space >/dev/stderr; exit 3')
      const status = await cairn('status')
      assert.match(
        status.stdout,
        /^HEALTHY {2}BACKUPS NEED ATTENTION .*\n.*"b" has failed.*\n {2}! the backup b has failed: .*no space/
      )
      assert.equal([status.exit, (await cairn('status', '--strict')).exit, pings], [1, 1, []])

      await runWith(`cp -r '${join(folder, 'tree')}' '${snapshot}'`)
      assert.equal([(await cairn('status', '--strict')).exit, pings], [0, ['/alive']])
      assert.is((await cairn('cat', 'b/a.txt')).stdout, 'a')
      assert.is(await readFile(log, 'utf8'), 'b 1\nb 0\n')

      // An incomplete run does not ping, also if its copies are confirmed later.
      const schedule = await readRecord(home, 'schedule', 'b')
      assert.ok(schedule)
      const saved = { name: 'b', attemptMs: 1, unconfirmedMs: 1, failures: 0, isIncomplete: true }
      await confirmState(runner, schedule, saved, true)
      assert.equal(pings, ['/alive'])

      assert.is((await cairn('backup', 'schedule', snapshot, '--name', 'b', '--unset', 'ping')).exit, 0)
      const changed = await readRecord(home, 'schedule', 'b')
      assert.equal([changed?.ping, changed?.after], [undefined, schedule.after])
    } finally {
      server.close()
    }
  }))

test('the command after a backup gets a grace period when the node stops', () =>
  inScope(async ({ folder, url }) => {
    const stop = new AbortController()
    const warnings: string[] = []
    const out = { info() {}, warn: (text: string) => void warnings.push(text) }
    const [started, stopped, ended] = ['started', 'stopped', 'ended'].map((name) => join(folder, name))
    const untilStopped = `until [ -e '${stopped}' ]; do sleep 0.05; done`
    const after = `touch '${started}'; ${untilStopped}; touch '${ended}'; sleep 600`
    const schedule = { name: 'b', path: folder, everyMs: 1, createdMs: 0, args: [], before: 'false', after }
    const jobs = backupJobs({ home: folder, url, out })
    const run = runBackup({ home: folder, jobs, out, signal: stop.signal }, schedule, undefined).catch(String)
    assert.ok(await until(() => existsSync(`${started}`) || undefined, { limitMs: 60_000 }))
    stop.abort()
    await writeFile(`${stopped}`, '')
    assert.match(`${await run}`, 'AbortError')
    assert.ok(existsSync(`${ended}`))
    assert.match(warnings.join(), /the command after the backup: .*it was interrupted/)
  }))

test.run()
