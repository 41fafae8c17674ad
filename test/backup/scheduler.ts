// limit: 120 s
// beside others
/** One bad schedule does not stop the others. */
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { createScheduler, scheduleProblems } from '@cairn/backup'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readRecord, writeRecord } from '../../packages/backup/test/support/internals.ts'
import { backupJobs } from '../../packages/cli/test/support/internals.ts'
import { inTempFolder } from '../../packages/cli/test/support/run.ts'

test('damaged files are reported, and a backup runs beside them and beside one that hangs', () =>
  inTempFolder(async (home) => {
    const folder = join(home, 'backups')
    const schedule = { path: home, everyMs: 3_600_000, createdMs: Date.now() }
    const at = { minutes: 0, timeZone: 'No/Where' }
    await writeRecord(home, 'schedule', { ...schedule, name: 'zone', args: [], at })
    await writeRecord(home, 'schedule', { ...schedule, name: 'hangs', args: ['--name=hangs'] })
    await writeRecord(home, 'runs', { name: 'next', attemptMs: Number.NaN, failures: 0 })
    await writeFile(join(folder, 'empty.schedule'), '')
    await writeFile(join(folder, 'bare.schedule'), '{"v":1,"name":"bare"}')
    assert.is((await scheduleProblems(home, schedule.createdMs)).length, 4)

    const silent = createServer((socket) => socket.resume()).listen(0, '127.0.0.1')
    await once(silent, 'listening')
    const url = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`
    const [warnings, over] = [[] as string[], new AbortController()]
    const warn = (text: string): void => {
      warnings.push(text)
      if (text.startsWith('next:')) over.abort()
    }
    const out = { info() {}, warn }
    const jobs = backupJobs({ home, url, out })
    const running = createScheduler(home).run({ jobs, out, signal: over.signal, exclusiveMs: 0 })
    await once(silent, 'connection')
    // Without --name it fails before it needs the node.
    await writeRecord(home, 'schedule', { ...schedule, name: 'next', args: [] })
    await running
    await once(silent.close(), 'close')
    assert.is(warnings.filter((text) => text.includes('is damaged')).length, 4)
    assert.is((await readRecord(home, 'runs', 'next'))?.failures, 1)
    assert.is(await readRecord(home, 'runs', 'hangs'), undefined)
  }))

test.run()
