/**
 * Fixed-point binary logarithm. ECMA-262 lets each engine round `Math.log2` differently, and all nodes must
 * agree to the last bit. The table is computed by repeated squaring (Knuth, TAOCP 1, §1.2.2) and interpolated
 * linearly.
 */

/**
 * Fraction bits. A cost is at most 32, or 2^31 in fixed point. Its product with the maximum weight (2^20) is
 * an exact integer, with two bits to spare.
 */
export const LOG_FRACTION_BITS = 26
/** 4,096 steps, 16 KiB. The interpolation error is then below one unit in the last place. */
const TABLE_BITS = 12
const STEPS = 1 << TABLE_BITS
const ONE = 2 ** LOG_FRACTION_BITS
/**
 * The bits of a 31-bit fraction below the table index, truncated to 16 so that a product stays below 2^31.
 */
const REMAINDER_SHIFT = 31 - TABLE_BITS
const INTERPOLATION_BITS = 16

/** Fraction bits while squaring: enough to round each table entry correctly. */
const SQUARE_BITS = 47
const HALF = 2 ** 24

/** log2 of x / 2^47 for 2^47 <= x < 2^48, in units of 2^-26, rounded. */
function logOfMantissa(x: number): number {
  let mantissa = x
  let log = 0
  for (let bit = 0; bit <= LOG_FRACTION_BITS; bit++) {
    const high = Math.floor(mantissa / HALF)
    const low = mantissa % HALF
    // mantissa^2 / 2^47 from halves of 24 bits, because the square itself would be far above 2^53
    const middle = 2 * high * low + Math.floor((low * low) / HALF)
    mantissa = 2 * high * high + Math.floor(middle / (HALF / 2))
    log *= 2
    if (mantissa < 2 ** (SQUARE_BITS + 1)) continue
    log += 1
    mantissa = Math.floor(mantissa / 2)
  }
  return Math.floor((log + 1) / 2) // one extra bit was computed for rounding
}

/** log2(1 + i / STEPS), rounded. Computed lazily, because most commands need no placement. */
let logs: Int32Array | undefined

function logsOfSteps(): Int32Array {
  return Int32Array.from({ length: STEPS + 1 }, (_, i) =>
    i === STEPS ? ONE : logOfMantissa(2 ** SQUARE_BITS + i * 2 ** (SQUARE_BITS - TABLE_BITS))
  )
}

/**
 * -log2(u) in units of 2^-26, where u is `bits` / 2^32. The lowest bit counts as set, so that u is neither 0
 * nor 1. The result is 1 … 2^31, and never rises with `bits`.
 */
export function negativeLog2(bits: number): number {
  logs ??= logsOfSteps()
  const odd = bits | 1
  const zeros = Math.clz32(odd)
  const mantissa = odd << zeros
  const i = (mantissa >>> REMAINDER_SHIFT) & (STEPS - 1)
  const rest = (mantissa >>> (REMAINDER_SHIFT - INTERPOLATION_BITS)) & 0xffff
  const from = logs[i] as number
  const interpolated = ((logs[i + 1] as number) - from) * rest
  return (zeros + 1) * ONE - from - (interpolated >>> INTERPOLATION_BITS)
}
