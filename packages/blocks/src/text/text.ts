/**
 * Decoding of text files in UTF-8 or UTF-16, with or without a byte-order mark. In lists of file names,
 * invalid bytes are preserved.
 */
import { CairnError } from '@cairn/core'
import { textOfName } from './raw-names.ts'

/** Sample size for detecting UTF-16 without a BOM, where every other byte of Latin text is zero. */
const SAMPLE_BYTES = 1024

export interface TextOptions {
  /** The name of the text in error messages. */
  what: string
  /** Preserve invalid bytes, as file names may contain. Otherwise they are an error. */
  names?: boolean
}

/** @throws CairnError BAD_REQUEST if the bytes are neither UTF-8 nor UTF-16 */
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

/** Treats a lone CR as a line break, as in exports for classic Mac OS. */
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
