/** The title of a new state. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { nextStateMs, titleAt } from '../../src/states/states.ts'

test('states stay in order when the clock is set back a little, but follow no state in the future', () => {
  const at = (...times: string[]) => {
    const states = times.map((time) => ({ atMs: Date.parse(`${time}Z`) }))
    return titleAt('a@b', nextStateMs(states, Date.parse('2026-12-21T03:04:05.678Z')))
  }
  assert.is(at(), 'a@b@2026-12-21T030405')
  assert.is(at('2026-12-20T03:04:05'), 'a@b@2026-12-21T030405')
  assert.is(at('2026-12-21T03:30:00'), 'a@b@2026-12-21T033001')
  assert.is(at('2027-12-31T23:59:59', '2026-12-21T03:04:05'), 'a@b@2026-12-21T030406')
})

test.run()
