/**
 * CRC combination: the CRC of a whole from those of its parts, by arithmetic on polynomials over GF(2).
 * Appending n bytes multiplies a CRC by x^(8n).
 */

/** Polynomials in reflected bit order. */
export const CRC32 = { bits: 32, polynomial: 0xedb88320n }
export const CRC32C = { bits: 32, polynomial: 0x82f63b78n }
export const CRC64NVME = { bits: 64, polynomial: 0x9a6c9329ac4bc9b5n }
export type CrcKind = Readonly<{ bits: number; polynomial: bigint }>

function timesX(value: bigint, { polynomial }: CrcKind): bigint {
  return (value & 1n) === 1n ? (value >> 1n) ^ polynomial : value >> 1n
}

/** Combines the CRCs and lengths of consecutive parts into the CRC of the whole. */
export function joinCrcs(kind: CrcKind, parts: readonly { crc: bigint; size: number }[]): bigint {
  const shifts = new Map<number, bigint>() // nearly all parts have one size
  let joined = 0n
  for (const { crc, size } of parts) {
    const shift = shifts.get(size) ?? powerOfX(kind, 8n * BigInt(size))
    shifts.set(size, shift)
    joined = multiply(kind, joined, shift) ^ crc
  }
  return joined
}

function powerOfX(kind: CrcKind, exponent: bigint): bigint {
  let power = 1n << BigInt(kind.bits - 1) // 1
  let square = power >> 1n // x
  for (let remaining = exponent; remaining > 0n; remaining >>= 1n) {
    if ((remaining & 1n) === 1n) power = multiply(kind, power, square)
    square = multiply(kind, square, square)
  }
  return power
}

function multiply(kind: CrcKind, a: bigint, b: bigint): bigint {
  let product = 0n
  let shifted = b
  for (let bit = BigInt(kind.bits - 1); bit >= 0n; bit--) {
    if (((a >> bit) & 1n) === 1n) product ^= shifted
    shifted = timesX(shifted, kind)
  }
  return product
}
