import { decode, encode, hasSigned, type LivingMember, livingCodec, signFacts } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { unsignedCodec } from '../../src/membership/member.ts'
import { alive, sealOf } from '../support/scene.ts'

const crypto = {
  sign: (bytes: Uint8Array) => sealOf('a', bytes),
  verify: (by: string, bytes: Uint8Array, signature: Uint8Array) =>
    sealOf(by, bytes).join() === signature.join()
}

const signed = suite('signed facts')

signed('a node that knows no signature passes it on with the addresses', () => {
  const own = signFacts({ ...alive('a', 3), zone: 'attic' }, crypto)
  const seenByOld: LivingMember = decode(unsignedCodec, encode(livingCodec, own))
  assert.is(seenByOld.signature, undefined)
  assert.equal(seenByOld.addresses.slice(0, -1), own.addresses, 'the first ones are those to dial')
  const told = decode(livingCodec, encode(unsignedCodec, seenByOld))
  assert.equal(told, own)
  assert.ok(hasSigned(told, crypto))
})

signed('a signature fits its own facts, incarnation and state, and outlives death', () => {
  const own = signFacts({ ...alive('a', 3), state: 'leaving' }, crypto)
  assert.ok(hasSigned(own, crypto))
  assert.ok(hasSigned({ ...own, state: 'dead' }, crypto))
  const forged: Partial<LivingMember>[] = [
    { state: 'alive' },
    { incarnation: 4 },
    { capacity: 2 },
    { addresses: [] }
  ]
  for (const other of forged) assert.not(hasSigned({ ...own, ...other }, crypto), JSON.stringify(other))
  assert.not(hasSigned(alive('a'), crypto), 'nothing was signed')
})

signed.run()
