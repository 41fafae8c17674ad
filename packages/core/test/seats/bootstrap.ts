import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { seeded } from '../../src/base/random.ts'
import { bootstrapTick, createBootstrap, onSeats } from '../../src/seats/bootstrap.ts'
import type { SeatAction, Voucher } from '../../src/seats/messages.ts'
import { SEAT_RULES as RULES } from '../../src/seats/rules.ts'
import { createSeats, type Seats } from '../../src/seats/seats.ts'
import { peer } from '../support/data.ts'

const DAY_MS = 86_400_000
const listOf = (from: number, count = 20): Voucher[] =>
  Array.from({ length: count }, (_, i) => {
    return { id: peer(from + i), knownMs: 100 * DAY_MS, range: `10.0.${i}.0/24` }
  })
const HONEST = listOf(0)
const INVENTED = listOf(500, 400)

/**
 * Runs a bootstrap in which each source replies with `reports`. Returns the sources, outcome and log count.
 */
function start(
  seats: Seats,
  others: readonly PeerId[],
  reports: (id: PeerId) => readonly Voucher[] | undefined,
  isAgain = false
) {
  const actions: SeatAction[] = []
  const learning = createBootstrap(isAgain)
  const context = {
    self: peer(0),
    others,
    random: seeded(5),
    emit: (action: SeatAction) => void actions.push(action)
  }
  const isDone = (nowMs: number) => bootstrapTick(learning, seats, context, nowMs)
  assert.not(isDone(0))
  const requested = actions.flatMap((action) => (action.type === 'send' ? [action.to] : []))
  for (const id of requested) {
    const list = reports(id)
    if (list === undefined) continue
    onSeats(learning, id, { seats: list.slice(0, 7), last: false })
    onSeats(learning, id, { seats: list.slice(7), last: true })
  }
  onSeats(learning, peer(999), { seats: INVENTED, last: true })
  const done = isDone(1_000)
  return { replies: requested, done, logs: actions.filter(({ type }) => type === 'log').length }
}

const others = [1, 2, 3, 4, 5].map(peer)
const learns = suite('seat bootstrap')

learns('ignores seats invented by two of five sources, and logs the disagreement', () => {
  const seats = createSeats(RULES, [], 0)
  const liars = [peer(2), peer(4)]
  const { done, logs } = start(seats, others, (id) => (liars.includes(id) ? INVENTED : HONEST))
  assert.ok(done)
  assert.equal([...seats.seated.keys()].sort(), HONEST.map(({ id }) => id).sort())
  assert.is(logs, 1)
})

learns('tolerates a silent source, and logs nothing when the others agree', () => {
  const seats = createSeats(RULES, [], 0)
  const { done, logs } = start(seats, others, (id) => (id === peer(3) ? undefined : HONEST))
  assert.ok(done)
  assert.is(seats.seated.size, HONEST.length)
  assert.is(logs, 0)
})

learns('backs off without replies', () => {
  const seats = createSeats(RULES, [], 0)
  const learning = createBootstrap()
  let requested = 0
  const context = { self: peer(0), others, random: seeded(5), emit: () => void requested++ }
  for (let nowMs = 0; nowMs < 60_000; nowMs += 200) bootstrapTick(learning, seats, context, nowMs)
  assert.is(requested, 6 * others.length)
})

learns('does not decide on too few replies', () => {
  const seats = createSeats(RULES, [], 0)
  assert.not(start(seats, others, (id) => (id === peer(3) ? INVENTED : undefined)).done)
  assert.is(seats.seated.size, 0)
})

learns('asks again if the sources agree on no seat', () => {
  const seats = createSeats(RULES, [], 0)
  const actions: SeatAction[] = []
  const learning = createBootstrap()
  const emit = (action: SeatAction) => void actions.push(action)
  const context = { self: peer(0), others: others.slice(0, 2), random: seeded(5), emit }
  const answer = (lists: readonly (readonly Voucher[])[]) => {
    lists.forEach((list, i) => void onSeats(learning, peer(i + 1), { seats: list, last: true }))
  }
  bootstrapTick(learning, seats, context, 0)
  answer([HONEST, INVENTED])
  assert.not(bootstrapTick(learning, seats, context, 500))
  assert.not(bootstrapTick(learning, seats, context, 1_000))
  assert.equal(
    actions.map(({ type }) => type),
    ['send', 'send', 'log', 'send', 'send']
  )
  answer([HONEST, HONEST])
  assert.ok(bootstrapTick(learning, seats, context, 1_500))
  assert.is(seats.seated.size, HONEST.length)
})

learns('a resync asks as many members as a panel has, and needs two thirds', () => {
  const known = listOf(1, 60).map(({ id, range = '' }) => [id, { sinceMs: -100 * DAY_MS, range }] as const)
  const many = known.map(([id]) => id)
  for (const liars of [5, 6]) {
    const seats = createSeats(RULES, known, 0)
    let received = 0
    const { replies, done } = start(seats, many, () => (received++ < liars ? INVENTED : HONEST), true)
    assert.is(replies.length, RULES.witnesses)
    assert.is(done, liars === 5)
    assert.is(seats.seated.size, liars === 5 ? HONEST.length : known.length, 'otherwise it keeps its seats')
  }
})

learns('after a restart, asks only previously seated members', () => {
  const known = HONEST.map(({ id, range = '' }) => [id, { sinceMs: -100 * DAY_MS, range }] as const)
  const seats = createSeats(RULES, known, 0)
  const swarm = Array.from({ length: 900 }, (_, n) => peer(n + 500))
  const { replies, done } = start(seats, [...swarm, ...others], (id) =>
    others.includes(id) ? HONEST : INVENTED
  )
  assert.ok(done)
  assert.equal(replies.sort(), others)
  assert.is(seats.seated.size, HONEST.length)
})

learns.run()
