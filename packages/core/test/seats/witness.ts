import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { seeded } from '../../src/base/random.ts'
import { SEAT_RULES } from '../../src/seats/rules.ts'
import { createRounds, type SeatContext } from '../../src/seats/state.ts'
import { onReached } from '../../src/seats/witness.ts'
import { holdersOf, peer } from '../support/data.ts'
import { cryptoOf } from '../support/refs.ts'

/** The votes on a vouched member after each of these dials. */
function votesAfter(dials: readonly boolean[], passesAudits: boolean): string[] {
  const options = { self: peer(0), random: seeded(1), crypto: cryptoOf(peer(0)), reachMs: 1, founds: true }
  const rounds = createRounds(SEAT_RULES, options, 0)
  rounds.seats.attested.set(peer(1), { sinceMs: 0, range: '11.1.0.0/24' })
  const context = { holders: holdersOf(2), passesAudits: () => passesAudits } as unknown as SeatContext
  return dials.map((isReached) => {
    rounds.dialling.set(peer(1), 1)
    onReached(rounds, context, { peer: peer(1), address: isReached ? '/ip4/11.1.0.1/tcp/1' : undefined }, 0)
    const voucher = rounds.vouchers.pop()
    return voucher === undefined ? 'none' : voucher.range === undefined ? 'against' : 'for'
  })
}

test('a witness votes against a vouched member from the second failed dial in a row', () => {
  assert.equal(votesAfter([false, true, false, false, false], true), [
    'none',
    'for',
    'none',
    'against',
    'against'
  ])
})

test('refusing the dial does not delay the vote after a failed audit', () => {
  assert.equal(votesAfter([false], false), ['against'])
})

test.run()
