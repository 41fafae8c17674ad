/**
 * Syntax and escaping of ref names. Users' names may have spaces, slashes and accents; in a record a name is
 * one unambiguous path segment. Reserved characters are percent-encoded, which nodes of every version accept.
 */
import { toUtf8 } from '../../base/bytes.ts'
import { CairnError } from '../../base/errors.ts'

export const REF_NAME_BYTES_MAX = 255
/** The ref whose replication factor is the default of a private network. */
export const COPIES_NAME = 'copies-of-this-network'

/**
 * Escapes for characters that a record cannot hold. `%` is escaped only where it would look like an escape.
 */
const ESCAPES: readonly (readonly [typed: RegExp, escaped: string, char: string])[] = [
  [/%(?=20|25|2F|40)/g, '%25', '%'],
  [/ /g, '%20', ' '],
  [/\//g, '%2F', '/'],
  [/@/g, '%40', '@']
]

/** Whether a record may have this name. */
export function isRefName(name: string): boolean {
  if (name === '' || name === '.' || name === '..' || toUtf8(name).length > REF_NAME_BYTES_MAX) return false
  for (const char of name) {
    const code = char.codePointAt(0) as number
    const hidden = code < 0x21 || (code >= 0x7f && code < 0xa1) || code === 0x2028 || code === 0x2029
    const bidi = (code >= 0x200b && code <= 0x200f) || (code >= 0x202a && code <= 0x202e)
    if (hidden || bidi || char === '/' || char === '@' || (code >= 0xd800 && code <= 0xdfff)) return false
  }
  return true
}

/** @throws CairnError BAD_NAME */
export function checkRefName(name: string): string {
  if (!isRefName(name)) throw badName(name)
  return name
}

/** Fast path for names that need no escaping. Every S3 request converts one. */
const PLAIN = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/

/**
 * Converts a typed name to its form in a record: trimmed, escaped, and normalized to NFC because systems
 * encode accents differently.
 * @throws CairnError BAD_NAME
 */
export function toRefName(typed: string): string {
  if (PLAIN.test(typed)) return typed
  const escaped = ESCAPES.reduce((text, [from, to]) => text.replace(from, to), typed.trim().normalize('NFC'))
  if (!isRefName(escaped)) throw badName(typed)
  return escaped
}

function badName(name: string): CairnError {
  return new CairnError('BAD_NAME', `${JSON.stringify(name)} is not a valid name`, {
    hint: `a name is 1 to ${REF_NAME_BYTES_MAX} bytes of text, without control characters`
  })
}

/** The name as users see it. */
export function fromRefName(name: string): string {
  return name.replace(/%(20|25|2F|40)/g, (code) => ESCAPES.find(([, to]) => to === code)?.[2] as string)
}

/** The name quoted as a shell argument, for hints. */
export function refNameArgument(name: string): string {
  const typed = fromRefName(name)
  return /^[\p{L}\p{N}_.+][\p{L}\p{N}_.+/@-]*$/u.test(typed) ? typed : `'${typed.replaceAll("'", "'\\''")}'`
}
