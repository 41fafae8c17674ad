/** The table of features: a row for each operation and input, with columns by network size. */
import { row as markdownRow } from '../report.ts'
import { median } from '../statistics.ts'

export type Column = 'plain' | 'encrypted' | 'peer'

export interface Sample {
  row: readonly [feature: string, operation: string, input: string]
  nodes: number
  column: Column
  system: string
  ms: number
}

const rounded = (value: number, maximumSignificantDigits: number): string =>
  value.toLocaleString('en-US', { maximumSignificantDigits })

export function tableOf(samples: readonly Sample[]): string {
  const sizes = [...new Set(samples.map(({ nodes }) => nodes))]
  const titles = sizes.flatMap((nodes) => [
    `${nodes} ${nodes === 1 ? 'node' : 'nodes'}, ms`,
    'encrypted',
    'peer',
    'ratios'
  ])
  const rows = [...Map.groupBy(samples, ({ row }) => row.join()).values()].map((all) => [
    ...(all[0] as Sample).row,
    ...sizes.flatMap((size) => cellsOf(all.filter(({ nodes }) => nodes === size)))
  ])
  const rule = ['---', '---', '---', ...titles.map(() => '---:')]
  return [['interface', 'operation', 'input', ...titles], rule, ...rows].map(markdownRow).join('\n')
}

/** The medians of one row and network size, and the ratios of Cairn's to the peer's. */
function cellsOf(samples: readonly Sample[]): string[] {
  const { plain, encrypted, peer } = Object.groupBy(samples, ({ column }) => column)
  const medianOf = (some: readonly Sample[]): number => median(some.map(({ ms }) => ms))
  const own = [plain, encrypted].map((some) => (some === undefined ? '' : rounded(medianOf(some), 3)))
  if (peer === undefined) return [...own, '', '']
  const ratios = [plain, encrypted].flatMap((some) =>
    some ? rounded(medianOf(some) / medianOf(peer), 2) : []
  )
  return [...own, `${peer[0]?.system} ${rounded(medianOf(peer), 3)}`, ratios.join('; ')]
}
