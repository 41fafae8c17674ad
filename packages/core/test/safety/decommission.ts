import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { onView } from '../../src/anti-entropy/reconciler.ts'
import { departureOf } from '../../src/safety/decommission.ts'
import { compareFor, group, type Node, retain } from '../support/anti-entropy.ts'
import { become, keyIn, peer } from '../support/data.ts'

const OFFSET = 3 * 65_536 + 5

/** Four nodes. The first holds a block and may be leaving. */
function holding({ members = 4, isLeaving = true }: { members?: number; isLeaving?: boolean } = {}) {
  const all = group(members)
  const [one] = all as [Node]
  retain(one, [{ key: keyIn(5) }])
  if (isLeaving) {
    become(one.holders, 0, { state: 'leaving' })
    onView(one.state, one.holders)
  }
  const ask = (silent: number[] = [], isFirst = false) =>
    departureOf({ reconciler: one.state, holders: one.holders, isFirst }, new Set(silent.map(peer)))
  return { all, one, ask, settled: one.state.surplusPartitions.get(OFFSET)?.settled as Map<string, number> }
}

const departure = suite('departure')

departure('a node may leave once N others have its blocks and confirm that they stay', () => {
  const { ask, settled } = holding()
  assert.is(ask().verdict, 'wait')
  settled.set(peer(1), 0).set(peer(2), 0)
  assert.equal([ask().verdict, ask().left.blocks], ['wait', 1], 'two of three')
  settled.set(peer(3), 0)
  assert.equal([ask().verdict, ask().left.blocks], ['go', 0])
  assert.is(ask([2]).verdict, 'wait', 'one does not say that it stays')
})

departure('a node stays if fewer than N others can hold its blocks, and reports the remaining copies', () => {
  for (const isLeaving of [false, true]) {
    const { one, ask } = holding({ isLeaving })
    assert.is(ask().verdict, 'wait')
    become(one.holders, 3, { full: true })
    if (!isLeaving) {
      assert.equal([ask().verdict, ask().short], ['stay', [{ copies: 2, blocks: 1, bytes: 1_000 }]])
    }
    become(one.holders, 3, { state: 'dead' })
    assert.equal([ask().verdict, ask().short], ['stay', [{ copies: 2, blocks: 1, bytes: 1_000 }]])
  }
})

departure('a full node counts for the blocks that it has as a holder', () => {
  const { all, one, ask } = holding({ members: 4, isLeaving: false })
  for (const node of all) {
    for (const n of [1, 2]) become(node.holders, n, { full: true })
    retain(node, [{ key: keyIn(5) }])
  }
  compareFor(all, 20_000)
  assert.equal(ask().short, [], 'both have it, and the third has space')
  become(one.holders, 3, { full: true })
  assert.equal(ask().short, [{ copies: 2, blocks: 1, bytes: 1_000 }], 'the third will trim its replica')
  become(one.holders, 0, { state: 'leaving' })
  onView(one.state, one.holders)
  assert.is(ask().verdict, 'wait', 'they are to say so again')
})

departure('the last node may leave only when it holds nothing', () => {
  for (const isLeaving of [false, true]) {
    const { ask } = holding({ members: 1, isLeaving })
    assert.equal([ask().verdict, ask().short[0]?.copies], ['stay', 0])
  }
  const [empty] = group(1) as [Node]
  const context = { reconciler: empty.state, holders: empty.holders, isFirst: false }
  assert.is(departureOf(context, new Set()).verdict, 'go')
})

departure('of two nodes that leave at once, the first waits until the other cancels', () => {
  const { one, ask } = holding()
  become(one.holders, 1, { state: 'leaving' })
  assert.is(ask().verdict, 'stay')
  assert.is(ask([], true).verdict, 'wait')
})

departure.run()
