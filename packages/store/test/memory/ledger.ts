import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { unite } from '../../src/contract/claims.ts'
import { sampleBlock, sampleClaim } from '../conformance/samples.ts'
import { claimsBytes, Ledger } from '../support/ledger.ts'

const ledger = suite('Ledger')

const { key, bytes } = sampleBlock(1)

ledger('entries for one key are merged: one copy of the bytes, and all claims', () => {
  const [one, two] = [sampleClaim('01'), sampleClaim('02')]
  assert.equal(
    unite([
      { key, claims: [one] },
      { key, bytes, claims: [two] }
    ]),
    [{ key, claims: [one, two], bytes }]
  )
})

ledger('a planned change is not visible until it is applied', () => {
  const held = new Ledger(() => 0)
  const plan = held.plan([{ key, bytes, claims: [sampleClaim('01')] }])
  assert.is(plan.length, 1)
  assert.is(held.stat(key), undefined)
  held.set(key, bytes.length, plan[0]?.claims ?? [])
  assert.is(held.stat(key)?.size, bytes.length)
  assert.equal(held.plan([{ key, bytes, claims: [sampleClaim('01')] }]), [])
})

ledger('blocks and bytes are counted when added and when removed', () => {
  const held = new Ledger(() => 0)
  held.set(key, 100, [])
  held.set(key, 100, [sampleClaim('01')])
  assert.equal([held.blocks, held.bytes], [1, 100])
  held.remove(key)
  held.remove(key)
  assert.equal([held.blocks, held.bytes], [0, 0])
})

ledger('claims are accounted at their encoded size', () => {
  assert.ok(claimsBytes([sampleClaim('01', { proof: new Uint8Array(1000) })]) > 1000)
})

ledger.run()
