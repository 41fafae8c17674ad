import { hash, randomBytes } from 'node:crypto'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paged } from '../../src/hashing/buffers.ts'
import { loadSum, openSum, type SumName } from '../../src/hashing/checksums.ts'

const NAMES: readonly SumName[] = ['md5', 'sha1', 'sha256', 'crc32', 'crc32c', 'crc64nvme']
const sums = suite('openSum')

/** A bitwise reference implementation. */
function slowCrc(bytes: Uint8Array, polynomial: bigint, bits: number): string {
  const all = (1n << BigInt(bits)) - 1n
  let crc = all
  for (const byte of bytes) {
    crc ^= BigInt(byte)
    for (let bit = 0; bit < 8; bit++) crc = crc & 1n ? (crc >> 1n) ^ polynomial : crc >> 1n
  }
  return (crc ^ all).toString(16).padStart(bits / 4, '0')
}

sums('concurrent files get their own checksums, in any kind of memory', async () => {
  const files = Array.from({ length: 5 }, (_, i) =>
    Array.from({ length: i }, (_, j) => randomBytes(100_000 * i + j))
  )
  const found = await Promise.all(
    files.flatMap((chunks) =>
      NAMES.map(async (name) => {
        const sum = openSum(name)
        for (const [j, chunk] of chunks.entries()) {
          const shared = paged(chunk.length)
          shared.set(chunk)
          await sum.add(j % 2 === 0 ? shared : chunk)
        }
        return await sum.end()
      })
    )
  )
  const expected = files.flatMap((chunks) =>
    NAMES.map(async (name) => {
      const full = Buffer.concat(chunks)
      if (name === 'md5' || name === 'sha1' || name === 'sha256') return hash(name, full)
      const sum = (await loadSum(name))()
      sum.update(full)
      return sum.digest()
    })
  )
  assert.equal(found, await Promise.all(expected))
})

sums('CRCs match their definitions with any chunking', async () => {
  const cut = fc.array(fc.uint8Array({ maxLength: 50 }), { maxLength: 5 })
  await fc.assert(
    fc.asyncProperty(cut, async (parts) => {
      for (const [name, polynomial, bits] of [
        ['crc32', 0xedb88320n, 32],
        ['crc32c', 0x82f63b78n, 32],
        ['crc64nvme', 0x9a6c9329ac4bc9b5n, 64]
      ] as const) {
        const sum = (await loadSum(name))()
        for (const part of parts) sum.update(part)
        assert.is(sum.digest(), slowCrc(Buffer.concat(parts), polynomial, bits))
      }
    })
  )
})

sums('data arriving for an abandoned file affects no other', async () => {
  const chunk = randomBytes(100_000)
  const [lost, full] = [openSum('sha256'), openSum('sha256')]
  await Promise.all([lost.add(chunk), full.add(chunk)])
  await lost.end()
  await lost.add(chunk)
  assert.is(await full.end(), hash('sha256', chunk))
})

sums.run()
