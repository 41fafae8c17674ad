import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { encode, varint } from '../../src/base/codec.ts'
import { claimsDigest } from '../../src/claims/fingerprint.ts'
import { peerIdCodec } from '../../src/membership/member.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import {
  createLeaseExpiry,
  type ExpiryContext,
  expiryTick,
  isDropped,
  onOwned,
  onOwnerReturned
} from '../../src/seats/lease-expiry.ts'
import {
  absences,
  adoptAbsences,
  advanceLeases,
  checkIntervalMs,
  createLeases,
  expiredToReport,
  isExpired,
  leaseMs,
  onExpiryReport,
  recordOwnerOffline,
  recordOwnerOnline
} from '../../src/seats/leases.ts'
import { AGE_MAX_MS, EXPIRED_MAX, type OwnedCopy, type SeatAction } from '../../src/seats/messages.ts'
import { mayHaveLostLease } from '../../src/seats/own-lease.ts'
import { SEAT_RULES as RULES } from '../../src/seats/rules.ts'
import { decodeMessage, encodeMessage } from '../../src/wire.ts'
import { holdersOf, keyIn, peer, sha256 } from '../support/data.ts'

const DAY_MS = 86_400_000
const OWNER = peer(99)
const leases = suite('leases')

leases('a lease is as long as its owner took part, from 30 to 180 days', () => {
  const days = [0, 29, 31, 100, 181, 9_999].map((day) => leaseMs(RULES, day * DAY_MS) / DAY_MS)
  assert.equal(days, [30, 30, 31, 100, 180, 180])
})

leases('an owner that returns gets a full lease again', () => {
  const all = createLeases(RULES, 0)
  recordOwnerOffline(all, OWNER, -100 * DAY_MS, 0)
  assert.not(isExpired(all, OWNER, 100 * DAY_MS - 1))
  assert.ok(isExpired(all, OWNER, 100 * DAY_MS))
  recordOwnerOnline(all, OWNER)
  recordOwnerOffline(all, OWNER, -100 * DAY_MS, 100 * DAY_MS)
  assert.not(isExpired(all, OWNER, 280 * DAY_MS - 1))
  assert.ok(isExpired(all, OWNER, 280 * DAY_MS))
})

leases('leases do not advance during a partition', () => {
  const all = createLeases(RULES, 0)
  recordOwnerOffline(all, OWNER, 0, 0)
  for (let day = 1; day <= 50; day++) advanceLeases(all, { seesMajority: day <= 20 }, day * DAY_MS)
  assert.not(isExpired(all, OWNER, 59 * DAY_MS))
  assert.ok(isExpired(all, OWNER, 60 * DAY_MS))
})

leases('reports an owner that went offline during a partition with no negative age', () => {
  const all = createLeases(RULES, 0)
  recordOwnerOffline(all, OWNER, 0, 0.75 * DAY_MS)
  advanceLeases(all, { seesMajority: false }, DAY_MS)
  const reported = { type: 'absences', absences: absences(all, DAY_MS) } as const
  assert.equal(reported.absences, [{ id: OWNER, tookPartMs: 0.75 * DAY_MS, awayMs: 0 }])
  assert.equal(decodeMessage(encodeMessage(reported)), reported)
})

leases('caps ages on encoding, and rejects larger ones on decoding', () => {
  const all = createLeases(RULES, 0)
  adoptAbsences(all, [{ id: OWNER, tookPartMs: 0, awayMs: AGE_MAX_MS }], 0)
  const reported = encodeMessage({ type: 'absences', absences: absences(all, DAY_MS) })
  assert.equal(decodeMessage(reported), {
    type: 'absences',
    absences: [{ id: OWNER, tookPartMs: 0, awayMs: AGE_MAX_MS }]
  })
  const name = encode(peerIdCodec, OWNER)
  const longer = encode(varint, Number.MAX_SAFE_INTEGER)
  const [tag, count] = reported
  assert.throws(
    () => decodeMessage(Uint8Array.of(tag as number, count as number, ...name, 0, ...longer)),
    /age out of range/
  )
})

leases('a transient swarm does not evict long-standing owners', () => {
  const all = createLeases(RULES, 0)
  recordOwnerOffline(all, OWNER, -DAY_MS, 0)
  for (let n = 0; n < 50_000; n++) recordOwnerOffline(all, `swarm-${n}` as PeerId, 0, 0)
  assert.ok(all.offline.size <= 20_000)
  assert.ok(all.offline.has(OWNER))
  const owners = expiredToReport(all, 60 * DAY_MS)
  assert.is(owners.length, 1_000)
  const long = owners.map((_, n) => `${'x'.repeat(60)}${n}`.slice(-64) as PeerId)
  const message = { type: 'leases-expired', owners: long } as const
  assert.equal(decodeMessage(encodeMessage(message)), message)
  assert.ok(encodeMessage(message).length < 64 * 1024)
})

leases('offline times survive a restart', () => {
  const before = createLeases(RULES, 0)
  recordOwnerOffline(before, OWNER, -40 * DAY_MS, 0.25)
  const after = createLeases(RULES, 7_000)
  adoptAbsences(after, absences(before, 39 * DAY_MS), 7_000)
  assert.not(isExpired(after, OWNER, DAY_MS))
  assert.ok(isExpired(after, OWNER, DAY_MS + 7_001))
})

/** One of five members, holding a block of an owner whose lease has expired. */
function holder() {
  const holders = holdersOf(5)
  const slot = 7
  const [self, ...others] = actingHolders(holders, slot, 3) as [PeerId, PeerId, PeerId]
  const leaseExpiry = createLeaseExpiry(RULES, 0)
  const context: ExpiryContext = {
    self,
    holders,
    sha256,
    isOnline: (id) => holders.standing.has(id),
    knownSinceMs: () => 0,
    others: () => others,
    seesMajority: () => true
  }
  recordOwnerOffline(leaseExpiry.leases, OWNER, 0, 0)
  const nowMs = 31 * DAY_MS
  const claims = [{ claimant: '01', sequence: 1, live: true }]
  const copy: OwnedCopy = { key: keyIn(slot), replicas: 3, claims, owners: [OWNER] }
  /** Runs a tick, and answers its listing with these replicas. */
  const walk = (copies: readonly OwnedCopy[] = [copy], atMs = nowMs): SeatAction[] => {
    const requested = expiryTick(leaseExpiry, context, atMs).flatMap((one) =>
      one.type === 'list-owned' ? [one] : []
    )
    return requested.flatMap(({ token }) => {
      return onOwned(leaseExpiry, context, { type: 'owned', token, owners: [OWNER], copies }, atMs)
    })
  }
  /** The expired owners reported to each of the other members. */
  const reported = (atMs: number): PeerId[][] =>
    expiryTick(leaseExpiry, context, atMs).flatMap((one) =>
      one.type === 'send' && one.message.type === 'leases-expired' ? [one.message.owners] : []
    )
  return { leaseExpiry, others, copy, walk, reported, nowMs }
}

leases('deletes a block only after all its holders report the expiry', () => {
  const { leaseExpiry, others, copy, walk, nowMs } = holder()
  const everyMs = checkIntervalMs(leaseExpiry.leases)
  assert.equal(walk(), [])
  onExpiryReport(leaseExpiry.leases, others[0] as PeerId, [OWNER], nowMs)
  assert.equal(walk([copy], nowMs + everyMs), [])
  onExpiryReport(leaseExpiry.leases, others[1] as PeerId, [OWNER], nowMs + everyMs)
  assert.equal(walk([copy], nowMs + 2 * everyMs), [{ type: 'drop-expired', copies: [copy] }])
})

leases('reports owners of deletable blocks before other expired owners', () => {
  const { leaseExpiry, others, copy, walk, reported, nowMs } = holder()
  const last = peer(98)
  for (let n = 0; n < EXPIRED_MAX; n++)
    recordOwnerOffline(leaseExpiry.leases, `old-${n}` as PeerId, -DAY_MS, -DAY_MS)
  recordOwnerOffline(leaseExpiry.leases, last, DAY_MS / 2, DAY_MS / 2)
  walk([{ ...copy, owners: [OWNER, last] }])
  const received = reported(nowMs + checkIntervalMs(leaseExpiry.leases))
  assert.is(received.length, others.length)
  for (const owners of received) {
    assert.is(owners.length, EXPIRED_MAX)
    assert.ok(owners.includes(OWNER) && owners.includes(last), 'a block waits for both')
  }
})

leases('keeps a block that another owner also claims', () => {
  const { leaseExpiry, others, copy, walk, nowMs } = holder()
  for (const by of others) onExpiryReport(leaseExpiry.leases, by, [OWNER, peer(1)], nowMs)
  assert.equal(walk([{ ...copy, owners: [OWNER, peer(1)] }]), [])
})

leases('does not refetch a deleted block from a slower holder, unless it is claimed again', () => {
  const { leaseExpiry, others, copy, walk, nowMs } = holder()
  for (const by of others) onExpiryReport(leaseExpiry.leases, by, [OWNER], nowMs)
  assert.is(walk().length, 1)
  const listed = { key: copy.key, claims: claimsDigest(copy.claims, sha256) }
  const anew = [...copy.claims, { claimant: '02', sequence: 1, live: true }]
  assert.ok(isDropped(leaseExpiry, listed))
  assert.not(isDropped(leaseExpiry, { ...listed, claims: claimsDigest(anew, sha256) }))
  for (let n = 1; n < 9; n++) walk([], nowMs + n * checkIntervalMs(leaseExpiry.leases))
  assert.not(isDropped(leaseExpiry, listed))
})

leases('refetches deleted blocks at once when their owner returns', () => {
  const { leaseExpiry, others, copy, walk, nowMs } = holder()
  for (const by of others) onExpiryReport(leaseExpiry.leases, by, [OWNER], nowMs)
  walk()
  const listed = { key: copy.key, claims: claimsDigest(copy.claims, sha256) }
  onOwnerReturned(leaseExpiry, peer(1), nowMs)
  assert.ok(isDropped(leaseExpiry, listed), 'somebody else')
  onOwnerReturned(leaseExpiry, OWNER, nowMs)
  assert.not(isDropped(leaseExpiry, listed))
})

leases('an owner doubts its lease after half of it, and if it cannot tell how long it was away', () => {
  const doubts = [1_000, 951, 950, 1_001, undefined].map((atMs) =>
    mayHaveLostLease({ leaseLeastMs: 100 }, atMs, 1_000)
  )
  assert.equal(doubts, [false, false, true, true, true])
})

leases.run()
