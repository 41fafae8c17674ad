/** Masked CRC-32C, the checksum in LevelDB's files. */
import { loadSum } from '@cairn/blocks/hashing'

/** LevelDB masks each checksum with this, because its data may itself contain checksums. */
const MASK = 0xa282ead8

export type MaskedCrc32c = (bytes: Uint8Array) => number

export async function loadMaskedCrc32c(): Promise<MaskedCrc32c> {
  const startSum = await loadSum('crc32c')
  return (bytes) => {
    const sum = startSum()
    sum.update(bytes)
    const crc = Number.parseInt(sum.digest(), 16)
    return (((crc >>> 15) | (crc << 17)) + MASK) >>> 0
  }
}
