import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createReconciler, reconcileRestart } from '../../src/anti-entropy/reconciler.ts'
import { peerOf } from '../../src/anti-entropy/state.ts'
import {
  cancelDeletion,
  createGc,
  type GcMessage,
  gcDeadline,
  gcForget,
  gcTick,
  isBeingTrimmed,
  isGcEvent,
  onDiffering,
  onGcEvent,
  onGcMessage,
  onLost
} from '../../src/gc/gc.ts'
import { openAttempt } from '../../src/gc/trim.ts'
import { createFetches } from '../../src/transfer/fetch.ts'
import { createWrites } from '../../src/transfer/write.ts'
import { become, CONFIG, holdersOf, keyIn, peer, sha256 } from '../support/data.ts'

const RUN_ID = '01'.repeat(8)
const TOMBSTONE = { claimant: 'aa'.repeat(33), sequence: 2, live: false }
const copy = { key: keyIn(1), replicas: 1, claims: [TOMBSTONE] }

function context(members = 3) {
  const around = {
    reconciler: createReconciler(peer(0), CONFIG, sha256, 0),
    holders: holdersOf(members),
    fetches: createFetches(peer(0), CONFIG),
    writes: createWrites(peer(0), CONFIG)
  }
  return { state: createGc(peer(0), RUN_ID, CONFIG), around }
}

const test = suite('garbage collection')

test('recognises its own events', () => {
  assert.ok(isGcEvent({ type: 'collect-now' }))
  assert.not(isGcEvent({ type: 'tick' }))
})

test('never promises a block that is about to be collected, even if verified', () => {
  const { state, around } = context(1)
  const copies = [{ ...copy, claims: [{ ...TOMBSTONE, live: true }] }]
  const request = { type: 'release', runId: RUN_ID, attempt: 1, copies } as const
  const [verify] = onGcMessage(state, around, peer(1), request, 0)
  assert.ok(verify?.type === 'verify-copies')
  onGcEvent(state, around, { type: 'collect-now' }, 0)
  const list = gcTick(state, around, 0).find((one) => one.type === 'list-unclaimed' && !one.collected)
  assert.ok(list?.type === 'list-unclaimed')
  const listed = { copies: [{ ...copy, forMs: 0 }], spent: [], next: undefined }
  const tombstoned = { type: 'unclaimed-listed', token: list.token, ...listed } as const
  onGcEvent(state, around, tombstoned, 0)
  const [going] = gcTick(state, around, CONFIG.collectIntervalMs).filter(({ type }) => type === 'collect')
  assert.ok(going !== undefined, 'a single member needs no agreement')
  const known = new Map([[copy.key, { held: true, replicas: 1, claims: copies[0]?.claims ?? [] }]])
  const statement = onGcEvent(state, around, { type: 'verified', token: verify.token, known }, 0)
  assert.not(statement.some((one) => one.type === 'send' && one.message.type === 'promise'))
})

test('cancels the trim of a needed block, and tracks deletions in progress', () => {
  const { state, around } = context()
  openAttempt(state.surplus.trims, [{ copy, others: [peer(1), peer(2)] }], 0)
  assert.not(isBeingTrimmed(state, copy.key))
  cancelDeletion(state, [copy.key])
  assert.is(state.surplus.trims.copies.size, 0)
  openAttempt(state.surplus.trims, [{ copy, others: [peer(1), peer(2)] }], 0)
  const promise: GcMessage = { type: 'promise', runId: RUN_ID, attempt: 2, keys: [copy.key] }
  const [go] = onGcMessage(state, around, peer(1), promise, 0)
  assert.is(go?.type, 'trim')
  assert.ok(isBeingTrimmed(state, copy.key))
  onGcEvent(state, around, { type: 'gone', keys: [copy.key] }, 0)
  assert.not(isBeingTrimmed(state, copy.key))
})

test('fetches no claims from a member that is gone', () => {
  const { state, around } = context()
  onDiffering(state, peer(1), [{ key: copy.key, claims: 'ff'.repeat(8) }])
  gcForget(state, peer(1))
  onLost(state, copy.key)
  assert.not(gcTick(state, around, 0).some(({ type }) => type === 'take-claims'))
  assert.ok(gcDeadline(state, around) > 0)
})

test('a leaving member merges no claims, so that its handoff stays valid', () => {
  const { state, around } = context()
  const takes = () => gcTick(state, around, 0).some(({ type }) => type === 'take-claims')
  onDiffering(state, peer(1), [{ key: copy.key, claims: 'ff'.repeat(8) }])
  become(around.holders, 0, { state: 'leaving' })
  assert.not(takes())
  become(around.holders, 0, { state: 'alive' })
  assert.ok(takes())
})

test("a peer's claims count as unmerged once the replica is trimmed, or the peer begins to leave", () => {
  const { state, around } = context()
  const { claims } = peerOf(around.reconciler, peer(1))
  for (const key of [keyIn(1), keyIn(2)]) claims.set(key, { digest: 'ff'.repeat(8), taken: true })
  onGcEvent(state, around, { type: 'gone', keys: [keyIn(1)] }, 0)
  assert.equal([...claims.keys()], [keyIn(2)])
  reconcileRestart(around.reconciler, peer(1))
  assert.is(claims.size, 0)
})

test.run()
