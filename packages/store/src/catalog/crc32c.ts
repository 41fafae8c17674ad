/** Masked CRC-32C, the checksum in LevelDB's files. */
import { createSum } from '@cairn/blocks/hashing'

/** LevelDB masks each checksum with this, because its data may itself contain checksums. */
const MASK = 0xa282ead8

export function maskedCrc32c(bytes: Uint8Array): number {
  const sum = createSum('crc32c')
  sum.update(bytes)
  const crc = Number.parseInt(sum.digest(), 16)
  return (((crc >>> 15) | (crc << 17)) + MASK) >>> 0
}
