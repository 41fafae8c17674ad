import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { RateLimiter } from '../../src/maintenance/rate-limiter.ts'

const limiter = suite('Pace')

limiter('there is no wait without a limit', async () => {
  await new RateLimiter(() => Number.POSITIVE_INFINITY).spend(1e12)
})

limiter('spending waits until the rate allows it', async () => {
  const startMs = performance.now()
  await new RateLimiter(() => 1_000_000).spend(50_000)
  assert.ok(performance.now() - startMs >= 45, 'a twentieth of a second of budget takes that long')
})

limiter('stop ends current and future waits', async () => {
  const slow = new RateLimiter(() => 1)
  const waiting = [slow.spend(1e9), slow.wait(1e6)]
  slow.stop()
  await Promise.all([...waiting, slow.spend(1e9), slow.wait(1e6)])
  assert.is(slow.stopped, true)
})

limiter('wake ends the current wait, and a raised rate takes effect', async () => {
  const idle = new RateLimiter(() => 1)
  const waiting = idle.wait(1e6)
  idle.wake()
  await waiting
  let rate = 1
  const growing = new RateLimiter(() => rate)
  const spending = growing.spend(1e9)
  rate = Number.POSITIVE_INFINITY
  growing.wake()
  await spending
})

limiter.run()
