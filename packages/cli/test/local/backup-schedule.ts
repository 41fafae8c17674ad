/** The rules for due and overdue backups, and the alert for an overdue one. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isDue, isOverdue, overdueBackups, writeRecord } from '../../src/local/backup-schedule.ts'
import { inTempFolder } from '../support/run.ts'

const test = suite('backup schedule')
const HOUR = 3_600_000
const schedule = { name: 'p', path: '/p', args: [], everyMs: 24 * HOUR, createdMs: 10 * HOUR }
const saved = { name: 'p', attemptMs: 11 * HOUR, successMs: 11 * HOUR, failures: 0 }

test('a backup is due when new, after its interval or a long sleep, and soon after a failure', () => {
  assert.ok(isDue(schedule, undefined, 10 * HOUR))
  assert.equal(
    [5, 12, 34, 35, 500].map((hours) => isDue(schedule, saved, hours * HOUR)),
    [true, false, false, true, true]
  )
  assert.ok(isDue(schedule, { ...saved, failures: 9 }, 11.2 * HOUR))
  assert.ok(isDue({ ...schedule, createdMs: 12 * HOUR }, saved, 12 * HOUR), 'changed since')
  assert.not(
    isDue(schedule, { ...saved, attemptMs: HOUR }, 2 * HOUR),
    'ran once after the clock was set back'
  )
})

test('a backup is overdue half an interval after it was due', async () => {
  assert.equal(
    [46, 48].map((hours) => isOverdue(schedule, saved, hours * HOUR)),
    [false, true]
  )
  assert.equal(
    [21, 23].map((hours) => isOverdue(schedule, undefined, hours * HOUR)),
    [false, true]
  )
  await inTempFolder(async (home) => {
    await writeRecord(home, 'schedule', schedule)
    await writeRecord(home, 'runs', { ...saved, failures: 3, error: 'no files' })
    assert.equal(await overdueBackups(home, 48 * HOUR), [{ name: 'p', error: 'no files' }])
  })
})

test.run()
