/** The workloads of the comparison. Each call is one round against one system, with new mixed data. */
import { randomUUID } from 'node:crypto'
import { fillWithData, MIB } from './data.ts'
import { type Endpoint, send } from './s3-client.ts'
import { median } from './statistics.ts'

const SMALL_BYTES = 4_096
const CLIENTS = 32

export interface Figure {
  workload: string
  unit: 'ms' | 'op/s' | 'MB/s'
  value: number
}

export interface Round {
  /** Size of the large object. */
  mib: number
  /** Duration of each small-object workload. */
  seconds: number
  /** Waits until all servers are idle. */
  idle(): Promise<void>
}

const dataOf = (bytes: number): Buffer => fillWithData(Buffer.allocUnsafe(bytes))

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now()
  await work()
  return (performance.now() - startedMs) / 1_000
}

/** A closed loop: each client sends its next request when the previous one is answered. */
async function load(workload: string, clients: number, seconds: number, request: () => Promise<unknown>) {
  const latencies: number[] = []
  const endMs = performance.now() + seconds * 1_000
  const client = async (): Promise<void> => {
    do latencies.push(await secondsOf(request))
    while (performance.now() < endMs)
  }
  const took = await secondsOf(() => Promise.all(Array.from({ length: clients }, client)))
  return clients === 1
    ? ({ workload: `${workload}, 1 client`, unit: 'ms', value: median(latencies) * 1_000 } as const)
    : ({ workload: `${workload}, ${clients} clients`, unit: 'op/s', value: latencies.length / took } as const)
}

export async function* s3Round(endpoint: Endpoint, { mib, seconds, idle }: Round): AsyncGenerator<Figure> {
  const keys: string[] = []
  const put = async (body: Buffer): Promise<void> => {
    const key = randomUUID()
    await send(endpoint, 'PUT', key, body)
    keys.push(key)
  }
  const get = async (index: number, length: number): Promise<void> => {
    const received = await send(endpoint, 'GET', keys.at(index) as string)
    if (received !== length) throw new Error(`GET returned ${received} of ${length} bytes`)
  }
  await idle()
  for (const clients of [1, CLIENTS])
    yield await load('PUT 4 KiB', clients, seconds, () => put(dataOf(SMALL_BYTES)))
  await idle()
  const getAny = () => get(Math.floor(Math.random() * keys.length), SMALL_BYTES)
  for (const clients of [1, CLIENTS]) yield await load('GET 4 KiB', clients, seconds, getAny)

  const large = dataOf(mib * MIB)
  for (const method of ['PUT', 'GET']) {
    await idle()
    const took = await secondsOf(() => (method === 'PUT' ? put(large) : get(-1, large.length)))
    yield { workload: `${method} ${mib} MiB`, unit: 'MB/s', value: large.length / 1e6 / took }
  }
}
