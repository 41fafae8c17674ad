import { BLOCK_BYTES_MAX, seeded } from '@cairn/core'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { REDUNDANCY_MIN, redundancyOf } from '../../src/compression/probe.ts'
import { endWarmUp } from '../../src/hashing.ts'
import { type Compressed, compress, uncompressed } from '../../src/node.ts'

endWarmUp()

const isWorthCompressing = (bytes: Uint8Array): boolean => redundancyOf(bytes) >= REDUNDANCY_MIN

const compression = suite('compression')

/** Random bytes from an alphabet of this many symbols. */
function noise(length: number, symbols: number, seed = 1): Uint8Array {
  const random = seeded(seed)
  return new Uint8Array(length).map(() => random() * symbols)
}

const same = (a: Uint8Array | undefined, b: Uint8Array) => a !== undefined && Buffer.compare(a, b) === 0
const SIZES = fc.oneof(fc.integer({ min: 512, max: 4_000 }), fc.integer({ min: 65_000, max: 140_000 }))

compression('a block round-trips, on the event loop and in the thread pool', async () => {
  const property = fc.asyncProperty(SIZES, fc.integer({ min: 1, max: 64 }), async (size, symbols) => {
    const bytes = noise(size, symbols, size)
    const compressed = isWorthCompressing(bytes) && (await compress(bytes))
    return !!compressed && compressed.bytes.length < size && same(await uncompressed(compressed), bytes)
  })
  await fc.assert(property, { seed: 1, numRuns: 40 })
})

compression('more blocks of the largest size than there are threads all finish', async () => {
  const blocks = [1, 2, 3, 4, 5].map((symbols) => new Uint8Array(BLOCK_BYTES_MAX).fill(symbols))
  const all = await Promise.all(
    blocks.map(async (bytes) => uncompressed((await compress(bytes)) as Compressed))
  )
  assert.ok(blocks.every((bytes, i) => same(all[i], bytes)))
})

compression(
  'random and tiny blocks are not tried, and one that gains too little stays as it is',
  async () => {
    for (let seed = 1; seed <= 200; seed++) assert.not(isWorthCompressing(noise(512 + 31 * seed, 256, seed)))
    assert.not(isWorthCompressing(new Uint8Array(511)))
    assert.is(await compress(noise(10_000, 200)), undefined)
    assert.ok(isWorthCompressing(noise(100_000, 256).fill(0, 70_000)), 'the sample covers the end')
  }
)

compression('random pages with a short header are not tried, whatever the page size', () => {
  const random = noise(2 ** 20, 256)
  for (const pageBytes of [1_024, 2_048, 4_096, 8_192, 16_384, 32_768, 65_536]) {
    const bytes = random.slice()
    for (let at = 0; at < bytes.length; at += pageBytes) bytes.fill(0, at, at + 16)
    for (const size of [2 ** 17, 2 ** 18, 2 ** 20])
      assert.not(isWorthCompressing(bytes.subarray(0, size)), `${size} bytes in pages of ${pageBytes}`)
  }
})

compression.run()
