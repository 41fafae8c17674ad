/** The programs of the backup benchmark behind one interface, and the measurement of one step. */
import { readdir, readFile, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { ifExists } from '@cairn/blocks/node'
import { type BackupResults, record } from './backup-report.ts'
import { createDaemons, type Daemons, run } from './daemons.ts'
import { startNode } from './systems/cairn.ts'

/** A backup of a whole system on a busy machine. */
export const LONG_COMMAND_MS = 3 * 3_600_000

/** One backup program with an empty store. */
export interface Tool {
  store: string
  /** Its node, if it has one. */
  daemons: Daemons
  backUp(name: string, paths: readonly string[]): Promise<Usage>
  /** Restores the latest backup. */
  restore(name: string, target: string): Promise<Usage>
  /** Where a restore puts a path, if `root` is the common parent of the backup's paths. */
  restoredAt(target: string, root: string, path: string): string
}

interface Usage {
  cpuMs: number
  peakBytes: number
}

/** Runs a command under GNU time. */
async function timed(folder: string, command: readonly string[], env: object = {}): Promise<Usage> {
  const file = join(folder, 'usage')
  await run('time', ['--output', file, '--format', '%U %S %M', ...command], env, LONG_COMMAND_MS)
  const [user = 0, system = 0, peakKib = 0] = (await readFile(file, 'utf8')).split(' ').map(Number)
  return { cpuMs: 1_000 * (user + system), peakBytes: 1_024 * peakKib }
}

export interface CairnSetup {
  /** The entry point of the CLI. */
  program: string
  backupFlags: readonly string[]
  restoreFlags?: readonly string[]
}

/** @param folder exists, and is empty */
export async function openCairn(folder: string, setup: CairnSetup): Promise<Tool> {
  const [home, daemons] = [join(folder, 'home'), createDaemons(folder)]
  await startNode(home, daemons, ['--replicas', '1'], {}, setup.program)
  return cairnTool(home, daemons, setup)
}

/** @param home of a running node */
export function cairnTool(home: string, daemons: Daemons, setup: CairnSetup): Tool {
  const { program, backupFlags, restoreFlags = [] } = setup
  const cairn = (...args: string[]) =>
    timed(dirname(home), [process.execPath, program, '--home', home, ...args])
  return {
    store: join(home, 'store'),
    daemons,
    backUp: (name, paths) => cairn('backup', ...paths, '--name', name, ...backupFlags),
    restore: (name, target) => cairn('get', name, '-o', target, ...restoreFlags),
    restoredAt: (target, root, path) => join(target, path.slice(root.length))
  }
}

export async function openRestic(folder: string, program: string): Promise<Tool> {
  const store = join(folder, 'repository')
  const env = { RESTIC_REPOSITORY: store, RESTIC_PASSWORD: 'x', RESTIC_CACHE_DIR: join(folder, 'cache') }
  const restic = (...args: string[]) => timed(folder, [program, '--quiet', ...args], env)
  await restic('init')
  return {
    store,
    daemons: createDaemons(folder),
    backUp: (_name, paths) => restic('backup', ...paths),
    restore: (_name, target) => restic('restore', 'latest', '--target', target),
    restoredAt: (target, _root, path) => join(target, path)
  }
}

export interface Bench {
  tools: readonly Tool[]
  results: BackupResults
  /** Every second round takes the tools in reverse order. */
  round: number
  /** The folders that the steps read. */
  inputs: readonly string[]
}

export const inTurn = <T>(all: Iterable<T>, round: number): T[] =>
  round % 2 === 0 ? [...all] : [...all].reverse()

/**
 * Reads folders into the page cache. A system may drop idle pages, so the first tool would otherwise read
 * from the disk for all the others.
 */
export async function warmUp(folders: readonly string[]): Promise<void> {
  const script = 'find "$@" -type f -readable -print0 | xargs -0 -r cat >/dev/null'
  if (folders.length > 0) await run('sh', ['-c', script, 'sh', ...folders], {}, LONG_COMMAND_MS)
}

/** Runs a step with each tool in turn. `time` titles its times and memory, and `size` its bytes on disk. */
export async function measureStep(
  { tools, results, round, inputs }: Bench,
  titles: { time: string; size?: string },
  action: (tool: Tool, column: number) => Promise<Usage>
): Promise<void> {
  for (const [column, tool] of inTurn(tools.entries(), round)) {
    await warmUp([...inputs, tool.store])
    const [bytesBefore, cpuBefore] = [await bytesIn(tool.store), tool.daemons.cpuSeconds()]
    const startedMs = performance.now()
    const { cpuMs, peakBytes } = await action(tool, column)
    const elapsedMs = performance.now() - startedMs
    await tool.daemons.idle()
    const allCpuMs = cpuMs + 1_000 * (tool.daemons.cpuSeconds() - cpuBefore)
    record(results.times, titles.time, column, elapsedMs)
    record(results.cpu, titles.time, column, allCpuMs)
    record(results.memory, titles.time, column, peakBytes)
    record(results.sizes, titles.size, column, (await bytesIn(tool.store)) - bytesBefore)
    const figures = [elapsedMs / 1_000, allCpuMs / 1_000, peakBytes / 1e6].map((one) => one.toFixed(1))
    console.error(`  ${titles.time}, ${results.columns[column]}: %s s, %s CPU s, %s MB`, ...figures)
  }
}

async function bytesIn(folder: string): Promise<number> {
  const paths = await readdir(folder, { recursive: true })
  // The node may remove a file of its index meanwhile.
  const all = await Promise.all(paths.map((path) => ifExists(stat(join(folder, path)))))
  return all.reduce((sum, stats) => sum + (stats?.isFile() === true ? stats.size : 0), 0)
}
