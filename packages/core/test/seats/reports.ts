import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { decode } from '../../src/base/codec.ts'
import { seeded } from '../../src/base/random.ts'
import { type Report, type Voucher, vouchersCodec } from '../../src/seats/messages.ts'
import {
  createReports,
  forwardReports,
  mustPublish,
  onReport,
  publishReport,
  renewReports
} from '../../src/seats/reports.ts'
import { SEAT_RULES as RULES } from '../../src/seats/rules.ts'
import { createSeats } from '../../src/seats/seats.ts'
import { decodeMessage, encodeMessage } from '../../src/wire.ts'
import { peer } from '../support/data.ts'
import { sealOf } from '../support/membership-harness.ts'

const RANGE = '10.0.0.0/24'
const cryptoOf = (id: PeerId) => ({
  sign: (bytes: Uint8Array) => sealOf(id, bytes),
  verify: (by: PeerId, bytes: Uint8Array, signature: Uint8Array) =>
    sealOf(by, bytes).join() === signature.join()
})
const seats = createSeats(RULES, [[peer(0), { sinceMs: -RULES.ageingMs, range: RANGE }]], 0)

/** A member's reports after a round trip through the wire format. */
function reported(by: PeerId, vouchers: readonly Voucher[], { incarnation = 1, times = 1 } = {}): Report[] {
  const reports = createReports()
  for (let i = 0; i < times; i++)
    publishReport(reports, vouchers, { by, incarnation, crypto: cryptoOf(by) }, 0)
  const actions = forwardReports(reports, { neighbours: () => [peer(9)], random: seeded(1) }, 1_000)
  return actions.flatMap((action) => {
    if (action.type !== 'send') return []
    const message = decodeMessage(encodeMessage(action.message))
    return message.type === 'reports' ? message.reports : []
  })
}

const reports = suite('reports')
const found = [{ id: peer(5), knownMs: 7, range: RANGE }]

reports('accepts and forwards each signed report once', () => {
  const own = createReports()
  const receive = (one: Report) =>
    onReport(own, seats, one, { crypto: cryptoOf(peer(1)), nowMs: 0 }).length > 0
  const [first, second] = reported(peer(0), found, { times: 2 }) as [Report, Report]
  assert.equal([receive(first), receive(first), receive(second), receive(first)], [true, false, true, false])
  const [next] = reported(peer(0), found, { incarnation: 2 }) as [Report]
  assert.equal([receive(next), receive(second)], [true, false], 'it has restarted')
  const passed = forwardReports(
    own,
    { neighbours: () => [2, 3, 4, 5, 6, 7, 8].map(peer), random: seeded(2) },
    1_000
  )
  assert.is(passed.length, 5)
  for (const action of passed) {
    assert.equal(action.type === 'send' && action.message, {
      type: 'reports',
      reports: [first, second, next]
    })
  }
  assert.equal(
    forwardReports(own, { neighbours: () => [peer(2)], random: seeded(2) }, 2_000),
    [],
    'only once'
  )
})

reports('rejects an altered report, or one from an unseated member', () => {
  const own = createReports()
  const crypto = cryptoOf(peer(1))
  const [one] = reported(peer(0), found) as [Report]
  const [other] = reported(peer(0), [{ ...found[0], range: undefined } as Voucher]) as [Report]
  const changed = { ...one, vouchers: other.vouchers }
  for (const wrong of [changed, { ...one, number: 9 }, ...reported(peer(3), found)]) {
    assert.equal(onReport(own, seats, wrong, { crypto, nowMs: 0 }), [])
  }
  assert.equal(onReport(own, seats, one, { crypto, nowMs: 0 }), found)
  const nonsense = { ...one, number: 2, vouchers: Uint8Array.of(9) }
  assert.equal(onReport(own, seats, nonsense, { crypto: { verify: () => true }, nowMs: 0 }), [])
})

reports('limits the reports of a witness per round', () => {
  const own = createReports()
  const receive = (one: Report) =>
    onReport(own, seats, one, { crypto: cryptoOf(peer(1)), nowMs: 0 }).length > 0
  const flood = reported(peer(0), found, { times: 100 })
  const taken = flood.filter(receive)
  assert.ok(taken.length < 10, `${taken.length}`)
  renewReports(own, seats, 10_000)
  assert.ok(receive(flood.at(-1) as Report))
})

reports('the largest report fits a message', () => {
  const most = Array.from({ length: 700 }, (_, n) => {
    const id = `12D3KooWJzDj6Ly5pmdqNWD3XhGmXZ8nDqZoVfu8KhVF${String(n).padStart(8, '0')}` as PeerId
    return { id, knownMs: 2 ** 45, range: '2001:db8:ffff::/48' }
  })
  const pages = reported(peer(0), most)
  assert.equal(
    pages.flatMap(({ vouchers }) => decode(vouchersCodec, vouchers)),
    most
  )
})

reports('publishes new vouchers at once, and agreed ones in the first rounds and two of eight', () => {
  const lengthMs = 10_000
  const round = (n: number, range?: string) =>
    mustPublish(
      seats,
      { id: peer(0), knownMs: 0, range },
      { lengthMs, nowMs: -RULES.ageingMs + n * lengthMs }
    )
  const reported = Array.from({ length: 32 }, (_, n) => n).filter((n) => round(n, RANGE))
  assert.equal(reported, [0, 1, 2, 3, 8, 9, 16, 17, 24, 25])
  assert.ok(round(5, undefined), 'it is gone')
  assert.ok(round(5, '10.0.1.0/24'), 'it has moved')
  assert.ok(
    mustPublish(seats, { id: peer(7), knownMs: 0, range: RANGE }, { lengthMs, nowMs: 0 }),
    'it is new'
  )
})

reports.run()
