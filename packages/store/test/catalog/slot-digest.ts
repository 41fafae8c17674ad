import { hash } from 'node:crypto'
import { FINGERPRINT_BYTES, multihashOf, toHex } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Fingerprinted, slotDigest } from '../../src/catalog/slot-digest.ts'
import { claimsDigest } from '../../src/contract/claims.ts'
import { ONE, sampleBlock, TOMBSTONE, TWO } from '../conformance/samples.ts'

const sum = suite('sorted fingerprints')

function summed(blocks: readonly Fingerprinted[]) {
  const all = slotDigest(7, undefined)
  for (const block of blocks) all.add(block)
  return all.summaries()
}

for (const count of [1, 255, 256, 600]) {
  sum(`the fingerprint of ${count} blocks is one hash over their keys and claims`, () => {
    const blocks = Array.from({ length: count }, (_, i): Fingerprinted => {
      const claims = i % 3 === 0 ? [ONE, TWO] : [ONE]
      return { key: sampleBlock(i).key, size: 10, replicas: 3, claims }
    })
    const parts = blocks.flatMap(({ key, claims }) => [multihashOf(key), claimsDigest(claims)])
    const digest = hash('sha256', Buffer.concat(parts), 'buffer').subarray(0, FINGERPRINT_BYTES)
    const expected = { slot: 7, replicas: 3, blocks: count, bytes: 10 * count, fingerprint: toHex(digest) }
    assert.equal(summed(blocks), [expected])
  })
}

sum('unclaimed blocks and other replication factors are not in a fingerprint', () => {
  const { key } = sampleBlock(1)
  const others = [
    { key, size: 10, replicas: 3, claims: [TOMBSTONE] },
    { key, size: 10, replicas: 5, claims: [ONE] }
  ]
  assert.equal(summed(others), summed(others.slice(1)))
  assert.is(summed(others)[0]?.replicas, 5)
})

sum.run()
