/**
 * Range sums, which locate a difference within a slot without reading the slot. A slot has eight ranges of
 * keys. For each, a member maintains Σh and Σh·x modulo a prime, where h is a block's keyed hash and x its
 * position in the range. If one block differs between two members, in presence or in claims, the quotient of
 * the two differences is its x (the syndrome of a single error in a Reed-Solomon code). If several differ,
 * the quotient is almost never a valid position, and the whole range is compared.
 * The result is a hint: only equal fingerprints show that two members agree.
 */
import type { BlockKey } from '../base/block.ts'

/** The keys whose digest begins with 32 bits from `from` to `to`, inclusive. They lie in one slot. */
export interface KeyRange {
  from: number
  to: number
}

export const SLOT_RANGES = 8
/** A position is 13 bits of the digest. A slot has 65,536, so they tell blocks apart up to billions. */
const RANGE_POSITIONS = 2 ** 13
const SLOT_POSITIONS = SLOT_RANGES * RANGE_POSITIONS
/** The largest prime of 24 bits. Products stay exact, and 1 in 2,048 quotients is a false position. */
const PRIME = 2 ** 24 - 3
const SUM_DIGITS = 6
/** The two sums of one range. */
export const RANGE_BYTES = SUM_DIGITS
/** The sums of an empty slot, in hex. */
export const NO_RANGE_SUMS = '00'.repeat(SLOT_RANGES * RANGE_BYTES)

/** The first 32 bits of a key's digest: its slot, and its position in the slot. */
export function digestPrefixOf(key: BlockKey): number {
  return Number.parseInt(key.slice(4, 12), 16)
}

export function slotOfRange({ from }: KeyRange): number {
  return Math.floor(from / SLOT_POSITIONS)
}

export function isInRange(key: BlockKey, { from, to }: KeyRange): boolean {
  const prefix = digestPrefixOf(key)
  return prefix >= from && prefix <= to
}

/** A block's range, and its terms in the two sums there. @param digest the block's keyed hash, in hex */
export function rangeTermsOf(key: BlockKey, digest: string, sign: 1 | -1) {
  const position = digestPrefixOf(key) % SLOT_POSITIONS
  const plain = sign * (1 + (Number.parseInt(digest.slice(-SUM_DIGITS), 16) % (PRIME - 1)))
  return {
    range: Math.floor(position / RANGE_POSITIONS),
    plain,
    weighted: plain * (position % RANGE_POSITIONS)
  }
}

export function addRangeTerm(sum: number, term: number): number {
  return modulo(sum + term)
}

/** Adds a block to a slot's sums, or subtracts it. */
export function addToRangeSums(sums: string, key: BlockKey, digest: string, sign: 1 | -1): string {
  const { range, ...terms } = rangeTermsOf(key, digest, sign)
  const [plain, weighted] = sumsOfRange(sums, range)
  const changed = toDigits(plain + terms.plain) + toDigits(weighted + terms.weighted)
  // Joined, because V8 would retain the parts of a concatenation, for each of 65,536 slots.
  return [sums.slice(0, range * changed.length), changed, sums.slice((range + 1) * changed.length)].join('')
}

/** The keys of a slot in which two members differ, ascending: single positions, or whole ranges. */
export function differingRanges(slot: number, own: string, theirs: string): KeyRange[] {
  const ranges: KeyRange[] = []
  for (let range = 0; range < SLOT_RANGES; range++) {
    const [a, b] = [sumsOfRange(own, range), sumsOfRange(theirs, range)]
    const [plain, weighted] = [modulo(a[0] - b[0]), modulo(a[1] - b[1])]
    if (plain === 0 && weighted === 0) continue
    const from = slot * SLOT_POSITIONS + range * RANGE_POSITIONS
    const position = plain === 0 ? RANGE_POSITIONS : modulo(weighted * inverse(plain))
    if (position < RANGE_POSITIONS) ranges.push({ from: from + position, to: from + position })
    else ranges.push({ from, to: from + RANGE_POSITIONS - 1 })
  }
  return ranges
}

function sumsOfRange(sums: string, range: number): [plain: number, weighted: number] {
  const sumAt = (index: number): number =>
    Number.parseInt(sums.slice(index * SUM_DIGITS, (index + 1) * SUM_DIGITS), 16)
  return [sumAt(2 * range), sumAt(2 * range + 1)]
}

function toDigits(value: number): string {
  return modulo(value).toString(16).padStart(SUM_DIGITS, '0')
}

function modulo(value: number): number {
  return ((value % PRIME) + PRIME) % PRIME
}

/** By Fermat's little theorem. */
function inverse(value: number): number {
  let result = 1
  for (let [base, exponent] = [value, PRIME - 2]; exponent > 0; exponent >>= 1) {
    if (exponent % 2 === 1) result = modulo(result * base)
    base = modulo(base * base)
  }
  return result
}
