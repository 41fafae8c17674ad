/**
 * S3 on three nodes, beside three MinIO nodes in the same run: 4 KiB objects with random keys in a closed
 * loop, or with `--large` uploads of 16 MiB, beside the rate at which the disk takes three synced copies.
 * Server CPU is counted until the servers are idle again, so it includes deferred work.
 */
import { randomBytes, randomUUID } from 'node:crypto'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createDaemons, type Daemons, until } from './daemons.ts'
import { flagsOf } from './flags.ts'
import { type Endpoint, send } from './s3-client.ts'
import { median } from './statistics.ts'
import type { System } from './system.ts'
import { cairn } from './systems/cairn.ts'
import { minio } from './systems/minio.ts'

interface Workload {
  method: 'PUT' | 'GET'
  clients: number
  /** Scales `--operations`, so that every workload takes a similar time. */
  share: number
}

const flags = flagsOf({ operations: 2_000, rounds: 3, only: undefined, large: false })
const SMALL: readonly Workload[] = [
  { method: 'PUT', clients: 1, share: 0.25 },
  { method: 'PUT', clients: 32, share: 1 },
  { method: 'GET', clients: 1, share: 1 },
  { method: 'GET', clients: 32, share: 4 }
]
const LARGE: Workload = { method: 'PUT', clients: 6, share: 0.024 }
const WORKLOADS = flags.large ? [LARGE] : SMALL
const OBJECT_BYTES = flags.large ? 16 * 2 ** 20 : 4_096
const COPIES = 3

interface Sample {
  latencyMs: number
  perSecond: number
  cpuMs: number
}

interface Contender {
  name: string
  endpoint: Endpoint
  daemons: Daemons
  keys: string[]
  samples: Map<Workload, Sample[]>
}

const scratch = await mkdtemp(join(tmpdir(), 'cairn-bench-'))
const started: Daemons[] = []
try {
  const contenders: Contender[] = []
  for (const system of [cairn, minio])
    if (flags.only === undefined || flags.only.toLowerCase() === system.name.toLowerCase())
      contenders.push(await start(system))
  const diskRates: number[] = []
  for (let round = 0; round <= flags.rounds; round++) {
    if (flags.large && round > 0) diskRates.push(await diskRate())
    for (const workload of WORKLOADS)
      for (const contender of contenders) {
        console.error(`${round === 0 ? 'warm-up' : `round ${round}`}: ${contender.name}, ${label(workload)}`)
        const sample = await measure(contender, workload)
        if (round > 0) contender.samples.get(workload)?.push(sample)
      }
  }
  print(contenders)
  if (flags.large)
    console.log(`\nThe disk takes ${median(diskRates).toFixed(1)} objects/s as three synced copies.`)
} finally {
  await Promise.all(started.map((daemons) => daemons.close()))
  await rm(scratch, { recursive: true })
}

async function start({ name, startS3 }: System): Promise<Contender> {
  if (startS3 === undefined) throw new RangeError(`${name} has no S3 driver`)
  const directory = join(scratch, name)
  await mkdir(directory)
  const daemons = createDaemons(directory)
  started.push(daemons)
  try {
    const endpoint = await startS3(directory, daemons)
    await until(`${name} accepts objects`, () => send(endpoint, 'PUT', 'first', Buffer.alloc(OBJECT_BYTES)))
    return { name, endpoint, daemons, keys: [], samples: new Map(WORKLOADS.map((each) => [each, []])) }
  } catch (error) {
    console.error(await readFile(join(directory, 'daemons.log'), 'utf8'))
    throw error
  }
}

async function measure(contender: Contender, workload: Workload): Promise<Sample> {
  const { daemons } = contender
  await daemons.idle()
  const startCpu = daemons.cpuSeconds()
  const { operations, ...speed } = await closedLoop(workload, () =>
    (workload.method === 'PUT' ? put : get)(contender)
  )
  await daemons.idle()
  return { ...speed, cpuMs: ((daemons.cpuSeconds() - startCpu) * 1_000) / operations }
}

async function closedLoop({ clients, share }: Workload, operation: () => Promise<unknown>) {
  const operations = Math.ceil(flags.operations * share)
  const latencies: number[] = []
  let unsent = operations
  const client = async (): Promise<void> => {
    while (unsent-- > 0) {
      const sentMs = performance.now()
      await operation()
      latencies.push(performance.now() - sentMs)
    }
  }
  const startMs = performance.now()
  await Promise.all(Array.from({ length: clients }, client))
  const perSecond = (operations * 1_000) / (performance.now() - startMs)
  return { operations, latencyMs: median(latencies), perSecond }
}

/** Objects per second that the same clients write as plain files. */
async function diskRate(): Promise<number> {
  const bytes = randomBytes(OBJECT_BYTES)
  const write = () => writeFile(join(scratch, randomUUID()), bytes, { flush: true })
  return (await closedLoop(LARGE, () => Promise.all(Array.from({ length: COPIES }, write)))).perSecond
}

async function put({ endpoint, keys }: Contender): Promise<void> {
  const key = randomUUID()
  await send(endpoint, 'PUT', key, randomBytes(OBJECT_BYTES))
  keys.push(key)
}

async function get({ endpoint, keys }: Contender): Promise<void> {
  const received = await send(endpoint, 'GET', keys[Math.floor(Math.random() * keys.length)] as string)
  if (received !== OBJECT_BYTES) throw new Error(`GET returned ${received} of ${OBJECT_BYTES} bytes`)
}

function label({ method, clients }: Workload): string {
  return `${method}, ${clients === 1 ? 'one client' : `${clients} clients`}`
}

/** A Markdown table of the medians over all rounds. */
function print(contenders: readonly Contender[]): void {
  const row = (cells: readonly string[]): void => console.log(`| ${cells.join(' | ')} |`)
  const header = [
    flags.large ? '16 MiB' : '4 KiB',
    ...contenders.flatMap(({ name }) => [name, `${name}, server CPU per request`])
  ]
  row(header)
  row(header.map(() => '---'))
  for (const workload of WORKLOADS) {
    const cells = contenders.flatMap(({ samples }) => {
      const of = (figure: keyof Sample) => median((samples.get(workload) ?? []).map((each) => each[figure]))
      const speed =
        workload.clients === 1
          ? `${of('latencyMs').toFixed(2)} ms`
          : `${of('perSecond').toFixed(flags.large ? 1 : 0)}/s`
      return [speed, `${of('cpuMs').toFixed(2)} ms`]
    })
    row([label(workload), ...cells])
  }
}
