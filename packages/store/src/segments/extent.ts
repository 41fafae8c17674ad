/** A range of a segment in memory, so that adjacent blocks and proofs share one read. */
import type { Position } from './record.ts'

export interface Extent extends Position {
  bytes: Uint8Array
}

/** Undefined unless one extent has all these bytes. A view would retain the whole extent. */
export function copyFrom(extents: readonly Extent[], at: Position, length: number): Uint8Array | undefined {
  for (const { segment, offset, bytes } of extents) {
    const from = at.offset - offset
    if (segment === at.segment && from >= 0 && from + length <= bytes.length)
      return Buffer.from(bytes.subarray(from, from + length))
  }
  return undefined
}
