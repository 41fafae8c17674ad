import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { BlockKey } from '../../src/base/block.ts'
import { etaOf } from '../../src/safety/repair-eta.ts'
import { createMeter, rateOf, recordBytes } from '../../src/transfer/throughput.ts'
import { keysHeldBy0, script } from '../support/fetching.ts'

const eta = suite('eta')

eta('the rate covers recent repairs and falls to zero when they stop', () => {
  const meter = createMeter()
  assert.is(rateOf(meter, 0), 0)
  for (let nowMs = 10_000; nowMs < 40_000; nowMs += 100) {
    recordBytes(meter, 50_000, nowMs)
    const rate = rateOf(meter, nowMs)
    if (nowMs < 12_500) assert.is(rate, 0, 'too soon to say')
    else assert.ok(rate > 450_000 && rate < 600_000, `${rate} after ${nowMs - 10_000} ms`)
  }
  assert.ok(rateOf(meter, 44_000) > 200_000)
  assert.is(rateOf(meter, 60_000), 0)
  recordBytes(meter, 1, 70_000)
  assert.is(rateOf(meter, 70_000), 0, 'begun anew')
})

/**
 * The rate when a block arrives every half second. Blocks are queued all at once, or each after the previous
 * one.
 */
function rateWhere(wanted: 'at first' | 'one by one'): number {
  const one = script()
  const keys = keysHeldBy0(one.holders, 10)
  const repair = (key: BlockKey, nowMs: number) => one.repair(key, 1, nowMs, 1_000_000)
  if (wanted === 'at first') for (const key of keys) repair(key, 0)
  for (const [i, key] of keys.slice(1).entries()) {
    const nowMs = 500 * i
    if (wanted === 'one by one') repair(key, nowMs)
    one.tick(nowMs)
    if (wanted === 'at first') one.answer(0, 'held', nowMs, i)
    else one.answer(i, 'held', nowMs)
  }
  return rateOf(one.fetches.repaired, 4_000)
}

eta('sporadic repairs give no rate', () => {
  assert.is(rateWhere('at first'), 2_250_000)
  assert.is(rateWhere('one by one'), 0)
})

eta('an empty backlog takes no time', () => {
  const none = { blocks: 0, bytes: 0, rate: 0, writableNodes: 3, waitMs: 15_000, compareMs: 4_000 }
  assert.is(etaOf(none), 0)
})

eta('the ETA uses the measured rate or an assumed one, and the block count for small blocks', () => {
  const making = { blocks: 10, bytes: 100_000_000, writableNodes: 5, waitMs: 1_000, compareMs: 4_000 }
  assert.is(etaOf({ ...making, rate: 10_000_000 }), 1_000 + 2_000 + 10_000)
  const assumed = etaOf({ ...making, rate: 0 })
  assert.is(assumed, 1_000 + 4_000 + 1_000)
  assert.ok(etaOf({ ...making, rate: 0, writableNodes: 1 }) > assumed)
  assert.is(etaOf({ ...making, bytes: 10, blocks: 50_000, rate: 0 }), 5_000 + 10_000)
})

eta.run()
