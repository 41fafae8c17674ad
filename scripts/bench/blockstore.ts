/**
 * `@helia/unixfs` on `cairnBlockstore` with three nodes, beside `blockstore-fs`, in interleaved rounds of one
 * run. Prints its table; `--docs` writes it into the benchmarks page instead.
 */
import { randomUUID } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { availableParallelism, cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Client } from '@cairn/client'
import { cairnBlockstore } from '@cairn/client/blockstore'
import { type UnixFS, unixfs } from '@helia/unixfs'
import { FsBlockstore } from 'blockstore-fs'
import type { Blockstore } from 'interface-blockstore'
import type { CID } from 'multiformats/cid'
import { createDaemons, until } from './daemons.ts'
import { flagsOf } from './flags.ts'
import { BENCHMARKS_PAGE, writeSections } from './sections.ts'
import { median } from './statistics.ts'
import { startNode } from './systems/cairn.ts'

const NODES = 3
const FOLDERS = 20
/** Concurrent calls of each kind of caller. 50 is the default of the importer. */
const CALLERS = [
  { adds: 50, reads: 16 },
  { adds: 1, reads: 1 }
]

interface File {
  path: string
  content: Buffer
}

interface Sample {
  workload: string
  system: string
  seconds: number
  /** Of this process and the nodes. */
  cpuSeconds: number
}

const flags = flagsOf({ rounds: 3, files: 2_000, docs: false })
const scratch = await mkdtemp(join(tmpdir(), 'cairn-bench-'))
const daemons = createDaemons(scratch)
const samples: Sample[] = []
try {
  const client = await startNetwork()
  const systems: Record<string, (name: string) => Promise<Blockstore>> = {
    Cairn: async (name) => cairnBlockstore(client, name),
    async 'blockstore-fs'(name) {
      const store = new FsBlockstore(join(scratch, name))
      await store.open()
      return store
    }
  }
  for (let round = 0; round <= flags.rounds; round++) {
    console.error(round === 0 ? 'warm-up' : `round ${round} of ${flags.rounds}`)
    for (const { adds, reads } of CALLERS) {
      const name = randomUUID()
      const files = filesOf(name)
      for (const [system, open] of Object.entries(systems)) {
        const fs = unixfs({ blockstore: await open(name) })
        const added = await measure(() => addFiles(fs, files, adds))
        const read = await measure(() => readFiles(fs, added.result, files, reads))
        if (round === 0) continue
        samples.push({ system, workload: `add, ${adds} in flight`, ...added.times })
        samples.push({ system, workload: `read, ${reads} in flight`, ...read.times })
        samples.push({
          system,
          workload: `both, ${adds} and ${reads} in flight`,
          seconds: added.times.seconds + read.times.seconds,
          cpuSeconds: added.times.cpuSeconds + read.times.cpuSeconds
        })
      }
    }
  }
} finally {
  await daemons.close()
  await rm(scratch, { recursive: true })
}
if (flags.docs) await writeSections(BENCHMARKS_PAGE, { blockstore: report() })
else console.log(report())

async function startNetwork(): Promise<Client> {
  const first = await startNode(join(scratch, 'node-0'), daemons, [])
  const env = { CAIRN_JOIN: await first.invite() }
  for (let i = 1; i < NODES; i++) await startNode(join(scratch, `node-${i}`), daemons, [], env)
  await until(`Cairn has ${NODES} nodes`, async () => {
    if ((await first.status()).alive < NODES) throw new Error('not yet')
  })
  return first
}

/** About 1 KB each. The salt keeps a round from finding the blocks of an earlier one. */
function filesOf(salt: string): File[] {
  return Array.from({ length: flags.files }, (_, i) => ({
    path: `d${i % FOLDERS}/f${i}.txt`,
    content: Buffer.from(salt + `file ${i}\n`.repeat(100))
  }))
}

async function addFiles(fs: UnixFS, files: readonly File[], inFlight: number): Promise<CID> {
  const options = { wrapWithDirectory: true, fileImportConcurrency: inFlight }
  const root = (await Array.fromAsync(fs.addAll(files, options))).at(-1)
  if (root === undefined) throw new Error('nothing was added')
  return root.cid
}

/** Each file is read by its path from the root, as a gateway does. */
async function readFiles(fs: UnixFS, root: CID, files: readonly File[], inFlight: number): Promise<void> {
  const queue = files.values()
  const reader = async (): Promise<void> => {
    for (const { path, content } of queue) {
      const bytes = Buffer.concat(await Array.fromAsync(fs.cat(root, { path })))
      if (!content.equals(bytes)) throw new Error(`${path} has other bytes`)
    }
  }
  await Promise.all(Array.from({ length: inFlight }, reader))
}

async function measure<T>(work: () => Promise<T>) {
  await daemons.idle()
  const [startedMs, own, nodes] = [performance.now(), process.cpuUsage(), daemons.cpuSeconds()]
  const result = await work()
  const { user, system } = process.cpuUsage(own)
  const cpuSeconds = (user + system) / 1e6 + daemons.cpuSeconds() - nodes
  return { result, times: { seconds: (performance.now() - startedMs) / 1_000, cpuSeconds } }
}

function report(): string {
  const rows = [...Map.groupBy(samples, ({ workload }) => workload)].map(([workload, all]) => {
    const medianOf = (name: string, field: 'seconds' | 'cpuSeconds'): number =>
      median(all.filter(({ system }) => system === name).map((sample) => sample[field]))
    const cell = (name: string): string =>
      `${medianOf(name, 'seconds').toFixed(2)} s (${medianOf(name, 'cpuSeconds').toFixed(2)} s)`
    const ratio = medianOf('Cairn', 'seconds') / medianOf('blockstore-fs', 'seconds')
    return `| ${workload} | ${cell('Cairn')} | ${cell('blockstore-fs')} | ${ratio.toFixed(1)} |`
  })
  const machine = `${availableParallelism()} cores of ${cpus()[0]?.model.trim()}`
  return [
    `| ${flags.files.toLocaleString('en-US')} files | Cairn (CPU) | blockstore-fs (CPU) | ratio |`,
    '| --- | ---: | ---: | ---: |',
    ...rows,
    '',
    `Medians of ${flags.rounds} rounds on ${machine}, Node.js ${process.versions.node}.`
  ].join('\n')
}
