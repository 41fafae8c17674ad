/** Markdown output of the backup benchmark: its tables, and the README's comparison with restic. */
import { median } from './statistics.ts'

/** The samples of each row, by column. */
export type Rows = Map<string, number[][]>

export interface BackupResults {
  machine: string
  /** The titles of the programs. The last is restic. */
  columns: readonly string[]
  /** Bytes added on disk. */
  sizes: Rows
  /** Bytes on the laptop's line. */
  traffic: Rows
  /** In ms. */
  times: Rows
  /** Of the command and its node, in ms. */
  cpu: Rows
  /** The peak resident bytes of the command. */
  memory: Rows
}

type Measure = keyof typeof MEASURES

export function newResults(machine: string, columns: readonly string[]): BackupResults {
  const rows = (): Rows => new Map()
  return { machine, columns, sizes: rows(), traffic: rows(), times: rows(), cpu: rows(), memory: rows() }
}

export const SOURCES_TITLE = "the source tree of Go's library"
export const SMALL_FILES_TITLE = '30,000 files of 200 bytes'
export const LAPTOP_TITLE = "Go's sources over 20 Mbit/s"

const MEASURES = {
  sizes: { heading: 'bytes added on disk', divisor: 1e6, unit: 'MB' },
  traffic: { heading: 'bytes on the link', divisor: 1e6, unit: 'MB' },
  times: { heading: 'time', divisor: 1_000, unit: 's' },
  cpu: { heading: 'CPU time, with the node', divisor: 1_000, unit: 's' },
  memory: { heading: 'peak memory of the command', divisor: 1e6, unit: 'MB' }
}

const HEADLINE_ROWS: readonly [label: string, measure: Measure, title: string][] = [
  ['backup over 20 Mbit/s: bytes sent', 'traffic', `${LAPTOP_TITLE}: first backup`],
  ['backup over 20 Mbit/s: time', 'times', `${LAPTOP_TITLE}: first backup`],
  ['restore over 20 Mbit/s: bytes received', 'traffic', `${LAPTOP_TITLE}: restore`],
  ['restore over 20 Mbit/s: time', 'times', `${LAPTOP_TITLE}: restore`],
  ['backup on one machine', 'times', `${SOURCES_TITLE}: first backup`],
  ['restore on one machine', 'times', `${SOURCES_TITLE}: restore`],
  [`disk space of ${SMALL_FILES_TITLE}`, 'sizes', SMALL_FILES_TITLE]
]

export function record(rows: Rows, title: string | undefined, column: number, value: number): void {
  if (title === undefined) return
  const row = rows.get(title) ?? []
  row[column] = [...(row[column] ?? []), value]
  rows.set(title, row)
}

function cellOf(measure: Measure, values: readonly number[]): string {
  const { divisor, unit } = MEASURES[measure]
  const number = (value: number) => (value / divisor).toLocaleString('en-US', { maximumSignificantDigits: 3 })
  const [least, most] = [number(Math.min(...values)), number(Math.max(...values))]
  return `${number(median(values))} ${unit}${least === most ? '' : ` (${least}–${most})`}`
}

function markdownOf(head: readonly string[], body: readonly string[][]): string {
  const lines = [head, head.map((_, i) => (i === 0 ? '---' : '---:')), ...body]
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

/** One table for each measure that has rows. */
export function tablesOf(results: BackupResults): string {
  const measures = (Object.keys(MEASURES) as Measure[]).filter((measure) => results[measure].size > 0)
  const tables = measures.map((measure) => {
    const body = [...results[measure]].map(([title, columns]) => {
      const ratios = columns
        .slice(0, -1)
        .map((values) => (median(values) / median(columns.at(-1) ?? [])).toFixed(2))
      return [title, ...columns.map((values) => cellOf(measure, values)), ratios.join(', ')]
    })
    return markdownOf([MEASURES[measure].heading, ...results.columns, 'ratios to restic'], body)
  })
  return tables.join('\n\n')
}

/** The README's table. @throws Error if a row was not measured */
export function headlineOf(results: BackupResults): string {
  /** This version's two columns, and restic's. */
  const shown = <T>(columns: readonly T[]): T[] => [...columns.slice(0, 2), ...columns.slice(-1)]
  const body = HEADLINE_ROWS.map(([label, measure, title]) => {
    const columns = results[measure].get(title)
    if (columns === undefined) throw new Error(`"${title}" was not measured: run sources, laptop and small`)
    return [label, ...shown(columns).map((values) => cellOf(measure, [median(values)]))]
  })
  const caption =
    `Backups of ${SOURCES_TITLE} to one node (${results.machine}). ` +
    '[Method and more rows](docs/reference/benchmarks.md#backups).'
  const table = markdownOf(['workload', ...shown(results.columns)], body)
  return `${table}\n\n${caption}`
}
