/** The rules for due and overdue backups, and the alert for an overdue one. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { scheduleProblems } from '../../src/policy/problems.ts'
import { delayAfter, isDue, isOverdue, writeRecord } from '../../src/policy/schedules.ts'
import { inTempFolder } from '../support/folder.ts'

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

test('a time of day runs once a day across changes of daylight saving time, and catches up', () => {
  /** The runs of a scheduler that polls every half hour, except while the machine is off. */
  const runsOf = (from: string, days: number, { everyDays = 1, offHours = [0, 0] } = {}) => {
    const createdMs = Date.parse(`2026-${from}Z`)
    const at = { minutes: 150, timeZone: 'Europe/Berlin' }
    const nightly = { ...schedule, everyMs: everyDays * 24 * HOUR, at, createdMs }
    const times: number[] = []
    for (let hours = 0; hours < 24 * days; hours += 0.5) {
      const [nowMs, attemptMs] = [createdMs + hours * HOUR, times.at(-1)]
      const runs = attemptMs === undefined ? undefined : { ...saved, attemptMs, successMs: attemptMs }
      if (hours >= (offHours[0] ?? 0) && hours < (offHours[1] ?? 0)) continue
      if (isDue(nightly, runs, nowMs)) times.push(nowMs)
      else assert.not(isOverdue(nightly, runs, nowMs))
    }
    return times.map((ms) => new Date(ms).toISOString().slice(5, 16))
  }
  assert.equal(runsOf('03-27T03:00', 3), ['03-28T01:30', '03-29T01:30', '03-30T00:30'], '02:30 is skipped')
  assert.equal(runsOf('10-23T12:00', 3), ['10-24T00:30', '10-25T00:30', '10-26T01:30'], '02:30 comes twice')
  const weekly = runsOf('01-01T00:00', 15, { everyDays: 7, offHours: [7 * 24, 9 * 24] })
  assert.equal(weekly, ['01-01T01:30', '01-10T00:00', '01-15T01:30'])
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
    const messagesAt = async (hour: number) =>
      (await scheduleProblems(home, hour * HOUR)).map(({ message }) => message)
    assert.equal(await messagesAt(12), ['the backup p has failed: no files'])
    assert.is((await messagesAt(48))[0], 'the backup p is overdue: no files')
    await writeRecord(home, 'runs', { ...saved, attemptMs: 47 * HOUR, unconfirmedMs: 47 * HOUR })
    assert.equal(await messagesAt(48), [
      'the backup p is overdue: its latest state is not on another machine yet'
    ])
  })
})

test('a failed backup is retried within a minute, then at least every ten minutes', () => {
  const delays = [0, 1, 2, 6, 2_000].map((failures) => delayAfter(failures, 86_400_000) / 1_000)
  assert.equal(delays, [86_400, 30, 60, 600, 600])
})

test.run()
