import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { seedOf } from '../../src/placement/rendezvous.ts'
import {
  addMember,
  emptyRoster,
  indexIn,
  NONE,
  precedes,
  removeMember,
  scoreAll,
  scoreOne,
  scoresBetter
} from '../../src/placement/roster.ts'
import { peer } from '../support/data.ts'

const member = (n: number, zone?: string) => ({ id: peer(n), weight: 1 + n, zone })

const roster = suite('roster')

roster('a member keeps its index until it leaves, and the index is then reused', () => {
  const all = emptyRoster()
  for (let n = 0; n < 40; n++) assert.is(addMember(all, member(n)), n)
  removeMember(all, indexIn(all, peer(7)))
  assert.is(all.weights[7], 0)
  assert.is(addMember(all, member(50)), 7)
  assert.is(indexIn(all, peer(50)), 7)
  assert.is(all.weights[7], 51)
})

roster('throws RangeError for a duplicate or unknown member', () => {
  const all = emptyRoster()
  addMember(all, member(1))
  for (const wrong of [() => addMember(all, member(1)), () => indexIn(all, peer(2))]) {
    assert.throws(wrong, (error: unknown) => error instanceof RangeError)
  }
})

roster('a zone exists while it has members, and its index is reused', () => {
  const all = emptyRoster()
  for (const [n, zone] of ['a', 'b', 'a', undefined].entries()) addMember(all, member(n, zone))
  assert.equal([...all.zones.slice(0, 4)], [0, 1, 0, NONE])
  assert.equal(all.zoneSizes, [2, 1])
  removeMember(all, 1)
  assert.equal(all.zoneSizes, [2, 0])
  addMember(all, member(9, 'c'))
  assert.equal(
    [...all.zoneIndexes],
    [
      ['a', 0],
      ['c', 1]
    ]
  )
})

roster('scoreAll equals scoreOne for each member', () => {
  const all = emptyRoster()
  for (let n = 0; n < 20; n++) addMember(all, member(n))
  scoreAll(all, seedOf(99))
  const costs = [...all.costs.slice(0, 20)]
  for (let n = 19; n >= 0; n--) scoreOne(all, n, seedOf(99))
  assert.equal([...all.costs.slice(0, 20)], costs)
})

roster('orders by rank within the zone, then by score, then by id', () => {
  const all = emptyRoster()
  for (const n of [2, 1]) addMember(all, { ...member(n), weight: 1 })
  all.costs.set([5, 5])
  assert.equal([scoresBetter(all, 0, 1), scoresBetter(all, 1, 0)], [false, true], 'peer-1 before peer-2')
  all.costs.set([4, 5])
  assert.equal([scoresBetter(all, 0, 1), scoresBetter(all, 1, 0)], [true, false])
  all.ranks.set([1, 0])
  assert.equal([precedes(all, 0, 1), precedes(all, 1, 0)], [false, true])
})

roster.run()
