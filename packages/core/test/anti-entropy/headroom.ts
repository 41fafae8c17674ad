import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { recordCoverage } from '../../src/anti-entropy/coverage.ts'
import { isDeferringRepair, setNearlyFull } from '../../src/anti-entropy/headroom.ts'
import { createPeer } from '../../src/anti-entropy/state.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import { compareFor, first, group, type Node, retain } from '../support/anti-entropy.ts'
import { become, keyIn, peer } from '../support/data.ts'

const SLOT = 8
const RUN_MS = 90_000

/** Small enough that one block of the harness, of 1,000 bytes, is no small backlog. */
const CAPACITY = 40_000

function groupOf(count: number, capacity: number): Node[] {
  const nodes = group(count)
  for (const { holders } of nodes) for (let n = 0; n < count; n++) become(holders, n, { capacity })
  return nodes
}

/** Nearly full members, in the order of the slot's holders. A fourth one is no holder. */
function nearlyFull(count = 3, capacity = CAPACITY): [Node, Node, Node, Node] {
  const nodes = groupOf(count, capacity)
  for (const { state } of nodes) setNearlyFull(state, true)
  const acting = actingHolders(first(nodes).holders, SLOT, 3)
  const rank = ({ id }: Node) => (acting.includes(id) ? acting.indexOf(id) : acting.length)
  return nodes.toSorted((a, b) => rank(a) - rank(b)) as [Node, Node, Node, Node]
}

const blocks = (count: number) => Array.from({ length: count }, (_, i) => ({ key: keyIn(SLOT, i + 1) }))
const blockCounts = (nodes: readonly Node[]) => nodes.map(({ store }) => store.size)
const defers = ({ state, holders }: Node) => isDeferringRepair({ reconciler: state, holders })

const headroom = suite('headroom')

headroom('a nearly full member lists nothing for a third replica, until it has space', () => {
  const nodes = nearlyFull()
  const [lacking, ...others] = nodes
  for (const one of others) retain(one, blocks(4))
  const { traffic, nowMs } = compareFor(nodes, RUN_MS)
  assert.not.ok(traffic.messages.some(({ type }) => type === 'list'))
  assert.equal(nodes.map(defers), [true, false, false])

  setNearlyFull(lacking.state, false)
  compareFor(nodes, RUN_MS, { fromMs: nowMs })
  assert.equal(blockCounts(nodes), [4, 4, 4])
})

headroom('one of two nearly full members saves a last replica', () => {
  const nodes = nearlyFull()
  retain(nodes[1], blocks(4))
  compareFor(nodes, RUN_MS)
  assert.equal(blockCounts(nodes), [4, 4, 0])
})

headroom('a replica is not the last while a holder has yet to report its own', () => {
  const nodes = nearlyFull()
  const [lacking, ...others] = nodes
  for (const one of others) retain(one, blocks(4))
  const { nowMs } = compareFor(nodes.slice(0, 2), RUN_MS)
  compareFor(nodes, RUN_MS, { fromMs: nowMs })
  assert.is(lacking.store.size, 0)
})

headroom('a holder that never reports delays the second replica by 15 minutes', () => {
  const nodes = nearlyFull().slice(0, 2)
  retain(nodes[1]!, blocks(4))
  compareFor(nodes, 16 * 60_000)
  assert.equal(blockCounts(nodes), [4, 4])
})

headroom('a pass over all slots counts from its beginning, once the next one begins', () => {
  const other = createPeer(peer(1))
  const cycledAfter = (nowMs: number, ...slots: number[]) => {
    recordCoverage(
      other,
      'answered',
      slots.map((from) => ({ from, to: from + 15 })),
      nowMs
    )
    return other.cycledMs
  }
  assert.is(cycledAfter(1, 30_000, 60_000), Number.NEGATIVE_INFINITY)
  assert.is(cycledAfter(2, 0), Number.NEGATIVE_INFINITY)
  assert.is(cycledAfter(3, 30_000), Number.NEGATIVE_INFINITY)
  assert.is(cycledAfter(4, 60_000, 0), 2)
})

headroom('the next member saves it if the first is full', () => {
  const nodes = nearlyFull()
  for (const { holders } of nodes)
    become(holders, Number(nodes[0].id.slice(5)), { full: true, capacity: CAPACITY })
  retain(nodes[1], blocks(4))
  compareFor(nodes, RUN_MS)
  assert.equal(blockCounts(nodes), [0, 4, 4])
})

headroom('a nearly full member catches up with the writes to a slot that it holds', () => {
  const nodes = nearlyFull()
  for (const [i, one] of nodes.entries()) retain(one, blocks(i === 2 ? 2 : 3))
  compareFor(nodes, RUN_MS)
  assert.equal(blockCounts(nodes), [3, 3, 3])
})

headroom('a nearly full member fetches whole partitions if all that it lacks is small', () => {
  for (const [slots, fetched] of [
    [20, 20],
    [21, 0]
  ] as const) {
    const nodes = nearlyFull(3, 1_000_000)
    const [lacking, ...others] = nodes
    const missed = Array.from({ length: slots }, (_, i) => ({ key: keyIn(3_000 * i) }))
    for (const one of others) retain(one, missed)
    compareFor(nodes, RUN_MS)
    assert.equal([lacking.store.size, defers(lacking)], [fetched, fetched === 0])
  }
})

headroom('a nearly full member takes over the replicas of a leaving one, and no other surplus', () => {
  const nodes = nearlyFull(4)
  const [a, b, , surplus] = nodes
  for (const one of [a, b, surplus]) retain(one, blocks(4))
  const { nowMs } = compareFor(nodes, RUN_MS)
  assert.equal(blockCounts(nodes), [4, 4, 0, 4])

  for (const { holders } of nodes)
    become(holders, Number(surplus.id.slice(5)), { state: 'leaving', capacity: CAPACITY })
  compareFor(nodes, RUN_MS, { fromMs: nowMs })
  assert.equal(blockCounts(nodes), [4, 4, 4, 4])
})

headroom('two nearly full holders fetch a last replica that is on no holder', () => {
  const nodes = nearlyFull(4)
  retain(nodes[3], blocks(4))
  compareFor(nodes, RUN_MS)
  assert.equal(blockCounts(nodes), [4, 4, 0, 4])
})

headroom('where nodes sleep, the additional holder for a full member makes no fourth copy', () => {
  for (const hasInventories of [true, false]) {
    const nodes = nearlyFull(4)
    const [full, , , additional] = nodes
    for (const { state, holders } of nodes) {
      setNearlyFull(state, false)
      if (hasInventories) holders.maySleep.add(full.id)
      become(holders, Number(full.id.slice(5)), { full: true, capacity: CAPACITY })
    }
    for (const one of nodes.slice(0, 3)) retain(one, blocks(4))
    compareFor(nodes, RUN_MS)
    assert.is(additional.store.size, hasInventories ? 0 : 4)
  }
})

headroom('a member uses its headroom while three larger ones accept writes', () => {
  for (const isOneFull of [false, true]) {
    const nodes = groupOf(4, CAPACITY)
    const [small, ...large] = nodes as [Node, ...Node[]]
    const capacity = 2 * small.holders.standing.get(small.id)!.capacity
    for (const { holders } of nodes) {
      for (const [i, { id }] of large.entries())
        become(holders, Number(id.slice(5)), { capacity, full: isOneFull && i === 0 })
    }
    setNearlyFull(small.state, true)
    let slot = 0
    while (!small.holders.placement.order(slot, 3).includes(small.id)) slot++
    for (const one of large) retain(one, [{ key: keyIn(slot, 1) }])
    compareFor(nodes, RUN_MS)
    assert.equal([small.store.size, defers(small)], isOneFull ? [0, true] : [1, false])
  }
})

headroom.run()
