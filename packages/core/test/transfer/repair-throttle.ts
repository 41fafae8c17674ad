import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DATA_LIMITS as LIMITS } from '../../src/base/limits.ts'
import { fetchDeadline } from '../../src/transfer/fetch.ts'
import {
  createRepairThrottle,
  recordServed,
  updateThrottle,
  windowFor
} from '../../src/transfer/repair-throttle.ts'
import { CONFIG } from '../support/data.ts'
import { keysHeldBy0, script } from '../support/fetching.ts'

const test = suite('repair throttle')

test('repair is unthrottled when the node is idle, and for last replicas', () => {
  const one = createRepairThrottle()
  assert.is(windowFor(one, 2, 0), LIMITS.repairWindowBytes)
  recordServed(one, 0)
  assert.is(windowFor(one, 1, 1), LIMITS.repairWindowBytes)
  assert.is(windowFor(one, 2, 1), LIMITS.busyWindowBytes)
  assert.is(windowFor(one, 2, 3_000), LIMITS.repairWindowBytes, 'the node is idle again')
})

test('the pause after a batch grows with its duration and replica count, up to a cap', () => {
  for (const [copies, tookMs, restMs] of [
    [2, 40, 80],
    [3, 40, 120],
    [2, 60_000, 1_000]
  ] as const) {
    const one = createRepairThrottle()
    recordServed(one, 0)
    one.replicas = copies
    updateThrottle(one, true, 10)
    for (let atMs = 10; atMs < 10 + tookMs; atMs += 10) {
      recordServed(one, atMs)
      updateThrottle(one, true, atMs)
    }
    updateThrottle(one, false, 10 + tookMs)
    const endMs = 10 + tookMs + restMs
    recordServed(one, endMs - 1)
    assert.is(windowFor(one, copies, endMs - 1), 0, `${copies} copies, ${tookMs} ms`)
    assert.is(windowFor(one, copies, endMs), LIMITS.busyWindowBytes)
    assert.is(windowFor(one, 1, endMs - 1), LIMITS.repairWindowBytes, 'a last copy waits for nothing')
  }
})

test('time spent unthrottled does not count towards the pause', () => {
  const one = createRepairThrottle()
  one.replicas = 2
  updateThrottle(one, true, 0)
  recordServed(one, 900)
  updateThrottle(one, false, 910)
  assert.is(one.pausedUntilMs, 930)
  updateThrottle(one, false, 950)
  assert.is(one.pausedUntilMs, 930, 'a running pause is not extended')
})

test('repair from an instant peer proceeds at the rate limit, with large and with small blocks', () => {
  for (const [size, blocks] of [
    [1_000_000, 20],
    [10_000, 2_000]
  ] as const) {
    const one = script(6, { ...CONFIG, repairBytesPerSecond: 1_000_000 })
    for (const key of keysHeldBy0(one.holders, blocks)) one.repair(key, 1, 0, size)
    let [nowMs, answered] = [0, 0]
    while (one.fetches.wants.byKey.size > 0) {
      nowMs = Math.max(nowMs, fetchDeadline(one.fetches))
      one.tick(nowMs)
      for (; answered < one.sent.length; answered++)
        for (const i of one.sent[answered]?.keys.keys() ?? []) one.answer(answered, 'held', nowMs, i)
    }
    assert.ok(nowMs > 18_000 && nowMs < 20_000, `20 MB took ${nowMs} ms`)
    assert.ok(one.sent.length <= 80, `${one.sent.length} requests`)
  }
})

test('the rate limit does not delay a reader, even of a block that awaits repair', () => {
  const one = script(6, { ...CONFIG, repairBytesPerSecond: 1 })
  const keys = keysHeldBy0(one.holders, 3)
  for (const key of keys) one.repair(key, 1)
  one.tick(0)
  for (const key of keys.slice(2)) one.read(key, 1)
  one.tick(1)
  assert.equal(
    one.sent.map((sent) => sent.keys),
    [[keys[0]], [keys[2]]]
  )
})

test.run()
