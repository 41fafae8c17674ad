import { clockFault, EARLIEST_TIME_MS, STORED_TIME_TRUST_MS } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const clock = suite('plausible clock')

const DAY_MS = 86_400_000
const NOW_MS = EARLIEST_TIME_MS + 1_000 * DAY_MS
const [PAST_MS, FUTURE_MS] = [NOW_MS - 30 * DAY_MS, NOW_MS + 30 * DAY_MS]

clock('1970 is never plausible, whatever the peers show and however long it lasts', () => {
  assert.equal(clockFault({ nowMs: 5 }), { evidence: 'release', earliestMs: EARLIEST_TIME_MS })
  assert.is(clockFault({ nowMs: 5, peersMs: [6, DAY_MS, DAY_MS], uptimeMs: DAY_MS })?.evidence, 'release')
  const stored = clockFault({ nowMs: 5, storedMs: NOW_MS, peersMs: [6, 7], uptimeMs: DAY_MS })
  assert.equal(stored, { evidence: 'stored', earliestMs: NOW_MS + DAY_MS })
})

clock('a majority of clocks shows that one is behind, and a minority does not', () => {
  assert.equal(clockFault({ nowMs: PAST_MS, peersMs: [NOW_MS, FUTURE_MS] }), {
    evidence: 'peers',
    earliestMs: NOW_MS
  })
  for (const peersMs of [[], [FUTURE_MS], [NOW_MS, FUTURE_MS], [0, 0], [NOW_MS + 60_000, NOW_MS + 60_000]])
    assert.is(clockFault({ nowMs: NOW_MS, peersMs }), undefined, `${peersMs}`)
})

clock('a clock before the stored time is refused until a majority confirms it, or for six hours', () => {
  const evidence = { nowMs: NOW_MS, storedMs: FUTURE_MS }
  for (const peersMs of [[], [0], [0, FUTURE_MS], [NOW_MS, 0, 0]])
    assert.is(clockFault({ ...evidence, peersMs })?.evidence, 'stored', `${peersMs}`)
  assert.is(clockFault({ ...evidence, peersMs: [NOW_MS + 1_000] }), undefined)
  assert.is(clockFault({ ...evidence, uptimeMs: STORED_TIME_TRUST_MS - 1 })?.evidence, 'stored')
  assert.is(clockFault({ ...evidence, uptimeMs: STORED_TIME_TRUST_MS }), undefined)
  assert.is(clockFault({ nowMs: NOW_MS, storedMs: NOW_MS + 60_000 }), undefined)
})

clock.run()
