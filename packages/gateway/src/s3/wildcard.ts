/** Wildcard matching without recursion, in at most pattern length × text length steps. */

/** `*` matches any characters, and `?` exactly one. */
export function matchesWildcard(pattern: string, text: string): boolean {
  const [wanted, actual] = [[...pattern], [...text]]
  let [p, t] = [0, 0]
  /** After a mismatch, the last star takes one more character. Earlier stars never need to. */
  let retry: { p: number; t: number } | undefined
  while (t < actual.length) {
    if (wanted[p] === '*') retry = { p: ++p, t }
    else if (wanted[p] === '?' || wanted[p] === actual[t]) [p, t] = [p + 1, t + 1]
    else if (retry === undefined) return false
    else [p, t] = [retry.p, ++retry.t]
  }
  return wanted.slice(p).every((char) => char === '*')
}
