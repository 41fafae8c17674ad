import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import {
  actingHolders,
  createHolders,
  type Holders,
  isUncounted,
  isWriteTarget,
  seatMembers,
  writeOrder
} from '../../src/placement/holders.ts'
import { isSameSeating, type Seating, votersIn } from '../../src/placement/seating.ts'
import { become, member, peer } from '../support/data.ts'

const SLOTS = Array.from({ length: 500 }, (_, i) => i * 131)

/** `seated` members, the first of them elders, followed by newcomers. Each has its own address range. */
function seatingOf(seated: number, elders: number, newcomers = 0): Seating {
  const partition = (n: number) => [peer(n), { id: peer(n), weight: 16, zone: `range ${n}` }] as const
  const all = Array.from({ length: seated + newcomers }, (_, n) => partition(n))
  return {
    members: new Map(all.slice(0, seated)),
    elders: new Set(all.slice(0, elders).map(([id]) => id)),
    newcomers: new Map(all.slice(seated))
  }
}

function seatedHolders(seating: Seating, members: number): Holders {
  const holders = createHolders(15_000, seating)
  for (let n = 0; n < members; n++) become(holders, n, {})
  return holders
}

const seats = suite('seating')

seats('every slot has an elder among its holders, and the prefix property holds', () => {
  const holders = seatedHolders(seatingOf(40, 4), 40)
  for (const slot of SLOTS) {
    for (const n of [1, 2, 3, 5]) {
      const acting = actingHolders(holders, slot, n)
      assert.is(acting.length, n)
      assert.ok(acting.some((id) => holders.seating?.elders.has(id)))
      assert.equal(acting, actingHolders(holders, slot, n + 1).slice(0, n))
    }
  }
})

seats('a full elder does not count as the elder of a slot', () => {
  const holders = seatedHolders(seatingOf(40, 2), 40)
  become(holders, 0, { full: true })
  for (const slot of SLOTS) assert.ok(actingHolders(holders, slot, 3).includes(peer(1)))
})

seats('unseated members hold nothing, whatever their number and capacity', () => {
  const before = seatedHolders(seatingOf(10, 5), 10)
  const after = seatedHolders(seatingOf(10, 5), 10)
  for (let n = 10; n < 500; n++) become(after, n, { capacity: 2 ** 48, zone: `z${n}` })
  assert.is(after.standing.size, 10)
  for (const slot of SLOTS) assert.equal(actingHolders(after, slot, 3), actingHolders(before, slot, 3))
})

seats('a newcomer holds an uncounted replica where it would be a holder if seated', () => {
  const seating = seatingOf(20, 10, 1)
  const holders = seatedHolders(seating, 21)
  const then = seatedHolders(seatingOf(21, 10), 21)
  const id = peer(20)
  assert.ok(isUncounted(holders, id) && !isWriteTarget(holders, id))
  let held = 0
  for (const slot of SLOTS) {
    const acting = actingHolders(holders, slot, 3)
    assert.is(acting.filter((one) => !isUncounted(holders, one)).length, 3)
    assert.not(writeOrder(holders, slot, 3).includes(id))
    if (acting.includes(id)) held++
    // It need not fetch anything when it gets its seat.
    if (actingHolders(then, slot, 3).includes(id)) assert.ok(acting.includes(id))
  }
  assert.ok(held > 0 && held < SLOTS.length / 3, `${held} slots`)
})

seats('seatings are equal only if members, weights, ranges and roles are', () => {
  const seating = seatingOf(5, 3, 2)
  const heavier = new Map(seating.members).set(peer(4), { id: peer(4), weight: 17, zone: 'range 4' })
  const moved = new Map(seating.newcomers).set(peer(5), { id: peer(5), weight: 16, zone: 'range 9' })
  assert.ok(isSameSeating(seating, seatingOf(5, 3, 2)))
  for (const other of [seatingOf(6, 3, 1), seatingOf(5, 2, 2), seatingOf(5, 3, 1)]) {
    assert.not(isSameSeating(seating, other))
  }
  assert.not(isSameSeating(seating, { ...seating, members: heavier }))
  assert.not(isSameSeating(seating, { ...seating, newcomers: moved }))
  assert.not(isSameSeating(undefined, seating))
})

seats('a new seating grants and revokes seats', () => {
  const holders = seatedHolders(seatingOf(5, 3, 1), 6)
  const members = Array.from({ length: 6 }, (_, n) => member(n))
  const has = (id: PeerId) => SLOTS.some((slot) => writeOrder(holders, slot, 3).includes(id))
  assert.not(has(peer(5)))
  seatMembers(holders, seatingOf(6, 3), members, 0)
  assert.ok(has(peer(5)) && !isUncounted(holders, peer(5)))
  seatMembers(holders, seatingOf(5, 3), members, 0)
  assert.not(has(peer(5)) || holders.standing.has(peer(5)))
})

seats('elders are the voters, and others only if elders are too few', () => {
  const holders = seatedHolders(seatingOf(60, 8), 60)
  for (const slot of SLOTS.slice(0, 50)) {
    const voters = votersIn(holders, slot, 5)
    assert.ok(voters.every((id) => holders.seating?.elders.has(id)))
    assert.equal(voters, votersIn(holders, slot, 8).slice(0, 5))
    assert.is(votersIn(holders, slot, 11).length, 11)
  }
})

seats('deaths of unseated members do not open the circuit breaker', () => {
  const holders = seatedHolders(seatingOf(12, 6, 20), 32)
  for (let n = 12; n < 32; n++) become(holders, n, { state: 'dead' }, 1_000)
  assert.is(holders.circuitBreaker.lost.size, 0)
})

seats.run()
