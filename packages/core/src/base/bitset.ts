/** Bitsets for batched yes/no replies. Item 0 is the lowest bit of the first byte. */

export function bitsOf<T>(items: readonly T[], isSet: (item: T) => boolean | undefined): Uint8Array {
  const bits = new Uint8Array(Math.ceil(items.length / 8))
  for (const [i, item] of items.entries()) {
    if (isSet(item)) bits[i >> 3] = (bits[i >> 3] as number) | (1 << (i & 7))
  }
  return bits
}

/** Returns false for an index beyond the end. */
export function bitAt(bits: Uint8Array, i: number): boolean {
  return (((bits[i >> 3] ?? 0) >> (i & 7)) & 1) === 1
}
