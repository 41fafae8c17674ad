import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { BLOCK_BYTES_MAX } from '../../src/base/block.ts'
import { configure, DATA_DEFAULTS } from '../../src/base/config.ts'
import { DATA_LIMITS } from '../../src/base/limits.ts'

const limits = suite('limits')

limits('every default and limit is a positive whole number, except that repair has no rate limit', () => {
  const { repairBytesPerSecond, ...defaults } = DATA_DEFAULTS
  assert.is(repairBytesPerSecond, 0)
  for (const [name, value] of Object.entries({ ...defaults, ...DATA_LIMITS })) {
    assert.ok(Number.isInteger(value) && value > 0, name)
  }
})

limits('timeouts are consistently ordered', () => {
  const { hedgeAfterMs, standInLeastMs, standInAfterMs, putTimeoutMs } = DATA_DEFAULTS
  const { readTimeoutMs, fetchTimeoutMs } = DATA_DEFAULTS
  const { compareIntervalMs, compareChangedMs, compareIdleMs, retryMs, retryMaxMs } = DATA_DEFAULTS
  assert.ok(hedgeAfterMs < readTimeoutMs && readTimeoutMs < fetchTimeoutMs)
  assert.ok(standInLeastMs < standInAfterMs && standInAfterMs < putTimeoutMs)
  assert.ok(compareIntervalMs <= compareChangedMs && compareChangedMs <= compareIdleMs)
  assert.ok(retryMs < retryMaxMs)
})

limits('the retries of a put fit its timeout and outlast failure detection', () => {
  const { resendAfterMs, putTimeoutMs } = DATA_DEFAULTS
  const allMs = resendAfterMs * (2 ** DATA_LIMITS.resends - 1)
  assert.ok(allMs < putTimeoutMs && allMs >= 15_000)
})

limits('the bytes in flight from one member are bounded', () => {
  const bytes = (DATA_LIMITS.fetchWindow + 1) * BLOCK_BYTES_MAX + DATA_LIMITS.repairWindowBytes
  assert.ok(bytes <= 192 * 1024 * 1024)
})

limits('the reply to an inquiry fills whole bytes', () => {
  assert.is(DATA_LIMITS.inquiryKeys % 8, 0)
})

limits('data defaults are part of the configuration', () => {
  assert.is(configure({ retryMs: 7 }).retryMs, 7)
  assert.is(configure().settleMs, DATA_DEFAULTS.settleMs)
})

limits.run()
