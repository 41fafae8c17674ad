import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DATA_LIMITS as LIMITS } from '../../src/base/limits.ts'
import {
  createRepairThrottle,
  noteServed,
  updateThrottle,
  windowFor
} from '../../src/transfer/repair-throttle.ts'

const test = suite('repair throttle')

test('repair is unthrottled when the node is idle, and for last replicas', () => {
  const one = createRepairThrottle()
  assert.is(windowFor(one, 2, 0), LIMITS.repairWindowBytes)
  noteServed(one, 0)
  assert.is(windowFor(one, 1, 1), LIMITS.repairWindowBytes)
  assert.is(windowFor(one, 2, 1), LIMITS.busyWindowBytes)
  assert.is(windowFor(one, 2, 3_000), LIMITS.repairWindowBytes, 'the node is idle again')
})

test('the pause after a batch grows with its duration and replica count, up to a cap', () => {
  for (const [copies, tookMs, restMs] of [
    [2, 40, 80],
    [3, 40, 120],
    [2, 60_000, 1_000]
  ] as const) {
    const one = createRepairThrottle()
    noteServed(one, 0)
    one.copies = copies
    updateThrottle(one, true, 10)
    for (let atMs = 10; atMs < 10 + tookMs; atMs += 10) {
      noteServed(one, atMs)
      updateThrottle(one, true, atMs)
    }
    updateThrottle(one, false, 10 + tookMs)
    const endMs = 10 + tookMs + restMs
    noteServed(one, endMs - 1)
    assert.is(windowFor(one, copies, endMs - 1), 0, `${copies} copies, ${tookMs} ms`)
    assert.is(windowFor(one, copies, endMs), LIMITS.busyWindowBytes)
    assert.is(windowFor(one, 1, endMs - 1), LIMITS.repairWindowBytes, 'a last copy waits for nothing')
  }
})

test('time spent unthrottled does not count towards the pause', () => {
  const one = createRepairThrottle()
  one.copies = 2
  updateThrottle(one, true, 0)
  noteServed(one, 900)
  updateThrottle(one, false, 910)
  assert.is(one.restUntilMs, 930)
  updateThrottle(one, false, 950)
  assert.is(one.restUntilMs, 930, 'a running pause is not extended')
})

test.run()
