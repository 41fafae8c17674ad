import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  createRoundTrips,
  recordAck,
  recordProbe,
  requestSlackMs,
  roundTripMs
} from '../../src/membership/round-trips.ts'
import { peer } from '../support/data.ts'

const roundTrips = suite('round trips')
const [a, b] = [peer(1), peer(2)]

roundTrips('an ack counts once, for its peer and sequence number, even after a later probe', () => {
  const trips = createRoundTrips()
  recordProbe(trips, a, 1, 100)
  recordProbe(trips, a, 2, 1_100)
  recordAck(trips, b, 1, 1_105)
  recordAck(trips, a, 3, 1_106)
  assert.equal([roundTripMs(trips, a), requestSlackMs(trips)], [0, 0])
  recordAck(trips, a, 1, 1_300)
  recordAck(trips, a, 1, 1_500)
  assert.is(trips.byPeer.get(a)?.lastMs, 1_200)
  assert.is(roundTripMs(trips, b), 1_200, 'an unknown member is taken to be as far away')
  assert.ok(requestSlackMs(trips) > 3 * 1_200)
})

roundTrips('neither one pause nor a lost probe counts as distance', () => {
  const trips = createRoundTrips()
  const estimates = [5, 3_000, 6, 9_000, 700, 800].map((ms, seq) => {
    recordProbe(trips, a, seq, 10_000 * seq)
    recordAck(trips, a, seq, 10_000 * seq + ms)
    return roundTripMs(trips, a)
  })
  assert.equal(estimates, [5, 5, 6, 6, 6, 700])
})

roundTrips.run()
