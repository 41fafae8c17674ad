import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  abandonAtMs,
  currentTimeouts,
  failedAtMs,
  lateAtMs,
  quietSinceMs,
  silentAtMs,
  type TransferTiming
} from '../../src/transfer/fetch-timeouts.ts'
import { createHedge, recordFirstReply, recordPrimary } from '../../src/transfer/hedge.ts'
import { type Loads, loadOf } from '../../src/transfer/peer-load.ts'
import { createRtoEstimator, recordGap } from '../../src/transfer/rto.ts'
import { localLines } from '../../src/uplink/uplink.ts'
import { CONFIG, peer } from '../support/data.ts'

const lateness = suite('fetch timeouts')
const requested: TransferTiming = {
  id: 0,
  from: peer(1),
  purpose: 'read',
  startedMs: 1_000,
  lastReplyMs: undefined,
  keys: { size: 1 }
}
const repair = { ...requested, purpose: 'repair' } as const
const fresh = () => {
  const loads: Loads = new Map()
  return {
    config: CONFIG,
    lines: localLines(),
    loads,
    hedge: createHedge(),
    readRto: createRtoEstimator(),
    rto: createRtoEstimator()
  }
}
const { hedgeAfterMs, repairHedgeMs, fetchTimeoutMs } = CONFIG

lateness('uses the configured timeouts before any sample', () => {
  const now = currentTimeouts(fresh())
  assert.is(silentAtMs(now, requested), 1_000 + hedgeAfterMs)
  assert.is(silentAtMs(now, repair), 1_000 + hedgeAfterMs)
  assert.is(lateAtMs(now, repair), 1_000 + 3 * repairHedgeMs, 'the initial timeout of rto.ts')
  assert.is(lateAtMs(now, requested), Number.POSITIVE_INFINITY)
  assert.is(abandonAtMs(now, requested), 1_000 + fetchTimeoutMs)
})

lateness('a read without a reply is hedged after the p95, if the budget allows', () => {
  const pacing = fresh()
  recordFirstReply(pacing.hedge, 30)
  assert.is(silentAtMs(currentTimeouts(pacing), requested), 1_090, 'three times the first sample')
  assert.is(failedAtMs(currentTimeouts(pacing), requested), 1_000 + hedgeAfterMs)
  const two = { ...requested, keys: { size: 2 } }
  assert.is(silentAtMs(currentTimeouts(pacing), two), 1_000 + hedgeAfterMs, 'no budget for two blocks')
  recordPrimary(pacing.hedge, 20)
  assert.is(silentAtMs(currentTimeouts(pacing), two), 1_090)
  assert.is(silentAtMs(currentTimeouts(pacing), { ...requested, lastReplyMs: 1_010 }), 1_000 + hedgeAfterMs)
})

lateness('slow replies to reads lengthen the read timeout', () => {
  const pacing = fresh()
  recordGap(pacing.readRto, 1_000)
  assert.ok(failedAtMs(currentTimeouts(pacing), requested) > 2_000)
  assert.is(failedAtMs(currentTimeouts(pacing), repair), 1_000 + hedgeAfterMs, 'repairs are unaffected')
})

lateness('a member that replies to other transfers gets more time, up to a limit', () => {
  const pacing = fresh()
  const load = loadOf(pacing.loads, peer(1))
  load.lastReplyMs = 1_300
  assert.is(quietSinceMs(pacing.loads, requested), 1_300)
  assert.is(silentAtMs(currentTimeouts(pacing), requested), 1_300 + hedgeAfterMs)
  load.lastReplyMs = 60_000
  assert.is(silentAtMs(currentTimeouts(pacing), requested), 1_000 + 5 * hedgeAfterMs)
})

lateness.run()
