/** The calendar and the arithmetic of the year benchmark. No node runs. */
// beside others
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  HOURS_PER_WEEK,
  isOn,
  type Member,
  NETWORKS,
  quietWeeks,
  storyOf
} from '../../scripts/bench/year/calendar.ts'
import { leastRepairHours } from '../../scripts/bench/year/repair-bound.ts'
import { judgeGrowth, judgeRetention, judgeTraffic } from '../../scripts/bench/year/requirements.ts'

const YEAR = storyOf(365)
const FIRST_WEEK = Array.from({ length: HOURS_PER_WEEK }, (_, hour) => hour)

test('laptops keep their hours, and those beside a server never overlap', () => {
  const hoursOf = (member: Member) => FIRST_WEEK.filter((hour) => isOn(member, YEAR, hour)).length
  assert.equal(NETWORKS.friends.map(hoursOf), [168, 168, 50, 70, 70])
  const online = FIRST_WEEK.map(
    (hour) => NETWORKS.laptops.filter((member) => isOn(member, YEAR, hour)).length
  )
  assert.is(Math.max(...online), 2)
})

test('a year has the full holiday and loss, and 35 days have every event and a quiet week', () => {
  assert.equal([YEAR.homecoming - YEAR.holiday, YEAR.replacement - YEAR.loss], [14, 30])
  assert.is(quietWeeks(YEAR).length, 52 - 3 - 9)
  assert.equal(storyOf(35), { days: 35, holiday: 7, homecoming: 12, census: 19, loss: 20, replacement: 30 })
  assert.equal(quietWeeks(storyOf(35)), [0])
})

test('the bound of a repair is set by the blocks whose sources have the fewest hours', () => {
  const onlineAt = (hour: number) => (hour % 24 < 10 ? ['a', 'b', 'laptop'] : ['a', 'b'])
  const hoursFor = (...sources: string[][]) =>
    leastRepairHours(
      sources.map((some) => ({ sources: some, bytes: 12 })),
      onlineAt,
      1
    )
  assert.is(hoursFor(['a', 'laptop']), 6)
  assert.is(hoursFor(['a'], ['laptop']), 26)
  assert.is(hoursFor(['a', 'b'], ['a', 'b']), 26, 'only the laptop can receive them')
  assert.is(hoursFor([]), Number.POSITIVE_INFINITY)
})

test('each requirement holds up to its limit', () => {
  const cost = { filesRead: 1, bytesSent: 100, blockReads: 0, rowsRead: 10 }
  const backups = [{ person: 'ann', hour: 4, changedBytes: 100, cost, exit: 0, isSaved: true, problems: '' }]
  const story = storyOf(7)
  const traffic = (bytes: number) =>
    judgeTraffic({ story, backups, weekBytes: [bytes], idleWeekBytes: 50 })?.holds
  assert.equal([traffic(500), traffic(501)], [true, false])
  const retention = (expiredAt: number) =>
    judgeRetention({ story, states: [{ title: 'a', root: '', savedAt: 0, expiredAt }] }).holds
  assert.equal([retention(1), retention(0)], [true, false])
  const growth = (rowsRead: number) => judgeGrowth([cost], [{ ...cost, rowsRead }]).holds
  assert.equal([growth(20), growth(21)], [true, false])
})

test.run()
