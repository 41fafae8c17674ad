import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { decode, encode, list, struct, u16, varint } from '../../src/base/codec.ts'
import { CairnError } from '../../src/base/errors.ts'
import { pick, type Random, seeded } from '../../src/base/random.ts'
import { replicasCodec } from '../../src/placement/partition.ts'
import { type Batch, readBatch, signBatch } from '../../src/sleep/batch.ts'
import { blockIdCodec, hasSpaceForClaims, idsOf, ROW_BLOCKS_MAX, rowCodec } from '../../src/sleep/row.ts'
import { cryptoOf, NETWORK, OWNER } from '../support/refs.ts'

function randomBatch(random: Random): Batch {
  const ids = () => Array.from({ length: pick(random, 4) }, () => pick(random, 2 ** 24) * 2 ** 24 + 7)
  const rows = Array.from({ length: pick(random, 4) }, () => {
    const row = { parts: [{ replicas: 3, bytes: 99, ids: [1, ...ids()] }], unclaimed: ids() }
    const claims = [...idsOf(row), ...row.unclaimed].map((id) => {
      const [owner, claimant] = [pick(random, 2 ** 24) * 255, pick(random, 2 ** 24)]
      return { id, owner, claimant, sequence: pick(random, 1_000), live: pick(random, 2) === 0 }
    })
    return { slot: pick(random, 65_536), ...row, ...(pick(random, 2) === 0 && { claims }) }
  })
  const announcement = {
    maxOfflineMs: 1,
    name: 'laptop',
    capacity: 2,
    zone: 'attic',
    full: false,
    lossDigest: 'ab'.repeat(16)
  }
  return { origin: OWNER, generation: 4, sequence: 3, firstSequence: 2, isComplete: true, announcement, rows }
}

const isMalformed = (error: unknown) => CairnError.is(error, 'BAD_MESSAGE')
const crypto = cryptoOf(OWNER)

const batches = suite('inventory batches')

batches('a batch is read as it was signed, and refused if any byte has changed', () => {
  const random = seeded(1)
  for (let i = 0; i < 300; i++) {
    const batch = randomBatch(random)
    const signed = signBatch(batch, NETWORK, crypto)
    assert.equal(readBatch(signed, NETWORK, crypto), batch)
    const at = pick(random, signed.length)
    signed[at] = (signed[at] as number) ^ (1 + pick(random, 255))
    assert.throws(() => readBatch(signed, NETWORK, crypto), isMalformed)
  }
})

batches('a batch of another signer or network is refused', () => {
  const batch = randomBatch(seeded(2))
  assert.throws(() => readBatch(signBatch(batch, NETWORK, cryptoOf('relay')), NETWORK, crypto), isMalformed)
  assert.throws(() => readBatch(signBatch(batch, '8'.repeat(32), crypto), NETWORK, crypto), isMalformed)
})

batches('a node of 0.6.0 reads the largest row with claims, and finds no further block in it', () => {
  const ids = list(blockIdCodec, ROW_BLOCKS_MAX)
  const parts = list(struct({ replicas: replicasCodec, bytes: varint, ids }), 32)
  const released = struct({ slot: u16, parts, unclaimed: ids })
  const range = (length: number, first: number) => Array.from({ length }, (_, i) => first + i)
  const row = {
    slot: 1,
    parts: [{ replicas: 3, bytes: 9, ids: range(1_024, 0) }],
    unclaimed: range(768, 2_000)
  }
  const sequence = Number.MAX_SAFE_INTEGER
  const claims = idsOf(row).map((id) => ({ id, owner: 1, claimant: 2, sequence, live: true }))
  assert.ok(hasSpaceForClaims(row, claims.length))
  assert.not(hasSpaceForClaims(row, claims.length + 1))
  assert.equal(idsOf(decode(released, encode(rowCodec, { ...row, claims }))), idsOf(row))
})

batches.run()
