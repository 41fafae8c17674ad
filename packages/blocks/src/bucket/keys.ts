/**
 * Object keys: ordering, validation, and escaping as UnixFS names, which may contain neither slash nor NUL.
 */
import { CairnError } from '@cairn/core'
import { badDag, textLength } from '../dag/dag-pb.ts'

/** The longest key, bytes. S3 has the same limit. */
export const KEY_BYTES_MAX = 1024
/** Prefix of internal keys, which are listed only on request. They may embed a user's key. */
export const HIDDEN = '\0'
/** The lowest key that is not internal. */
export const FIRST_KEY = '\x01'
export const HIDDEN_BYTES_MAX = 1100

export { compareNames as compareKeys } from '../dag/names.ts'

/** @throws CairnError BAD_NAME */
export function checkKey(key: string): void {
  const why = badKey(key)
  if (why === undefined) return
  throw new CairnError('BAD_NAME', `invalid object key ${JSON.stringify(key.slice(0, 100))}: ${why}`, {
    hint: `a key is text of 1 to ${KEY_BYTES_MAX} bytes of UTF-8`
  })
}

function badKey(key: string): string | undefined {
  if (key === '') return 'it is empty'
  if (key === HIDDEN) return 'it is reserved'
  if (!key.isWellFormed()) return 'it contains an unpaired surrogate'
  const max = key.startsWith(HIDDEN) ? HIDDEN_BYTES_MAX : KEY_BYTES_MAX
  return textLength(key) > max ? `it has more than ${max} bytes` : undefined
}

/** The link name of a key: usually the key itself, with `%2F` for each slash. */
export function nameOfKey(key: string): string {
  if (key === '.' || key === '..') return key.replaceAll('.', '%2E')
  return /[%/\0]/.test(key) ? key.replace(/[%/\0]/g, (char) => ESCAPES[char] as string) : key
}

const ESCAPES: Readonly<Record<string, string>> = { '%': '%25', '/': '%2F', '\0': '%00' }

/** @throws CairnError BAD_DAG unless the name is the canonical encoding of a key */
export function keyOfName(name: string): string {
  if (!name.includes('%')) return name
  const key = name.replace(/%(25|2F|00|2E)/g, (_, code: string) => {
    return String.fromCharCode(Number.parseInt(code, 16))
  })
  if (nameOfKey(key) !== name) badDag(`a bucket with the name ${JSON.stringify(name.slice(0, 100))}`)
  return key
}
