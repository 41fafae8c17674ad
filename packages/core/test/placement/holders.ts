import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  actingHolders,
  distrust,
  isActingHolder,
  isFullEverywhere,
  mayFetch,
  onlineMembers,
  readOrder,
  removeExpiredMembers,
  vacancyDeadline,
  writeOrder
} from '../../src/placement/holders.ts'
import { votersIn } from '../../src/placement/seating.ts'
import { become, holdersOf, peer } from '../support/data.ts'

const SLOT = 4_711

/** The member numbers of a slot's preference list. */
function orderOf(holders: ReturnType<typeof holdersOf>, slot = SLOT): number[] {
  return holders.placement.order(slot, holders.placement.size).map((id) => Number(id.slice(5)))
}

const holding = suite('holders')

holding('the acting holders are the first N of the preference list', () => {
  const six = holdersOf(6)
  for (const n of [1, 2, 3, 6, 32]) {
    assert.equal(
      actingHolders(six, SLOT, n),
      orderOf(six)
        .slice(0, n)
        .map((i) => peer(i))
    )
  }
})

holding('a member that offers no space votes, and is no holder or stand-in', () => {
  const [three, four] = [holdersOf(3), holdersOf(4)]
  const voters = votersIn(four, SLOT, 4)
  become(four, 3, { capacity: 0, full: true })
  assert.equal(votersIn(four, SLOT, 4).toSorted(), voters.toSorted())
  for (const dead of [undefined, 0, 1, 2]) {
    for (const holders of dead === undefined ? [] : [three, four])
      become(holders, dead ?? 0, { state: 'dead' })
    for (let slot = 0; slot < 2_000; slot++) {
      assert.equal(actingHolders(four, slot, 3), actingHolders(three, slot, 3))
      assert.equal(writeOrder(four, slot, 3), writeOrder(three, slot, 3))
    }
    assert.equal(readOrder(four, SLOT), [...readOrder(three, SLOT), peer(3)])
    assert.not(isFullEverywhere(four))
  }
  become(four, 3, {})
  assert.equal(writeOrder(four, SLOT, 3), [peer(3)])
})

holding('with two live replicas, a dead holder is replaced after the repair delay', () => {
  const six = holdersOf(6, 15_000)
  const [a, b, c, d] = orderOf(six) as [number, number, number, number]
  become(six, b, { state: 'dead' }, 1_000)
  assert.equal(actingHolders(six, SLOT, 3), [peer(a), peer(c)])
  assert.is(vacancyDeadline(six), 16_000)
  removeExpiredMembers(six, 15_999)
  assert.equal(actingHolders(six, SLOT, 3), [peer(a), peer(c)])
  removeExpiredMembers(six, 16_000)
  assert.equal(actingHolders(six, SLOT, 3), [peer(a), peer(c), peer(d)])
  assert.is(vacancyDeadline(six), Number.POSITIVE_INFINITY)
})

holding('with one live replica, dead holders are replaced at once', () => {
  const six = holdersOf(6)
  const [a, b, c, d, e] = orderOf(six) as [number, number, number, number, number]
  become(six, a, { state: 'dead' })
  become(six, c, { state: 'dead' })
  assert.equal(actingHolders(six, SLOT, 3), [peer(b), peer(d), peer(e)])
})

holding('a member that returns within the delay keeps its place', () => {
  const six = holdersOf(6)
  const before = actingHolders(six, SLOT, 3)
  const [a] = orderOf(six) as [number]
  become(six, a, { state: 'dead' }, 1_000)
  become(six, a, { incarnation: 1 }, 2_000)
  removeExpiredMembers(six, 100_000)
  assert.equal(actingHolders(six, SLOT, 3), before)
})

holding('a full member stays a holder, and the next member is added', () => {
  const six = holdersOf(6)
  const [a, b, c, d] = orderOf(six) as [number, number, number, number]
  become(six, a, { full: true })
  assert.equal(actingHolders(six, SLOT, 3), [peer(a), peer(b), peer(c), peer(d)])
  assert.not.ok(writeOrder(six, SLOT, 3).includes(peer(a)))
  assert.ok(readOrder(six, SLOT).includes(peer(a)))
  assert.not.ok(mayFetch(six, peer(a), SLOT, 3))
  assert.ok(mayFetch(six, peer(d), SLOT, 3))
  become(six, a, { full: false })
  assert.equal(actingHolders(six, SLOT, 3), [peer(a), peer(b), peer(c)])
})

holding('a full member holds only its own slots', () => {
  const six = holdersOf(6)
  const [a, b, c, d, e, f] = orderOf(six) as [number, number, number, number, number, number]
  for (const member of [a, d]) become(six, member, { full: true })
  assert.equal(actingHolders(six, SLOT, 3), [a, b, c, e].map(peer))
  for (const member of [b, c, e, f]) become(six, member, { full: true })
  assert.equal(actingHolders(six, SLOT, 3), [a, b, c].map(peer))
})

holding('leaving and departed members lose their places at once', () => {
  const six = holdersOf(6)
  const [a, b, c, d] = orderOf(six) as [number, number, number, number]
  become(six, a, { state: 'leaving' })
  assert.equal(actingHolders(six, SLOT, 3), [peer(b), peer(c), peer(d)])
  become(six, b, { state: 'left' })
  assert.not.ok(onlineMembers(six).includes(peer(b)))
})

holding('a suspicion does not change placement', () => {
  const six = holdersOf(6)
  const before = actingHolders(six, SLOT, 3)
  const [a] = orderOf(six) as [number]
  const { version } = six
  become(six, a, { state: 'suspect' })
  assert.equal(actingHolders(six, SLOT, 3), before)
  assert.is(six.version, version, 'the version is unchanged')
})

holding('three holders are spread over three zones', () => {
  const six = holdersOf(0)
  for (let n = 0; n < 6; n++) become(six, n, { zone: `z${n % 3}` })
  const zones = actingHolders(six, SLOT, 3).map((id) => Number(id.slice(5)) % 3)
  assert.equal(zones.sort(), [0, 1, 2])
})

holding('writes reach live members far down the list while the circuit breaker is open', () => {
  const many = holdersOf(40)
  for (let n = 1; n < 40; n++) if (n !== 20) become(many, n, { state: 'dead' }, 1_000)
  removeExpiredMembers(many, 100_000)
  assert.is(many.placement.size, 40, 'braked')
  for (let slot = 0; slot < 200; slot++) {
    assert.equal(writeOrder(many, slot, 3).toSorted(), [peer(0), peer(20)], `slot ${slot}`)
  }
})

holding('an empty network has no holders', () => {
  const none = holdersOf(0)
  assert.equal(actingHolders(none, SLOT, 3), [])
  assert.equal(writeOrder(none, SLOT, 3), [])
  assert.equal(readOrder(none, SLOT), [])
})

holding('ignores a member that is first seen as dead', () => {
  const two = holdersOf(2)
  const { version } = two
  become(two, 7, { state: 'dead' }, 5)
  assert.is(two.version, version)
  assert.is(vacancyDeadline(two), Number.POSITIVE_INFINITY)
})

holding('a distrusted member stays a holder, and the next member is added', () => {
  const six = holdersOf(6)
  const [a, b, c, d] = orderOf(six) as [number, number, number, number]
  distrust(six, peer(b), true)
  assert.equal(actingHolders(six, SLOT, 3), [peer(a), peer(b), peer(c), peer(d)])
  assert.not.ok(writeOrder(six, SLOT, 3).includes(peer(b)), 'nothing new is sent to it')
  assert.ok(readOrder(six, SLOT).includes(peer(b)), 'reads are verified anyway')
  const { version } = six
  distrust(six, peer(b), true)
  assert.is(six.version, version, 'nothing changed')
  distrust(six, peer(b), false)
  assert.equal(actingHolders(six, SLOT, 3), [peer(a), peer(b), peer(c)])
})

holding('isActingHolder agrees with the list of acting holders, whatever the members do', () => {
  type Change = (holders: ReturnType<typeof holdersOf>, member: number) => void
  const changes: Change[] = [
    () => {},
    (holders, member) => become(holders, member, { state: 'dead' }),
    (holders, member) => become(holders, member, { state: 'leaving' }),
    (holders, member) => become(holders, member, { full: true }),
    (holders, member) => become(holders, member, { capacity: 0, full: true }),
    (holders, member) => distrust(holders, peer(member), true),
    (holders, member) => {
      holders.maySleep.add(peer(member))
      become(holders, member, { state: 'dead' })
    }
  ]
  const pairs = changes.flatMap((first) => changes.map((second) => [first, second]))
  for (const size of [2, 3, 4]) {
    for (const pair of pairs) {
      const holders = holdersOf(size)
      for (const [member, change] of pair.entries()) change(holders, member)
      const ids = [0, 1, 2, 3, 4].map((i) => peer(i))
      for (let slot = 0; slot < 20; slot++) {
        const found = ids.filter((id) => isActingHolder(holders, id, slot, 3))
        assert.equal(found, actingHolders(holders, slot, 3).toSorted())
      }
    }
  }
})

holding.run()
