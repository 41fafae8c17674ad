import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { onWritten, reconcileRestart } from '../../src/anti-entropy/reconciler.ts'
import { compareFor, drop, first, group, type Node, retain } from '../support/anti-entropy.ts'
import { CONFIG, keyIn, peer } from '../support/data.ts'

const test = suite('anti-entropy during a burst of writes')
const STEP_MS = CONFIG.compareChangedMs

/** The step in which rounds begin, while two members in agreement get these numbers of blocks per step. */
function firstRound(writes: readonly number[], before?: (step: number, member: Node) => unknown): number {
  const nodes = group(2)
  let { nowMs } = compareFor(nodes, STEP_MS)
  return writes.findIndex((blocks, step) => {
    before?.(step, first(nodes))
    const keys = Array.from({ length: blocks }, (_, i) => keyIn(1_000 * step + i))
    for (const one of blocks === 0 ? [] : nodes) {
      onWritten(one.state, keys, nowMs)
      retain(
        one,
        keys.map((key) => ({ key })),
        nowMs
      )
    }
    const { traffic } = compareFor(nodes, STEP_MS, { fromMs: nowMs })
    nowMs += STEP_MS
    return traffic.messages.length > 0
  })
}

const ENDLESS = new Array<number>(20).fill(200)

test('rounds wait for the end of a burst, up to a limit, and not for a few writes', () => {
  assert.is(firstRound([200, 200, 200, 0, 0, 0]), 4)
  assert.is(firstRound(ENDLESS), 10)
  assert.is(firstRound([5, 5, 5]), 0)
})

test('they do not wait after a lost replica, a restart or an earlier difference', () => {
  assert.is(
    firstRound(ENDLESS, (step, member) => step === 2 && drop(member, keyIn(1))),
    2
  )
  assert.is(
    firstRound(ENDLESS, (step, { state }) => step === 2 && reconcileRestart(state, peer(1))),
    2
  )
  assert.is(
    firstRound(ENDLESS, (_, member) => retain(member, [{ key: keyIn(60_000) }])),
    0
  )
})

test.run()
