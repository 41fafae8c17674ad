/**
 * Decoding of text files in UTF-8 or UTF-16, with or without a byte-order mark. In lists of file names,
 * invalid bytes are preserved.
 */
import { CairnError } from '@cairn/core'
import { textOfName } from './raw-names.ts'

/** Looked at to recognise UTF-16 without a mark, in which every other byte of Latin text is zero. */
const SAMPLE_BYTES = 1024

export interface TextOptions {
  /** What the text is called in errors. */
  what: string
  /** Names in the text may be any bytes. Without this, bytes that are no text are refused. */
  names?: boolean
}

/** @throws CairnError BAD_REQUEST for what is neither UTF-8 nor UTF-16 */
export function decodeText(bytes: Uint8Array, { what, names = false }: TextOptions): string {
  const encoding = encodingOf(bytes)
  try {
    return withLines(new TextDecoder(encoding, { fatal: true }).decode(bytes))
  } catch (cause) {
    if (names && encoding === 'utf-8') return textOfName(bytes)
    throw new CairnError('BAD_REQUEST', `${what} is neither UTF-8 nor UTF-16`, {
      cause,
      hint: 'open it in an editor, and save it as UTF-8'
    })
  }
}

/** Makes a lone CR a line break, as old Macs and some programs that export for them write it. */
function withLines(text: string): string {
  return text.includes('\n') ? text : text.replaceAll('\r', '\n')
}

function encodingOf(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  const [first = 0, second = 0] = bytes
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  const zeros = [0, 0]
  const sample = bytes.subarray(0, SAMPLE_BYTES)
  for (const [i, byte] of sample.entries()) if (byte === 0) zeros[i & 1] = (zeros[i & 1] as number) + 1
  const [even = 0, odd = 0] = zeros
  if (4 * odd > sample.length && even === 0) return 'utf-16le'
  return 4 * even > sample.length && odd === 0 ? 'utf-16be' : 'utf-8'
}
