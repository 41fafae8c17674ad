/** Backup retention rules, and their protection against a source that shrank. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { applyRetention, type RetentionPolicy } from '../../src/policy/retention.ts'

const test = suite('retention')

test('each rule keeps the newest state of its periods, and rules add up', () => {
  const times = [
    '2027-01-04T09',
    '2027-01-04T01',
    '2027-01-03T23',
    '2026-12-28T01',
    '2026-12-27T01',
    '2026-10-01T01'
  ]
  const states = times.map((time, i) => ({ i, atMs: Date.parse(`${time}:00:00Z`), bytes: 9 }))
  const expired = (policy: RetentionPolicy) => applyRetention(states, policy).expired.map(({ i }) => i)
  assert.equal(expired({ last: 4 }), [4, 5])
  assert.equal(expired({ daily: 3 }), [1, 4, 5])
  assert.equal(expired({ weekly: 3 }), [1, 3, 5])
  assert.equal(expired({ monthly: 3 }), [1, 2, 4])
  assert.equal(expired({ last: 2, yearly: 2 }), [2, 4, 5])
  assert.equal(expired({ yearly: 3 }), [1, 2, 4], 'a rule with an unused period keeps the oldest state')
})

test("days are those of the backup's time zone, also when they have 23 or 25 hours", () => {
  const expired = (timeZone: string, ...times: string[]) => {
    const states = times.map((time, i) => ({ i, atMs: Date.parse(`2026-${time}Z`), bytes: 9 }))
    states.push({ i: -1, atMs: 0, bytes: 9 })
    return applyRetention(states, { daily: 9, timeZone }).expired.map(({ i }) => i)
  }
  const autumn = ['10-25T23:00', '10-25T22:59', '10-24T22:00', '10-24T21:59']
  assert.equal(expired('Europe/Berlin', ...autumn), [2])
  assert.equal(expired('UTC', ...autumn), [1, 3])
  assert.equal(expired('America/New_York', '03-09T04:00', '03-09T03:59', '03-08T05:00', '03-08T04:59'), [2])
  assert.equal(expired('Asia/Kolkata', '01-01T18:30', '01-01T18:29', '01-01T01:00'), [2])
})

test('shrunken states never displace full ones, and are still bounded', () => {
  const after = (sizes: number[], allowShrink = false) => {
    let states: { atMs: number; bytes: number }[] = []
    for (const [atMs, bytes] of sizes.entries()) {
      states.unshift({ atMs, bytes })
      const { expired } = applyRetention(states, { last: 2, allowShrink })
      states = states.filter((state) => !expired.includes(state))
    }
    return states.map(({ bytes }) => bytes).reverse()
  }
  assert.equal(after([100, 101, 1, 2, 3, 4]), [100, 101, 3, 4])
  assert.equal(after([100, 101, 1, 2, 3, 102]), [101, 3, 102])
  assert.equal(after([100, 101, 1, 2], true), [1, 2])
  assert.equal(after([100, 90, 80, 70]), [80, 70])
})

test.run()
