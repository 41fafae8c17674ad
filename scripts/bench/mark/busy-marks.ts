/**
 * Marks while a client overwrites random objects at a fixed rate. The node does not report that a mark is
 * running, but its scratch set is on disk from the 10,000th node of the walk until the end. That part of each
 * mark is observed, and a bucket of fewer than about 450,000 objects has none.
 */
import { randomBytes, randomInt } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { type Endpoint, send } from '../s3-client.ts'
import { quantile } from '../statistics.ts'
import { keyAt, OBJECT_BYTES } from './bucket-fill.ts'
import { type Probe, scrape, startMeter, type Usage } from './probe.ts'
import { collectAll, makeGarbage, untilUnclaimed } from './quiet-mark.ts'
import { cost, duration, figure, memory, progress, row } from './report.ts'

const SCRATCH_POLL_MS = 50
const BLOCKS_POLL_MS = 2_000

export interface LoadOptions {
  objects: number
  minutes: number
  /** PUTs per second. */
  rate: number
  /** Runs `gc --now` after half of the time, so that a short run has marks. */
  now: boolean
}

/** When something began, and how long it took. */
interface Span {
  atMs: number
  ms: number
}

export async function measureUnderLoad(node: Probe, endpoint: Endpoint, options: LoadOptions): Promise<void> {
  const { client } = node
  const { minutes, rate, now } = options
  await makeGarbage(client, 1)
  await untilUnclaimed(client, 1)
  const [atRest] = await watchWalks(node, collectAll(client))
  const [before, meter] = [await scrape(node), startMeter(node)]
  const load = overwrite(endpoint, options)
  const hurry = now && wait(minutes * 30_000).then(() => client.admin.gc({ now: true }))
  const [puts, walks, freed] = await Promise.all([
    load,
    watchWalks(node, load),
    countFreed(node, load),
    hurry
  ])
  const [all, after] = [meter(), await scrape(node)]

  console.log(`The same during ${figure(rate)} overwrites a second, ${now ? 'with' : 'without'} gc --now`)
  row('the whole run', cost(all))
  row('marks; rescued blocks', `${after.marks - before.marks}; ${after.rescued}`)
  row('blocks freed under load, at least', freed)
  row('unclaimed blocks at the end', (await client.admin.gc()).blocks)
  if (atRest !== undefined) row('observed part of a mark at rest', cost(atRest))
  for (const walk of walks)
    row(
      `observed part of the mark at ${duration(walk.atMs - (puts[0]?.atMs ?? 0))}`,
      `${cost(walk)}; ${memory(walk)}`
    )
  const overlaps = (put: Span) =>
    walks.some(({ atMs, ms }) => put.atMs < atMs + ms && atMs < put.atMs + put.ms)
  row('PUTs during those parts', latencies(puts.filter(overlaps)))
  row('other PUTs', latencies(puts.filter((put) => !overlaps(put))))
}

/** An open loop: a slow PUT does not delay the next one, so it cannot hide the latency of others. */
async function overwrite(endpoint: Endpoint, { objects, minutes, rate }: LoadOptions) {
  const put = async (): Promise<Span> => {
    const atMs = performance.now()
    await send(endpoint, 'PUT', keyAt(randomInt(objects)), randomBytes(OBJECT_BYTES))
    return { atMs, ms: performance.now() - atMs }
  }
  const puts: Promise<Span>[] = []
  for (const startedMs = performance.now(); puts.length < 60 * minutes * rate;) {
    await wait(Math.max(0, startedMs + (1_000 * puts.length) / rate - performance.now()))
    const sent = put()
    sent.catch(() => undefined) // awaited below
    puts.push(sent)
  }
  return await Promise.all(puts)
}

/** Calls `look` at this interval until `work` has ended. @throws what `work` throws */
async function pollDuring(work: Promise<unknown>, intervalMs: number, look: () => unknown): Promise<void> {
  let isOver = false
  const ended = Promise.allSettled([work]).then(() => {
    isOver = true
  })
  for (; !isOver; await wait(intervalMs)) await look()
  await Promise.all([ended, work])
}

/** The periods during `work` in which a scratch set was on disk. */
async function watchWalks(node: Probe, work: Promise<unknown>): Promise<(Span & Usage)[]> {
  const scratch = join(node.home, 'scratch')
  const walks: (Span & Usage)[] = []
  let running: { atMs: number; meter: () => Usage } | undefined
  await pollDuring(work, SCRATCH_POLL_MS, () => {
    if (existsSync(scratch) && readdirSync(scratch).length > 0) {
      running ??= { atMs: performance.now(), meter: startMeter(node) }
      running.meter()
    } else if (running !== undefined) {
      walks.push({ atMs: running.atMs, ...running.meter() })
      progress('a walk has ended')
      running = undefined
    }
  })
  return walks
}

/** Sums the decreases of the node's blocks. New blocks hide a part of each. */
async function countFreed({ client }: Probe, work: Promise<unknown>): Promise<number> {
  let [freed, last] = [0, 0]
  await pollDuring(work, BLOCKS_POLL_MS, async () => {
    const { blocks } = (await client.node()).usage
    freed += Math.max(0, last - blocks)
    last = blocks
  })
  return freed
}

function latencies(puts: readonly Span[]): string {
  if (puts.length === 0) return 'none'
  const times = puts.map(({ ms }) => ms)
  const [median, p99, longest] = [0.5, 0.99, 1].map((share) => figure(quantile(times, share)))
  return `${figure(puts.length)}: median ${median} ms, 99th percentile ${p99} ms, longest ${longest} ms`
}
