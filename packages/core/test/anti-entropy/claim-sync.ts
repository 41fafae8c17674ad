import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  claimSyncForget,
  claimSyncTick,
  claimsDiffer,
  createClaimSync,
  notifyNewerClaims,
  onClaimsTaken,
  onMoreClaims,
  onNoticeLookupResult,
  type TakeOutcome,
  UNKNOWN_CLAIMS
} from '../../src/anti-entropy/claim-sync.ts'
import type { Claimed } from '../../src/anti-entropy/messages.ts'
import { createReconciler, forgetMergedClaims } from '../../src/anti-entropy/reconciler.ts'
import { peerOf } from '../../src/anti-entropy/state.ts'
import { DATA_LIMITS as LIMITS } from '../../src/base/limits.ts'
import type { Register } from '../../src/claims/claim.ts'
import { claimsDigest } from '../../src/claims/fingerprint.ts'
import { createLeaseExpiry } from '../../src/seats/lease-expiry.ts'
import { SEAT_RULES } from '../../src/seats/rules.ts'
import { createFetches } from '../../src/transfer/fetch.ts'
import { CONFIG, holdersOf, keyIn, peer, sha256 } from '../support/data.ts'

const CLAIM: Register = { claimant: 'aa'.repeat(33), sequence: 1, live: true }
const DIGEST = 'ff'.repeat(8)

/** Member 0 of three, each of which holds every slot at N = 3. */
function context() {
  const holders = holdersOf(3)
  const reconciler = createReconciler(peer(0), CONFIG, sha256, 0)
  return {
    state: createClaimSync(),
    around: { holders, reconciler, fetches: createFetches(peer(0), CONFIG) }
  }
}

const claimed = (n: number, claims = DIGEST): Claimed => ({ key: keyIn(n), claims })
const outcome = (n: number, statement: TakeOutcome) =>
  new Map([[keyIn(n), { outcome: statement, replicas: 3 }]])

const claiming = suite('claim sync')

claiming('fetches differing claims with one request in flight per member', () => {
  const { state, around } = context()
  const many = Array.from({ length: LIMITS.claimsKeys + 1 }, (_, i) => claimed(i))
  claimsDiffer(state, peer(1), many)
  claimsDiffer(state, peer(2), [claimed(5, 'ee'.repeat(8))])
  const [first, second, ...none] = claimSyncTick(state)
  assert.ok(first?.type === 'take-claims' && second?.type === 'take-claims')
  assert.equal([first.from, first.keys.length, second.from, none], [peer(1), LIMITS.claimsKeys, peer(2), []])
  assert.equal(claimSyncTick(state), [])
  onClaimsTaken(state, around, { transfer: first.transfer, outcomes: new Map() }, 0)
  assert.is(claimSyncTick(state).length, 1)
})

claiming('fetches claims that several members report from one, and from another if that fails', () => {
  const { state, around } = context()
  for (const from of [1, 2]) claimsDiffer(state, peer(from), [claimed(1)])
  assert.equal(
    claimSyncTick(state).map((action) => action.type === 'take-claims' && action.from),
    [peer(1)]
  )
  claimsDiffer(state, peer(2), [claimed(1)])
  assert.equal(claimSyncTick(state), [])
  onClaimsTaken(state, around, { transfer: 1, outcomes: outcome(1, 'failed') }, 0)
  claimsDiffer(state, peer(2), [claimed(1)])
  claimSyncForget(state, peer(2))
  claimsDiffer(state, peer(1), [claimed(1)])
  assert.is(claimSyncTick(state).length, 1)
})

claiming('remembers a bounded number of merged claims, also without any listing', () => {
  const { state, around } = context()
  for (let n = 0; n <= LIMITS.claimsPerMember; n++) {
    claimsDiffer(state, peer(1), [claimed(n)])
    claimSyncTick(state)
    onClaimsTaken(state, around, { transfer: n + 1, outcomes: outcome(n, 'taken') }, 0)
  }
  assert.equal([...peerOf(around.reconciler, peer(1)).claims.keys()], [keyIn(LIMITS.claimsPerMember)])
})

claiming('records claims as merged only after a complete transfer', () => {
  for (const [statement, taken] of [
    ['taken', true],
    ['partly', undefined],
    ['failed', undefined]
  ] as const) {
    const { state, around } = context()
    claimsDiffer(state, peer(1), [claimed(1)])
    claimSyncTick(state)
    onClaimsTaken(state, around, { transfer: 1, outcomes: outcome(1, statement) }, 0)
    assert.is(peerOf(around.reconciler, peer(1)).claims.get(keyIn(1))?.taken, taken, statement)
    assert.is(around.fetches.wants.byKey.size, 0)
  }
})

claiming('claims from several responses count as merged if their digest matches, until a repair', () => {
  const { state, around } = context()
  const { claims } = peerOf(around.reconciler, peer(1))
  for (const [i, merged] of ['ee'.repeat(8), DIGEST].entries()) {
    claimsDiffer(state, peer(1), [claimed(1)])
    claimSyncTick(state)
    const outcomes = new Map([[keyIn(1), { outcome: 'partly' as const, replicas: 3, merged }]])
    onClaimsTaken(state, around, { transfer: i + 1, outcomes }, 0)
    assert.is(claims.get(keyIn(1))?.taken === true, merged === DIGEST)
  }
  forgetMergedClaims(around.reconciler, keyIn(1))
  assert.is(claims.size, 0)
})

claiming('fetches a collected block that has a live claim again', () => {
  const { state, around } = context()
  claimsDiffer(state, peer(1), [claimed(1)])
  claimSyncTick(state)
  onClaimsTaken(state, around, { transfer: 1, outcomes: outcome(1, 'revived') }, 0)
  assert.equal([...(around.fetches.wants.byKey.get(keyIn(1))?.sources ?? [])], [peer(1)])
})

claiming('a nearly full member fetches such a block only if a listing has shown it', () => {
  for (const digest of [DIGEST, UNKNOWN_CLAIMS]) {
    const { state, around } = context()
    around.reconciler.isNearlyFull = true
    claimsDiffer(state, peer(1), [claimed(1, digest)])
    claimSyncTick(state)
    onClaimsTaken(state, around, { transfer: 1, outcomes: outcome(1, 'revived') }, 0)
    assert.is(around.fetches.wants.byKey.has(keyIn(1)), digest === DIGEST)
  }
})

claiming('a block whose lease has just expired is fetched again only for other claims', () => {
  const leaseExpiry = createLeaseExpiry(SEAT_RULES, 0)
  leaseExpiry.dropped.set(keyIn(1), { claims: DIGEST, untilMs: 1 })
  const fetched = [DIGEST, UNKNOWN_CLAIMS, 'ee'.repeat(8)].map((digest) => {
    const { state, around } = context()
    claimsDiffer(state, peer(1), [claimed(1, digest)])
    claimSyncTick(state)
    const done = { transfer: 1, outcomes: outcome(1, 'revived') }
    onClaimsTaken(state, { ...around, rounds: { leaseExpiry } }, done, 0)
    return around.fetches.wants.byKey.has(keyIn(1))
  })
  assert.equal(fetched, [false, false, true])
})

claiming('on a notice, fetches only unmerged claims on known blocks', () => {
  const { state, around } = context()
  const own = { held: true, replicas: 3, claims: [CLAIM] }
  const blocks = [claimed(1), claimed(2), claimed(3, claimsDigest([CLAIM], sha256)), claimed(4)]
  peerOf(around.reconciler, peer(1)).claims.set(keyIn(4), { digest: DIGEST, taken: true })
  const [check] = onMoreClaims(state, peer(1), { type: 'more-claims', blocks })
  assert.ok(check?.type === 'look-up-claims')
  const known = new Map([1, 3, 4].map((n) => [keyIn(n), own]))
  onNoticeLookupResult(state, around.reconciler, { token: check.token, known })
  assert.equal([...(state.waiting.get(peer(1))?.keys() ?? [])], [keyIn(1)])
  claimSyncForget(state, peer(1))
  assert.equal(claimSyncTick(state), [])
})

claiming('a notice carries the digest of the local claims', () => {
  const [statement] = notifyNewerClaims(peer(1), [{ key: keyIn(1), claims: [CLAIM] }], sha256)
  const blocks = [claimed(1, claimsDigest([CLAIM], sha256))]
  assert.equal(statement, { type: 'send', to: peer(1), message: { type: 'more-claims', blocks } })
  assert.equal(notifyNewerClaims(peer(1), [], sha256), [])
})

claiming('bounds queued fetches and pending notices', () => {
  const { state } = context()
  for (let i = 0; i < 100_000; i += 1_000) {
    claimsDiffer(
      state,
      peer(1),
      Array.from({ length: 1_000 }, (_, n) => ({ key: keyIn(n, i), claims: DIGEST }))
    )
  }
  assert.is(state.waiting.get(peer(1))?.size, LIMITS.claimsQueue)
  for (let i = 0; i < 100; i++) onMoreClaims(state, peer(1), { type: 'more-claims', blocks: [claimed(1)] })
  assert.is(state.notices.size, LIMITS.claimsToldPerMember)
})

claiming.run()
