/**
 * The patterns of `.gitignore` files, as git's wildmatch reads them. Patterns and names are strings of bytes,
 * so `?` matches one byte. Matching takes at most the product of their lengths, whatever the pattern.
 */

/** A literal byte, a set of bytes, or `*`. */
type Token = string | ReadonlySet<string> | typeof STAR
/** The pattern of one name, or `**`. */
type Segment = readonly Token[] | typeof STAR

const STAR = Symbol('star')
const BYTES = Array.from({ length: 256 }, (_, code) => String.fromCharCode(code))
const ANY_BYTE: ReadonlySet<string> = new Set(BYTES)

const NAMED_CLASSES: ReadonlyMap<string, RegExp> = new Map(
  Object.entries({
    alnum: /[a-zA-Z0-9]/,
    alpha: /[a-zA-Z]/,
    blank: /[ \t]/,
    cntrl: /[^ -~\x80-\xff]/,
    digit: /[0-9]/,
    graph: /[!-~]/,
    lower: /[a-z]/,
    print: /[ -~]/,
    punct: /[!-/:-@[-`{-~]/,
    space: /[ \t\n\r]/,
    upper: /[A-Z]/,
    xdigit: /[0-9a-fA-F]/
  })
)

export interface Pattern {
  readonly isNegated: boolean
  /** @param path the names below the pattern's directory, each from `bytesOf` */
  matches(path: readonly string[], isDirectory: boolean): boolean
}

/** The UTF-8 bytes of a text in NFC, because macOS decomposes accents in file names. */
export function bytesOf(text: string): string {
  return /^[ -~]*$/.test(text) ? text : Buffer.from(text.normalize('NFC')).toString('latin1')
}

/** Undefined for a comment, an empty line, and a malformed pattern, which git never matches either. */
export function parsePattern(line: string): Pattern | undefined {
  if (line.startsWith('#')) return undefined
  const isNegated = line.startsWith('!')
  const body = withoutTrailingSpaces(bytesOf(line)).slice(isNegated ? 1 : 0)
  const needsDirectory = body.endsWith('/')
  const text = needsDirectory ? body.slice(0, -1) : body
  const names = text === '' ? undefined : tokenize(text.replace(/^\//, ''))
  if (names === undefined) return undefined
  const segments = text.includes('/') ? segmentsOf(names) : undefined
  return {
    isNegated,
    matches(path, isDirectory) {
      if (needsDirectory && !isDirectory) return false
      if (segments === undefined) return matchesName(names[0] ?? [], path.at(-1) ?? '')
      return matchesWithStars(segments, path, matchesName)
    }
  }
}

/** A backslash protects a space. */
function withoutTrailingSpaces(line: string): string {
  let end = 0
  for (let at = 0; at < line.length; at++) {
    if (line[at] === ' ') continue
    if (line[at] === '\\') at++
    end = at + 1
  }
  return line.slice(0, end)
}

/** The tokens between the slashes. */
function tokenize(text: string): Token[][] | undefined {
  const names: Token[][] = [[]]
  for (let at = 0; at < text.length; at++) {
    const isEscaped = text[at] === '\\'
    const byte = text[isEscaped ? ++at : at]
    const tokens = names.at(-1) as Token[]
    if (byte === undefined) return undefined
    if (byte === '/') names.push([])
    else if (isEscaped) tokens.push(byte)
    else if (byte === '*') tokens.push(STAR)
    else if (byte === '?') tokens.push(ANY_BYTE)
    else if (byte !== '[') tokens.push(byte)
    else {
      const bracket = parseBracket(text, at + 1)
      if (bracket === undefined) return undefined
      tokens.push(bracket.bytes)
      at = bracket.end
    }
  }
  return names
}

/** Parses `[a-z]`, `[!a]` or `[[:digit:]]` from the position after `[`. `end` is that of its `]`. */
function parseBracket(text: string, from: number): { bytes: Set<string>; end: number } | undefined {
  const isInverted = text[from] === '!' || text[from] === '^'
  const first = isInverted ? from + 1 : from
  const listed = new Set<string>()
  const add = (test: (byte: string) => boolean): void => {
    for (const byte of BYTES) if (test(byte)) listed.add(byte)
  }
  let rangeStart: string | undefined
  let at = first
  for (; at === first || text[at] !== ']'; at++) {
    const [named, name = ''] = /^\[:([^\]]*):\]/.exec(text.slice(at)) ?? []
    if (named !== undefined) {
      const members = NAMED_CLASSES.get(name)
      if (members === undefined) return undefined
      add((byte) => members.test(byte))
      at += named.length - 1
      rangeStart = undefined
      continue
    }
    const low = text[at] === '-' && text[at + 1] !== ']' ? rangeStart : undefined
    if (low !== undefined) at++
    const high = text[text[at] === '\\' ? ++at : at]
    if (high === undefined) return undefined
    add((byte) => byte >= (low ?? high) && byte <= high)
    rangeStart = low === undefined ? high : undefined
  }
  return { bytes: isInverted ? new Set(BYTES.filter((byte) => !listed.has(byte))) : listed, end: at }
}

/** `**` stands for any number of names, and at the end for at least one. */
function segmentsOf(names: readonly Token[][]): Segment[] {
  return names.flatMap((tokens, i): Segment[] => {
    if (tokens.length < 2 || !tokens.every((token) => token === STAR)) return [tokens]
    return i === names.length - 1 ? [[STAR], STAR] : [STAR]
  })
}

function matchesName(tokens: readonly Token[], name: string): boolean {
  return matchesWithStars(tokens, name, (token, byte) =>
    typeof token === 'string' ? token === byte : token.has(byte)
  )
}

/** After a mismatch only the latest star takes one more item, because an earlier one could gain nothing. */
function matchesWithStars<Part>(
  pattern: readonly (Part | typeof STAR)[],
  items: ArrayLike<string>,
  matchesOne: (part: Part, item: string) => boolean
): boolean {
  let [next, at] = [0, 0]
  let [afterStar, starEnd] = [-1, 0]
  while (at < items.length) {
    const part = pattern[next]
    if (part === STAR) [afterStar, starEnd] = [++next, at]
    else if (part !== undefined && matchesOne(part, items[at] as string)) [next, at] = [next + 1, at + 1]
    else if (afterStar === -1) return false
    else [next, at] = [afterStar, ++starEnd]
  }
  while (pattern[next] === STAR) next++
  return next === pattern.length
}
