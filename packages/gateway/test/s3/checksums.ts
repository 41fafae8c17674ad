import { loadSum } from '@cairn/blocks/hashing'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ALGORITHMS, type Algorithm, combineChecksums } from '../../src/s3/checksums.ts'

async function sumOf(algorithm: Algorithm, ...parts: readonly Uint8Array[]): Promise<Buffer> {
  const sum = (await loadSum(algorithm))()
  for (const part of parts) sum.update(part)
  return Buffer.from(sum.digest(), 'hex')
}

const checksums = suite('checksums')

checksums('each algorithm gives the published check value of 123456789', async () => {
  const published: Record<Algorithm, string> = {
    crc32: 'cbf43926',
    crc32c: 'e3069283',
    crc64nvme: 'ae8b14860a799888',
    sha1: 'f7c3bc1d808e04732adf679965ccc34ca7ae3441',
    sha256: '15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225'
  }
  for (const algorithm of ALGORITHMS)
    assert.is(
      (await sumOf(algorithm, Buffer.from('123456789'))).toString('hex'),
      published[algorithm],
      algorithm
    )
})

checksums('incremental and combined checksums equal that of the whole', async () => {
  const parts = fc.array(fc.uint8Array({ maxLength: 100 }), { minLength: 1, maxLength: 8 })
  await fc.assert(
    fc.asyncProperty(
      parts,
      fc.constantFrom<Algorithm>('crc32', 'crc32c', 'crc64nvme'),
      async (data, algorithm) => {
        const full = (await sumOf(algorithm, Buffer.concat(data))).toString('base64')
        assert.is((await sumOf(algorithm, ...data)).toString('base64'), full)
        const sums = await Array.fromAsync(data, async (part) => ({
          size: part.length,
          checksum: (await sumOf(algorithm, part)).toString('base64')
        }))
        assert.is(await combineChecksums(algorithm, 'FULL_OBJECT', sums), full)
      }
    )
  )
})

checksums('an object has no checksum if a part has none', async () => {
  assert.is(await combineChecksums('crc32', 'COMPOSITE', [{ size: 1, checksum: undefined }]), undefined)
})

checksums.run()
