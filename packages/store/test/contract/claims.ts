import { CairnError, decode, encode, type HeldClaim } from '@cairn/core'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { claimsCodec, claimsDigest, mergeClaims, newClaims, replicasOf } from '../../src/contract/claims.ts'
import { CLAIMS_PER_BLOCK_MAX } from '../../src/contract/store.ts'
import { sampleClaim } from '../conformance/samples.ts'

const claims = suite('claims')

const claim = fc
  .record({ claimant: fc.constantFrom('01', '02', '03'), sequence: fc.nat(3), live: fc.boolean() })
  .map(({ claimant, ...rest }) => sampleClaim(claimant, rest))
const some = fc.array(claim, { maxLength: 6 })

claims('merging is commutative, associative and idempotent', () => {
  fc.assert(
    fc.property(some, some, some, (a, b, c) => {
      assert.equal(mergeClaims(mergeClaims([], a), b), mergeClaims(mergeClaims([], b), a))
      assert.equal(
        mergeClaims(mergeClaims(mergeClaims([], a), b), c),
        mergeClaims(mergeClaims([], a), [...b, ...c])
      )
      const merged = mergeClaims([], a)
      assert.equal(newClaims(merged, a), [])
    })
  )
})

const claimants = (count: number, live = true) =>
  Array.from({ length: count }, (_, i) => sampleClaim(i.toString(16).padStart(4, '0'), { live }))

claims('the number of live claims on a block is limited', () => {
  const many = claimants(CLAIMS_PER_BLOCK_MAX + 1)
  assert.is(mergeClaims([], many.slice(1)).length, CLAIMS_PER_BLOCK_MAX)
  assert.throws(
    () => mergeClaims([], many),
    (error: unknown) => CairnError.is(error, 'TOO_LARGE')
  )
})

claims('the oldest tombstones are evicted first, identically on all holders', () => {
  const tombstoned = claimants(CLAIMS_PER_BLOCK_MAX, false)
  const aged = tombstoned.map((one, i) => ({ ...one, tombstonedAtS: i === 7 ? 10 : 20 }))
  const live = sampleClaim('ff')
  const left = mergeClaims<HeldClaim>(aged, [live])
  assert.equal(left, [...aged.filter((_, i) => i !== 7), live])
  const [more, others] = [claimants(CLAIMS_PER_BLOCK_MAX + 9, false).slice(9), tombstoned.slice(0, -5)]
  assert.equal(mergeClaims(more, others), mergeClaims(others, more))
  assert.equal(mergeClaims(mergeClaims(others, more), others), mergeClaims(others, more))
})

claims('a block without claims has a replication factor of one', () => {
  assert.is(replicasOf([]), 1)
})

claims('encoding round-trips', () => {
  fc.assert(
    fc.property(some, (value) => assert.equal(decode(claimsCodec, encode(claimsCodec, value)), value))
  )
})

claims('the digest covers sequences and tombstones, but not proofs', () => {
  const digest = (change: object): string =>
    Buffer.from(claimsDigest([sampleClaim('01', change)])).toString('hex')
  assert.is(digest({ proof: new Uint8Array(3) }), digest({}))
  assert.is.not(digest({ sequence: 2 }), digest({}))
  assert.is.not(digest({ live: false }), digest({}))
})

claims.run()
