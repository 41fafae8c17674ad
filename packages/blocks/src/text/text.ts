/**
 * Decoding of text files: UTF-16 if a byte-order mark says so, and otherwise UTF-8. In lists of file names,
 * invalid bytes are preserved.
 */
import { CairnError } from '@cairn/core'
import { textOfName } from './raw-names.ts'

export interface TextOptions {
  /** The name of the text in error messages. */
  what: string
  /** Preserve invalid bytes, as file names may contain. Otherwise they are an error. */
  names?: boolean
}

/** @throws CairnError BAD_REQUEST for any other encoding */
export function decodeText(bytes: Uint8Array, { what, names = false }: TextOptions): string {
  const encoding = encodingOf(bytes)
  let text: string
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch (cause) {
    if (!names || encoding !== 'utf-8') throw unknownEncoding(what, cause)
    text = textOfName(bytes)
  }
  // UTF-16 without the mark is often valid UTF-8, with a zero beside each letter.
  if (text.includes('\0')) throw unknownEncoding(what)
  return withLines(text)
}

function unknownEncoding(what: string, cause?: unknown): CairnError {
  return new CairnError('BAD_REQUEST', `${what} is neither UTF-8 nor UTF-16 with a byte-order mark`, {
    cause,
    hint: 'open it in an editor, and save it as UTF-8'
  })
}

/** Treats a lone CR as a line break, as in exports for classic Mac OS. */
function withLines(text: string): string {
  return text.includes('\n') ? text : text.replaceAll('\r', '\n')
}

function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}
