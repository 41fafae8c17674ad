/**
 * Copies into memory that threads share, or out of it. There V8 goes byte by byte, unless both sides begin
 * alike within a word, as pieces of a socket or a CAR seldom do: a gigabyte takes as long as its hash. Node's
 * `fill` does not.
 */

/** For fewer bytes the call costs more than it saves. */
const LONG_BYTES = 1_024

/** Browsers have none. By way of `globalThis`, so that no bundler adds one. */
const { Buffer: NodeBuffer } = globalThis as { Buffer?: typeof Buffer }

/** As `target.set(source, at)`, of two that do not overlap. */
export function copyInto(target: Uint8Array, source: Uint8Array, at = 0): void {
  const { length } = source
  const isWorth = length >= LONG_BYTES && at + length <= target.length
  if (isWorth && NodeBuffer !== undefined && ('growable' in target.buffer || 'growable' in source.buffer))
    NodeBuffer.from(target.buffer, target.byteOffset + at, length).fill(source)
  else target.set(source, at)
}
