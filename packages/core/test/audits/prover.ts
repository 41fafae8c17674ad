import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { AuditAction, AuditMessage, AuditMessageOf } from '../../src/audits/messages.ts'
import {
  ATTESTED_MS,
  createProver,
  onAskHold,
  onChallenge,
  onRetracted,
  type Prover,
  proverTick,
  REQUEST_DELAY_MS,
  recordRemoved,
  recordRequested,
  recordStored
} from '../../src/audits/prover.ts'
import { readHold, readProof } from '../../src/audits/statements.ts'
import type { BlockKey } from '../../src/base/block.ts'
import { seeded } from '../../src/base/random.ts'
import { onStoreAnswer } from '../../src/base/store-requests.ts'
import { encrypted, holdersOf, keyIn, peer } from '../support/data.ts'

const NETWORK = 'ab'.repeat(16)
const KEYS = [keyIn(1), keyIn(2), keyIn(3)]
/** Long enough after the start that no peer remembers an earlier run. */
const LATER_MS = ATTESTED_MS + 1

function holdingOf(seed = 1): Prover {
  const crypto = encrypted(peer(1))
  return createProver({ self: peer(1), network: NETWORK, crypto, random: seeded(seed) }, 0)
}

const viewAt = (nowMs: number) => ({ holders: holdersOf(2), isOnline: () => true, nowMs })

/** Requests a statement while the store holds `found`. Returns the attested keys. */
function signs(holding: Prover, nowMs: number, found: readonly BlockKey[] = KEYS): BlockKey[] {
  const [check] = onAskHold(holding, peer(0), { type: 'ask-hold', token: 5, keys: KEYS })
  assert.ok(check?.type === 'look-up')
  const result = { token: check.token, found: new Map(found.map((key) => [key, { held: true }])) }
  const [sent] = onStoreAnswer(holding.queries, result, viewAt(nowMs))
  assert.ok(sent?.type === 'send' && sent.to === peer(0) && sent.message.type === 'hold')
  assert.is(sent.message.token, 5)
  return readHold(sent.message.signed, NETWORK, encrypted(peer(0))).keys
}

function messages<T extends AuditMessage['type']>(actions: AuditAction[], type: T) {
  return actions.flatMap((action) =>
    action.type === 'send' && action.message.type === type
      ? [{ to: action.to, ...(action.message as AuditMessageOf<T>) }]
      : []
  )
}

const asks = (holding: Prover, keys: readonly BlockKey[], nowMs: number, from = peer(2)) =>
  messages(recordRequested(holding, { from, keys }, nowMs), 'retract')

const holds = suite('prover')

holds('attests exactly the stored blocks', () => {
  const holding = holdingOf()
  assert.equal(signs(holding, 0, [KEYS[0] as BlockKey, KEYS[2] as BlockKey]), [KEYS[0], KEYS[2]])
  assert.equal(signs(holding, 1), KEYS)
})

holds('does not attest a recently requested block', () => {
  const holding = holdingOf()
  recordRequested(holding, { from: peer(2), keys: [KEYS[1] as BlockKey] }, 0)
  assert.equal(signs(holding, REQUEST_DELAY_MS - 1), [KEYS[0], KEYS[2]])
  assert.equal(signs(holding, REQUEST_DELAY_MS), KEYS)
})

holds('does not attest a lost or released block until it is stored again', () => {
  const holding = holdingOf()
  recordRemoved(holding, [KEYS[0] as BlockKey], 0)
  assert.equal(signs(holding, 1), [KEYS[1], KEYS[2]])
  recordStored(holding, KEYS)
  assert.equal(signs(holding, 2), KEYS)
})

holds('attests nothing for a while after its request log overflows', () => {
  const holding = holdingOf()
  recordRequested(
    holding,
    { from: peer(2), keys: Array.from({ length: 16_385 }, (_, i) => keyIn(i + 10)) },
    0
  )
  assert.equal(signs(holding, REQUEST_DELAY_MS - 1), [])
  assert.equal(signs(holding, REQUEST_DELAY_MS), KEYS)
})

holds('retracts before requesting an attested block, and resends until acknowledged', () => {
  const holding = holdingOf()
  signs(holding, LATER_MS)
  const [first, more] = asks(holding, [KEYS[0] as BlockKey, keyIn(99)], LATER_MS + 10)
  assert.is(more, undefined)
  assert.equal([first?.to, first?.keys, first?.runId], [peer(2), [KEYS[0]], holding.runId])
  assert.ok((first?.upMs ?? 0) >= LATER_MS + 10)
  const [again] = messages(proverTick(holding, LATER_MS + 2_010), 'retract')
  assert.equal(again?.keys, [KEYS[0]])
  onRetracted(holding, peer(3), again?.token ?? 0)
  assert.is(
    messages(proverTick(holding, LATER_MS + 4_010), 'retract').length,
    1,
    'another member cannot acknowledge it'
  )
  const token = [...holding.sent.keys()][0] as number
  onRetracted(holding, peer(2), token)
  assert.equal(proverTick(holding, LATER_MS + 6_010), [])
})

holds('sends a retraction to every member that it asks', () => {
  const holding = holdingOf()
  signs(holding, LATER_MS)
  for (const n of [2, 3, 4]) {
    const reported = asks(holding, KEYS, LATER_MS + n, peer(n)).map(({ to }) => to)
    assert.ok(reported.includes(peer(n)))
  }
})

holds('needs no retraction for a block without a valid statement', () => {
  const holding = holdingOf()
  signs(holding, LATER_MS)
  assert.equal(asks(holding, [keyIn(99)], LATER_MS + 1), [])
  assert.equal(asks(holding, KEYS, 2 * LATER_MS + REQUEST_DELAY_MS, peer(3)), [], 'the statement has expired')
})

holds('announces a new run to each member that it asks, until acknowledged', () => {
  const holding = holdingOf(2)
  const [reported] = asks(holding, [keyIn(99)], 10)
  assert.equal([reported?.keys, reported?.runId], [[], holding.runId])
  onRetracted(holding, peer(2), reported?.token ?? 0)
  assert.equal(asks(holding, [keyIn(98)], 20), [])
  assert.is.not(holding.runId, holdingOf(3).runId)
})

holds('answers a challenge with the signed digests from the store, in order', () => {
  const holding = holdingOf()
  const nonce = new Uint8Array(16).fill(9)
  const items = KEYS.map((key) => ({ key, offset: 1, length: 2 }))
  const [action] = onChallenge(holding, peer(0), { type: 'challenge', token: 77, nonce, items })
  assert.ok(action?.type === 'prove' && !action.anywhere && action.holder === peer(1))
  const digest = new Uint8Array(32).fill(1)
  const digests = [digest, undefined, digest]
  const [sent] = onStoreAnswer(holding.queries, { token: action.token, digests }, viewAt(0))
  assert.ok(sent?.type === 'send' && sent.message.type === 'proof' && sent.message.token === 77)
  const proof = readProof(sent.message.signed, NETWORK, encrypted(peer(0)))
  assert.equal(proof.nonce, nonce)
  assert.equal(
    proof.items.map((item) => item.digest),
    digests
  )
  assert.equal(onStoreAnswer(holding.queries, { token: action.token, digests }, viewAt(0)), [], 'once')
})

holds('drops requests beyond its concurrency limit', () => {
  const holding = holdingOf()
  const ask = () => onAskHold(holding, peer(0), { type: 'ask-hold', token: 5, keys: KEYS }).length
  let answered = 0
  for (let i = 0; i < 100; i++) answered += ask()
  assert.is(answered, 16)
})

holds.run()
