/** Masked CRC-32C, the checksum in LevelDB's files. zlib provides only CRC-32. */

/** Castagnoli's polynomial, bits reversed. */
const POLYNOMIAL = 0x82f63b78
/** LevelDB masks each checksum with this, because its data may itself contain checksums. */
const MASK = 0xa282ead8

const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1
  return crc
})

/** Slicing-by-4: table k gives the checksum of a byte that is followed by k zeros. */
const shifted = (table: Int32Array): Int32Array =>
  table.map((crc) => (TABLE[crc & 0xff] as number) ^ (crc >>> 8))
const TABLE_1 = shifted(TABLE)
const TABLE_2 = shifted(TABLE_1)
const TABLE_3 = shifted(TABLE_2)

export function maskedCrc32c(bytes: Uint8Array): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  let crc = -1
  let at = 0
  for (; at + 4 <= bytes.length; at += 4) {
    crc ^= view.getInt32(at, true)
    const low = (TABLE_3[crc & 0xff] as number) ^ (TABLE_2[(crc >>> 8) & 0xff] as number)
    crc = low ^ (TABLE_1[(crc >>> 16) & 0xff] as number) ^ (TABLE[crc >>> 24] as number)
  }
  for (; at < bytes.length; at++) crc = (TABLE[(crc ^ (bytes[at] as number)) & 0xff] as number) ^ (crc >>> 8)
  crc = ~crc
  return (((crc >>> 15) | (crc << 17)) + MASK) >>> 0
}
