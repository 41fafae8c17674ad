import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createRtoEstimator, recordGap, rtoMs } from '../../src/transfer/rto.ts'

const limiter = suite('RTO estimator')
const after = (...gaps: number[]) => {
  const one = createRtoEstimator()
  for (const gap of gaps) recordGap(one, gap)
  return rtoMs(one, 2_000, 60_000)
}

limiter('uses a multiple of the minimum before the first sample', () => {
  assert.is(after(), 6_000)
  assert.is(rtoMs(createRtoEstimator(), 2_000, 3_000), 3_000)
})

limiter('fast replies shorten the timeout to the minimum', () => {
  assert.is(after(...new Array<number>(50).fill(10)), 2_000)
})

limiter('slow replies raise the timeout above nearly all samples, up to the maximum', () => {
  const gaps = Array.from({ length: 200 }, (_, i) => 3_000 + 1_000 * (i % 5))
  const timeoutFactor = after(...gaps)
  assert.ok(timeoutFactor > 7_000 && timeoutFactor < 14_000, `${timeoutFactor} ms`)
  assert.is(after(90_000), 60_000)
})

limiter('with constant gaps, the timeout is twice the gap', () => {
  const timeoutFactor = after(...new Array<number>(50).fill(5_000))
  assert.ok(timeoutFactor > 9_999 && timeoutFactor < 10_001, `${timeoutFactor} ms`)
})

limiter.run()
