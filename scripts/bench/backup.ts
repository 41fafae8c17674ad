/**
 * Backups on one node with one replica, plain and encrypted, beside restic with a local repository: the bytes
 * that each adds on disk, and the time, CPU time and memory of each backup and of a restore.
 * `laptop` adds the bytes and times on a slow line, and `--docs` writes the tables into the manual and the
 * README. `--earlier` adds the columns of another version, given by the entry point of its CLI. `--folders`
 * measures existing folders instead of the generated inputs. It needs GNU time, and `--folders` needs rsync.
 *
 * Run: npm run bench -- backup [--rounds 4] [--only random,dump,sources,small,laptop] [--scale 1]
 *   [--restic PATH] [--earlier PATH] [--docs]
 *   npm run bench -- backup --folders /usr,/opt
 */
import { rmSync } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { availableParallelism, cpus, loadavg, tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { settlingTimeMs } from '@cairn/backup'
import { INPUTS, type Input, writeSources } from './backup-inputs.ts'
import { measureFromLaptop } from './backup-laptop.ts'
import { headlineOf, LAPTOP_TITLE, newResults, tablesOf } from './backup-report.ts'
import { METADATA_FLAGS, measureSystem } from './backup-system.ts'
import { type CairnSetup, measureStep, openCairn, openRestic, type Tool } from './backup-tools.ts'
import { createDaemons, run } from './daemons.ts'
import { flagsOf } from './flags.ts'
import { BENCHMARKS_PAGE, README, writeSections } from './sections.ts'
import { versionIn } from './system.ts'
import { argsOf } from './systems/cairn.ts'

/** Cairn reads a file again if it was younger than this at the previous backup. */
const SETTLE_MS = (await settlingTimeMs()) + 100

const flags = flagsOf({
  rounds: 4,
  only: undefined,
  scale: 1,
  restic: 'restic',
  earlier: undefined,
  folders: undefined,
  docs: false
})
if (!(flags.scale > 0 && flags.scale <= 1)) throw new Error('--scale must be above 0, and at most 1')
if (flags.docs && (flags.scale !== 1 || (flags.only ?? flags.folders) !== undefined))
  throw new Error('--docs needs all inputs in full: omit --only, --scale and --folders')
const known = [...Object.keys(INPUTS), 'laptop']
const names = flags.only?.split(',') ?? known
if (!names.every((name) => known.includes(name))) throw new Error(`--only takes some of ${known}`)

const versions = [{ title: 'Cairn', program: argsOf()[0] as string }]
if (flags.earlier !== undefined) {
  const program = resolve(flags.earlier)
  versions.push({ title: versionIn(await run(process.execPath, [program, '--version'])), program })
}
const setups = versions.flatMap(({ title, program }): (CairnSetup & { title: string })[] => {
  const encrypted = { title: `${title}, encrypted`, program, backupFlags: ['--encrypt'] }
  if (flags.folders === undefined) return [{ title, program, backupFlags: [] }, encrypted]
  return [
    { ...encrypted, backupFlags: ['--encrypt', '--hidden', ...METADATA_FLAGS], restoreFlags: METADATA_FLAGS }
  ]
})
const results = newResults(
  `${availableParallelism()} cores of ${cpus()[0]?.model.trim()}, Node.js ${process.versions.node}`,
  [...setups.map(({ title }) => title), `restic ${versionIn(await run(flags.restic, ['version']))}`]
)

const scratch = await mkdtemp(join(tmpdir(), 'cairn-bench-'))
const notes: string[] = []
try {
  if (flags.folders === undefined) await measureInputs()
  else {
    const folders = flags.folders.split(',').map((folder) => resolve(folder))
    await withTools(async (tools, folder) => {
      notes.push(...(await measureSystem(folders, folder, { tools, results })))
    })
  }
} finally {
  rmSync(scratch, { recursive: true }) // many times faster than a promise for each file
}
const hasRanges = flags.rounds > 1 && flags.folders === undefined
const ranges = hasRanges ? ` Ranges are over ${flags.rounds} rounds, after their median.` : ''
const load = `The load average of the last 15 minutes was ${loadavg()[2]?.toFixed(1)}.`
const report = [`Machine: ${results.machine}. ${load}${ranges}`, tablesOf(results), ...notes].join('\n\n')
console.log(report)
if (flags.scale !== 1) console.log(`\nThe inputs had about ${flags.scale} of the sizes in their titles.`)
if (flags.docs) {
  await writeSections(BENCHMARKS_PAGE, { backups: report })
  await writeSections(README, { backups: headlineOf(results) })
}

/**
 * Writes the inputs of all rounds at the start, so that they settle in one wait, which the laptop's rows use.
 * Nothing is removed before the end: on ext4, files are slower to create beside freshly deleted ones.
 */
async function measureInputs(): Promise<void> {
  const local = names.filter((name) => name !== 'laptop')
  const rounds = Array.from({ length: flags.rounds }, (_, round) => round)
  for (const name of local) for (const round of rounds) await writeInput(name, round)
  const settledMs = performance.now() + SETTLE_MS
  if (names.includes('laptop')) await measureLaptop()
  const leftMs = local.length === 0 ? 0 : settledMs - performance.now()
  if (leftMs > 0) console.error(`waiting ${Math.round(leftMs / 1_000)} s for the files to settle`)
  await wait(Math.max(0, leftMs))
  for (const name of local)
    for (const round of rounds) await withTools((tools, folder) => measure(name, round, tools, folder))
}

function inputFolder(name: string, round: number): string {
  return join(scratch, name, `input-${round}`)
}

/** The round is the seed. */
async function writeInput(name: string, round: number): Promise<void> {
  await mkdir(inputFolder(name, round), { recursive: true })
  await INPUTS[name]?.write(inputFolder(name, round), round, flags.scale)
}

/** Gives `use` one tool for each column, and an empty folder. */
async function withTools(use: (tools: Tool[], folder: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(scratch, 'tools-'))
  const tools: Tool[] = []
  try {
    for (const setup of setups) tools.push(await openCairn(await mkdtemp(join(folder, 'cairn-')), setup))
    tools.push(await openRestic(await mkdtemp(join(folder, 'restic-')), flags.restic))
    await use(tools, folder)
  } finally {
    for (const { daemons } of tools) await daemons.close()
  }
}

async function measureLaptop(): Promise<void> {
  console.error(LAPTOP_TITLE)
  const folder = join(scratch, 'laptop')
  await writeSources(folder, flags.scale)
  for (const [i, { program }] of versions.entries()) {
    const own = await mkdtemp(join(scratch, 'line-'))
    const daemons = createDaemons(own)
    const restic = i === 0 ? flags.restic : undefined
    try {
      await measureFromLaptop({ folder, scratch: own, daemons, program, column: 2 * i, restic }, results)
    } finally {
      await daemons.close()
      await rm(own, { recursive: true })
    }
  }
}

async function measure(name: string, round: number, tools: readonly Tool[], targets: string): Promise<void> {
  const { title, change } = INPUTS[name] as Input
  const folder = inputFolder(name, round)
  const bench = { tools, results, round, inputs: [folder] }
  const backUp = (tool: Tool) => tool.backUp(basename(folder), [folder])
  const targetOf = (column: number): string => join(targets, `restored-${column}`)
  for (const { daemons } of tools) await daemons.idle()
  await measureStep(bench, { size: title, time: `${title}: first backup` }, backUp)
  await measureStep(bench, { time: `${title}: unchanged` }, backUp)
  await measureStep({ ...bench, inputs: [] }, { time: `${title}: restore` }, (tool, column) =>
    tool.restore(basename(folder), targetOf(column))
  )
  for (const [column, tool] of tools.entries())
    await run('diff', ['--recursive', '--brief', folder, tool.restoredAt(targetOf(column), folder, folder)])
  if (change === undefined) return
  await change.apply(folder)
  await measureStep(bench, { size: change.title, time: change.title }, backUp)
}
