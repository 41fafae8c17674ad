/** The results of the S3 benchmark, as a Markdown table and as curves over the object size. */
import { writeFile } from 'node:fs/promises'
import { cpus } from 'node:os'
import { BENCHMARKS_PAGE, writeSections } from './sections.ts'
import { median } from './statistics.ts'

export interface Workload {
  readonly method: 'PUT' | 'GET' | 'HEAD' | 'DELETE' | 'mixed'
  readonly bytes: number
  readonly clients: number
  /** The first requests after the servers' start. */
  readonly isCold?: true
}

export interface Sample {
  latencyMs: number
  perSecond: number
  /** Of all servers, per request. */
  cpuMs: number
  /** Of the largest server. */
  peakMib: number
}

export interface Results {
  readonly name: string
  readonly samples: ReadonlyMap<Workload, Sample[]>
}

/** The manual takes smaller PUTs and GETs from the headline benchmark, so that each figure has one source. */
const SMALLEST_IN_MANUAL_BYTES = 16 * 1_024
const PANEL = { width: 420, height: 260, left: 56, right: 24, top: 34, bottom: 34 }
const COLOURS = ['#1f6feb', '#c2570c']

const sizeOf = (bytes: number): string =>
  bytes < 2 ** 20 ? `${bytes / 2 ** 10} KiB` : `${bytes / 2 ** 20} MiB`
const figure = (value: number): string => Number(value.toPrecision(3)).toLocaleString('en')
const medianOf = ({ samples }: Results, workload: Workload, field: keyof Sample): number =>
  median((samples.get(workload) ?? []).map((sample) => sample[field]))

export function labelOf({ method, bytes, clients, isCold }: Workload): string {
  const label = `${method} ${sizeOf(bytes)}, ${clients === 1 ? '1 client' : `${clients} clients`}`
  return isCold ? `${label}, just started` : label
}

export function tableOf(workloads: readonly Workload[], all: readonly Results[]): string {
  const header = [
    'workload',
    ...['', ', CPU', ', memory'].flatMap((suffix) => all.map(({ name }) => name + suffix))
  ]
  const rows = workloads.map((workload) => {
    const cells = (field: keyof Sample, unit: string) =>
      all.map((one) => figure(medianOf(one, workload, field)) + unit)
    const speeds = workload.clients === 1 ? cells('latencyMs', ' ms') : cells('perSecond', '/s')
    return [labelOf(workload), ...speeds, ...cells('cpuMs', ' ms'), ...cells('peakMib', ' MiB')]
  })
  const lines = [header, header.map((_, i) => (i === 0 ? '---' : '---:')), ...rows]
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

/** One curve per system, on logarithmic axes. */
function panelOf(points: readonly Workload[], all: readonly Results[]): string {
  const { width, height, left, right, top, bottom } = PANEL
  const { method, clients } = points[0] as Workload
  const [field, title] =
    clients === 1
      ? (['latencyMs', '1 client: median latency, ms'] as const)
      : (['perSecond', 'many clients: requests per second'] as const)
  const curves = all.map((one) => points.map((workload) => Math.log10(medianOf(one, workload, field))))
  const low = Math.floor(Math.min(...curves.flat()))
  const high = Math.floor(Math.max(...curves.flat())) + 1
  const x = (i: number) => (left + (i * (width - left - right)) / Math.max(1, points.length - 1)).toFixed(1)
  const y = (value: number) => (top + ((high - value) * (height - top - bottom)) / (high - low)).toFixed(1)
  const grid = Array.from({ length: high - low + 1 }, (_, i) => low + i).map(
    (power) =>
      `<path d="M${left} ${y(power)}H${width - right}" stroke="#ddd"/>` +
      `<text x="${left - 6}" y="${y(power)}" dy="4" text-anchor="end">${figure(10 ** power)}</text>`
  )
  const sizes = points.flatMap(({ bytes }, i) =>
    i % 2 === 0
      ? `<text x="${x(i)}" y="${height - bottom + 18}" text-anchor="middle">${sizeOf(bytes)}</text>`
      : []
  )
  const lines = curves.map((values, at) => {
    const through = values.map((value, i) => `${x(i)},${y(value)}`).join(' ')
    const labelX = width - right - 50 * (all.length - 1 - at)
    const label = `<text x="${labelX}" y="18" text-anchor="end" fill="${COLOURS[at]}">${all[at]?.name}</text>`
    return `<polyline points="${through}" fill="none" stroke="${COLOURS[at]}" stroke-width="2"/>${label}`
  })
  return [
    `<text x="12" y="18" font-weight="bold">${method}, ${title}</text>`,
    ...grid,
    ...sizes,
    ...lines
  ].join('\n')
}

function curvesOf(workloads: readonly Workload[], all: readonly Results[]): string {
  const { width, height } = PANEL
  const panels = ['PUT', 'GET'].flatMap((method, row) =>
    [true, false].map((isAlone, column) => {
      const points = workloads.filter(
        (one) => !one.isCold && one.method === method && (one.clients === 1) === isAlone
      )
      return `<g transform="translate(${column * width} ${row * height})">\n${panelOf(points, all)}\n</g>`
    })
  )
  const size = `viewBox="0 0 ${2 * width} ${2 * height}" font-family="sans-serif" font-size="12"`
  const title = '<title>S3 latency and request rate by object size</title>'
  const body = [title, '<rect width="100%" height="100%" fill="#fff"/>', ...panels].join('\n')
  return `<svg xmlns="http://www.w3.org/2000/svg" ${size}>\n${body}\n</svg>\n`
}

export async function writeManual(
  workloads: readonly Workload[],
  all: readonly Results[],
  { rounds, seconds }: { rounds: number; seconds: number }
): Promise<void> {
  const rows = workloads.filter(
    ({ method, bytes }) => bytes >= SMALLEST_IN_MANUAL_BYTES || (method !== 'PUT' && method !== 'GET')
  )
  const run =
    `Machine: ${cpus().length} cores of ${cpus()[0]?.model.trim()}, Node.js ${process.versions.node}. ` +
    `Each cell is ${rounds === 1 ? 'one round' : `the median of ${rounds} rounds`} of ${seconds} s.`
  await writeSections(BENCHMARKS_PAGE, { 'by size': `${run}\n\n${tableOf(rows, all)}` })
  await writeFile(new URL('../../docs/images/s3-by-size.svg', import.meta.url), curvesOf(rows, all))
}
