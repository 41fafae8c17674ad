/** Real nodes before they get many void removals of pins, and after they have deleted and compacted them. */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { figure, progress } from '../mark/report.ts'
import { archivedRecord, archiveOf, fillArchives, folderMb, withArchive } from './archives.ts'
import { type Base, createBase } from './base.ts'
import { type Cluster, homeOf, withCluster } from './cluster.ts'
import { filledRemovals, fillGoneSets } from './filled-removals.ts'
import type { AddColumn, Values } from './report.ts'

const POLL_MS = 1_000
/** The shortest rest. A node looks for work every two seconds, and a large batch takes some more. */
const REST_SECONDS_MIN = 15

export interface VoidPinsOptions {
  directory: string
  count: number
  /** The nodes that run. Each deletes its records by itself. */
  nodes: readonly number[]
  restSeconds: number
}

interface Run extends Pick<VoidPinsOptions, 'nodes' | 'restSeconds'> {
  readonly base: Base
}

export async function measureVoidPins(options: VoidPinsOptions, addColumn: AddColumn): Promise<void> {
  const { directory, count, nodes } = options
  const base = await createBase(join(directory, 'removed-pins'), 1)
  const root = base.samples[0] as string
  await withCluster(base, async (cluster) => {
    await cluster.startAll()
    await cluster.node(0).client.pins.rm(root)
    await cluster.untilQuiet(2)
  })
  const run = { base, nodes, restSeconds: Math.max(REST_SECONDS_MIN, options.restSeconds) }
  await measureRun(run, addColumn('before'))

  await fillArchives(base, filledRemovals(await archivedRecord(base, root), count))
  await fillGoneSets(base, count)
  const filled = addColumn(`filled with ${figure(count)}`)
  await measureFolders(run, filled)
  await countRefs(run, filled)

  progress('the nodes delete them')
  const deleted = addColumn('deleted')
  const { seconds, cpuSeconds } = await measureRun(run, deleted)
  deleted.set('deletion and compaction, s', seconds)
  deleted.set('deletion and compaction, pins per second', count / seconds)
  deleted.set('deletion and compaction, CPU s of a node', cpuSeconds / nodes.length)
  await measureRun(run, addColumn('restarted'))
}

/** Runs the nodes until they are at rest. Returns the time and the CPU time until their last change. */
async function measureRun(run: Run, values: Values): Promise<{ seconds: number; cpuSeconds: number }> {
  const cost = await withCluster(run.base, async (cluster) => {
    const startedMs = performance.now()
    for (const node of run.nodes) await cluster.start(node)
    const { changedMs, cpuSeconds } = await untilUnchanged(run, cluster)
    values.set('peak memory, MiB', cluster.memoryMib('VmHWM'))
    values.set('memory at rest, MiB', cluster.memoryMib('VmRSS'))
    values.set('memory at rest, MiB without mapped files', cluster.memoryMib('RssAnon'))
    // Before the stop, because LevelDB tidies its folder when it is opened again.
    await measureFolders(run, values)
    return { seconds: (changedMs - startedMs) / 1_000, cpuSeconds }
  })
  await countRefs(run, values)
  return cost
}

/** No request tells how many refs an archive has, so this watches the sizes of its files. */
async function untilUnchanged({ base, nodes, restSeconds }: Run, cluster: Cluster) {
  let last = { files: '', changedMs: performance.now(), cpuSeconds: 0 }
  while (performance.now() < last.changedMs + 1_000 * restSeconds) {
    const files = `${await Promise.all(nodes.map((node) => fileSizes(archiveOf(base, node))))}`
    if (files !== last.files) last = { files, changedMs: performance.now(), cpuSeconds: cluster.cpuSeconds() }
    await wait(POLL_MS)
  }
  return last
}

async function fileSizes(folder: string): Promise<string[]> {
  const describe = async (name: string): Promise<string> =>
    `${name} ${(await stat(join(folder, name), { throwIfNoEntry: false }))?.size}`
  return await Promise.all((await readdir(folder)).map(describe))
}

async function highest({ nodes }: Run, measure: (node: number) => Promise<number>): Promise<number> {
  return Math.max(...(await Promise.all(nodes.map(measure))))
}

async function measureFolders(run: Run, values: Values): Promise<void> {
  const { base } = run
  values.set('data directory, MB', await highest(run, (node) => folderMb(homeOf(base.directory, node))))
  values.set('archive, MB', await highest(run, (node) => folderMb(archiveOf(base, node))))
}

/** The nodes must be stopped. */
async function countRefs(run: Run, values: Values): Promise<void> {
  const count = (node: number) => withArchive(run.base, node, async (one) => (await one.partitions()).size())
  values.set('refs in the archive', await highest(run, count))
}
