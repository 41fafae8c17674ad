import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { seeded } from '../../src/base/random.ts'
import {
  createHedge,
  hedgeAfter,
  recordFirstReply,
  recordHedge,
  recordPrimary
} from '../../src/transfer/hedge.ts'

const hedge = suite('hedge')

hedge('does not hedge before the first sample', () => {
  assert.is(hedgeAfter(createHedge(), 1), undefined)
})

hedge('the estimate converges to the p95 and tracks it', () => {
  const one = createHedge()
  const random = seeded(1)
  for (const [low, high] of [
    [20, 120],
    [200, 1_200],
    [20, 120]
  ] as const) {
    for (let i = 0; i < 5_000; i++) recordFirstReply(one, low + random() * (high - low))
    const p95 = low + 0.95 * (high - low)
    const found = hedgeAfter(one, 1) as number
    assert.ok(found > 0.85 * p95 && found < 1.2 * p95, `${found} of ${p95}`)
  }
})

hedge('hedges at most one block in twenty, with a bounded burst', () => {
  const one = createHedge()
  recordFirstReply(one, 10)
  let twice = 0
  const ask = (): void => {
    recordPrimary(one, 1)
    if (hedgeAfter(one, 1) === undefined) return
    recordHedge(one, 1)
    twice++
  }
  for (let i = 0; i < 1_000; i++) ask()
  assert.is(twice, 51) // the initial budget allows one more
  recordPrimary(one, 1_000_000)
  assert.is(hedgeAfter(one, 17), undefined)
  assert.is(hedgeAfter(one, 16), 30)
})

hedge('the hedge delay has a minimum', () => {
  const one = createHedge()
  for (let i = 0; i < 100; i++) recordFirstReply(one, 0)
  assert.is(hedgeAfter(one, 1), 10)
})

hedge.run()
