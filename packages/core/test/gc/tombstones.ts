import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createReconciler } from '../../src/anti-entropy/reconciler.ts'
import { peerOf } from '../../src/anti-entropy/state.ts'
import { isTombstoneExpired, type TombstonedCopy } from '../../src/gc/tombstones.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import { partitionOf } from '../../src/placement/partition.ts'
import { CONFIG, holdersOf, keyIn, peer, sha256 } from '../support/data.ts'

const N = 3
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

tombstoned('a tombstone expires only after dead members are forgotten', () => {
  assert.ok(CONFIG.keepEndedMs > CONFIG.forgetMs)
  assert.ok(isTombstoneExpired(old(SLOT), alike(), CONFIG))
  assert.not(isTombstoneExpired(old(SLOT, CONFIG.keepEndedMs - 1), alike(), CONFIG))
})

tombstoned('does not expire before anti-entropy has run with every holder', () => {
  for (const id of OTHERS) {
    const around = alike()
    around.reconciler.peers.delete(id)
    assert.not(isTombstoneExpired(old(SLOT), around, CONFIG), 'the holder is unknown')
    peerOf(around.reconciler, id)
    assert.not(isTombstoneExpired(old(SLOT), around, CONFIG), 'no round has run with it')
    peerOf(around.reconciler, id).known = { root: '', untilMs: 0 }
    assert.ok(isTombstoneExpired(old(SLOT), around, CONFIG), 'all differences are known')
  }
})

tombstoned('does not expire while a holder may differ in the slot, at any N', () => {
  for (const replicas of [1, N, 32]) {
    const around = alike()
    const other = peerOf(around.reconciler, OTHERS[0] ?? peer(9))
    other.differing.set(partitionOf({ slot: SLOT, replicas }), undefined)
    assert.not(isTombstoneExpired(old(SLOT), around, CONFIG))
    other.differing.clear()
    other.changed.set(partitionOf({ slot: SLOT, replicas }), 1)
    assert.not(isTombstoneExpired(old(SLOT), around, CONFIG))
    other.changed.clear()
    other.differing.set(partitionOf({ slot: SLOT + 1, replicas }), undefined)
    assert.ok(isTombstoneExpired(old(SLOT), around, CONFIG), 'other slots may differ')
  }
})

tombstoned('a non-holder does not wait for anti-entropy', () => {
  const around = { holders: HOLDERS, reconciler: createReconciler(peer(0), CONFIG, sha256, 0) }
  assert.ok(isTombstoneExpired(old(slotWhere(false)), around, CONFIG))
})

tombstoned.run()
