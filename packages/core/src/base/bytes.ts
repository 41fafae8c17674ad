/** Byte array operations: comparison, concatenation, hex and UTF-8. */
import { codeAt } from './char-code.ts'

/**
 * A view of the bytes of a typed array, DataView or buffer from any realm; undefined for anything else.
 * @throws TypeError if the buffer was transferred, because it would look empty
 */
export function bytesIn(value: unknown): Uint8Array | undefined {
  if (ArrayBuffer.isView(value)) {
    checkAttached(value.buffer)
    if (value instanceof Uint8Array) return value
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
  }
  if (typeof value !== 'object' || value === null) return undefined
  checkAttached(value)
  try {
    // a DataView rejects everything but real buffers
    return new Uint8Array(new DataView(value as ArrayBuffer).buffer)
  } catch {
    return undefined
  }
}

function checkAttached(buffer: object): void {
  if ((buffer as { detached?: unknown }).detached !== true) return
  throw new TypeError('the buffer was transferred: its bytes are no longer here')
}

/** A chunk of content as bytes. @throws TypeError naming the actual type */
export function pieceBytes(piece: unknown): Uint8Array {
  const bytes = bytesIn(piece)
  if (bytes !== undefined) return bytes
  const hint = typeof piece === 'number' ? ': for an array of numbers, Uint8Array.from(numbers)' : ''
  throw new TypeError(`each piece of content must be bytes, but one is ${kindOf(piece)}${hint}`)
}

/** Describes a value's type for an error message: `a number`, `null`, `a Response`. */
export function kindOf(value: unknown): string {
  if (value === null || value === undefined) return String(value)
  if (typeof value !== 'object') return `a ${typeof value}`
  const { name } = (value.constructor ?? {}) as { name?: unknown }
  return typeof name === 'string' && name !== ''
    ? `${/^[AEIOU]/.test(name) ? 'an' : 'a'} ${name}`
    : 'an object'
}

export function toHex(bytes: Uint8Array): string {
  return bytes.toHex()
}

/**
 * `Uint8Array.fromHex` takes twice as long for a key, and accepts upper case.
 * @throws RangeError when `hex` is not an even number of lower-case hexadecimal digits: a caller's bug.
 */
export function fromHex(hex: string): Uint8Array {
  if (hex.length % 2 !== 0) throw new RangeError('not lower-case hexadecimal')
  const bytes = new Uint8Array(hex.length / 2)
  putHex(bytes, 0, hex)
  return bytes
}

/**
 * Decodes hex digits into `into`, which must be large enough.
 * @throws RangeError as `fromHex`
 */
export function putHex(into: Uint8Array, from: number, hex: string): void {
  for (let i = 0, at = from, end = hex.length; i < end; i += 2, at++) {
    into[at] = 16 * digitAt(hex, i) + digitAt(hex, i + 1)
  }
}

const DIGITS = '0123456789abcdef'
/** Digit values by character code. A table avoids branches, which are unpredictable on hashes. */
const VALUES = Int8Array.from({ length: 128 }, (_, code) => DIGITS.indexOf(String.fromCharCode(code)))

/** The value of one digit. @throws RangeError as `fromHex` */
export function digitAt(hex: string, index: number): number {
  const value = VALUES[codeAt(hex, index)] ?? -1
  if (value < 0) throw new RangeError('not lower-case hexadecimal')
  return value
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

export function concat(parts: readonly Uint8Array[]): Uint8Array {
  let length = 0
  for (const part of parts) length += part.length
  const joined = new Uint8Array(length)
  let offset = 0
  for (const part of parts) {
    joined.set(part, offset)
    offset += part.length
  }
  return joined
}

// Every runtime has these two, but the types of ES2026 do not.
declare const TextEncoder: new () => { encode(text: string): Uint8Array }
declare const TextDecoder: new (
  encoding: 'utf-8',
  options: { fatal: true; ignoreBOM: true }
) => { decode(bytes: Uint8Array): string }

const encoder = new TextEncoder()
/** `ignoreBOM` keeps a leading U+FEFF in the text. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** A lone surrogate becomes U+FFFD. */
export function toUtf8(text: string): Uint8Array {
  return encoder.encode(text)
}

/** Decodes strict UTF-8. Returns undefined for overlong forms, surrogates and truncated sequences. */
export function fromUtf8(bytes: Uint8Array): string | undefined {
  try {
    return decoder.decode(bytes)
  } catch {
    return undefined
  }
}
