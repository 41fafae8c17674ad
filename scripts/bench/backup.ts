/**
 * Backups on one node with one replica, plain and encrypted, beside restic with a local repository: the bytes
 * that each adds on disk, and the times of a first backup, an unchanged one and a restore. `laptop` adds
 * the bytes and times on a slow line, and `--docs` writes the tables into the manual and the README.
 *
 * Run: npm run bench -- backup [--seeds 4] [--only random,dump,sources,small,laptop] [--scale 1]
 *   [--restic PATH] [--docs]
 */
import { mkdir, mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { availableParallelism, cpus, tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { settlingTimeMs } from '@cairn/backup/internal'
import { INPUTS, type Input, writeSources } from './backup-inputs.ts'
import { measureFromLaptop } from './backup-laptop.ts'
import { type BackupResults, headlineOf, LAPTOP_TITLE, record, tablesOf } from './backup-report.ts'
import { createDaemons, type Daemons, run } from './daemons.ts'
import { flagsOf } from './flags.ts'
import { BENCHMARKS_PAGE, README, writeSections } from './sections.ts'
import { versionIn } from './system.ts'
import { cli, startNode } from './systems/cairn.ts'

/** One backup program with an empty store. A folder's name is also that of its backup. */
interface Tool {
  store: string
  backUp(folder: string): Promise<unknown>
  /** Returns where the folder's files are. */
  restore(folder: string, target: string): Promise<string>
}

/** Cairn reads a file again if it was younger than this at the previous backup. */
const SETTLE_MS = (await settlingTimeMs()) + 100

const flags = flagsOf({ seeds: 4, only: undefined, scale: 1, restic: 'restic', docs: false })
if (!(flags.scale > 0 && flags.scale <= 1)) throw new Error('--scale must be above 0, and at most 1')
if (flags.docs && (flags.scale !== 1 || flags.only !== undefined))
  throw new Error('--docs needs all inputs in full: omit --only and --scale')
const results: BackupResults = {
  machine: `${availableParallelism()} cores of ${cpus()[0]?.model.trim()}, Node.js ${process.versions.node}`,
  resticVersion: versionIn(await run(flags.restic, ['version'])),
  sizes: new Map(),
  traffic: new Map(),
  times: new Map()
}
const { sizes, times } = results

const known = [...Object.keys(INPUTS), 'laptop']
const names = flags.only?.split(',') ?? known
if (!names.every((name) => known.includes(name))) throw new Error(`--only takes some of ${known}`)
for (const name of names) {
  const input = INPUTS[name]
  console.error(input?.title ?? LAPTOP_TITLE)
  const scratch = await mkdtemp(join(tmpdir(), 'cairn-bench-'))
  const daemons = createDaemons(scratch)
  try {
    await (input === undefined ? measureLaptop(scratch, daemons) : measure(input, scratch, daemons))
  } finally {
    await daemons.close()
    await rm(scratch, { recursive: true })
  }
}
const ranges = flags.seeds > 1 ? ` Ranges are over ${flags.seeds} seeds, after their mean.` : ''
const report = `Machine: ${results.machine}.${ranges}\n\n${tablesOf(results)}`
console.log(report)
if (flags.scale !== 1) console.log(`\nThe inputs had about ${flags.scale} of the sizes in their titles.`)
if (flags.docs) {
  await writeSections(BENCHMARKS_PAGE, { backups: report })
  await writeSections(README, { backups: headlineOf(results) })
}

async function measureLaptop(scratch: string, daemons: Daemons): Promise<void> {
  const folder = join(scratch, 'input')
  await writeSources(folder, flags.scale)
  await measureFromLaptop({ folder, scratch, daemons, restic: flags.restic }, results)
}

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
    await input.write(folder, seed, flags.scale)
    if (seed === 0) console.error(`  waiting ${Math.round(SETTLE_MS / 1_000)} s for the files to settle`)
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
