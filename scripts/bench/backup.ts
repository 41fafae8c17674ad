/**
 * Backups on one node with one replica, plain and encrypted, beside restic with a local repository: the bytes
 * that each adds on disk, and the times of a first backup, an unchanged one and a restore.
 *
 * Run: npm run bench -- backup [--seeds 4] [--only random,dump,sources,small] [--restic PATH]
 */
import { mkdir, mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { availableParallelism, cpus, tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { INPUTS, type Input } from './backup-inputs.ts'
import { createDaemons, type Daemons, run } from './daemons.ts'
import { flagsOf } from './flags.ts'
import { versionIn } from './system.ts'
import { cli, startNode } from './systems/cairn.ts'

/** One backup program with an empty store. A folder's name is also that of its backup. */
interface Tool {
  store: string
  backUp(folder: string): Promise<unknown>
  /** Returns where the folder's files are. */
  restore(folder: string, target: string): Promise<string>
}

/** Cairn reads a file again if it was younger than 2.5 s at the previous backup. */
const SETTLE_MS = 2_600

const flags = flagsOf({ seeds: 4, only: undefined, restic: 'restic' })
const version = versionIn(await run(flags.restic, ['version']))
const COLUMNS = ['Cairn', 'Cairn, encrypted', `restic ${version}`]
/** The samples of each row, by column. */
const sizes = new Map<string, number[][]>()
const times = new Map<string, number[][]>()

for (const name of flags.only?.split(',') ?? Object.keys(INPUTS)) {
  const input = INPUTS[name]
  if (input === undefined) throw new Error(`--only takes some of ${Object.keys(INPUTS)}, not ${name}`)
  console.error(input.title)
  const scratch = await mkdtemp(join(tmpdir(), 'cairn-bench-'))
  const daemons = createDaemons(scratch)
  try {
    await measure(input, scratch, daemons)
  } finally {
    await daemons.close()
    await rm(scratch, { recursive: true })
  }
}
console.log(
  `${availableParallelism()} cores of ${cpus()[0]?.model.trim()}, Node.js ${process.versions.node}\n`
)
console.log(`${tableOf('bytes added on disk', sizes, 1e6, 'MB')}\n`)
if (flags.seeds > 1) console.log(`Ranges are over ${flags.seeds} seeds, after their mean.\n`)
console.log(tableOf('time', times, 1_000, 's'))

async function measure(input: Input, scratch: string, daemons: Daemons): Promise<void> {
  const tools = await Promise.all([
    openCairn(join(scratch, 'plain'), daemons, []),
    openCairn(join(scratch, 'encrypted'), daemons, ['--encrypt']),
    openRestic(scratch)
  ])
  /** Runs a step with each tool in turn, and records its time and added bytes under these titles. */
  const step = async (titles: { time?: string; size?: string }, action: (tool: Tool) => Promise<unknown>) => {
    for (const [column, tool] of tools.entries()) {
      const before = await bytesIn(tool.store)
      const startedMs = performance.now()
      await action(tool)
      record(times, titles.time, column, performance.now() - startedMs)
      await daemons.idle()
      record(sizes, titles.size, column, (await bytesIn(tool.store)) - before)
    }
  }
  const { title, change } = input
  for (let seed = 0; seed < (input.isSeeded ? flags.seeds : 1); seed++) {
    const folder = join(scratch, `input-${seed}`)
    const backUp = (tool: Tool) => tool.backUp(folder)
    await mkdir(folder)
    await input.write(folder, seed)
    await Promise.all([daemons.idle(), seed === 0 && wait(SETTLE_MS)])
    await step({ size: title, time: `${title}: first backup` }, backUp)
    if (seed === 0) {
      await step({ time: `${title}: unchanged` }, backUp)
      const restored: string[] = []
      await step({ time: `${title}: restore` }, async (tool) => {
        restored.push(await tool.restore(folder, join(scratch, `restored-${restored.length}`)))
      })
      for (const copy of restored) await run('diff', ['--recursive', '--brief', folder, copy])
    }
    if (change === undefined) continue
    await change.apply(folder)
    await step({ size: change.title, time: change.title }, backUp)
  }
}

async function openCairn(home: string, daemons: Daemons, options: readonly string[]): Promise<Tool> {
  await startNode(home, daemons, ['--replicas', '1'])
  return {
    store: join(home, 'store'),
    backUp: (folder) => cli('--home', home, 'backup', folder, '--name', basename(folder), ...options),
    restore: (folder, target) => cli('--home', home, 'get', basename(folder), '-o', target).then(() => target)
  }
}

async function openRestic(scratch: string): Promise<Tool> {
  const store = join(scratch, 'restic')
  const env = { RESTIC_REPOSITORY: store, RESTIC_PASSWORD: 'x', RESTIC_CACHE_DIR: join(scratch, 'cache') }
  const restic = (...args: string[]) => run(flags.restic, ['--quiet', ...args], env)
  await restic('init')
  return {
    store,
    backUp: (folder) => restic('backup', folder),
    restore: (folder, target) =>
      restic('restore', 'latest', '--target', target).then(() => join(target, folder))
  }
}

async function bytesIn(folder: string): Promise<number> {
  const paths = await readdir(folder, { recursive: true })
  const all = await Promise.all(paths.map((path) => stat(join(folder, path))))
  return all.reduce((sum, stats) => sum + (stats.isFile() ? stats.size : 0), 0)
}

function record(
  rows: Map<string, number[][]>,
  title: string | undefined,
  column: number,
  value: number
): void {
  if (title === undefined) return
  const row = rows.get(title) ?? COLUMNS.map((): number[] => [])
  row[column]?.push(value)
  rows.set(title, row)
}

function tableOf(heading: string, rows: Map<string, number[][]>, divisor: number, unit: string): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
  const number = (value: number) => (value / divisor).toLocaleString('en-US', { maximumSignificantDigits: 3 })
  const meanOf = (values: number[] = []): number =>
    values.reduce((sum, value) => sum + value, 0) / values.length
  const cellOf = (values: number[]): string => {
    const [least, most] = [number(Math.min(...values)), number(Math.max(...values))]
    return `${number(meanOf(values))} ${unit}${least === most ? '' : ` (${least}–${most})`}`
  }
  const body = [...rows].map(([title, columns]) => {
    const ratios = columns.slice(0, -1).map((values) => (meanOf(values) / meanOf(columns.at(-1))).toFixed(2))
    return line([title, ...columns.map(cellOf), ratios.join(', ')])
  })
  const head = [heading, ...COLUMNS, 'ratios to restic']
  return [line(head), line(head.map((_, i) => (i === 0 ? '---' : '---:'))), ...body].join('\n')
}
