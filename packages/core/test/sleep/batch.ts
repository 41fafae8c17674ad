import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CairnError } from '../../src/base/errors.ts'
import { pick, type Random, seeded } from '../../src/base/random.ts'
import { type Batch, readBatch, signBatch } from '../../src/sleep/batch.ts'
import { cryptoOf, NETWORK, OWNER } from '../support/refs.ts'

function randomBatch(random: Random): Batch {
  const ids = () => Array.from({ length: pick(random, 4) }, () => pick(random, 2 ** 24) * 2 ** 24 + 7)
  const rows = Array.from({ length: pick(random, 4) }, () => {
    return { slot: pick(random, 65_536), parts: [{ replicas: 3, bytes: 99, ids: ids() }], unclaimed: ids() }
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

batches.run()
