/**
 * Lossless mapping of non-UTF-8 file names to text, which UnixFS requires. Each invalid byte becomes a
 * private-use character (U+EF80 to U+EFFF). Names that contain such characters are escaped too, so the
 * mapping is injective.
 */
import { concat, fromUtf8, toUtf8 } from '@cairn/core'

/** Characters that stand for a byte. */
export const RAW = /[\uef80-\uefff]/
const RAW_BASE = 0xef00

/** The text that stands for a name or a path of any bytes. */
export function textOfName(bytes: Uint8Array): string {
  const decoded = fromUtf8(bytes)
  if (decoded !== undefined && !RAW.test(decoded)) return decoded
  let text = ''
  for (let at = 0; at < bytes.length;) {
    const char = charAt(bytes, at)
    text += char ?? String.fromCharCode(RAW_BASE + (bytes[at] as number))
    at += char === undefined ? 1 : toUtf8(char).length
  }
  return text
}

function charAt(bytes: Uint8Array, at: number): string | undefined {
  // The leading ones of the first byte count the bytes of a character that is not ASCII.
  const length = Math.max(1, Math.clz32(~((bytes[at] as number) << 24)))
  const char = fromUtf8(bytes.subarray(at, at + length))
  return char === undefined || RAW.test(char) ? undefined : char
}

/** The bytes that a text stands for: its UTF-8, unless `textOfName` made it from other bytes. */
export function bytesOfName(text: string): Uint8Array {
  if (!RAW.test(text)) return toUtf8(text)
  const bytes = concat(
    [...text].map((char) => (RAW.test(char) ? Uint8Array.of(char.charCodeAt(0) - RAW_BASE) : toUtf8(char)))
  )
  return textOfName(bytes) === text ? bytes : toUtf8(text)
}
