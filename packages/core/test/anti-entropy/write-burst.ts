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

/** The step in which a distant member gets a block that it has missed, while both receive writes. */
function repairStep(writtenSteps: number, restartStep?: number): number {
  const nodes = group(2)
  const [ahead, behind] = nodes as [Node, Node]
  for (const { state } of nodes) state.isDistant = () => true
  let { nowMs } = compareFor(nodes, STEP_MS)
  const keys = Array.from({ length: 200 }, (_, i) => keyIn(i + 1))
  return Array.from({ length: 200 }).findIndex((_, step) => {
    for (const { state } of step < writtenSteps ? nodes : []) onWritten(state, keys, nowMs)
    if (step === 0) retain(ahead, [{ key: keyIn(60_000) }], nowMs)
    if (step === restartStep) reconcileRestart(behind.state, ahead.id)
    nowMs = compareFor(nodes, STEP_MS, { fromMs: nowMs }).nowMs
    return behind.store.size > 0
  })
}

test('between sites a difference is left to the put, for two minutes at most, unless a peer restarts', () => {
  const tens = (step: number) => Math.floor(step / 10)
  assert.equal([repairStep(21), repairStep(200), repairStep(200, 30)].map(tens), [4, 13, 3])
})

test.run()
