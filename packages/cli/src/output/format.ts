/**
 * How numbers, names and tables look to a person. Pure: text in, text out. Exact values go to `--json`;
 * here sizes are decimal (1 GB = 10^9 bytes, as disks are sold) with at most one digit after the point.
 */
import { sized } from '@cairn/core'

export { counted as plural, grouped as count, sized as size } from '@cairn/core'

/** `88 MB/s`. */
export function rate(bytesPerSecond: number): string {
  return `${sized(bytesPerSecond)}/s`
}

/** `340 ms`, `2.1 s`, `4 min`, `3 h`, `2 d`. */
export function duration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`
  const seconds = ms / 1_000
  if (seconds < 9.95) return `${seconds.toFixed(1)} s`
  if (seconds < 99.5) return `${Math.round(seconds)} s`
  const minutes = seconds / 60
  if (minutes < 99.5) return `${Math.round(minutes)} min`
  const hours = minutes / 60
  if (hours < 47.5) return `${Math.round(hours)} h`
  return `${Math.round(hours / 24)} d`
}

/**
 * Control and formatting characters (C0, DEL, C1, zero-width, bidirectional), line and paragraph
 * separators, lone surrogates: what could move the cursor, hide text or change what a terminal does.
 */
const UNSAFE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}]/gu

/** A name from outside, fit for a terminal: `a\u{1b}[2Jb`. A backslash is doubled: nothing is lost. */
export function safe(text: string): string {
  return text
    .replaceAll('\\', '\\\\')
    .replace(UNSAFE, (char) => `\\u{${(char.codePointAt(0) as number).toString(16)}}`)
}

/** Prose from outside (an error's message): as `safe`, but lines stay lines and backslashes single. */
export function safeProse(text: string): string {
  return text.replace(UNSAFE, (char) =>
    char === '\n' || char === '\t' ? char : `\\u{${(char.codePointAt(0) as number).toString(16)}}`
  )
}

// wide enough for East Asian text and emoji, the two cases that break columns in practice
const EAST_ASIAN = /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe4f\uff00-\uff60]/
const EMOJI = /\p{Emoji_Presentation}/u
/** What `styleText` puts around a text: it takes no room. */
const COLOUR = new RegExp(`${String.fromCharCode(27)}\\[[0-9;]*m`, 'g')

/** Columns of a terminal that a text takes, colours not counted. */
export function width(text: string): number {
  let columns = 0
  for (const char of text.replace(COLOUR, '')) {
    if (/\p{Mn}/u.test(char)) continue
    columns += EAST_ASIAN.test(char) || EMOJI.test(char) ? 2 : 1
  }
  return columns
}

/**
 * Rows under their titles, two spaces between columns, no trailing blanks. A title that begins with > has its
 * column at the right, where numbers line up.
 */
export function table(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  const atRight = titles.map((title) => title.startsWith('>'))
  const head = titles.map((title) => title.replace(/^>/, ''))
  const widths = head.map((title, i) => Math.max(width(title), ...rows.map((row) => width(row[i] ?? ''))))
  const line = (cells: readonly string[]): string =>
    widths
      .map((widest, i) => {
        const cell = cells[i] ?? ''
        const room = ' '.repeat(widest - width(cell))
        return atRight[i] === true ? room + cell : cell + room
      })
      .join('  ')
      .trimEnd()
  return [line(head), ...rows.map(line)].join('\n')
}

/** Of a cell that is cut, at least so much is left: less says nothing. */
const CUT_MIN = 10

/**
 * The same, no wider than `room`: columns that can be missed, the first of them first, are cut or left out.
 * What is not for a terminal has no width, and is whole.
 */
export function fitted(
  titles: readonly string[],
  rows: readonly (readonly string[])[],
  { room, spare }: { room: number | undefined; spare: readonly string[] }
): string {
  let [head, body] = [titles, rows]
  for (const title of spare) {
    const excess = Math.max(...table(head, body).split('\n').map(width)) - (room ?? Number.POSITIVE_INFINITY)
    const at = head.indexOf(title)
    if (excess <= 0 || at < 0) continue
    const widest = Math.max(...body.map((row) => width(row[at] ?? '')))
    const left = widest - excess
    if (left >= CUT_MIN) body = body.map((row) => row.with(at, cut(row[at] ?? '', left)))
    else [head, body] = [head.toSpliced(at, 1), body.map((row) => row.toSpliced(at, 1))]
  }
  return table(head, body)
}

function cut(text: string, most: number): string {
  return width(text) <= most ? text : `${[...text].slice(0, most - 1).join('')}…`
}

/** `2026-01-19 16:42 UTC`: the same for everybody who is told of it. */
export function momentText(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

/** For a shell, only where it must be. What no terminal should get is written as bash and zsh read it. */
export function quoted(text: string): string {
  if (/^[\w./@%+=:,-]+$/.test(text)) return text
  if (text.search(UNSAFE) < 0) return `'${text.replaceAll("'", "'\\''")}'`
  const written = text.replace(/['\\]/g, '\\$&').replace(UNSAFE, (char) => {
    return `\\U${(char.codePointAt(0) as number).toString(16).padStart(8, '0')}`
  })
  return `$'${written}'`
}

/** The last argument of a command, for a shell: no option, even if it begins with a dash. */
export function operand(text: string): string {
  return text.startsWith('-') ? `-- ${quoted(text)}` : quoted(text)
}
