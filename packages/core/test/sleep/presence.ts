import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  advance,
  createPresence,
  goneInMs,
  isOftenOff,
  lastSeenAgoMs,
  mergeSightings,
  type Presence,
  recordContact,
  recordForgotten,
  reportSightings,
  savedPresence
} from '../../src/sleep/presence.ts'
import { peer } from '../support/data.ts'

const HOUR_MS = 3_600_000
const LIMIT_MS = 72 * HOUR_MS
const LAPTOP = peer(1)

const pass = (presence: Presence, ms: number) => advance(presence, presence.wallMs + ms)
const learn = (to: Presence, from: Presence) => mergeSightings(to, reportSightings(from), to.nowMs)

/** A node whose wall clock shows this time, and which has just seen the laptop go offline. */
function afterContact(wallMs: number): Presence {
  const presence = createPresence(wallMs)
  recordContact(presence, LAPTOP)
  presence.inContact.delete(LAPTOP)
  return presence
}

const presence = suite('presence')

presence('the time that a node was off counts towards the limits of the others', () => {
  const before = afterContact(1_000 * HOUR_MS)
  const restarted = createPresence(1_070 * HOUR_MS, savedPresence(before))
  assert.is(goneInMs(restarted, LAPTOP, LIMIT_MS), 2 * HOUR_MS)
  pass(restarted, 2 * HOUR_MS)
  assert.is(goneInMs(restarted, LAPTOP, LIMIT_MS), 0)
})

presence('nodes agree on the latest sighting, whatever their clocks show', () => {
  const [early, late] = [afterContact(5), afterContact(9_000 * HOUR_MS)]
  pass(early, 100 * HOUR_MS)
  pass(late, HOUR_MS)
  learn(early, late)
  learn(late, early)
  assert.equal([lastSeenAgoMs(early, LAPTOP), lastSeenAgoMs(late, LAPTOP)], [HOUR_MS, HOUR_MS])
})

presence('a slow exchange makes no sighting more recent', () => {
  const [a, b] = [afterContact(0), afterContact(0)]
  for (let round = 0; round < 100; round++) {
    const [to, from] = round % 2 === 0 ? [a, b] : [b, a]
    const [requestedMs, reports] = [to.nowMs, reportSightings(from)]
    for (const one of [a, b]) pass(one, 1_000)
    mergeSightings(to, reports, requestedMs)
  }
  assert.is(lastSeenAgoMs(a, LAPTOP), 100_000)
})

presence('a node that resumes has not seen the peers that its table still lists', () => {
  const suspended = createPresence(0)
  recordContact(suspended, LAPTOP)
  pass(suspended, 10_000)
  pass(suspended, 300 * HOUR_MS)
  pass(suspended, 10_000)
  assert.is(goneInMs(suspended, LAPTOP, LIMIT_MS), 0)
})

presence('a clock that was set back during a stop revives no node', () => {
  const restarted = createPresence(0, savedPresence(afterContact(1_000 * HOUR_MS)))
  assert.equal(reportSightings(restarted), [])
  assert.is(goneInMs(restarted, LAPTOP, LIMIT_MS), 0)
})

presence('a forgotten node is gone for all, until it is seen again', () => {
  const [a, b] = [afterContact(0), afterContact(0)]
  recordForgotten(a, LAPTOP)
  learn(b, a)
  assert.is(goneInMs(b, LAPTOP, LIMIT_MS), 0)
  for (const one of [a, b]) pass(one, HOUR_MS)
  recordContact(b, LAPTOP)
  learn(b, a)
  learn(a, b)
  assert.equal([goneInMs(a, LAPTOP, LIMIT_MS), goneInMs(b, LAPTOP, LIMIT_MS)], [LIMIT_MS, LIMIT_MS])
})

presence('three nights within a week make a node often off', () => {
  const own = createPresence(0)
  const results = [1, 2, 3, 200].map((nights) => {
    pass(own, nights < 200 ? 10 * HOUR_MS : nights * HOUR_MS)
    return isOftenOff(own)
  })
  assert.equal(results, [false, false, true, false])
})

presence.run()
