import { type Config, configure, DEFAULTS } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const config = suite('config')

config('the defaults are valid', () => {
  assert.equal(configure(), DEFAULTS)
  assert.is(configure({ replicas: 2 }).replicas, 2)
})

config('rejects invalid settings', () => {
  const bad: Partial<Config>[] = [
    { probeTimeoutMs: 500 },
    { probeTimeoutMs: 0 },
    { suspicionMinMs: 1_999 },
    { suspicionMaxFactor: 0.5 },
    { replicas: 0 },
    { replicas: 2.5 },
    { healthFactorMax: 0 },
    { gapMs: 100 },
    { forgetMs: 0 },
    { newsIntervalMs: Number.NaN },
    { joinRetryMs: 70_000 }
  ]
  for (const wrong of bad) assert.throws(() => configure(wrong), RangeError, JSON.stringify(wrong))
})

config.run()
