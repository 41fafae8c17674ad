// limit: 120 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CompareMessage } from '../../src/anti-entropy/messages.ts'
import { invalidateCoverage, onWritten } from '../../src/anti-entropy/reconciler.ts'
import { compareFor, drop, type Node, node, retain } from '../support/anti-entropy.ts'
import { CONFIG, holdersOf, keyIn, peer } from '../support/data.ts'

const first = (nodes: readonly Node[]) => nodes[0] as Node
const second = (nodes: readonly Node[]) => nodes[1] as Node

/** Two members with the same blocks in 1,024 slots, except that the second lacks some. */
function two(lacking: readonly number[]): Node[] {
  const nodes = [node(0, holdersOf(2)), node(1, holdersOf(2))]
  const slots = Array.from({ length: 1_024 }, (_, i) => i * 64)
  retain(
    first(nodes),
    slots.map((slot) => ({ key: keyIn(slot) }))
  )
  retain(
    second(nodes),
    slots.filter((slot) => !lacking.includes(slot)).map((slot) => ({ key: keyIn(slot) }))
  )
  return nodes
}

const types = (messages: readonly CompareMessage[]) => messages.map(({ type }) => type)

const rounds = suite('rounds')

rounds('each difference costs a few hundred bytes, regardless of the data size', () => {
  const one = compareFor(two([1_600]), 3_000)
  const four = compareFor(two([1_600, 9_600, 30_400, 60_800]), 3_000)
  const each = (four.traffic.bytes - one.traffic.bytes) / 3
  assert.ok(each < 1_000, `${each} bytes for each more`)
  assert.ok(four.traffic.bytes < 12_000, `${four.traffic.bytes} bytes`)
})

rounds('reports a difference once while neither member changes', () => {
  const nodes = two([1_600])
  compareFor(nodes, 2_000, { fetch: false })
  const { traffic } = compareFor(nodes, 20_000, { fromMs: 2_000, fetch: false })
  const reported = types(traffic.messages).filter((type) => type !== 'compare' && type !== 'agree')
  assert.equal([...new Set(reported)].sort(), ['list', 'listing'], 'but the slot is listed again')
  assert.ok(traffic.missing.length > 1)
})

rounds('both members learn exactly the differences, from any cursor', () => {
  const lacking = Array.from({ length: 128 }, (_, i) => i * 512)
  for (const cursor of [0, 60_000, 65_300]) {
    const nodes = two(lacking)
    for (const { state } of nodes) for (const other of state.peers.values()) other.cursor = cursor
    compareFor(nodes, 15_000, { fetch: false })
    const known = nodes.map(({ state }) => [...state.peers.values()][0]?.differing.size)
    assert.equal(known, [128, 128], `from slot ${cursor}`)
  }
})

rounds('reports differences again after a local loss or a write on the peer', () => {
  const nodes = two([1_600])
  compareFor(nodes, 2_000, { fetch: false })
  invalidateCoverage(second(nodes).state, 0)
  assert.is(second(nodes).state.peers.get(peer(0))?.known, undefined)
  const { traffic } = compareFor(nodes, 8_000, { fromMs: 2_000, fetch: false })
  assert.ok(types(traffic.messages).includes('slots'))
  retain(first(nodes), [{ key: keyIn(20_000, 1) }])
  compareFor(nodes, 16_000, { fromMs: 10_000 })
  assert.is(second(nodes).store.size, first(nodes).store.size)
})

rounds('periodically refreshes the known differences', () => {
  const nodes = two([1_600])
  compareFor(nodes, 2_000, { fetch: false })
  const { traffic } = compareFor(nodes, 60_000, { fromMs: 2_000, fetch: false })
  const reported = traffic.messages.filter(({ type }) => type === 'slots').length
  assert.ok(reported >= 2 && reported <= 16, `${reported} times`)
  assert.ok(CONFIG.compareIdleMs < 30_000)
})

/** Two members that agree on one large slot, until the first stores another block. */
function withNewBlock() {
  const nodes = two([])
  const blocks = Array.from({ length: 20 }, (_, i) => ({ key: keyIn(7, i) }))
  for (const one of nodes) retain(one, blocks)
  const { nowMs } = compareFor(nodes, 3_000)
  const key = keyIn(7, 100)
  const block = { key, claims: '01'.repeat(8) } // test keys are too alike for their digests to differ
  retain(first(nodes), [block])
  return { nodes, key, block, fromMs: nowMs }
}

rounds('does not list a large slot whose pending summary explains the difference', () => {
  const { nodes, key, block, fromMs } = withNewBlock()
  onWritten(second(nodes).state, [key], 0)
  let { traffic, nowMs } = compareFor(nodes, 50, { fromMs })
  while (!types(traffic.messages).includes('slots'))
    nowMs = compareFor(nodes, 50, { fromMs: nowMs, traffic }).nowMs
  retain(second(nodes), [block])
  compareFor(nodes, 10_000, { fromMs: nowMs, traffic })
  assert.not.ok(types(traffic.messages).includes('list'))
})

rounds('repairs a slot whose summary is always pending', () => {
  const { nodes, key, fromMs } = withNewBlock()
  onWritten(second(nodes).state, [keyIn(7, 0)], 0)
  compareFor(nodes, CONFIG.compareIdleMs + 1_000, { fromMs })
  assert.ok(second(nodes).store.has(key))
})

rounds('gives the peer longer to follow a mass deletion, and then lists what it still has', () => {
  const listedAfter = (deleted: number): boolean[] => {
    const nodes = two([])
    for (const key of [...second(nodes).store.keys()].slice(0, deleted)) drop(second(nodes), key, 0)
    return [0, 10_000].map(
      (fromMs) => compareFor(nodes, 10_000, { fromMs, fetch: false }).traffic.missing.length > 0
    )
  }
  assert.equal(listedAfter(10), [true, true])
  assert.equal(listedAfter(1_024), [false, true])
})

rounds.run()
