// limit: 120 s
/** One scheduled run against a real node: its commands, its ping, and how `status` reports it. */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { readRecord } from '@cairn/backup/internal'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { runBackup } from '../../src/local/scheduled-run.ts'
import { writeRunning } from '../../src/session/home.ts'
import { inScope } from '../support/scope.ts'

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
    const runner = { home, url, out: { info() {}, warn() {} }, signal: new AbortController().signal }
    const runWith = async (before: string): Promise<void> => {
      const after = `echo "$CAIRN_BACKUP_NAME $CAIRN_BACKUP_EXIT" >> '${log}'; rm -rf '${snapshot}'`
      const ping = `http://127.0.0.1:${(server.address() as AddressInfo).port}/alive`
      const flags = ['--name', 'b', '--every', '1d', '--before', before, '--after', after, '--ping', ping]
      const { exit, stderr } = await cairn('backup', 'schedule', snapshot, ...flags)
      assert.is(exit, 0, stderr)
      const schedule = await readRecord(home, 'schedule', 'b')
      assert.ok(schedule)
      await runBackup(runner, schedule, await readRecord(home, 'runs', 'b'))
    }
    try {
      await runWith('echo no space >&2; exit 3')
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
    } finally {
      server.close()
    }
  }))

test.run()
