// limit: 180 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { BlockKey } from '../../src/base/block.ts'
import { DATA_LIMITS as LIMITS } from '../../src/base/limits.ts'
import { isUnchanged } from '../../src/claims/claim.ts'
import {
  attemptsDeadline,
  type Copy,
  cancel,
  createTrims,
  expireAttempts,
  isBeingDeleted,
  onGone,
  onPromise,
  onTrim,
  onVerified,
  openAttempt,
  type TrimAction,
  type TrimMessage,
  trimsForget,
  unverify
} from '../../src/gc/trim.ts'
import { encodeMessage, MESSAGE_BYTES_MAX } from '../../src/wire.ts'
import { CONFIG, keyIn, peer } from '../support/data.ts'
import { type Bug, explore } from '../support/gc.ts'

/** Above the largest scope below, so that a run ends within seconds. */
const STATES_MAX = 20_000
const CLAIM = { claimant: 'aa'.repeat(33), sequence: 2, live: true }
const others = [1, 2, 3].map(peer)

const copy = (n: number, more: Partial<Copy> = {}): Copy => {
  return { key: keyIn(n), replicas: 2, claims: [CLAIM], ...more }
}
const runIdOf = (n: number) => n.toString(16).padStart(16, '0')
const trims = () => createTrims(peer(0), runIdOf(1), CONFIG)
const sent = (actions: readonly TrimAction[]) =>
  actions.flatMap((action) => (action.type === 'send' ? [action] : []))
const gone = (actions: readonly TrimAction[]) =>
  actions.flatMap((action) => (action.type === 'trim' ? action.copies.map(({ key }) => key) : []))
const promise = (attempt: number, keys: BlockKey[], runId = 1): TrimMessage & { type: 'promise' } => {
  return { type: 'promise', runId: runIdOf(runId), attempt, keys }
}
const request = (copies: readonly Copy[]): TrimMessage & { type: 'release' } => {
  return {
    type: 'release',
    runId: runIdOf(4),
    attempt: 9,
    copies: copies.map((one) => ({ ...one, claims: [...one.claims] }))
  }
}
const holding = (...copies: Copy[]) =>
  new Map(copies.map(({ key, ...rest }) => [key, { ...rest, held: true }]))

const guarded = suite('replicas of an owner with locks')

guarded('the promises of the holders do not suffice until a guardian has given one', () => {
  const state = trims()
  const guardian = others[2]!
  const { key } = copy(1)
  openAttempt(state, [{ copy: copy(1), others, guardians: [guardian] }], 0)
  for (const holder of others.slice(0, 2)) assert.equal(gone(onPromise(state, holder, promise(1, [key]))), [])
  assert.equal(gone(onPromise(state, guardian, promise(1, [key]))), [key])
})

guarded.run()

const every = suite('every interleaving')

every('three members at N = 2: any attempts, restarts and fetches leave two copies', () => {
  const { states, lost, letGo } = explore({
    members: 3,
    replicas: 2,
    forgetful: true,
    statesMax: STATES_MAX
  })
  assert.equal(lost, undefined)
  assert.ok(states > 400 && letGo > 10, `${states} states, ${letGo} of them with a copy gone`)
})

every('four members at N = 2: two attempts and any restarts leave two copies', () => {
  const scope = { members: 4, replicas: 2, attempts: 2, fetches: 0, forgetful: true, statesMax: STATES_MAX }
  const { states, lost, letGo } = explore(scope)
  assert.equal(lost, undefined)
  assert.ok(states > 2_000 && letGo > 100, `${states} states, ${letGo} of them with a copy gone`)
})

every('arbitrarily delayed messages cause no loss', () => {
  const scope = { attempts: 2, restarts: 1, fetches: 0, forgetful: false, statesMax: STATES_MAX }
  for (const size of [
    { members: 2, replicas: 1, attempts: 3 },
    { members: 3, replicas: 2 }
  ]) {
    const { lost, letGo } = explore({ ...scope, ...size })
    assert.equal(lost, undefined)
    assert.ok(letGo > 500, `${letGo} states with a copy gone`)
  }
})

const BUGS: readonly Bug[] = ['numbers-repeat', 'promise-in-attempt', 'promise-for-any-attempt', 'leases']
for (const bug of BUGS) {
  every(`finds the deliberate bug ${bug}`, () => {
    const scope = { members: 2, replicas: 1, attempts: 3, restarts: 1, fetches: 0, statesMax: STATES_MAX }
    const { lost } = explore({ ...scope, forgetful: false, bug })
    assert.is(lost?.filter((step) => step.endsWith('DELETES')).length, 2, 'both replicas are deleted')
  })
}

every.run()

const asks = suite('openAttempt')

asks('asks all other holders, under a new attempt number each time', () => {
  const state = trims()
  const messages = sent(openAttempt(state, [{ copy: copy(1), others: [peer(0), ...others] }], 0))
  assert.equal(
    messages.map(({ to }) => to),
    others
  )
  assert.ok(messages.every(({ message }) => message.runId === runIdOf(1) && message.attempt === 1))
  const again = sent(openAttempt(state, [{ copy: copy(2), others }], 0))
  assert.is(again[0]?.message.attempt, 2)
})

asks('skips a replica that is in an attempt or has too few other holders', () => {
  const state = trims()
  openAttempt(state, [{ copy: copy(1), others }], 0)
  const few = [peer(0), peer(1), peer(1)]
  const asking = [
    { copy: copy(1), others },
    { copy: copy(2), others: few }
  ]
  assert.equal(openAttempt(state, asking, 0), [])
  assert.equal([...state.copies.keys()], [keyIn(1)])
  assert.is(state.attempts.size, 1)
})

asks('splits requests with many claims into messages that fit', () => {
  const claims = Array.from({ length: LIMITS.trimClaims }, (_, i) => {
    return { claimant: i.toString(16).padStart(66, '0'), sequence: 2 ** 50, live: true }
  })
  const asking = Array.from({ length: 4 }, (_, i) => ({
    copy: copy(i, { claims }),
    others: others.slice(0, 2)
  }))
  const messages = sent(openAttempt(trims(), asking, 0)).map(({ message }) => message)
  assert.is(messages.length, 8)
  for (const message of messages) assert.ok(encodeMessage(message).length < MESSAGE_BYTES_MAX)
})

asks.run()

const promises = suite('onPromise')

promises('deletes the replica once, after N promises from members that were asked', () => {
  const state = trims()
  openAttempt(state, [{ copy: copy(1), others }], 0)
  assert.equal(onPromise(state, peer(1), promise(1, [keyIn(1)])), [])
  assert.equal(onPromise(state, peer(1), promise(1, [keyIn(1)])), [], 'a duplicate counts once')
  assert.equal(onPromise(state, peer(7), promise(1, [keyIn(1)])), [], 'it was not asked')
  assert.is(isBeingDeleted(state, keyIn(1)), false)
  assert.equal(gone(onPromise(state, peer(3), promise(1, [keyIn(1)]))), [keyIn(1)])
  assert.is(isBeingDeleted(state, keyIn(1)), true)
  assert.equal(onPromise(state, peer(2), promise(1, [keyIn(1)])), [])
})

promises('ignores promises for another attempt or run', () => {
  const state = trims()
  openAttempt(state, [{ copy: copy(1), others }], 0)
  cancel(state, keyIn(1))
  openAttempt(state, [{ copy: copy(1), others }], 0)
  for (const from of others) {
    assert.equal(onPromise(state, from, promise(1, [keyIn(1)])), [])
    assert.equal(onPromise(state, from, promise(2, [keyIn(1)], 2)), [])
  }
})

promises('discards the promise of a dead member', () => {
  const state = trims()
  openAttempt(state, [{ copy: copy(1), others }], 0)
  onPromise(state, peer(1), promise(1, [keyIn(1)]))
  trimsForget(state, peer(1))
  assert.equal(onPromise(state, peer(2), promise(1, [keyIn(1)])), [])
  assert.equal(gone(onPromise(state, peer(3), promise(1, [keyIn(1)]))), [keyIn(1)])
})

promises('an attempt times out, except for replicas being deleted', () => {
  const state = trims()
  openAttempt(
    state,
    [1, 2].map((n) => ({ copy: copy(n), others })),
    0
  )
  for (const from of others) onPromise(state, from, promise(1, [keyIn(1)]))
  assert.is(attemptsDeadline(state), CONFIG.trimTimeoutMs)
  assert.is(expireAttempts(state, CONFIG.trimTimeoutMs).length, 1)
  assert.is(attemptsDeadline(state), Number.POSITIVE_INFINITY)
  assert.equal([...state.copies.keys()], [keyIn(1)])
  cancel(state, keyIn(1))
  assert.is(isBeingDeleted(state, keyIn(1)), true, 'a deletion cannot be cancelled')
  onGone(state, [keyIn(1)])
  assert.is(state.copies.size + state.attempts.size, 0)
})

promises.run()

const requested = suite('onTrim')

requested('promises a verified replica that has all claims of the request', () => {
  const state = trims()
  const [verify] = onTrim(state, peer(5), request([copy(1), copy(2), copy(3)]), () => false)
  assert.ok(verify?.type === 'verify-copies')
  const more = { claims: [CLAIM, { ...CLAIM, claimant: 'bb'.repeat(33) }] }
  const lacking = { claims: [{ ...CLAIM, sequence: 1 }] }
  const known = holding(copy(1, more), copy(2, lacking))
  const { actions, unpromised } = onVerified(state, { token: verify.token, known })
  assert.equal(actions, [{ type: 'send', to: peer(5), message: promise(9, [keyIn(1)], 4) }])
  assert.equal(
    [unpromised?.lacking, unpromised?.absent].map((copies) => copies?.map(({ key }) => key)),
    [[keyIn(2)], [keyIn(3)]]
  )
  assert.is(state.checks.size, 0)
})

requested('does not promise if its replication factor is higher than requested', () => {
  const state = trims()
  const [verify] = onTrim(state, peer(5), request([copy(1)]), () => false)
  assert.ok(verify?.type === 'verify-copies')
  const known = holding(copy(1, { replicas: 3 }))
  const { actions, unpromised } = onVerified(state, { token: verify.token, known })
  assert.equal(actions, [])
  assert.is(unpromised?.more.length, 1, 'the requester is notified')
})

requested('does not promise an unclaimed block, held or collected', () => {
  for (const held of [true, false]) {
    const state = trims()
    const [verify] = onTrim(state, peer(5), request([copy(1)]), () => false)
    assert.ok(verify?.type === 'verify-copies')
    const claims = [{ ...CLAIM, sequence: 3, live: false }]
    const known = new Map([[keyIn(1), { held, replicas: 2, claims }]])
    const { actions, unpromised } = onVerified(state, { token: verify.token, known })
    assert.equal([actions, unpromised?.more], [[], [{ key: keyIn(1), claims }]])
  }
})

requested('does not reply during its own attempt, unless it yields', () => {
  const state = trims()
  openAttempt(state, [{ copy: copy(1), others }], 0)
  assert.equal(
    onTrim(state, peer(1), request([copy(1)]), () => false),
    []
  )
  assert.equal(
    onTrim(state, peer(7), request([copy(1)]), () => true),
    [],
    'that member was not asked'
  )
  const [verify] = onTrim(state, peer(1), request([copy(1)]), () => true)
  assert.is(verify?.type, 'verify-copies')
  assert.is(state.copies.size, 0)
})

requested('an attempt or a loss during verification prevents the promise', () => {
  const state = trims()
  const [verify] = onTrim(state, peer(5), request([copy(1), copy(2)]), () => false)
  assert.ok(verify?.type === 'verify-copies')
  openAttempt(state, [{ copy: copy(1), others }], 0)
  unverify(state, keyIn(2))
  const { actions } = onVerified(state, { token: verify.token, known: holding(copy(1), copy(2)) })
  assert.equal(actions, [])
})

requested('bounds verifications, per member and in total', () => {
  const state = trims()
  const count = (from: number) => onTrim(state, peer(from), request([copy(1)]), () => false).length
  for (let i = 0; i < 100; i++) count(1)
  assert.is(state.checks.size, LIMITS.trimChecksPerMember)
  for (let i = 0; i < 100; i++) count(2 + i)
  assert.is(state.checks.size, LIMITS.trimChecks)
})

requested.run()

const unchanged = suite('isUnchanged')

unchanged('requires exactly the same registers, in any order', () => {
  const two = [CLAIM, { ...CLAIM, claimant: 'bb'.repeat(33) }]
  assert.ok(isUnchanged(two, [...two].reverse()))
  assert.not(isUnchanged(two, [CLAIM]))
  assert.not(isUnchanged([CLAIM], two))
  assert.not(isUnchanged([CLAIM], [{ ...CLAIM, sequence: 3 }]))
  assert.not(isUnchanged([CLAIM], [{ ...CLAIM, live: false }]))
  assert.not(isUnchanged([{ ...CLAIM, live: false }], [CLAIM]))
})

unchanged.run()
