import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  convict,
  createFaults,
  type Faults,
  faultsDeadline,
  faultsForget,
  faultsTick,
  isWatched,
  JUDGE_AFTER_MS,
  onAccuse,
  onPossessionStatement,
  onRequested,
  onRetract,
  onWitness,
  recordMessageFrom,
  resendFaults,
  type View,
  WATCH_MS
} from '../../src/audits/faults.ts'
import type { AuditAction } from '../../src/audits/messages.ts'
import { type Hold, readHold, signAccusation, signHold, signProof } from '../../src/audits/statements.ts'
import { onStoreAnswer } from '../../src/base/store-requests.ts'
import { actingHolders, isDistrusted } from '../../src/placement/holders.ts'
import { encrypted, holdersOf, keyIn, peer } from '../support/data.ts'

const NETWORK = 'ab'.repeat(16)
const KEY = keyIn(7)
const D = peer(1)

/** Member 0's view of the others. */
function context(self = 0) {
  const holders = holdersOf(6)
  const faults = createFaults(peer(self), NETWORK, encrypted(peer(self)))
  const view = (nowMs: number): View => ({ holders, isOnline: () => true, nowMs })
  return { faults, holders, view }
}

function statement(upMs: number, { runId = 1, keys = [KEY], auditor = peer(0) } = {}) {
  const signed = signHold({ network: NETWORK, holder: D, auditor, runId, upMs, keys }, encrypted(D))
  return { signed, hold: readHold(signed, NETWORK, encrypted(peer(0))) as Hold }
}

function reports(faults: Faults, upMs: number, more: Parameters<typeof statement>[1] = {}): void {
  const { hold, signed } = statement(upMs, more)
  onPossessionStatement(faults, hold, signed, upMs)
}

const found = (actions: readonly AuditAction[]) =>
  actions.flatMap((action) => (action.type === 'fault' ? [action.peer] : []))

/** Judges a request made at 100 ms, with the member heard from just before the judgement. */
function judged({ faults, view }: ReturnType<typeof context>): AuditAction[] {
  const atMs = 100 + JUDGE_AFTER_MS
  recordMessageFrom(faults, D, atMs - 1)
  return faultsTick(faults, view(atMs))
}

const judging = suite('faults')

judging('convicts a member that requests an attested block without a retraction', () => {
  const one = context()
  reports(one.faults, 0)
  assert.ok(isWatched(one.faults, D, KEY) && !isWatched(one.faults, D, keyIn(8)))
  onRequested(one.faults, D, KEY, 100)
  recordMessageFrom(one.faults, D, 99_000)
  assert.is(faultsDeadline(one.faults), 100 + JUDGE_AFTER_MS)
  assert.equal(faultsTick(one.faults, one.view(99 + JUDGE_AFTER_MS)), [])
  const actions = judged(one)
  assert.equal(found(actions), [D])
  assert.ok(isDistrusted(one.holders, D))
  const reported = actions.flatMap((action) => (action.type === 'send' ? [action.to] : []))
  assert.equal(reported.sort(), [1, 2, 3, 4, 5].map(peer), 'all others, the accused too')
  assert.equal(judged(one), [], 'once')
})

judging('accepts a retraction before or after the request', () => {
  for (const first of [true, false]) {
    const one = context()
    reports(one.faults, 0)
    const retract = () => onRetract(one.faults, D, { keys: [KEY], runId: 1, upMs: 50 }, 60)
    if (first) retract()
    onRequested(one.faults, D, KEY, 100)
    if (!first) retract()
    assert.equal(judged(one), [])
  }
})

judging('ignores a delayed statement that was already retracted', () => {
  const one = context()
  onRetract(one.faults, D, { keys: [KEY], runId: 1, upMs: 50 }, 50)
  onWitness(one.faults, statement(40, { auditor: peer(2) }).signed, 60)
  assert.not.ok(isWatched(one.faults, D, KEY))
  onWitness(one.faults, statement(51, { auditor: peer(2) }).signed, 60)
  assert.ok(isWatched(one.faults, D, KEY), 'a later statement counts')
})

judging('does not judge a member that is silent after its request', () => {
  const { faults, view } = context()
  reports(faults, 0)
  onRequested(faults, D, KEY, 100)
  for (let atMs = 1_000; atMs < 1_000_000; atMs += 10_000) assert.equal(faultsTick(faults, view(atMs)), [])
  assert.is(faultsDeadline(faults), Number.POSITIVE_INFINITY)
})

judging('does not judge a member that died or restarted', () => {
  const dead = context()
  reports(dead.faults, 0)
  onRequested(dead.faults, D, KEY, 100)
  recordMessageFrom(dead.faults, D, 70_000)
  assert.equal(faultsTick(dead.faults, { ...dead.view(100 + JUDGE_AFTER_MS), isOnline: () => false }), [])
  const forgotten = context()
  reports(forgotten.faults, 0)
  onRequested(forgotten.faults, D, KEY, 100)
  faultsForget(forgotten.faults, D)
  assert.equal(judged(forgotten), [])
  const reborn = context()
  reports(reborn.faults, 0)
  onRequested(reborn.faults, D, KEY, 100)
  onRetract(reborn.faults, D, { keys: [], runId: 2, upMs: 0 }, 200)
  assert.equal(judged(reborn), [])
})

judging('a statement expires', () => {
  const { faults } = context()
  reports(faults, 0)
  onRequested(faults, D, KEY, WATCH_MS)
  assert.equal(faults.cases, [])
})

judging('accepts a forwarded statement only if it is current by the uptime of its signer', () => {
  const { faults } = context()
  const passed = (upMs: number, nowMs: number, runId = 1) => {
    onWitness(faults, statement(upMs, { auditor: peer(2), runId }).signed, nowMs)
    const yes = isWatched(faults, D, KEY)
    faults.watched.clear()
    return yes
  }
  assert.not.ok(passed(0, 0), 'its uptime is unknown')
  reports(faults, 1_000_000, { keys: [] })
  assert.ok(passed(1_030_000, 1_030_000))
  assert.not.ok(passed(900_000, 1_030_000), 'old')
  assert.not.ok(passed(1_200_000, 1_030_000), 'not yet')
  assert.not.ok(passed(1_030_000, 1_030_000, 2), 'from another run')
})

judging('accepts an accusation only after verifying it against the block', () => {
  const { faults, view, holders } = context()
  const proof = { key: KEY, offset: 0, length: 4, digest: new Uint8Array(32).fill(1) }
  const nonce = new Uint8Array(16)
  const evidence = signProof(
    { network: NETWORK, holder: D, auditor: peer(2), nonce, items: [proof] },
    encrypted(D)
  )
  const what = { network: NETWORK, accuser: peer(2), accused: D, kind: 'wrong-answer', key: KEY } as const
  const signed = signAccusation({ ...what, evidence }, encrypted(peer(2)))
  const ask = () => {
    const [action] = onAccuse(faults, signed, view(0))
    assert.ok(action?.type === 'prove' && action.anywhere && action.holder === D)
    return action.token
  }
  assert.equal(
    onStoreAnswer(faults.checks, { token: ask(), digests: [undefined] }, view(0)),
    [],
    'the block is unavailable'
  )
  assert.equal(
    onStoreAnswer(faults.checks, { token: ask(), digests: [proof.digest] }, view(0)),
    [],
    'the proof was correct'
  )
  assert.not.ok(isDistrusted(holders, D))
  const actions = onStoreAnswer(faults.checks, { token: ask(), digests: [new Uint8Array(32)] }, view(0))
  assert.equal(found(actions), [D])
  assert.equal(onAccuse(faults, signed, view(0)), [], 'known')
})

judging('accepts a limited number of unproven accusations, and only with a signed statement', () => {
  const { faults, view, holders } = context()
  const crypto = encrypted(peer(5))
  const accuse = (n: number, key = KEY, by = peer(n)) => {
    const hold = { network: NETWORK, holder: by, auditor: peer(5), runId: 1, upMs: 0, keys: [KEY] }
    const evidence = signHold(hold, encrypted(by))
    const what = { network: NETWORK, accuser: peer(5), accused: peer(n), kind: 'asked-for-it', key } as const
    return found(onAccuse(faults, signAccusation({ ...what, evidence }, crypto), view(0)))
  }
  assert.equal(accuse(1, keyIn(8)), [], 'another block')
  assert.equal(accuse(1, KEY, peer(2)), [], "another's statement")
  assert.equal(accuse(5), [], 'itself')
  for (const n of [1, 2, 3, 4]) assert.equal(accuse(n), [peer(n)])
  assert.equal(accuse(6), [])
  assert.equal(actingHolders(holders, 7, 3).filter((id) => !isDistrusted(holders, id)).length, 2)
})

judging('colluding accusers cannot convict a member in a public network', () => {
  const { faults, view, holders } = context()
  const members = new Map([...holders.standing.keys()].map((id) => [id, { id, weight: 1, zone: undefined }]))
  holders.seating = { members, elders: new Set(), newcomers: new Map() }
  for (const by of [2, 3, 4, 5]) {
    const accuser = peer(by)
    const what = { network: NETWORK, accuser, accused: D, kind: 'asked-for-it', key: KEY } as const
    const signed = signAccusation({ ...what, evidence: statement(0).signed }, encrypted(accuser))
    assert.equal(onAccuse(faults, signed, view(0)), [])
  }
  assert.not.ok(isDistrusted(holders, D))
})

judging('resends known faults to a new member, and forgets them after a day', () => {
  const { faults, view, holders } = context()
  const evidence = statement(0).signed
  convict(faults, view(0), { accused: D, kind: 'asked-for-it', key: KEY, evidence })
  assert.is(resendFaults(faults, peer(3)).length, 1)
  faultsTick(faults, view(86_400_000))
  assert.is(resendFaults(faults, peer(3)).length, 0)
  assert.not.ok(isDistrusted(holders, D))
})

judging.run()
