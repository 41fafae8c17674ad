/** Markdown output of the comparison: its sections of the benchmarks page, and the README's table. */
import type { LargePuts } from './large-puts.ts'
import type { Sections } from './sections.ts'
import { median } from './statistics.ts'
import type { Figure } from './workloads.ts'

export interface Sample extends Figure {
  system: string
}

export interface Results {
  machine: string
  rounds: number
  seconds: number
  systems: { name: string; version: string; acknowledgement: string }[]
  /** Systems that are not installed. */
  missing: string[]
  samples: Sample[]
  largePuts: LargePuts[]
}

const LARGE_PUT_COLUMNS = ['rate', 'CPU', 'floor', 'ratio', 'hashing', 'encryption', 'I/O', 'compression']

export const row = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
const number = (value: number): string => value.toLocaleString('en-US', { maximumSignificantDigits: 3 })

/** Medians, the best of each row in bold; with `ranges` also the lowest and highest value. */
function tableOf({ samples }: Results, ranges: boolean): string {
  const systems = [...new Set(samples.map(({ system }) => system))]
  const rows = [...Map.groupBy(samples, ({ workload }) => workload)].map(([workload, all]) => {
    const { unit } = all[0] as Sample
    const columns = systems.map((name) =>
      all.filter(({ system }) => system === name).map(({ value }) => value)
    )
    const best = (unit.endsWith('/s') ? Math.max : Math.min)(...columns.map(median))
    const cells = columns.map((values) => {
      const text = `${number(median(values))} ${unit}`
      const range = ranges ? ` (${number(Math.min(...values))}–${number(Math.max(...values))})` : ''
      return (median(values) === best ? `**${text}**` : text) + range
    })
    return row([workload, ...cells])
  })
  return [row(['workload', ...systems]), row(['---', ...systems.map(() => '---:')]), ...rows].join('\n')
}

function largePutRow({ data, mbPerSecond, cpuMs, floor }: LargePuts): string {
  const steps = [floor.hashing, floor.encryption, floor['I/O'], floor.compression]
  const floorMs = steps.reduce((sum, ms) => sum + ms)
  const times = [cpuMs, floorMs, cpuMs / floorMs, ...steps].map((value) => value.toFixed(1))
  return row([data, `${number(mbPerSecond)} MB/s`, ...times])
}

export function readmeSectionsOf(results: Results): Sections {
  const caption =
    `S3 on three nodes, mixed data, warm servers, medians of ${results.rounds} rounds on one machine ` +
    `(${results.machine}). ` +
    'Garage and SeaweedFS do not sync by default; Cairn and MinIO do. ' +
    '[Method and ranges](docs/reference/benchmarks.md).'
  return { benchmark: `${tableOf(results, false)}\n\n${caption}` }
}

export function pageSectionsOf(results: Results): Sections {
  const { machine, rounds, seconds, systems, missing } = results
  const absent = missing.length === 0 ? '' : ` Not installed, so not measured: ${missing.join(', ')}.`
  return {
    run:
      `Machine: ${machine}. Each cell is the median of ${rounds} rounds. ` +
      `A round runs each small-object workload for ${seconds} s.${absent}`,
    s3: tableOf(results, true),
    'large puts': [
      row(['data', ...LARGE_PUT_COLUMNS]),
      row(['---', ...LARGE_PUT_COLUMNS.map(() => '---:')]),
      ...results.largePuts.map(largePutRow)
    ].join('\n'),
    systems: [
      row(['system', 'version', 'deployment and guarantee']),
      row(['---', '---', '---']),
      ...systems.map(({ name, version, acknowledgement }) => row([name, version, acknowledgement]))
    ].join('\n')
  }
}
