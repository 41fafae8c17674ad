import { hash } from 'node:crypto'
import { zstdCompressSync } from 'node:zlib'
import { endWarmUp } from '@cairn/blocks/hashing'
import { uncompressed } from '@cairn/blocks/node'
import { BLOCK_BYTES_MAX } from '@cairn/core'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { verifiedBlock } from '../../src/segments/verify.ts'
import { sampleBlock } from '../conformance/samples.ts'

endWarmUp()

const compression = suite('verification of compressed blocks')

const same = (a: Uint8Array | undefined, b: Uint8Array) => a !== undefined && Buffer.compare(a, b) === 0
const SIZES = fc.oneof(fc.integer({ min: 512, max: 4_000 }), fc.integer({ min: 65_000, max: 140_000 }))

compression('a damaged or truncated frame, or a wrong size, never yields other bytes', async () => {
  const damage = fc.constantFrom('flip', 'truncate', 'resize')
  const property = fc.asyncProperty(SIZES, damage, fc.nat(), async (size, kind, at) => {
    const { key, bytes } = sampleBlock(size, size)
    const frame = zstdCompressSync(bytes)
    const position = at % frame.length
    if (kind === 'flip') frame.writeUInt8(frame.readUInt8(position) ^ (1 << (at % 8)), position)
    const stored = {
      bytes: kind === 'truncate' ? frame.subarray(0, position) : frame,
      uncompressedSize: kind === 'resize' ? size + (at % 2 === 0 ? 1 : -1) : size
    }
    if (kind !== 'flip') return (await uncompressed(stored)) === undefined
    const block = await verifiedBlock(key, stored)
    return block === undefined || same(block, bytes) // a frame has a few bits without effect
  })
  await fc.assert(property, { seed: 2, numRuns: 150 })
})

compression('decompression stops at the stated size, which is at most that of a block', async () => {
  const bomb = Buffer.concat(new Array(4_000).fill(zstdCompressSync(Buffer.alloc(BLOCK_BYTES_MAX))))
  assert.is(await uncompressed({ bytes: bomb, uncompressedSize: BLOCK_BYTES_MAX - 1 }), undefined)
  const large = Buffer.alloc(BLOCK_BYTES_MAX + 1)
  const key = `1220${hash('sha256', large)}` as Parameters<typeof verifiedBlock>[0]
  assert.is(
    await verifiedBlock(key, { bytes: zstdCompressSync(large), uncompressedSize: large.length }),
    undefined
  )
})

compression.run()
