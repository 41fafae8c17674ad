/**
 * Fast copy to or from shared memory. V8 copies it byte by byte unless both sides are equally aligned, which
 * is as slow as hashing; `Buffer.fill` does not.
 */

/** For fewer bytes the call costs more than it saves. */
const LONG_BYTES = 1_024

/** Absent in browsers. Read through `globalThis`, so that no bundler adds a polyfill. */
const { Buffer: NodeBuffer } = globalThis as { Buffer?: typeof Buffer }

/** Like `target.set(source, at)`, for arrays that do not overlap. */
export function copyInto(target: Uint8Array, source: Uint8Array, at = 0): void {
  const { length } = source
  const isLarge = length >= LONG_BYTES && at + length <= target.length
  if (isLarge && NodeBuffer !== undefined && ('growable' in target.buffer || 'growable' in source.buffer))
    NodeBuffer.from(target.buffer, target.byteOffset + at, length).fill(source)
  else target.set(source, at)
}
