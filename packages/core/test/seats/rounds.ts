import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Member, seeded } from '../../src/index.ts'
import { createHolders } from '../../src/placement/holders.ts'
import type { SeatAction, Voucher } from '../../src/seats/messages.ts'
import { panelOf, witnessesAmong } from '../../src/seats/panel.ts'
import { onSeatMessage, restoreSeats, seatList } from '../../src/seats/receive.ts'
import { forgetMember, roundsDeadline, roundsTick, seatingFor } from '../../src/seats/rounds.ts'
import { SEAT_RULES as RULES } from '../../src/seats/rules.ts'
import { createRounds, type SeatContext } from '../../src/seats/state.ts'
import { peer } from '../support/data.ts'
import { alive } from '../support/membership-harness.ts'

const DAY_MS = 86_400_000
const SEATED = 60
const NEWCOMERS = 40
const rangeOf = (n: number) => `10.0.${n}.0/24`
const vouchers: Voucher[] = Array.from({ length: SEATED }, (_, n) => {
  return { id: peer(n), knownMs: 100 * DAY_MS, range: rangeOf(n) }
})

/** A seated member of a large network that has just restored its seats. */
function settled() {
  const self = peer(0)
  const members: Member[] = Array.from({ length: SEATED + NEWCOMERS }, (_, n) => alive(peer(n)))
  const crypto = { sign: () => new Uint8Array(64), verify: () => true }
  const rounds = createRounds(RULES, { self, random: seeded(3), founds: false, crypto, reachMs: 4_000 }, 0)
  const holders = createHolders(0, seatingFor(rounds, members, 0))
  const context: SeatContext = {
    holders,
    sha256: () => new Uint8Array(32),
    members: () => members,
    memberOf: (id) => members.find((one) => one.id === id),
    neighbours: () => members.slice(1, 33).map(({ id }) => id),
    passesAudits: () => true
  }
  restoreSeats(rounds, { seats: vouchers, offline: [] }, 0)
  return { rounds, context }
}

const rounds = suite('rounds')

rounds('a member that has fallen behind resyncs once, and keeps the vouchers of the round', () => {
  const { rounds, context } = settled()
  const requested: number[] = []
  /** Advances time. Every source replies with the seats that this member knows. */
  const runTo = (untilMs: number) => {
    while (roundsDeadline(rounds) <= untilMs) {
      const nowMs = roundsDeadline(rounds)
      const actions = roundsTick(rounds, context, nowMs)
      const rpc = actions.filter((one: SeatAction) => {
        return one.type === 'send' && one.message.type === 'ask-seats'
      })
      for (const request of rpc) {
        if (request.type !== 'send') continue
        const message = { type: 'seats', seats: seatList(rounds, nowMs), last: true } as const
        onSeatMessage(rounds, request.to, message, nowMs)
      }
      if (rpc.length > 0) requested.push(nowMs)
    }
  }
  runTo(1_000)
  const startMs = rounds.endMs
  const witnesses = witnessesAmong(rounds.seats.seated, () => true)
  /** Delivers vouchers for each newcomer from a slice of its panel. */
  const report = (from: number, to: number, nowMs: number) => {
    for (let n = SEATED; n < SEATED + NEWCOMERS; n++) {
      const found = { id: peer(n), knownMs: 1_000, range: rangeOf(n) }
      for (const witness of panelOf(peer(n), witnesses, RULES).slice(from, to)) {
        onSeatMessage(rounds, witness, { type: 'vouchers', vouchers: [found] }, nowMs)
      }
    }
  }
  /** Delivers reports from `count` members that are seated in every view but ours. */
  const receiveUnseated = (count: number, nowMs: number) => {
    for (let n = SEATED; n < SEATED + count; n++) {
      const statement = { by: peer(n), incarnation: 1, number: 1, vouchers: Uint8Array.of(0) }
      const one = { ...statement, signature: new Uint8Array(64) }
      onSeatMessage(rounds, peer(1), { type: 'reports', reports: [one] }, nowMs)
    }
  }
  requested.length = 0
  report(0, 5, startMs)
  runTo(startMs + 1_000)
  assert.is(requested.length, 0, 'the network grows, and the rest of each panel is late')
  receiveUnseated(12, startMs + 2_000)
  runTo(startMs + RULES.roundMs + 100)
  const nextMs = startMs + RULES.roundMs
  report(0, 7, nextMs + 150)
  runTo(nextMs + RULES.roundMs / 2)
  assert.is(requested.length, 1, `asked at ${requested}`)
  report(7, RULES.witnesses, nextMs + RULES.roundMs / 2)
  runTo(nextMs + RULES.roundMs + 1)
  assert.ok(rounds.seats.attested.has(peer(SEATED + 1)), 'a whole panel vouched for it in this round')
  assert.is(requested.length, 1, `asked at ${requested}`)
})

rounds('a member that was cut off for a week keeps the seats of those that it then meets again', () => {
  const { rounds, context } = settled()
  rounds.bootstrap = undefined
  const all = context.members()
  const seeing = (members: readonly Member[]): SeatContext => ({
    ...context,
    members: () => members,
    memberOf: (id) => members.find((one) => one.id === id),
    neighbours: () => undefined
  })
  const runTo = (untilMs: number, seen: SeatContext) => {
    while (roundsDeadline(rounds) <= untilMs) roundsTick(rounds, seen, roundsDeadline(rounds))
  }
  const hasSeat = (n: number) => rounds.seats.attested.has(peer(n))
  const alone = seeing(all.slice(0, 1))
  for (const n of [1, 2]) forgetMember(rounds, alone, peer(n))
  runTo(20 * DAY_MS, alone)
  assert.equal([1, 2].map(hasSeat), [true, true])

  const reunited = seeing(all.slice(0, 2))
  runTo(30 * DAY_MS, reunited)
  assert.equal([1, 2].map(hasSeat), [true, false])
  forgetMember(rounds, reunited, peer(3))
  assert.not(hasSeat(3), 'with company, an absence costs the seat at once')
})

rounds.run()
