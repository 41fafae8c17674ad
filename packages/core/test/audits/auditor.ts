import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createLocalSummaries, setSummary } from '../../src/anti-entropy/state.ts'
import {
  type Audits,
  auditsDeadline,
  auditsForget,
  auditsTick,
  createAudits,
  onAuditListed,
  onChallengeMade,
  onHold,
  onProof,
  ROUND_BLOCKS,
  startChallenge
} from '../../src/audits/auditor.ts'
import { createFaults } from '../../src/audits/faults.ts'
import type { AuditAction } from '../../src/audits/messages.ts'
import { signHold, signProof } from '../../src/audits/statements.ts'
import type { BlockKey } from '../../src/base/block.ts'
import { seeded } from '../../src/base/random.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import { encrypted, holdersOf, keyIn, peer, sha256 } from '../support/data.ts'

const NETWORK = 'ab'.repeat(16)
const SLOTS = 200
const nonce = new Uint8Array(16).fill(4)

/** Member 0, with one block in each of the first 200 slots that it is a holder of. */
function context(members = 3) {
  const holders = holdersOf(members)
  const held = createLocalSummaries()
  for (let slot = 0; slot < SLOTS; slot++) {
    const value = { slot, replicas: 3, blocks: 1, bytes: 10, fingerprint: '00'.repeat(16) }
    if (!actingHolders(holders, slot, 3).includes(peer(0))) continue
    setSummary(held, value)
  }
  const crypto = encrypted(peer(0))
  const random = seeded(1)
  const audits = createAudits({ self: peer(0), network: NETWORK, crypto, random, intervalMs: 1_000 }, 0)
  const faults = createFaults(peer(0), NETWORK, crypto)
  const view = (nowMs: number) => ({ holders, isOnline: () => true, nowMs })
  return { holders, held, audits, faults, view }
}

type Context = ReturnType<typeof context>

const messagesIn = (actions: readonly AuditAction[]) =>
  actions.flatMap((action) => (action.type === 'send' ? [{ to: action.to, message: action.message }] : []))

/** Runs an audit up to the `ask-hold` request. */
function requested({ audits, held, holders }: Context, atMs = 2_000) {
  const [list] = auditsTick(audits, held, holders, atMs)
  assert.ok(list?.type === 'list-slots')
  const lists = list.slots.map(({ slot }) => [{ key: keyIn(slot), size: 10, claims: '', replicas: 3 }])
  const actions = onAuditListed(audits, { token: list.token, lists }, atMs)
  const [sent] = messagesIn(actions)
  assert.ok(sent?.message.type === 'ask-hold')
  const { token, keys } = sent.message
  return { to: sent.to, token, keys }
}

/** Runs an audit up to the challenge. The prover attests all blocks, or the subset `some`. */
function challenged(one: Context, atMs = 2_000, some = (keys: BlockKey[]) => keys) {
  const { to, token, keys } = requested(one, atMs)
  const hold = { network: NETWORK, holder: to, auditor: peer(0), runId: 1, upMs: 0, keys: some(keys) }
  const message = { type: 'hold', token, signed: signHold(hold, encrypted(to)) } as const
  const actions = onHold(one.audits, one.faults, { from: to, message }, one.view(atMs))
  const make = actions.find(({ type }) => type === 'make-challenge')
  assert.ok(make?.type === 'make-challenge' && make.holder === to)
  const items = make.items.map(({ key }) => ({ key, offset: 1, length: 2, digest: sha256(nonce) }))
  assert.equal(
    onChallengeMade(one.audits, { token, nonce, items }, atMs),
    [],
    'the witnesses are notified first'
  )
  const [sent] = messagesIn(auditsTick(one.audits, one.held, one.holders, atMs + 500))
  assert.ok(sent?.message.type === 'challenge' && sent.to === to)
  const ranges = sent.message.items
  const answer = (digestOf: (i: number) => Uint8Array | undefined, by = to) => {
    const proven = ranges.map((range, i) => ({ ...range, digest: digestOf(i) }))
    const statement = { network: NETWORK, holder: to, auditor: peer(0), nonce, items: proven }
    const proof = { type: 'proof', token, signed: signProof(statement, encrypted(by)) } as const
    return onProof(one.audits, one.faults, { from: to, message: proof }, one.view(atMs + 600))
  }
  return { to, ranges, answer, actions }
}

const recordOf = ({ records }: Audits, id: Parameters<Audits['records']['get']>[0]) => records.get(id)

const auditing = suite('auditor')

auditing('audits each member once per cycle, on shared blocks', () => {
  const one = context(6)
  const seen: string[] = []
  for (let i = 0; i < 5; i++) {
    const { to, keys } = requested(one, 2_000 + 100_000 * i)
    seen.push(to)
    for (const key of keys) {
      const acting = actingHolders(one.holders, Number.parseInt(key.slice(4, 8), 16), 3)
      assert.ok(acting.includes(to) && acting.includes(peer(0)))
    }
    assert.ok(keys.length <= ROUND_BLOCKS && keys.length > ROUND_BLOCKS / 2)
    one.audits.round = undefined // as if it had been answered
  }
  assert.equal(seen.sort(), [1, 2, 3, 4, 5].map(peer))
  assert.is(one.audits.cycle, 1)
})

auditing('counts correct proofs and absent blocks separately', () => {
  const one = context()
  const { answer, to, ranges } = challenged(one)
  assert.equal(
    answer((i) => (i === 0 ? undefined : sha256(nonce))),
    []
  )
  const { proven, absent, wrong, silent } = recordOf(one.audits, to) ?? {}
  assert.equal([proven, absent, wrong, silent], [ranges.length - 1, 1, 0, 0])
  assert.is(one.audits.round, undefined)
})

auditing('a wrong proof is evidence only if the prover signed it', () => {
  const one = context()
  const { answer, to } = challenged(one)
  assert.throws(() => answer(() => new Uint8Array(32), peer(2)), /invalid signature/)
  const actions = answer((i) => (i === 3 ? new Uint8Array(32) : sha256(nonce)))
  assert.ok(actions.some((action) => action.type === 'fault' && action.peer === to))
  assert.is(recordOf(one.audits, to)?.wrong, 1)
})

auditing('ignores a proof for a different challenge', () => {
  const one = context()
  const { to, ranges } = challenged(one)
  const token = one.audits.round?.token ?? 0
  const items = ranges.map((range) => ({ ...range, digest: new Uint8Array(32) }))
  const statement = { network: NETWORK, holder: to, auditor: peer(0), nonce, items }
  for (const other of [
    { ...statement, nonce: new Uint8Array(16) },
    { ...statement, auditor: peer(2) },
    { ...statement, items: items.slice(1) },
    { ...statement, items: items.map((item) => ({ ...item, offset: 0 })) }
  ]) {
    const message = { type: 'proof', token, signed: signProof(other, encrypted(to)) } as const
    assert.equal(onProof(one.audits, one.faults, { from: to, message }, one.view(3_000)), [])
  }
})

auditing('counts a timeout as silence, not as a fault', () => {
  const one = context()
  const { to } = challenged(one)
  const actions = auditsTick(one.audits, one.held, one.holders, 100_000)
  assert.not.ok(actions.some(({ type }) => type === 'fault'))
  assert.is(recordOf(one.audits, to)?.silent, 1)
  assert.is(recordOf(one.audits, to)?.wrong, 0)
})

auditing('challenges only attested blocks, and notifies their other holders', () => {
  const one = context()
  const { ranges, actions, to } = challenged(one, 2_000, (keys) => keys.slice(0, 2))
  assert.is(ranges.length, 2)
  const witness = messagesIn(actions).filter(({ message }) => message.type === 'witness')
  assert.equal(
    witness.map((sent) => sent.to),
    [1, 2].map(peer).filter((id) => id !== to)
  )
})

auditing('does not challenge blocks without an intact local replica', () => {
  const one = context()
  const { to, token, keys } = requested(one)
  const hold = { network: NETWORK, holder: to, auditor: peer(0), runId: 1, upMs: 0, keys }
  const message = { type: 'hold', token, signed: signHold(hold, encrypted(to)) } as const
  onHold(one.audits, one.faults, { from: to, message }, one.view(2_000))
  const items = keys.map((key) => ({ key, offset: 0, length: 1, digest: undefined }))
  onChallengeMade(one.audits, { token, nonce, items }, 2_000)
  assert.is(one.audits.round, undefined)
  assert.is(recordOf(one.audits, to), undefined)
})

auditing('gives a caller the results, or silence on timeout, death or overload', () => {
  const one = context()
  const items = [{ key: keyIn(1), offset: 0, length: 1, digest: sha256(nonce) }]
  const ask = (request: number) => startChallenge(one.audits, { to: peer(1), nonce, items, request }, 0)
  const [sent] = messagesIn(ask(1))
  assert.ok(sent?.message.type === 'challenge')
  const { token } = sent.message
  const statement = { network: NETWORK, holder: peer(1), auditor: peer(0), nonce, items }
  const message = { type: 'proof', token, signed: signProof(statement, encrypted(peer(1))) } as const
  const got = onProof(one.audits, one.faults, { from: peer(1), message }, one.view(10))
  assert.equal(got, [{ type: 'challenged', request: 1, to: peer(1), answers: ['proven'] }])
  ask(2)
  assert.is(auditsDeadline(one.audits) <= 60_000, true)
  const late = auditsTick(one.audits, one.held, one.holders, 60_000)
  assert.equal(late[0], { type: 'challenged', request: 2, to: peer(1), answers: ['silent'] })
  ask(3)
  const dead = auditsForget(one.audits, peer(1))
  assert.equal(dead, [{ type: 'challenged', request: 3, to: peer(1), answers: ['silent'] }])
  for (let i = 0; i < 64; i++) ask(100 + i)
  assert.equal(ask(999), [{ type: 'challenged', request: 999, to: peer(1), answers: ['silent'] }])
})

auditing('an idle member audits rarely, and resumes when it serves a client', () => {
  const { audits: always, held, holders } = context()
  const audits = { ...always, idle: { afterMs: 3_500, intervalMs: 20_000 } }
  const begun: number[] = []
  for (let s = 2; s <= 40; s++) {
    if (s === 30) audits.servedMs = 30_000
    if (auditsTick(audits, held, holders, 1_000 * s).length > 0) begun.push(s)
    audits.round = undefined
  }
  assert.equal(begun, [2, 3, 23, 30, 31, 32, 33])
})

auditing.run()
