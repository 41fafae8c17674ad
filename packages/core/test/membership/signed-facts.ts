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

signed('an old node forwards the signature as an address', () => {
  const own = signFacts({ ...alive('a', 3), zone: 'attic' }, crypto)
  const seenByOld: LivingMember = decode(unsignedCodec, encode(livingCodec, own))
  assert.is(seenByOld.signature, undefined)
  assert.equal(seenByOld.addresses.slice(0, -1), own.addresses, 'the real addresses come first')
  const told = decode(livingCodec, encode(unsignedCodec, seenByOld))
  assert.equal(told, own)
  assert.ok(hasSigned(told, crypto))
})

signed('a signature covers metadata, incarnation and state, and stays valid after death', () => {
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
