/** `cairn backup` with a real node process: restore, retention, schedules and timing. */
// limit: 240 s
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { hasSchedules, scheduleReports } from '@cairn/backup'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { leftOf, parseEvery, parseTimeOfDay } from '../src/commands/backup.ts'
import { until } from '../src/local/processes.ts'
import { cairn, inTempFolder, jsonLines } from './support/run.ts'

const backup = suite('backup')

backup('a deleted file is restored from an earlier state; the oldest states expire', async () => {
  await inTempFolder(async (folder) => {
    const env = { CAIRN_HOME: join(folder, 'home') }
    const photos = join(folder, 'photos')
    const run = async (...args: string[]) => {
      const finished = await cairn(args, { env })
      assert.is(finished.exit, 0, `${args.join(' ')}: ${finished.stderr}`)
      return finished.stdout
    }
    const retain = () => run('backup', photos, '--name', 'photos', '--keep', '2')
    const states = async () =>
      jsonLines(await run('--json', 'backup', 'ls', 'photos')).map(({ name }) => name)
    await run('start', '-d', '--port', '0', '--replicas', '1', '--capacity', '100MB')
    try {
      await mkdir(photos)
      await writeFile(join(photos, 'sea.jpg'), 'the sea')
      await retain()
      await retain() // nothing has changed
      const [first] = await states()
      assert.equal(await states(), [first])
      await rm(join(photos, 'sea.jpg'))
      await writeFile(join(photos, 'hill.jpg'), 'a hill')
      await retain()
      assert.is((await states()).length, 2)
      await run('get', `${first}/sea.jpg`, '-o', join(folder, 'again.jpg'))
      assert.is(await readFile(join(folder, 'again.jpg'), 'utf8'), 'the sea')
      await writeFile(join(photos, 'lake.jpg'), 'a lake')
      await retain()
      assert.not((await states()).includes(first))
      assert.is((await states()).length, 2)
      assert.is((await cairn(['backup', 'ls', 'none'], { env })).exit, 4)
      assert.match((await cairn(['rm', 'photos'], { env })).stderr, /still kept of its backups: 2 states/)
      assert.is((await states()).length, 2)
      assert.is(await run('backup', 'rm', 'photos'), 'no longer kept: photos, and 2 states of it\n')
      assert.is(await run('ls', '--json'), '')
      assert.is((await cairn(['backup', 'rm', 'photos'], { env })).exit, 4)
    } finally {
      await run('stop')
    }
  })
})

backup('a backup is due by either clock, after sleep or a clock change', () => {
  const hourMs = 3_600_000
  const began = { dayMs: 100 * hourMs, runMs: 0 }
  const left = (dayHours: number, runHours: number) =>
    leftOf(24 * hourMs, began, { dayMs: began.dayMs + dayHours * hourMs, runMs: runHours * hourMs }) / hourMs
  assert.is(left(1, 1), 23)
  assert.is(left(20, 4), 4, 'it slept for 16 hours')
  assert.is(left(-8_760, 5), 19, 'the time was set back by a year')
  assert.is(left(30, 30), 0)
  assert.is(parseEvery('30d') / hourMs, 720, 'once a month, which no timer lasts')
  assert.throws(() => parseEvery('10ms'), /too often/)
})

backup('a time of day may be written in the usual ways', () => {
  const minutes = ['3', '03:05', '23:59:00', '12am', '12:30 PM', '3.30pm'].map(parseTimeOfDay)
  assert.equal(minutes, [180, 185, 1_439, 0, 750, 930])
  for (const text of ['24:00', '3:60', '13pm', 'noon', ''])
    assert.throws(() => parseTimeOfDay(text), /time of day/)
})

backup('a schedule survives a restart of the node, reports its failures, and ends when removed', async () => {
  await inTempFolder(async (folder) => {
    const env = { CAIRN_HOME: join(folder, 'home') }
    const run = (...args: string[]) => cairn(args, { env })
    const start = () => run('start', '-d', '--port', '0', '--replicas', '1', '--capacity', '100MB')
    const runs = () => scheduleReports(env.CAIRN_HOME, Date.now()).then(({ reports }) => reports[0]?.runs)
    const photos = join(folder, 'photos')
    const notes = join(folder, 'notes.txt')
    const schedule = () =>
      run('backup', 'schedule', photos, notes, '--name', 'p', '--every', '2s', '--exclude', '*.tmp')
    await mkdir(photos)
    await writeFile(notes, 'text')
    assert.is((await schedule()).exit, 2, 'there is no node yet')
    const member = join(env.CAIRN_HOME, 'cluster', 'n1')
    await mkdir(member, { recursive: true })
    assert.match((await schedule()).stderr, `add --home ${member} to this command`)
    await rm(env.CAIRN_HOME, { recursive: true })
    await start()
    try {
      assert.is((await schedule()).exit, 0)
      assert.match(
        `${await until(async () => (await runs())?.error, { limitMs: 40_000 })}`,
        'contains no files'
      )
      assert.match((await run('backup', 'ls')).stdout, /^p +0 +- +never +every 2.0 s$/m)
      await run('stop')
      for (const file of ['a.jpg', 'b.tmp']) await writeFile(join(photos, file), file)
      await start()
      assert.ok(await until(async () => (await runs())?.successMs, { limitMs: 40_000 }))
      assert.is((await run('backup', 'unschedule', 'p')).exit, 0)
      assert.not(await hasSchedules(env.CAIRN_HOME))
      assert.equal(
        jsonLines((await run('ls', 'p/photos', '--json')).stdout).map(({ name }) => name),
        ['a.jpg']
      )
      assert.is((await run('cat', 'p/notes.txt')).stdout, 'text')
    } finally {
      await run('stop')
    }
  })
})

backup.run()
