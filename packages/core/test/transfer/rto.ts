import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createRtoEstimator, recordGap, rtoMs } from '../../src/transfer/rto.ts'

const pace = suite('RTO estimator')
const after = (...gaps: number[]) => {
  const one = createRtoEstimator()
  for (const gap of gaps) recordGap(one, gap)
  return rtoMs(one, 2_000, 60_000)
}

pace('uses a multiple of the minimum before the first sample', () => {
  assert.is(after(), 6_000)
  assert.is(rtoMs(createRtoEstimator(), 2_000, 3_000), 3_000)
})

pace('fast replies shorten the timeout to the minimum', () => {
  assert.is(after(...new Array<number>(50).fill(10)), 2_000)
})

pace('slow replies raise the timeout above nearly all samples, up to the maximum', () => {
  const gaps = Array.from({ length: 200 }, (_, i) => 3_000 + 1_000 * (i % 5))
  const patience = after(...gaps)
  assert.ok(patience > 7_000 && patience < 14_000, `${patience} ms`)
  assert.is(after(90_000), 60_000)
})

pace('with constant gaps, the timeout is twice the gap', () => {
  const patience = after(...new Array<number>(50).fill(5_000))
  assert.ok(patience > 9_999 && patience < 10_001, `${patience} ms`)
})

pace.run()
