/**
 * The headline benchmark: Cairn beside every other installed system, in interleaved rounds of one run. Prints
 * its tables; `--docs` writes them into the benchmarks page and the README instead.
 */
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises'
import { availableParallelism, cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createDaemons, until } from './daemons.ts'
import { flagsOf } from './flags.ts'
import { largePuts } from './large-puts.ts'
import { isIsolated } from './network.ts'
import { pageSectionsOf, type Results, readmeSectionsOf, type Sample } from './report.ts'
import { type Endpoint, send } from './s3-client.ts'
import { BENCHMARKS_PAGE, README, writeSections } from './sections.ts'
import { cairn } from './systems/cairn.ts'
import { garage } from './systems/garage.ts'
import { kubo } from './systems/kubo.ts'
import { minio } from './systems/minio.ts'
import { seaweedfs } from './systems/seaweedfs.ts'
import { cliRound, type Figure, type Round, s3Round } from './workloads.ts'

interface Contender extends Pick<Sample, 'system' | 'through'> {
  measure(round: Round): AsyncIterable<Figure>
}

const SYSTEMS = [cairn, garage, minio, seaweedfs, kubo]
/** The discarded first round runs small-object workloads this much longer, to warm the JIT compiler. */
const WARM_UP_FACTOR = 3

const flags = flagsOf({
  rounds: 3,
  seconds: 4,
  mib: 128,
  files: 1_000,
  only: undefined,
  json: false,
  docs: false
})
if (flags.docs && !isIsolated) throw new Error('the published figures need a network namespace; see above')
const chosen = flags.only?.toLowerCase().split(',')
const cores = `${availableParallelism()} cores of ${cpus()[0]?.model.trim()}`
const machine = `${cores}, Node.js ${process.versions.node}`
const { rounds, seconds } = flags
const results: Results = { machine, rounds, seconds, systems: [], missing: [], samples: [], largePuts: [] }

const scratch = await mkdtemp(join(tmpdir(), 'cairn-bench-'))
const daemons = createDaemons(scratch)
/** Cairn's S3 nodes are a group of their own, so that their CPU time can be told apart. */
const own = createDaemons(scratch)
const idle = async () => void (await Promise.all([daemons.idle(), own.idle()]))
let ownEndpoint: Endpoint | undefined
try {
  const contenders = await startAll()
  for (let i = 0; i <= rounds; i++) {
    const warmUp = { seconds: seconds * WARM_UP_FACTOR, idle: async () => {} }
    const round = { ...flags, scratch, idle, ...(i === 0 ? warmUp : {}) }
    for (const { system, through, measure } of contenders) {
      console.error(`${i === 0 ? 'warm-up' : `round ${i} of ${rounds}`}: ${system}, ${through}`)
      for await (const figure of measure(round))
        if (i > 0) results.samples.push({ system, through, ...figure })
    }
  }
  if (ownEndpoint !== undefined)
    for await (const row of largePuts(ownEndpoint, own, { ...flags, scratch })) results.largePuts.push(row)
} catch (error) {
  console.error((await readFile(join(scratch, 'daemons.log'), 'utf8')).split('\n').slice(-20).join('\n'))
  throw error
} finally {
  await Promise.all([daemons.close(), own.close()])
  await rm(scratch, { recursive: true })
}

if (flags.docs) {
  await writeSections(BENCHMARKS_PAGE, pageSectionsOf(results))
  await writeSections(README, readmeSectionsOf(results))
}
if (flags.json) console.log(JSON.stringify(results))
else if (!flags.docs) console.log(Object.values(pageSectionsOf(results)).join('\n\n'))

async function startAll(): Promise<Contender[]> {
  const contenders: Contender[] = []
  for (const { name, acknowledgement, version, startS3, startCli } of SYSTEMS) {
    if (chosen?.includes(name.toLowerCase()) === false) continue
    try {
      results.systems.push({ name, acknowledgement, version: await version() })
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
      results.missing.push(name)
      continue
    }
    console.error(`starting ${name}`)
    const directory = join(scratch, name)
    await mkdir(directory)
    if (startS3 !== undefined) {
      const endpoint = await startS3(directory, name === cairn.name ? own : daemons)
      if (name === cairn.name) ownEndpoint = endpoint
      await until(`${name} accepts objects`, () => send(endpoint, 'PUT', 'first', Buffer.alloc(4_096)))
      contenders.push({ system: name, through: 's3', measure: (round) => s3Round(endpoint, round) })
    }
    if (startCli !== undefined) {
      const cli = await startCli(join(directory, 'single'), daemons)
      contenders.push({ system: name, through: 'cli', measure: (round) => cliRound(cli, round) })
    }
  }
  return contenders
}
