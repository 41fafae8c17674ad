import { createSum } from '@cairn/blocks/hashing'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ALGORITHMS, type Algorithm, combineChecksums } from '../../src/s3/checksums.ts'

function sumOf(algorithm: Algorithm, ...parts: readonly Uint8Array[]): Buffer {
  const sum = createSum(algorithm)
  for (const part of parts) sum.update(part)
  return Buffer.from(sum.digest(), 'hex')
}

const checksums = suite('checksums')

checksums('each algorithm gives the published check value of 123456789', () => {
  const published: Record<Algorithm, string> = {
    crc32: 'cbf43926',
    crc32c: 'e3069283',
    crc64nvme: 'ae8b14860a799888',
    sha1: 'f7c3bc1d808e04732adf679965ccc34ca7ae3441',
    sha256: '15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225'
  }
  for (const algorithm of ALGORITHMS)
    assert.is(sumOf(algorithm, Buffer.from('123456789')).toString('hex'), published[algorithm], algorithm)
})

checksums('incremental and combined checksums equal that of the whole', () => {
  const parts = fc.array(fc.uint8Array({ maxLength: 100 }), { minLength: 1, maxLength: 8 })
  fc.assert(
    fc.property(parts, fc.constantFrom<Algorithm>('crc32', 'crc32c', 'crc64nvme'), (data, algorithm) => {
      const full = sumOf(algorithm, Buffer.concat(data)).toString('base64')
      assert.is(sumOf(algorithm, ...data).toString('base64'), full)
      const sums = data.map((part) => ({
        size: part.length,
        checksum: sumOf(algorithm, part).toString('base64')
      }))
      assert.is(combineChecksums(algorithm, 'FULL_OBJECT', sums), full)
    })
  )
})

checksums('an object has no checksum if a part has none', () => {
  assert.is(combineChecksums('crc32', 'COMPOSITE', [{ size: 1, checksum: undefined }]), undefined)
})

checksums.run()
