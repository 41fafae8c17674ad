import { encode, type PeerId, type Rumour, rumourCodec } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { GOSSIP_LIMITS } from '../../src/base/limits.ts'
import {
  createRumours,
  dropRumoursOf,
  enqueueRumour,
  hasFresh,
  retransmitLimit,
  subjectOf,
  takeRumours
} from '../../src/membership/rumour.ts'

const dead = (id: string): Rumour => ({ type: 'dead', id: id as PeerId, incarnation: 1 })
const accusation = (id: string, accuser: string): Rumour => ({
  type: 'suspect',
  id: id as PeerId,
  incarnation: 1,
  accuser: accuser as PeerId
})
const ids = (rumours: Rumour[]) => rumours.map(subjectOf)

const rumour = suite('rumour')

rumour('sends the least-sent rumours first, each a limited number of times', () => {
  const rumours = createRumours()
  const capacity = encode(rumourCodec, dead('a')).length
  enqueueRumour(rumours, dead('a'))
  enqueueRumour(rumours, dead('b'))
  assert.equal(ids(takeRumours(rumours, capacity, 2)), ['a'])
  enqueueRumour(rumours, dead('c'))
  const next = Array.from({ length: 5 }, () => ids(takeRumours(rumours, capacity, 2))[0])
  assert.equal(next, ['b', 'c', 'a', 'b', 'c'])
  assert.equal(takeRumours(rumours, capacity, 2), [])
  assert.is(rumours.size, 0)
})

rumour('a rumour is fresh only for its first transmissions', () => {
  const rumours = createRumours()
  enqueueRumour(rumours, dead('a'))
  let own = 0
  for (; hasFresh(rumours); own++) takeRumours(rumours, 1_000, 20)
  assert.is(own, 6)
  let more = 0
  for (; takeRumours(rumours, 1_000, 20).length > 0; more++) assert.not(hasFresh(rumours))
  assert.is(more, 14)
})

rumour('respects the byte limit, except for a single oversized rumour', () => {
  const rumours = createRumours()
  const capacity = encode(rumourCodec, dead('a')).length
  for (const id of ['a', 'b', 'c']) enqueueRumour(rumours, dead(id))
  assert.is(takeRumours(rumours, 2 * capacity + 1, 9).length, 2)
  enqueueRumour(rumours, dead('x'.repeat(60)))
  assert.equal(ids(takeRumours(rumours, capacity, 9)), ['c'])
  assert.equal(ids(takeRumours(rumours, capacity, 9)), ['x'.repeat(60)])
})

rumour('replaces rumours about the same member, but keeps one per accuser', () => {
  const rumours = createRumours()
  enqueueRumour(rumours, accusation('a', 'p'))
  enqueueRumour(rumours, accusation('a', 'q'))
  enqueueRumour(rumours, accusation('a', 'q'))
  assert.is(rumours.size, 2)
  dropRumoursOf(rumours, 'a' as PeerId, ['p', 'q'] as PeerId[])
  assert.is(rumours.size, 0)
  enqueueRumour(rumours, dead('a'))
  takeRumours(rumours, 100, 9)
  enqueueRumour(rumours, dead('a'))
  assert.is(rumours.size, 1)
})

rumour('drops the most-sent rumours on overflow', () => {
  const rumours = createRumours()
  enqueueRumour(rumours, dead('told'))
  takeRumours(rumours, 1, 9)
  for (let i = 0; i < GOSSIP_LIMITS.rumours; i++) enqueueRumour(rumours, dead(`n${i}`))
  assert.is(rumours.size, GOSSIP_LIMITS.rumours)
  const left = ids(takeRumours(rumours, Number.POSITIVE_INFINITY, 9))
  assert.is(left.length, GOSSIP_LIMITS.rumours)
  assert.not(left.includes('told' as PeerId))
})

rumour('retransmissions grow logarithmically with the network', () => {
  assert.equal(
    [1, 3, 7, 1_023].map((members) => retransmitLimit(members, 3)),
    [3, 6, 9, 30]
  )
})

rumour.run()
