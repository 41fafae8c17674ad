import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { loadMaskedCrc32c } from '../../src/catalog/crc32c.ts'

const crc = suite('crc32c')

/** Vectors from RFC 3720, B.4, and the standard check value, masked as LevelDB does. */
const VECTORS: readonly (readonly [Uint8Array, number])[] = [
  [new Uint8Array(32), 0x8a9136aa],
  [new Uint8Array(32).fill(0xff), 0x62a8ab43],
  [Uint8Array.from({ length: 32 }, (_, i) => i), 0x46dd794e],
  [new TextEncoder().encode('123456789'), 0xe3069283]
]

crc('matches the standard CRC-32C, masked', async () => {
  const maskedCrc32c = await loadMaskedCrc32c()
  for (const [bytes, plain] of VECTORS) {
    const turned = ((plain >>> 15) | (plain << 17)) >>> 0
    assert.is(maskedCrc32c(bytes), (turned + 0xa282ead8) % 2 ** 32)
  }
})

crc.run()
