import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { pick, seeded, shuffle } from '../../src/base/random.ts'
import { panelOf, quorumOf, type Witness, witnessesAmong } from '../../src/seats/panel.ts'
import { seatProspect } from '../../src/seats/prospect.ts'
import { SEAT_RULES as RULES } from '../../src/seats/rules.ts'
import {
  assignedTo,
  buildVoucher,
  candidates,
  createSeats,
  endRound,
  forget,
  meet,
  receiveVouchers,
  type Seats
} from '../../src/seats/seats.ts'
import { seatingOf } from '../../src/seats/weights.ts'
import { decodeMessage, encodeMessage } from '../../src/wire.ts'
import { peer } from '../support/data.ts'

const isOnline = () => true
const rangeFor = (n: number) => `10.0.${n}.0/24`
const DAY_MS = RULES.roundMs

/** A network of members known for a year, each in its own address range. */
function network(count: number): Seats {
  const known = Array.from({ length: count }, (_, n) => {
    return [peer(n), { sinceMs: -400 * DAY_MS + n, range: rangeFor(n) }] as const
  })
  return createSeats(RULES, known, 0)
}

/** Delivers every witness's vouchers, with the range that `statement` gives. */
function report(
  seats: Seats,
  nowMs: number,
  statement = (id: PeerId, _by: PeerId) => seats.met.get(id)?.range
): void {
  for (const by of seats.seated.keys()) {
    const vouchers = assignedTo(seats, by, isOnline).map((id) =>
      buildVoucher(seats, id, statement(id, by), nowMs)
    )
    receiveVouchers(seats, by, vouchers, nowMs)
  }
}

const seats = suite('seats')

seats('a reachable newcomer gets a seat after exactly two weeks', () => {
  const all = network(30)
  meet(all, peer(99), rangeFor(99), 0)
  for (let day = 1; day <= 15; day++) {
    report(all, day * DAY_MS)
    endRound(all, isOnline, day * DAY_MS)
    assert.is(all.attested.has(peer(99)), true)
    assert.is(all.seated.has(peer(99)), day >= 14, `day ${day}`)
  }
  forget(all, peer(99))
  endRound(all, isOnline, 16 * DAY_MS)
  assert.not(all.seated.has(peer(99)))
})

seats('the first newcomer cannot revoke the seat of the founder', () => {
  const young = createSeats(RULES, [[peer(0), { sinceMs: 0, range: rangeFor(0) }]], 0)
  meet(young, peer(1), rangeFor(1), 1)
  for (const nowMs of [10, 20]) {
    report(young, nowMs, (id, by) => (by === peer(1) ? undefined : young.met.get(id)?.range))
    endRound(young, isOnline, nowMs)
  }
  assert.equal([...young.seated.keys()], [peer(0), peer(1)])
})

seats('a voucher can be encoded when the clock has fractional milliseconds', () => {
  const all = network(3)
  meet(all, peer(99), rangeFor(99), 0.25)
  for (const id of [peer(0), peer(99), peer(100)]) {
    const vouchers = [buildVoucher(all, id, rangeFor(1), 9280.240965)]
    const message = { type: 'vouchers' as const, vouchers }
    assert.equal(decodeMessage(encodeMessage(message)), message)
  }
})

seats('a third of a panel cannot block or revoke a member, or make it older', () => {
  const all = network(30)
  meet(all, peer(99), rangeFor(99), 0)
  const panel = panelOf(peer(99), witnessesAmong(all.seated, isOnline), RULES)
  const liars = new Set(panel.slice(0, panel.length - quorumOf(panel)))
  report(all, DAY_MS, (id, by) => (liars.has(by) && id === peer(99) ? undefined : all.met.get(id)?.range))
  for (const by of liars) {
    receiveVouchers(all, by, [{ id: peer(99), knownMs: 1e12, range: rangeFor(99) }], DAY_MS)
  }
  endRound(all, isOnline, DAY_MS)
  assert.is(all.attested.get(peer(99))?.sinceMs, 0)
  for (const by of liars)
    receiveVouchers(all, by, [{ id: peer(99), knownMs: 0, range: undefined }], 2 * DAY_MS)
  endRound(all, isOnline, 2 * DAY_MS)
  assert.ok(all.attested.has(peer(99)))
})

seats('seats do not depend on the order of vouchers', () => {
  const random = seeded(7)
  for (let run = 0; run < 20; run++) {
    const [one, two] = [network(40), network(40)]
    const statement = Array.from({ length: 400 }, () => {
      const voucher = { id: peer(pick(random, 60)), knownMs: pick(random, 30) * DAY_MS }
      return { by: peer(pick(random, 45)), ...voucher, range: pick(random, 4) === 0 ? undefined : 'a range' }
    })
    const last = [...new Map(statement.map((one) => [`${one.by} ${one.id}`, one])).values()]
    for (const [view, order] of [[one, last] as const, [two, shuffle(random, [...last])] as const]) {
      for (let n = 0; n < 60; n++) meet(view, peer(n), rangeFor(n), 0)
      for (const { by, ...voucher } of order) receiveVouchers(view, by, [voucher], 0)
      endRound(view, isOnline, DAY_MS)
    }
    assert.equal([...one.seated], [...two.seated])
  }
})

seats('in a young network, a member waits as long as the age of the network when it joined', () => {
  const HOUR_MS = DAY_MS / 24
  const young = createSeats(RULES, [[peer(0), { sinceMs: 0, range: rangeFor(0) }]], 0)
  assert.ok(young.seated.has(peer(0)))
  meet(young, peer(1), rangeFor(1), 3 * HOUR_MS)
  for (const hour of [4, 5, 6]) {
    report(young, hour * HOUR_MS)
    endRound(young, isOnline, hour * HOUR_MS)
    assert.is(young.seated.has(peer(1)), hour >= 6, `hour ${hour}`)
  }
})

seats('with a tenth of all ranges, none of 20,000 ground keys captures a panel', () => {
  const witnesses = Array.from({ length: 250 }, (_, n): Witness => {
    return { id: peer(n), range: rangeFor(n), seed: Math.imul(n + 1, 0x9e3779b1) }
  })
  for (let key = 0; key < 20_000; key++) {
    const panel = panelOf(`key-${key}` as PeerId, witnesses, RULES)
    assert.is(panel.length, RULES.witnesses)
    const friends = panel.filter((id) => Number(id.slice(5)) < 25).length
    if (friends >= quorumOf(panel)) assert.unreachable(`key ${key}`)
  }
})

seats('a swarm of invented members costs each witness a bounded amount of work', () => {
  const all = network(100)
  for (let n = 1_000; n < 9_000; n++) meet(all, peer(n), `192.0.${n % 256}.0/24`, 0)
  assert.is(candidates(all, isOnline).length, 200)
  const duties = [...all.seated.keys()].map((id) => assignedTo(all, id, isOnline).length)
  assert.ok(Math.max(...duties) < 100, `${Math.max(...duties)}`)
  // They are unreachable, so other candidates get their turn.
  const first = candidates(all, isOnline).slice(100)
  report(all, DAY_MS, (id) => (first.includes(id) ? undefined : all.met.get(id)?.range))
  endRound(all, isOnline, DAY_MS)
  assert.not(candidates(all, isOnline).some((id) => first.includes(id)))
})

seats('the weight of an address range is capped, whatever its members advertise', () => {
  const shared = Array.from({ length: 9 }, (_, n) => {
    return [peer(n), { sinceMs: n - 4_000 * DAY_MS, range: n < 6 ? 'shared' : rangeFor(n) }] as const
  })
  const all = createSeats(RULES, shared, 0)
  const { members, elders } = seatingOf(all, { capacityOf: () => 2 ** 60, isOnline }, 0)
  const weigh = (range: string) => {
    const of = [...members.values()].filter(({ zone }) => zone === range)
    return of.reduce((sum, { weight }) => sum + weight, 0) * 2 ** 28
  }
  assert.is(members.size, 7)
  assert.is(weigh('shared'), RULES.rangeBytes)
  assert.is(weigh(rangeFor(8)), RULES.rangeBytes)
  assert.equal([...elders], [0, 1, 2, 3, 6].map(peer))
})

seats("a newcomer's forecast is right to within a round, or says what prevents a seat", () => {
  const all = network(6)
  meet(all, peer(99), rangeFor(99), 1)
  assert.is(seatProspect(all, peer(99), 7 * DAY_MS).state, 'unconfirmed')
  for (let n = 0; n < 4; n++) meet(all, peer(90 + n), rangeFor(0), 1 + n)
  for (let day = 1; day <= 15; day++) {
    report(all, day * DAY_MS)
    endRound(all, isOnline, day * DAY_MS)
    const expected = day < 15 ? { state: 'probation', inMs: (15 - day) * DAY_MS } : { state: 'seated' }
    assert.equal(seatProspect(all, peer(99), day * DAY_MS), expected)
  }
  assert.is(seatProspect(all, peer(93), 15 * DAY_MS).state, 'range-full')
  assert.is(seatProspect(network(0), peer(99), 0).state, 'unknown')
})

seats.run()
