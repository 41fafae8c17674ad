import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createBottleneck, recordDelivery, recordSend } from '../../src/uplink/congestion-window.ts'
import { peer } from '../support/data.ts'

const window = suite('the estimate of an uplink')

window('one period in which two receivers meet a queue lowers it a little, and the next one fully', () => {
  const bottleneck = { ...createBottleneck(), isMeasured: true, isStarting: false, bytesPerMs: 2_000 }
  const deliver = (receiver: number, nowMs: number): void => {
    const [bytes, elapsedMs] = [50_000, 400]
    const sent = recordSend(bottleneck, bytes, 300_000, nowMs - elapsedMs)
    const delays = { elapsedMs, undelayedMs: nowMs, queuedMs: 300, targetMs: 40 }
    const rest = { receiversMin: 2, isDrained: false, hadLateSlice: true }
    recordDelivery(bottleneck, sent, { peer: peer(receiver), bytes, ...delays, ...rest }, nowMs)
  }
  deliver(0, 400)
  const estimates = [400, 1_200].map((sinceMs) => {
    deliver(1, sinceMs + 400)
    deliver(0, sinceMs + 800)
    return bottleneck.bytesPerMs
  })
  assert.equal(estimates, [1_500, 125])
})

window.run()
