import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createTimeouts } from '../../src/download/timeouts.ts'

test('stall timeouts grow with the gaps of a slow line, within a limit, and shrink when it recovers', () => {
  let nowMs = 0
  const timeouts = createTimeouts(5_000, () => nowMs)
  const after = (gapMs: number): number[] => {
    timeouts.recordGap(gapMs)
    return [timeouts.ofHolder(500, 0), timeouts.ofNode(false), timeouts.ofNode(true)]
  }
  assert.equal(after(2), [500, 5_000, 30_000])
  assert.equal(after(2_000), [16_000, 16_000, 30_000])
  assert.equal(after(20_000), [60_000, 60_000, 60_000])
  nowMs = 120_000
  assert.equal(after(2), [500, 5_000, 30_000])
  assert.is(timeouts.ofHolder(500, 4_000), 5_000, 'a holder cannot lengthen its own timeout at will')
})

test('the wait for nodes that send heartbeats grows, and ends', () => {
  const timeouts = createTimeouts(5_000)
  const seconds: number[] = []
  do seconds.push(timeouts.waitMs(false) / 1_000)
  while (timeouts.backOff(timeouts.waitMs(false)))
  assert.equal(seconds, [5, 20, 80, 320, 1_280, 1_800])
})

test.run()
