/** Wildcard matching without recursion, in at most pattern length × text length steps. */

/** `*` matches any characters, and `?` exactly one. */
export function matchesWildcard(pattern: string, text: string): boolean {
  const [wanted, actual] = [[...pattern], [...text]]
  let [w, g] = [0, 0]
  /** After a mismatch, the last star takes one more character. Earlier stars never need to. */
  let retry: { w: number; g: number } | undefined
  while (g < actual.length) {
    if (wanted[w] === '*') retry = { w: ++w, g }
    else if (wanted[w] === '?' || wanted[w] === actual[g]) [w, g] = [w + 1, g + 1]
    else if (retry === undefined) return false
    else [w, g] = [retry.w, ++retry.g]
  }
  return wanted.slice(w).every((char) => char === '*')
}
