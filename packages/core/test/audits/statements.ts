import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  ACCUSATION_BYTES_MAX,
  POSSESSION_KEYS_MAX,
  proveRange,
  RANGE_BYTES_MAX,
  rangeOf,
  readAccusation,
  readHold,
  readProof,
  STATEMENT_BYTES_MAX,
  signAccusation,
  signHold,
  signProof
} from '../../src/audits/statements.ts'
import { CairnError } from '../../src/base/errors.ts'
import { encrypted, keyIn, peer, sha256 } from '../support/data.ts'

const NETWORK = 'ab'.repeat(16)
const KEY = keyIn(7)
const nonce = new Uint8Array(16).fill(3)
const hold = { network: NETWORK, holder: peer(1), auditor: peer(0), runId: 9, upMs: 1_000, keys: [KEY] }
const digest = new Uint8Array(32).fill(5)
const proof = {
  network: NETWORK,
  holder: peer(1),
  auditor: peer(0),
  nonce,
  items: [
    { key: KEY, offset: 4, length: 8, digest },
    { key: keyIn(8), offset: 0, length: 1, digest: undefined }
  ]
}

function refused(read: () => unknown): void {
  assert.throws(read, (error: unknown) => CairnError.is(error, 'BAD_MESSAGE'))
}

const possession = suite('possession')

possession('signed statements round-trip', () => {
  const crypto = encrypted(peer(1))
  assert.equal(readHold(signHold(hold, crypto), NETWORK, crypto), { version: 1, ...hold })
  assert.equal(readProof(signProof(proof, crypto), NETWORK, crypto), { version: 1, ...proof })
  const evidence = signHold(hold, crypto)
  const statement = { network: NETWORK, accuser: peer(1), accused: peer(2), key: KEY, evidence }
  const accusation = { ...statement, kind: 'asked-for-it' } as const
  assert.equal(readAccusation(signAccusation(accusation, crypto), NETWORK, crypto), {
    version: 1,
    ...accusation
  })
})

possession('rejects a flipped bit, or a wrong signer, network or kind', () => {
  const crypto = encrypted(peer(1))
  const good = signHold(hold, crypto)
  for (const at of [1, 20, good.length - 70, good.length - 1]) {
    const bad = good.slice()
    bad[at] = (bad[at] as number) ^ 1
    refused(() => readHold(bad, NETWORK, crypto))
  }
  refused(() => readHold(signHold(hold, encrypted(peer(2))), NETWORK, crypto))
  refused(() => readHold(good, 'cd'.repeat(16), crypto))
  refused(() => readProof(good, NETWORK, crypto))
  refused(() => readHold(good.slice(0, -1), NETWORK, crypto))
})

possession('the largest statements fit their limits', () => {
  const crypto = encrypted(peer(1))
  const key = `1340${'ab'.repeat(64)}` as typeof KEY
  const keys = Array.from({ length: POSSESSION_KEYS_MAX }, () => key)
  const long = {
    holder: 'p'.repeat(64) as typeof hold.holder,
    auditor: 'p'.repeat(64) as typeof hold.auditor
  }
  assert.ok(signHold({ ...hold, ...long, upMs: 2 ** 53 - 1, keys }, crypto).length <= STATEMENT_BYTES_MAX)
  const items = keys.map((one) => ({ key: one, offset: 2 ** 21, length: RANGE_BYTES_MAX, digest }))
  const evidence = signProof({ ...proof, ...long, items }, crypto)
  assert.ok(evidence.length <= STATEMENT_BYTES_MAX)
  const statement = { network: NETWORK, accuser: long.holder, accused: long.holder, key, evidence }
  const accusation = signAccusation({ ...statement, kind: 'wrong-answer' }, crypto)
  assert.ok(accusation.length <= ACCUSATION_BYTES_MAX)
})

possession('a range always lies within its block', () => {
  for (const size of [0, 1, 1_000, RANGE_BYTES_MAX, RANGE_BYTES_MAX + 1, 2 ** 21]) {
    for (const at of [0, 0.5, 0.999_999_999]) {
      const { offset, length } = rangeOf(KEY, size, at)
      assert.ok(offset >= 0 && offset + length <= size, `${size} ${at}`)
      assert.is(length, Math.min(size, RANGE_BYTES_MAX))
    }
  }
  assert.is(rangeOf(KEY, 2 ** 21, 0.999_999_999).offset, 2 ** 21 - RANGE_BYTES_MAX)
})

possession('a proof depends on the bytes, range, key, nonce and holder', () => {
  const block = Uint8Array.from({ length: 100 }, (_, i) => i)
  const requested = { nonce, holder: peer(1), key: KEY, offset: 10, length: 20 }
  const right = `${proveRange(requested, block, sha256)}`
  assert.is(`${proveRange(requested, block.slice(), sha256)}`, right)
  const flipped = block.slice()
  flipped[29] = 0
  const others = [
    proveRange(requested, flipped, sha256),
    proveRange({ ...requested, offset: 11 }, block, sha256),
    proveRange({ ...requested, length: 19 }, block, sha256),
    proveRange({ ...requested, holder: peer(2) }, block, sha256),
    proveRange({ ...requested, key: keyIn(8) }, block, sha256),
    proveRange({ ...requested, nonce: new Uint8Array(16) }, block, sha256)
  ]
  for (const other of others) assert.is.not(`${other}`, right)
})

possession('an invalid range has no proof', () => {
  const requested = { nonce, holder: peer(1), key: KEY, offset: 90, length: 11 }
  assert.is(proveRange(requested, new Uint8Array(100), sha256), undefined)
  const vast = { ...requested, offset: 0, length: RANGE_BYTES_MAX + 1 }
  assert.is(proveRange(vast, new Uint8Array(2 ** 21), sha256), undefined)
})

possession.run()
