/** The tables of the `pins` benchmark: a column for each size, and the ratio of the last to the first. */
import { figure } from '../mark/report.ts'

/** By the title of their row, which names the unit. */
export type Values = Map<string, number>

export interface Column {
  readonly title: string
  readonly values: Values
}

/** Starts a column. Its values are shown even if a later measurement fails. */
export type AddColumn = (title: string, values?: Iterable<readonly [string, number]>) => Values

export function tableOf(columns: readonly Column[], { hasRatio = true } = {}): string {
  const lineOf = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
  const rows = [...new Set(columns.flatMap(({ values }) => [...values.keys()]))].map((title) => {
    const values = columns.map((column) => column.values.get(title))
    const ratio = (values.at(-1) ?? Number.NaN) / (values[0] ?? Number.NaN)
    const cells = values.map((value) => (value === undefined ? '' : figure(value)))
    if (hasRatio) cells.push(Number.isFinite(ratio) ? ratio.toFixed(2) : '')
    return lineOf([title, ...cells])
  })
  const titles = [...columns.map(({ title }) => title), ...(hasRatio ? ['ratio'] : [])]
  return [lineOf(['measure', ...titles]), lineOf(['---', ...titles.map(() => '---:')]), ...rows].join('\n')
}
