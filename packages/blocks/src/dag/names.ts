/** Validation and order of directory entry names, for both writing and reading. */
import { CairnError } from '@cairn/core'

/** Maximum directory depth. PATH_MAX allows more on Linux, but real trees stay far below it. */
export const NESTING_MAX = 256

/** Called for each skipped directory entry (by path) or object (by key), with the reason. */
export type LeaveOut = (name: string, why: string) => void

/** @throws CairnError with `code` if `name` is not a valid entry name */
export function checkName(name: string, code: 'BAD_NAME' | 'UNSAFE_PATH'): void {
  const why = badName(name)
  if (why === undefined) return
  throw new CairnError(code, `${JSON.stringify(name.slice(0, 100))} is not a valid file name: ${why}`, {
    hint: code === 'BAD_NAME' ? 'rename the file' : 'do not trust whoever made this directory'
  })
}

/** The reason why `name` is not a valid entry name, or undefined if it is valid. */
export function badName(name: string): string | undefined {
  if (name === '') return 'it is empty'
  if (name === '.' || name === '..') return 'it refers to another directory'
  if (name.includes('/')) return 'it contains a slash'
  if (name.includes('\0')) return 'it contains a NUL'
  if (!name.isWellFormed()) return 'it contains an unpaired surrogate'
  return undefined
}

/** Compares by the bytes of UTF-8. JavaScript's own order differs where surrogates meet U+E000 to U+FFFF. */
export function compareNames(a: string, b: string): number {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i)
    const y = b.charCodeAt(i)
    if (x !== y) return rank(x) - rank(y)
  }
  return a.length - b.length
}

function rank(unit: number): number {
  return unit >= 0xd800 && unit < 0xe000 ? unit + 0x10000 : unit
}

/** The entry of a claim group's tree that lists its trees. The last digit is the version of the format. */
export const CLAIM_GROUP_ENTRIES = 'entries-1'
