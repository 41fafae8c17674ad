/**
 * Pure formatting of numbers, names and tables. Sizes are decimal (1 GB = 10^9 bytes, as disks are sold) with
 * at most one decimal place; `--json` has the exact values.
 */
import { sized } from '@cairn/core'
import width from 'fast-string-width'

export {
  counted as plural,
  durationText as duration,
  grouped as count,
  operand,
  quoted,
  safe,
  safeProse,
  sized as size
} from '@cairn/core'

/** `88 MB/s`. */
export function rate(bytesPerSecond: number): string {
  return `${sized(bytesPerSecond)}/s`
}

/** The display width of a text in terminal columns. */
export { width }

/**
 * A table with two spaces between columns and no trailing blanks. A title that starts with > marks a
 * right-aligned column.
 */
export function table(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  const isRightAligned = titles.map((title) => title.startsWith('>'))
  const head = titles.map((title) => title.replace(/^>/, ''))
  const widths = head.map((title, i) => Math.max(width(title), ...rows.map((row) => width(row[i] ?? ''))))
  const line = (cells: readonly string[]): string =>
    widths
      .map((widest, i) => {
        const cell = cells[i] ?? ''
        const padding = ' '.repeat(widest - width(cell))
        return isRightAligned[i] === true ? padding + cell : cell + padding
      })
      .join('  ')
      .trimEnd()
  return [line(head), ...rows.map(line)].join('\n')
}

/** The minimum width of a truncated cell. A shorter one is useless, so its column is dropped. */
const CUT_MIN = 10

/**
 * A table no wider than `room`: the `spare` columns are truncated or dropped, in order. Without a width (not
 * a terminal) the table is complete.
 */
export function fitted(
  titles: readonly string[],
  rows: readonly (readonly string[])[],
  { room, spare }: { room: number | undefined; spare: readonly string[] }
): string {
  let [head, body] = [titles, rows]
  for (const title of spare) {
    const excess =
      Math.max(
        ...table(head, body)
          .split('\n')
          .map((line) => width(line))
      ) - (room ?? Number.POSITIVE_INFINITY)
    const at = head.indexOf(title)
    if (excess <= 0 || at < 0) continue
    const widest = Math.max(...body.map((row) => width(row[at] ?? '')))
    const left = widest - excess
    if (left >= CUT_MIN) body = body.map((row) => row.with(at, truncate(row[at] ?? '', left)))
    else [head, body] = [head.toSpliced(at, 1), body.map((row) => row.toSpliced(at, 1))]
  }
  return table(head, body)
}

/** Cuts a text to at most `maxWidth` columns, the last of which is then an ellipsis. */
export function truncate(text: string, maxWidth: number): string {
  if (width(text) <= maxWidth) return text
  let kept = ''
  for (const char of text) {
    if (width(kept + char) >= maxWidth) break
    kept += char
  }
  return `${kept}…`
}

/** `2026-01-19 16:42 UTC`, independent of the reader's time zone. */
export function momentText(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}
