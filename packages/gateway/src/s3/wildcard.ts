/** Wildcard matching without recursion, in at most pattern length × text length steps. */

const ANY_TEXT = Symbol('*')
const ANY_CHARACTER = Symbol('?')

/** Wildcards, and characters that stand for themselves. */
export type Pattern = readonly (string | typeof ANY_TEXT | typeof ANY_CHARACTER)[]

/** `*` matches any characters, and `?` exactly one. */
export function patternOf(text: string): Pattern {
  return [...text].map((char) => (char === '*' ? ANY_TEXT : char === '?' ? ANY_CHARACTER : char))
}

export function matchesWildcard(pattern: string, text: string): boolean {
  return matchesPattern(patternOf(pattern), text)
}

/** For a pattern that is used many times. The usual ones are a text or a prefix. */
export function compilePattern(pattern: Pattern): (text: string) => boolean {
  const head = literalHead(pattern)
  const rest = pattern.slice([...head].length)
  if (rest.length === 0) return (text) => text === head
  if (rest.every((part) => part === ANY_TEXT)) return (text) => text.startsWith(head)
  return (text) => text.startsWith(head) && matchesPattern(pattern, text)
}

/** The characters before the first wildcard. */
function literalHead(pattern: Pattern): string {
  const end = pattern.findIndex((part) => typeof part !== 'string')
  return (end < 0 ? pattern : pattern.slice(0, end)).join('')
}

export function matchesPattern(wanted: Pattern, text: string): boolean {
  const actual = [...text]
  let [p, t] = [0, 0]
  /** After a mismatch, the last star takes one more character. Earlier stars never need to. */
  let retry: { p: number; t: number } | undefined
  while (t < actual.length) {
    if (wanted[p] === ANY_TEXT) retry = { p: ++p, t }
    else if (wanted[p] === ANY_CHARACTER || wanted[p] === actual[t]) [p, t] = [p + 1, t + 1]
    else if (retry === undefined) return false
    else [p, t] = [retry.p, ++retry.t]
  }
  return wanted.slice(p).every((part) => part === ANY_TEXT)
}
