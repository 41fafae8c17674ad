// own process
import { hash } from 'node:crypto'
import fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { chooseLanes, createLanes, hashBeside } from '../../src/hashing/simd-sha256.ts'
import { enableV8Tuning } from '../../src/memory/v8-opt-in.ts'

enableV8Tuning()

const lanes = suite('lanes')

for (const width of [4, 8] as const) {
  const beside = hashBeside(createLanes(width))

  lanes(`up to ${width} blocks hashed in parallel have the digests of node:crypto`, () => {
    const length = fc.oneof(fc.nat(200), fc.nat(70_000))
    fc.assert(
      fc.property(length, fc.integer({ min: 1, max: width }), fc.nat(255), (length, count, seed) => {
        // in shared memory, each at a different alignment
        const blocks = Array.from({ length: count }, (_, lane) => {
          const block = new Uint8Array(new SharedArrayBuffer(lane + length), lane)
          for (let i = 0; i < length; i++) block[i] = i * (seed + lane) + (i >> 8)
          return block
        })
        assert.equal(
          beside(blocks),
          blocks.map((block) => hash('sha256', block))
        )
      })
    )
  })

  lanes(`the examples of FIPS 180-4, in each of ${width} lanes`, () => {
    const all = <T>(one: T): T[] => new Array(width).fill(one)
    assert.equal(
      beside(all(Buffer.from('abc'))),
      all('ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad')
    )
    assert.equal(
      beside(all(Buffer.alloc(1_000_000, 'a'))),
      all('cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0')
    )
  })
}

/** Node's hash, slowed down a hundredfold. */
const slowly = ((name: string, bytes: Uint8Array) => {
  for (let i = 0; i < 100; i++) hash(name, bytes)
  return hash(name, bytes)
}) as typeof hash

lanes('SIMD is chosen only where OpenSSL is slow', () => {
  assert.ok(chooseLanes(slowly))
  assert.is(chooseLanes((() => '') as unknown as typeof hash), undefined)
})

lanes('SIMD is not chosen if its digests differ from OpenSSL', () => {
  const otherwise = ((name: string, bytes: Uint8Array) => `${slowly(name, bytes)}0`) as typeof hash
  assert.is(chooseLanes(otherwise), undefined)
})

lanes.run()
