/**
 * Reads characters in loops that see strings of every origin. V8 has many string representations. After the
 * fourth at one call site, it looks `charCodeAt` up for each character, which is four times slower.
 */
const { charCodeAt } = String.prototype

/** `text.charCodeAt(index)` without the method lookup. */
export function codeAt(text: string, index: number): number {
  return charCodeAt.call(text, index)
}
