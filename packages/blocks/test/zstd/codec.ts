import zlib from 'node:zlib'
import { seeded } from '@cairn/core'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { compress } from '../../src/encryption/zstd.node.ts'
import { paged } from '../../src/hashing/buffers.ts'
import { isSingleFrame, zstdCodec } from '../../src/zstd/codec.ts'
import { USES_HANDLES } from '../../src/zstd/inline.ts'

const test = suite('zstd codec')

const random = seeded(1)
const words = Array.from({ length: 150_000 }, () => Math.floor(random() ** 3 * 1e5).toString(36))
/** Text, a run and noise, which yield the three types of a frame's blocks. */
const DATA = Buffer.concat([
  Buffer.from(words.join(' ')),
  Buffer.alloc(300_000),
  new Uint8Array(300_000).map(() => random() * 256)
])
const slices = (max: number) =>
  fc.tuple(fc.nat(DATA.length - 1), fc.nat(max)).map(([at, length]) => DATA.subarray(at, at + length + 1))

test('frames are those of a fresh context, on which encrypted CIDs depend', () => {
  const property = fc.property(fc.oneof(slices(70_000), slices(2 ** 20)), (bytes) => {
    const { length } = bytes
    const params = { [zlib.constants.ZSTD_c_compressionLevel]: length < 65_536 ? 6 : 3 }
    const fresh = zlib.zstdCompressSync(bytes, { params, pledgedSrcSize: length, chunkSize: length + 64 })
    return fresh.equals(compress(bytes) as Uint8Array) && isSingleFrame(fresh)
  })
  fc.assert(property, { seed: 1, numRuns: 60 })
})

for (const usesHandles of [USES_HANDLES, false]) {
  test(`no bad frame or short output affects the next block (handles: ${usesHandles})`, () => {
    const codec = zstdCodec(zlib, isSingleFrame, usesHandles)
    const property = fc.property(slices(3_000), fc.nat(), (bytes, seed) => {
      const [space, output] = [Buffer.alloc(4_000), Buffer.alloc(bytes.length)]
      assert.is(codec.compress(bytes, space.subarray(0, 8)), undefined)
      const frame = space.subarray(0, codec.compress(bytes, space))
      const cut = frame.subarray(0, 1 + (seed % (frame.length - 1)))
      const flipped = frame.map((byte, i) => (i === seed % 12 ? byte ^ (1 << (seed % 7)) : byte))
      assert.not(isSingleFrame(cut))
      for (const bad of [
        () => codec.decompress(cut, output),
        () => codec.decompress(flipped, output),
        () => codec.decompress(Buffer.concat([frame, cut]), output),
        () => assert.not(codec.decompress(frame, Buffer.alloc(bytes.length + 1))),
        () => assert.not(bytes.length > 1 && codec.decompress(frame, output.subarray(1)))
      ]) {
        bad()
        assert.ok(codec.decompress(frame, output.fill(1)) && output.equals(bytes))
      }
    })
    fc.assert(property, { seed: 2, numRuns: 60 })
  })
}

test('any number of blocks takes one context per level and one to decompress, also in shared memory', () => {
  const calls: (string | symbol)[] = []
  const watched = new Proxy(zlib, {
    get(target, name) {
      if (name !== 'constants') calls.push(name)
      return Reflect.get(target, name)
    }
  })
  const codec = zstdCodec(watched, isSingleFrame, USES_HANDLES)
  const [space, output] = [paged(2 ** 20), paged(2 ** 20)]
  for (const length of [600, 300_000, 20_000, 2 ** 20, 600]) {
    const frame = space.subarray(0, codec.compress(DATA.subarray(0, length), space))
    assert.ok(codec.decompress(frame, output.subarray(0, length)))
  }
  assert.equal(calls, ['createZstdCompress', 'createZstdDecompress', 'createZstdCompress'])
})

test.run()
