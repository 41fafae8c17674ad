/** Masked CRC-32C, the checksum in LevelDB's files. zlib provides only CRC-32. */

/** Castagnoli's polynomial, bits reversed. */
const POLYNOMIAL = 0x82f63b78
/** LevelDB masks each checksum with this, because its data may itself contain checksums. */
const MASK = 0xa282ead8

const TABLE = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1
  return crc
})

export function maskedCrc32c(bytes: Uint8Array): number {
  let crc = 0xffffffff
  for (let at = 0; at < bytes.length; at++) {
    crc = (TABLE[(crc ^ (bytes[at] as number)) & 0xff] as number) ^ (crc >>> 8)
  }
  crc = ~crc
  return (((crc >>> 15) | (crc << 17)) + MASK) >>> 0
}
