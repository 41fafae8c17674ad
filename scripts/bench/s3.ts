/**
 * S3 on three warm nodes, beside three MinIO nodes in the same run: PUT and GET from 1 KiB to 64 MiB with one
 * and with many clients, then HEAD, DELETE and a mix. Server CPU is counted until the servers are idle again,
 * so it includes deferred work. `--docs` writes the results and their curves into the manual.
 * `--uncompressed` compares with Cairn without compression instead, and `--data` takes one kind of data.
 * `--nodes 3,6,12` compares networks of those sizes, with three replicas each. `--earlier PATH` compares with
 * another version, given by the entry point of its CLI.
 */
import { randomUUID } from 'node:crypto'
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { createDaemons, type Daemons, until } from './daemons.ts'
import { fillWithData, KINDS } from './data.ts'
import { flagsOf } from './flags.ts'
import { type Endpoint, send } from './s3-client.ts'
import { labelOf, type Results, type Sample, tableOf, type Workload, writeManual } from './s3-report.ts'
import { median } from './statistics.ts'
import type { System } from './system.ts'
import { cairn, cairnOn, earlierCairn, uncompressed } from './systems/cairn.ts'
import { minio } from './systems/minio.ts'

const flags = flagsOf({
  seconds: 2,
  rounds: 3,
  kib: undefined,
  data: undefined,
  only: undefined,
  nodes: undefined,
  earlier: undefined,
  uncompressed: false,
  docs: false
})
const KIB = 1_024
const SIZES = (flags.kib?.split(',').map(Number) ?? Array.from({ length: 9 }, (_, i) => 4 ** i)).map(
  (kib) => kib * KIB
)
const SMALL_BYTES = 4 * KIB
/** Node.js needs some thousand requests to compile the hot code. */
const WARM_UP_SECONDS = 5
/** Too large to travel with its commit, so it runs other code, and at a lower rate. */
const WARM_UP_BLOCKS: Workload = { method: 'PUT', bytes: 129 * KIB, clients: 32 }
const DATA = KINDS.filter((kind) => flags.data === undefined || kind === flags.data)
if (DATA.length === 0) throw new Error(`--data takes one of ${KINDS}, not ${flags.data}`)
/** Shares of the mixed workload, as in MinIO's `warp mixed`. */
const MIX = [
  ...Array(9).fill('GET'),
  ...Array(6).fill('HEAD'),
  ...Array(3).fill('PUT'),
  'DELETE',
  'DELETE'
] as const

const manyClients = (bytes: number): number => (bytes < 1_024 * KIB ? 32 : bytes < 16_384 * KIB ? 16 : 6)
/** Measured once, before the warm-up: a short test on new servers sees this rate, and not the warm one. */
const COLD: Workload = { method: 'PUT', bytes: 64 * KIB, clients: 32, isCold: true }
const WORKLOADS: readonly Workload[] = [
  ...SIZES.flatMap((bytes) =>
    (['PUT', 'GET'] as const).flatMap((method) =>
      [1, manyClients(bytes)].map((clients) => ({ method, bytes, clients }))
    )
  ),
  ...(SIZES.includes(SMALL_BYTES) ? (['HEAD', 'mixed', 'DELETE'] as const) : []).map((method) => ({
    method,
    bytes: SMALL_BYTES,
    clients: 32
  }))
]
const ROWS = [COLD, ...WORKLOADS]

interface Contender extends Results {
  endpoint: Endpoint
  daemons: Daemons
  /** The keys that exist and that no request is using, by the size of their objects. */
  keys: Map<number, string[]>
}

const scratch = await mkdtemp(join(tmpdir(), 'cairn-bench-'))
const started: Daemons[] = []
try {
  const contenders: Contender[] = []
  const bySize = flags.nodes?.split(',').map(Number).map(cairnOn)
  const rival = flags.uncompressed ? uncompressed : minio
  for (const system of bySize ?? [cairn, flags.earlier ? earlierCairn(resolve(flags.earlier)) : rival])
    if (flags.only === undefined || flags.only.toLowerCase() === system.name.toLowerCase())
      contenders.push(await start(system))
  for (const contender of contenders) {
    contender.samples.get(COLD)?.push(await measure(contender, COLD))
    console.error(`warm-up: ${contender.name}`)
    for (const method of ['PUT', 'GET'] as const)
      for (const clients of [32, 1])
        await closedLoop(contender, { method, bytes: SMALL_BYTES, clients }, WARM_UP_SECONDS)
    await closedLoop(contender, WARM_UP_BLOCKS, 4 * WARM_UP_SECONDS)
    await contender.daemons.idle()
  }
  for (let round = 1; round <= flags.rounds; round++)
    for (const workload of WORKLOADS)
      for (const contender of contenders) {
        console.error(`round ${round}: ${contender.name}, ${labelOf(workload)}`)
        contender.samples.get(workload)?.push(await measure(contender, workload))
      }
  console.log(tableOf(ROWS, contenders))
  if (flags.docs) await writeManual(ROWS, contenders, flags)
} finally {
  await Promise.all(started.map((daemons) => daemons.close()))
  await rm(scratch, { recursive: true })
}

async function start({ name, startS3 }: System): Promise<Contender> {
  const directory = join(scratch, name)
  await mkdir(directory)
  const daemons = createDaemons(directory)
  started.push(daemons)
  try {
    const endpoint = await startS3(directory, daemons)
    await until(`${name} accepts objects`, () => send(endpoint, 'PUT', 'first', Buffer.alloc(SMALL_BYTES)))
    return { name, endpoint, daemons, keys: new Map(), samples: new Map(ROWS.map((each) => [each, []])) }
  } catch (error) {
    console.error(await readFile(join(directory, 'daemons.log'), 'utf8'))
    throw error
  }
}

async function measure(contender: Contender, workload: Workload): Promise<Sample> {
  const { daemons } = contender
  daemons.peakMib()
  const startCpu = daemons.cpuSeconds()
  const { operations, ...speed } = await closedLoop(contender, workload, flags.seconds)
  await daemons.idle()
  return {
    ...speed,
    cpuMs: ((daemons.cpuSeconds() - startCpu) * 1_000) / operations,
    peakMib: daemons.peakMib()
  }
}

async function closedLoop(
  { endpoint, keys: bySize }: Contender,
  { method, bytes, clients }: Workload,
  seconds: number
) {
  const keys = bySize.getOrInsert(bytes, [])
  const latencies: number[] = []
  const bodies = Array.from({ length: clients }, () =>
    Buffer.alloc(method === 'PUT' || method === 'mixed' ? bytes : 0)
  )
  const operation = async (body: Buffer): Promise<void> => {
    const verb = method === 'mixed' ? MIX[Math.floor(Math.random() * MIX.length)] : method
    if (verb === 'PUT') {
      const key = randomUUID()
      await send(endpoint, verb, key, fillWithData(body, DATA))
      keys.push(key)
    } else if (verb === 'DELETE') await send(endpoint, verb, keys.pop() as string)
    else {
      // The newer half is left to the deletes.
      const received = await send(
        endpoint,
        verb,
        keys[Math.floor((Math.random() * keys.length) / 2)] as string
      )
      if (verb === 'GET' && received !== bytes) throw new Error(`GET returned ${received} of ${bytes} bytes`)
    }
  }
  const startMs = performance.now()
  const client = async (body: Buffer): Promise<void> => {
    while (performance.now() < startMs + seconds * 1_000 && (method !== 'DELETE' || keys.length > 0)) {
      const sentMs = performance.now()
      await operation(body)
      latencies.push(performance.now() - sentMs)
    }
  }
  await Promise.all(bodies.map(client))
  const perSecond = (latencies.length * 1_000) / (performance.now() - startMs)
  return { operations: latencies.length, latencyMs: median(latencies), perSecond }
}
