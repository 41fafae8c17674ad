/**
 * The headline benchmark: Cairn beside every installed S3 server, in interleaved rounds of one run. Prints
 * its tables; `--docs` writes them into the benchmarks page and the README instead.
 */
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises'
import { availableParallelism, cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createDaemons, until } from './daemons.ts'
import { flagsOf } from './flags.ts'
import { largePuts } from './large-puts.ts'
import { isIsolated } from './network.ts'
import { pageSectionsOf, type Results, readmeSectionsOf } from './report.ts'
import { type Endpoint, send } from './s3-client.ts'
import { BENCHMARKS_PAGE, README, writeSections } from './sections.ts'
import { cairn } from './systems/cairn.ts'
import { garage } from './systems/garage.ts'
import { minio } from './systems/minio.ts'
import { seaweedfs } from './systems/seaweedfs.ts'
import { s3Round } from './workloads.ts'

const SYSTEMS = [cairn, garage, minio, seaweedfs]
/** The discarded first round runs small-object workloads this much longer, to warm the JIT compiler. */
const WARM_UP_FACTOR = 3

const flags = flagsOf({
  rounds: 3,
  seconds: 4,
  mib: 128,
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
try {
  const endpoints = await startAll()
  for (let i = 0; i <= rounds; i++) {
    const warmUp = { seconds: seconds * WARM_UP_FACTOR, idle: async () => {} }
    const round = { ...flags, idle, ...(i === 0 ? warmUp : {}) }
    for (const [system, endpoint] of endpoints) {
      console.error(`${i === 0 ? 'warm-up' : `round ${i} of ${rounds}`}: ${system}`)
      for await (const figure of s3Round(endpoint, round))
        if (i > 0) results.samples.push({ system, ...figure })
    }
  }
  const ownEndpoint = endpoints.get(cairn.name)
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

/** By the name of the system. */
async function startAll(): Promise<Map<string, Endpoint>> {
  const endpoints = new Map<string, Endpoint>()
  for (const { name, acknowledgement, version, startS3 } of SYSTEMS) {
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
    const endpoint = await startS3(directory, name === cairn.name ? own : daemons)
    await until(`${name} accepts objects`, () => send(endpoint, 'PUT', 'first', Buffer.alloc(4_096)))
    endpoints.set(name, endpoint)
  }
  return endpoints
}
