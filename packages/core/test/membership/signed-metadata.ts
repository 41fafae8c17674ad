import { decode, encode, hasSigned, type OnlineMember, signedMemberCodec, signMetadata } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { unsignedCodec } from '../../src/membership/member.ts'
import { alive, sealOf } from '../support/membership-harness.ts'

const crypto = {
  sign: (bytes: Uint8Array) => sealOf('a', bytes),
  verify: (by: string, bytes: Uint8Array, signature: Uint8Array) =>
    sealOf(by, bytes).join() === signature.join()
}

const signed = suite('signed facts')

signed('the signature is encoded as a last address', () => {
  const own = signMetadata({ ...alive('a', 3), zone: 'attic' }, crypto)
  const onWire: OnlineMember = decode(unsignedCodec, encode(signedMemberCodec, own))
  assert.is(onWire.signature, undefined)
  assert.equal(onWire.addresses.slice(0, -1), own.addresses, 'the real addresses come first')
  const reported = decode(signedMemberCodec, encode(unsignedCodec, onWire))
  assert.equal(reported, own)
  assert.ok(hasSigned(reported, crypto))
})

signed('a signature covers metadata, incarnation and state, and stays valid after death', () => {
  const own = signMetadata({ ...alive('a', 3), state: 'leaving' }, crypto)
  assert.ok(hasSigned(own, crypto))
  assert.ok(hasSigned({ ...own, state: 'dead' }, crypto))
  const forged: Partial<OnlineMember>[] = [
    { state: 'alive' },
    { incarnation: 4 },
    { capacity: 2 },
    { addresses: [] }
  ]
  for (const other of forged) assert.not(hasSigned({ ...own, ...other }, crypto), JSON.stringify(other))
  const { signature: _, ...unsigned } = own
  assert.not(hasSigned(unsigned, crypto), 'nothing was signed')
})

signed.run()
