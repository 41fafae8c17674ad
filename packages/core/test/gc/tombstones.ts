import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createReconciler } from '../../src/anti-entropy/reconciler.ts'
import { peerOf } from '../../src/anti-entropy/state.ts'
import {
  type Attendance,
  hasAttended,
  knownAttendance,
  recordAttendance,
  recordReportedAttendance
} from '../../src/gc/attendance.ts'
import { isTombstoneExpired, type TombstonedCopy, tombstoneLifetimeMs } from '../../src/gc/tombstones.ts'
import type { MemberState } from '../../src/membership/member.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import { partitionOf } from '../../src/placement/partition.ts'
import { CONFIG, holdersOf, keyIn, peer, sha256 } from '../support/data.ts'

const N = 3
const LIFETIME_MS = CONFIG.keepEndedMs
const HOLDERS = holdersOf(5)
const acting = (slot: number) => actingHolders(HOLDERS, slot, N)
const slotWhere = (isOurs: boolean): number =>
  Array.from({ length: 100 }, (_, slot) => slot).find(
    (slot) => acting(slot).includes(peer(0)) === isOurs
  ) as number
const SLOT = slotWhere(true)
const OTHERS = acting(SLOT).filter((id) => id !== peer(0))

const old = (slot: number, forMs = CONFIG.keepEndedMs): TombstonedCopy => ({
  key: keyIn(slot),
  replicas: N,
  claims: [{ claimant: 'aa'.repeat(33), sequence: 2, live: false }],
  forMs
})

/** A state in which all holders are in sync. */
function alike() {
  const reconciler = createReconciler(peer(0), CONFIG, sha256, 0)
  for (const id of OTHERS) peerOf(reconciler, id).agreedVersion = 1
  return { holders: HOLDERS, reconciler }
}

const tombstoned = suite('tombstone expiry')

tombstoned('the lifetime outlasts a year unless all members have attended, or the disk is full', () => {
  const days = (haveAllAttended: boolean, isFull: boolean) =>
    tombstoneLifetimeMs({ haveAllAttended, isFull }, CONFIG) / 86_400_000
  assert.equal([days(true, false), days(false, false), days(false, true)], [8, 400, 8])
})

tombstoned('a member has attended for a week after it was online for an hour without a break', () => {
  const { collectedTellMs: hourMs, forgetMs: weekMs } = CONFIG
  const attendance: Attendance = new Map()
  const becomes = (state: MemberState, nowMs: number) =>
    recordAttendance(attendance, { id: peer(1), state }, CONFIG, { steppedMs: nowMs, stalledMs: 0 })
  const attended = (nowMs: number) => hasAttended(attendance, peer(1), CONFIG, nowMs)
  assert.not(attended(0), 'it was not seen in this run')
  becomes('alive', 0)
  becomes('dead', hourMs - 1)
  assert.not(attended(2 * hourMs), 'its visit was too short')
  becomes('alive', 2 * hourMs)
  becomes('suspect', 2.5 * hourMs)
  assert.ok(attended(3 * hourMs), 'a suspicion is no break')
  becomes('dead', 4 * hourMs)
  assert.ok(attended(4 * hourMs + weekMs))
  becomes('alive', 4 * hourMs + weekMs)
  assert.not(attended(4 * hourMs + weekMs + 1), 'its return alone is not enough')
})

tombstoned('a report of attendance leaves out the time that its witness was suspended', () => {
  const { collectedTellMs: hourMs, forgetMs: weekMs } = CONFIG
  const [witness, listener]: [Attendance, Attendance] = [new Map(), new Map()]
  recordAttendance(witness, { id: peer(1), state: 'alive' }, CONFIG, { steppedMs: 0, stalledMs: 0 })
  const reportAt = (steppedMs: number, stalledMs = 0) =>
    knownAttendance(witness, peer(0), CONFIG, { steppedMs, stalledMs })
  assert.equal(reportAt(hourMs - 1), [])
  recordReportedAttendance(listener, reportAt(weekMs + hourMs, weekMs))
  for (const id of [peer(0), peer(1)]) {
    assert.ok(hasAttended(listener, id, CONFIG, weekMs + hourMs))
    assert.not(hasAttended(listener, id, CONFIG, weekMs + hourMs + 1))
  }
})

tombstoned('a tombstone expires at the end of its lifetime', () => {
  assert.ok(isTombstoneExpired(old(SLOT), alike(), LIFETIME_MS))
  assert.not(isTombstoneExpired(old(SLOT, CONFIG.keepEndedMs - 1), alike(), LIFETIME_MS))
})

tombstoned('does not expire before anti-entropy has run with every holder', () => {
  for (const id of OTHERS) {
    const around = alike()
    around.reconciler.peers.delete(id)
    assert.not(isTombstoneExpired(old(SLOT), around, LIFETIME_MS), 'the holder is unknown')
    peerOf(around.reconciler, id)
    assert.not(isTombstoneExpired(old(SLOT), around, LIFETIME_MS), 'no round has run with it')
    peerOf(around.reconciler, id).known = { root: '', untilMs: 0 }
    assert.ok(isTombstoneExpired(old(SLOT), around, LIFETIME_MS), 'all differences are known')
  }
})

tombstoned('does not expire while a holder may differ in the slot, at any N', () => {
  for (const replicas of [1, N, 32]) {
    const around = alike()
    const other = peerOf(around.reconciler, OTHERS[0] ?? peer(9))
    other.differing.set(partitionOf({ slot: SLOT, replicas }), undefined)
    assert.not(isTombstoneExpired(old(SLOT), around, LIFETIME_MS))
    other.differing.clear()
    other.changed.set(partitionOf({ slot: SLOT, replicas }), 1)
    assert.not(isTombstoneExpired(old(SLOT), around, LIFETIME_MS))
    other.changed.clear()
    other.differing.set(partitionOf({ slot: SLOT + 1, replicas }), undefined)
    assert.ok(isTombstoneExpired(old(SLOT), around, LIFETIME_MS), 'other slots may differ')
  }
})

tombstoned('a non-holder does not wait for anti-entropy', () => {
  const around = { holders: HOLDERS, reconciler: createReconciler(peer(0), CONFIG, sha256, 0) }
  assert.ok(isTombstoneExpired(old(slotWhere(false)), around, LIFETIME_MS))
})

tombstoned.run()
