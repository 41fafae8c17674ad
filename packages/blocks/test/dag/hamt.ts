import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hashName, labelOf, levelsOf, slotIndexOf } from '../../src/dag/hamt.ts'

const hamt = suite('hamt')
const hex = (name: string) => Buffer.from(hashName(name)).toString('hex')

hamt('hashes match the first half of the published murmur3-x64-128 vectors', () => {
  // smhasher's MurmurHash3_x64_128 with seed 0, as other implementations publish it.
  assert.is(hex(''), '0000000000000000')
  assert.is(hex('hello'), 'cbd8a7b341bd9b02')
  assert.is(hex('hello, world'), '342fac623a5ebc8e')
  assert.is(hex('19 Jan 2038 at 3:14:07 AM'), 'b89e5988b737affc')
  assert.is(hex('The quick brown fox jumps over the lazy dog.'), 'cd99481f9ee902c9')
})

/** A reference implementation with BigInt. */
function slowHash(bytes: Uint8Array): string {
  const u64 = (value: bigint) => BigInt.asUintN(64, value)
  const rotate = (value: bigint, by: bigint) => u64((value << by) | (value >> (64n - by)))
  const [c1, c2] = [0x87c37b91114253d5n, 0x4cf5ad432745937fn]
  const mix1 = (k: bigint) => u64(rotate(u64(k * c1), 31n) * c2)
  const mix2 = (k: bigint) => u64(rotate(u64(k * c2), 33n) * c1)
  const finish = (value: bigint) => {
    const first = u64((value ^ (value >> 33n)) * 0xff51afd7ed558ccdn)
    const second = u64((first ^ (first >> 33n)) * 0xc4ceb9fe1a85ec53n)
    return second ^ (second >> 33n)
  }
  const padded = Buffer.concat([bytes, Buffer.alloc(16 - (bytes.length % 16))])
  let [h1, h2, at] = [0n, 0n, 0]
  for (; at + 16 <= bytes.length; at += 16) {
    h1 = u64((rotate(h1 ^ mix1(padded.readBigUInt64LE(at)), 27n) + h2) * 5n + 0x52dce729n)
    h2 = u64((rotate(h2 ^ mix2(padded.readBigUInt64LE(at + 8)), 31n) + h1) * 5n + 0x38495ab5n)
  }
  h1 ^= mix1(padded.readBigUInt64LE(at)) ^ BigInt(bytes.length)
  h2 ^= mix2(padded.readBigUInt64LE(at + 8)) ^ BigInt(bytes.length)
  h1 = u64(h1 + h2)
  h2 = u64(h2 + h1)
  return u64(finish(h1) + finish(h2))
    .toString(16)
    .padStart(16, '0')
}

hamt('any name hashes as in a BigInt reference implementation', () => {
  const name = fc.string({ unit: 'binary', maxLength: 70 })
  fc.assert(fc.property(name, (text) => assert.is(hex(text), slowHash(new TextEncoder().encode(text)))))
})

hamt('slot indexes start at the most significant bit of the hash', () => {
  const hash = Uint8Array.of(0b10110011, 0b01010101, 0, 0, 0, 0, 0, 0b11)
  assert.is(slotIndexOf(hash, 8, 0), 0b10110011)
  assert.is(slotIndexOf(hash, 8, 1), 0b01010101)
  assert.is(slotIndexOf(hash, 3, 0), 0b101)
  assert.is(slotIndexOf(hash, 3, 2), 0b110)
  assert.is(slotIndexOf(hash, 1, 63), 1)
  assert.is(slotIndexOf(hash, 10, 0), 0b1011001101)
})

hamt('labels are as wide as the highest slot index', () => {
  assert.is(labelOf(10, 8), '0A')
  assert.is(labelOf(255, 8), 'FF')
  assert.is(labelOf(1, 3), '1')
  assert.is(labelOf(1, 10), '001')
})

hamt('the number of levels is limited by the bits of the hash', () => {
  assert.is(levelsOf(8), 8)
  assert.is(levelsOf(1), 64)
  assert.is(levelsOf(10), 6)
})

hamt.run()
