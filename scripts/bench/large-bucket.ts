/**
 * Cost of a large bucket on three nodes: 4 KiB objects with random keys are written, then deleted while
 * another client lists them. CPU and disk are counted until the nodes are quiet, because folds and garbage
 * collection are part of the price of a write. With `--bulk`, the objects between the timed phases are loaded
 * through the library in key order, at 256 bytes each, which is faster but says nothing about that price.
 * Linux only.
 *
 * Run: npm run bench -- large-bucket [--objects 120000] [--clients 32] [--bulk] [--now] [--keep]
 *                                    [--homes DIR] [--pause 0] [--single]
 * `--now` skips the grace period of garbage collection, and `--keep` the deletion. `--homes` leaves the
 * nodes' data in a directory. After a run with `--keep`, another one there performs only the deletion.
 * `--pause` is the time between two pages of the listing client, ms. `--single` also times how long the space
 * of one object in the full bucket takes to come back.
 */
import { hash, randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { cidOf } from '@cairn/blocks'
import { type Client, createClient } from '@cairn/client'
import { createNode } from '@cairn/node'
import { createDaemons, memoryMibOf, run, until } from './daemons.ts'
import { flagsOf } from './flags.ts'
import { BUCKET, type Endpoint, send, sign } from './s3-client.ts'
import { cairn, cli, startNode } from './systems/cairn.ts'

const { objects, clients, keep, now, bulk, homes, pause, single } = flagsOf({
  objects: 120_000,
  clients: 32,
  keep: false,
  now: false,
  bulk: false,
  homes: undefined,
  pause: 0,
  single: false
})
/** Objects per timed phase, at most, and per commit of the bulk load. */
const PHASE_OBJECTS = bulk ? 8_000 : 50_000
const BULK_OBJECTS = 1_000
const BULK_OBJECT_BYTES = 256
/** The grace period of garbage collection, and a minute for the last tombstones. */
const GRACE_MS = 660_000
const OBJECT_BYTES = 4_096
const LARGE_OBJECT_BYTES = 20_000_000
const MIB = 2 ** 20
const HOMES = ['0', '1', '2']
/** The nodes are quiet after this many windows in a row with little more CPU than before the writes. */
const WINDOW_MS = 5_000
const QUIET_WINDOWS = 6
const QUIET_CORES = 0.02
/** After a bulk load, only its backlog is awaited, and not the first scrub. */
const BULK_IDLE_CORES = 0.5
const QUIET_TIMEOUT_MS = 3_600_000
/** The deletion rate is reported for this many equal shares of the objects. */
const RATE_SHARES = 10
/** The space is back when a node has this share of its blocks left, or the few of an empty bucket. */
const REMAINING_SHARE = 0.001
const REMAINING_BLOCKS = 100
/** Collection that frees nothing for this long has failed. */
const STALL_MS = 2 * GRACE_MS

const directory = homes ?? (await mkdtemp(join(tmpdir(), 'cairn-bench-')))
await mkdir(directory, { recursive: true })
/** Exists once the bucket is written, and holds the disk usage of an empty node. */
const filledPath = join(directory, 'filled')
const daemons = createDaemons(directory)
const { cpuSeconds } = daemons
const report = (what: string, value: number, digits: number, aim = '') =>
  console.log(`${what.padEnd(52)}${value.toFixed(digits).padStart(10)}${aim && `   aim: ${aim}`}`)

let peakAnonymous = 0

/** Reports the peaks since the last call. LevelDB maps its files, whose pages the system can take back. */
function reportMemory(phase: string, aim = ''): void {
  report(`peak memory while ${phase}, MiB`, daemons.peakMib(), 0, aim)
  report('  without mapped files', peakAnonymous, 0)
  peakAnonymous = 0
}

/** The fullest home, bytes. A file that vanishes makes `du` fail, but it still prints the sums. */
async function diskBytes(): Promise<number> {
  const args = ['-s', '-B1', ...HOMES.map((name) => join(directory, name))]
  const text = await run('du', args).catch((error: { stdout: string }) => error.stdout.trim())
  return Math.max(...text.split('\n').map((line) => Number.parseInt(line, 10)))
}

/** The segments of all nodes, bytes. The size of the indexes varies by more than one object. */
async function segmentBytes(): Promise<number> {
  const sizes = await run('find', [directory, '-ignore_readdir_race', '-name', '*.car', '-printf', '%s '])
  return sizes.split(' ').reduce((sum, size) => sum + Number(size), 0)
}

async function clientOf(name: string): Promise<Client> {
  const read = (file: string) => readFile(join(directory, name, file), 'utf8')
  return createClient({
    url: JSON.parse(await read('running.json')).url,
    token: (await read('token')).trim()
  })
}

const onEveryNode = <T>(call: (client: Client) => Promise<T>): Promise<T[]> =>
  Promise.all(HOMES.map(async (name) => call(await clientOf(name))))
const collectNow = () => onEveryNode((client) => client.admin.gc({ now: true }))
const mostBlocks = async (): Promise<number> =>
  Math.max(...(await onEveryNode(async (client) => (await client.node()).usage.blocks)))

/** Waits until the deleted blocks are collected, and their segments compacted. */
async function untilFreed(): Promise<void> {
  const target = Math.max(REMAINING_BLOCKS, REMAINING_SHARE * objects)
  let [fewest, fellMs] = [Number.POSITIVE_INFINITY, 0]
  for (let blocks = await mostBlocks(); blocks > target; blocks = await mostBlocks()) {
    if (blocks < fewest) [fewest, fellMs] = [blocks, performance.now()]
    if (performance.now() > fellMs + STALL_MS) throw new Error(`${blocks} blocks are not freed`)
    console.error(`collecting: ${blocks} blocks left`)
    await (now ? Promise.all([collectNow(), wait(1_000)]) : wait(WINDOW_MS))
  }
  await untilCompacted()
}

async function untilCompacted(): Promise<void> {
  for (const untilMs = performance.now() + STALL_MS; performance.now() < untilMs;) {
    if (!(await collectNow()).some((one) => one.inProgress || one.failedNodes || one.uncompactedBytes)) return
    console.error(`compacting: ${((await diskBytes()) / MIB).toFixed(0)} MiB on disk`)
  }
  throw new Error('the segments are not compacted')
}

async function coresInWindow(): Promise<number> {
  const before = cpuSeconds()
  await wait(WINDOW_MS)
  return (1_000 * (cpuSeconds() - before)) / WINDOW_MS
}

/** Returns the share of a core that the nodes use once they are quiet. */
async function untilQuiet(idleCores: number, leastMs: number): Promise<number> {
  let quiet: number[] = []
  for (let waitedMs = 0; quiet.length < QUIET_WINDOWS || waitedMs < leastMs; waitedMs += WINDOW_MS) {
    if (waitedMs > QUIET_TIMEOUT_MS) throw new Error('the nodes do not become quiet')
    const cores = await coresInWindow()
    quiet = cores < idleCores + QUIET_CORES ? [...quiet, cores].slice(-QUIET_WINDOWS) : []
  }
  return quiet.reduce((sum, cores) => sum + cores) / quiet.length
}

/** CPU seconds of folds and garbage collection, beyond idling. `--now` skips the grace period. */
async function cleanUp(idleCores: number): Promise<number> {
  const [startedMs, before] = [performance.now(), cpuSeconds()]
  let quietCores = await untilQuiet(idleCores, now ? 0 : GRACE_MS)
  if (now) {
    await collectNow()
    quietCores = await untilQuiet(idleCores, 0)
  }
  return cpuSeconds() - before - (Math.min(idleCores, quietCores) * (performance.now() - startedMs)) / 1_000
}

async function write(endpoint: Endpoint, count: number) {
  const [startedMs, before] = [performance.now(), cpuSeconds()]
  let left = count
  const client = async (): Promise<void> => {
    while (left-- > 0) await send(endpoint, 'PUT', randomBytes(16).toString('hex'), randomBytes(OBJECT_BYTES))
  }
  await Promise.all(Array.from({ length: clients }, client))
  return { rate: (1_000 * count) / (performance.now() - startedMs), seconds: cpuSeconds() - before }
}

/** Runs the first node in this process meanwhile. The keys are spread evenly among the random ones. */
async function load(endpoint: Endpoint, count: number): Promise<void> {
  const home = join(directory, '0')
  await cli('--home', home, 'stop')
  const node = await createNode({ home, tuneV8: true })
  const changeOf = (index: number) => {
    const bytes = new Uint8Array(randomBytes(BULK_OBJECT_BYTES))
    const etag = hash('md5', bytes)
    const start = Math.floor((index / count) * 2 ** 32).toString(16)
    const object = { cid: cidOf(bytes), size: bytes.length, etag, modifiedMs: Date.now() }
    return { key: start.padStart(8, '0') + etag.slice(8), object, bytes }
  }
  try {
    await until('the bucket is readable', () => node.buckets.snapshot(BUCKET))
    for (let done = 0; done < count; done += BULK_OBJECTS) {
      if (done % (50 * BULK_OBJECTS) === 0) console.error(`loaded ${done} of ${count}`)
      const length = Math.min(BULK_OBJECTS, count - done)
      await node.buckets.change(
        BUCKET,
        Array.from({ length }, (_, i) => changeOf(done + i))
      )
    }
  } finally {
    await node.stop()
  }
  await startNode(home, daemons, ['--s3'])
  await until('S3 answers', () => keysAfter(endpoint, '0'))
}

async function ask(endpoint: Endpoint, method: string, query: string, body?: string): Promise<string> {
  const url = new URL(`/${BUCKET}?${query}`, endpoint.url)
  const md5 = body === undefined ? {} : { 'content-md5': hash('md5', body, 'base64') }
  const response = await fetch(url, {
    method,
    headers: { ...sign(endpoint, method, url), ...md5 },
    body: body ?? null
  })
  const text = await response.text()
  if (!response.ok || text.includes('<Error>')) throw new Error(`${method} ${url}: ${text.slice(0, 500)}`)
  return text
}

async function keysAfter(endpoint: Endpoint, after: string): Promise<string[]> {
  const page = await ask(endpoint, 'GET', `list-type=2&start-after=${after}`)
  return [...page.matchAll(/<Key>(\w+)<\/Key>/g)].map(([, key]) => key as string)
}

async function deleteKeys(endpoint: Endpoint, keys: readonly string[]): Promise<void> {
  const listed = keys.map((key) => `<Object><Key>${key}</Key></Object>`).join('')
  await ask(endpoint, 'POST', 'delete=', `<Delete><Quiet>true</Quiet>${listed}</Delete>`)
}

/**
 * Deletes page by page, as `aws s3 rm --recursive` does, while a second client lists again and again.
 * @returns the deletes per second in each share of the objects
 */
async function deleteAll(endpoint: Endpoint): Promise<number[]> {
  const rates: number[] = []
  let share = { deleted: 0, atMs: performance.now() }
  let isOver = false
  const list = async (): Promise<void> => {
    for (let after = '0'; !isOver; await wait(pause)) after = (await keysAfter(endpoint, after)).at(-1) ?? '0'
  }
  const remove = async (): Promise<void> => {
    let deleted = 0
    for (let keys = await keysAfter(endpoint, '0'); keys.length > 0;) {
      await deleteKeys(endpoint, keys)
      deleted += keys.length
      if (deleted - share.deleted >= objects / RATE_SHARES || deleted === objects) {
        rates.push((1_000 * (deleted - share.deleted)) / (performance.now() - share.atMs))
        share = { deleted, atMs: performance.now() }
        const memory = daemons.pids().map((pid) => memoryMibOf(pid, 'RssAnon').toFixed(0))
        console.error(
          `deleted ${deleted} of ${objects}: ${rates.at(-1)?.toFixed(0)}/s, ${memory.join(' ')} MiB`
        )
      }
      keys = await keysAfter(endpoint, keys.at(-1) as string)
    }
    isOver = true
    if (deleted !== objects) throw new Error(`${deleted} of ${objects} objects were listed`)
  }
  await Promise.all([list(), remove()])
  return rates
}

let peakDisk = 0

async function measureWrites(endpoint: Endpoint): Promise<void> {
  await wait(WINDOW_MS)
  const [idleCores, emptyDisk] = [await coresInWindow(), await diskBytes()]
  // The first phase warms the nodes up. The second is the rate of a nearly empty bucket.
  const phase = Math.min(PHASE_OBJECTS, Math.floor(objects / 10))
  const [warm, early] = [await write(endpoint, phase), await write(endpoint, phase)]
  if (bulk) {
    await load(endpoint, objects - 4 * phase)
    await untilQuiet(BULK_IDLE_CORES, 0)
  }
  const middle = await write(endpoint, bulk ? phase : objects - 3 * phase)
  const late = await write(endpoint, phase)
  report('PUT/s, early', early.rate, 0)
  report('PUT/s, at the end', late.rate, 0)
  report('rate at the end, of the early one', late.rate / early.rate, 2, '0.8 at 3,000,000')
  report('the same by CPU per PUT', early.seconds / late.seconds, 2)
  reportMemory('writing')
  if (bulk) {
    const before = cpuSeconds()
    await untilQuiet(BULK_IDLE_CORES, 0)
    report('CPU of the PUTs after the load, s', middle.seconds + late.seconds, 0)
    report('and then until they are folded', cpuSeconds() - before, 0)
  } else {
    const writeSeconds = warm.seconds + early.seconds + middle.seconds + late.seconds
    report('CPU of the writes, s', writeSeconds, 1)
    const cleanup = await cleanUp(idleCores)
    peakDisk = Math.max(peakDisk, await diskBytes())
    report('cleanup CPU, of that of the writes', cleanup / writeSeconds, 3, '0.1')
    report('disk of an empty node, MiB', emptyDisk / MIB, 1)
    report(
      'peak disk beyond that, of the payload',
      (peakDisk - emptyDisk) / (objects * OBJECT_BYTES),
      2,
      '1.6'
    )
  }
  await writeFile(filledPath, `${emptyDisk}`)
}

/** Frees older garbage first. Then times `gc --now` on all nodes after one large object was deleted. */
async function measureOneDeletion(endpoint: Endpoint): Promise<void> {
  const seconds = async (): Promise<number> => {
    const startedMs = performance.now()
    await untilCompacted()
    return (performance.now() - startedMs) / 1_000
  }
  await send(endpoint, 'PUT', 'large', randomBytes(LARGE_OBJECT_BYTES))
  report('gc --now of the garbage of the writes, s', await seconds(), 0)
  const before = await segmentBytes()
  await deleteKeys(endpoint, ['large'])
  report('gc --now after deleting one object of 20 MB, s', await seconds(), 1, '60')
  report('  freed per node, MB', (before - (await segmentBytes())) / HOMES.length / 1e6, 1)
}

async function measureDeletion(endpoint: Endpoint): Promise<void> {
  const emptyDisk = Number(await readFile(filledPath, 'utf8'))
  const fullDisk = await diskBytes()
  const startedMs = performance.now()
  const rates = await deleteAll(endpoint)
  const deletedMs = performance.now()
  report('deletes/s', (1_000 * objects) / (deletedMs - startedMs), 0)
  console.log(`  over time: ${rates.map((rate) => rate.toFixed(0)).join(', ')}`)
  report('the lowest of these rates, of the first', Math.min(...rates) / (rates[0] as number), 2, 'steady')
  reportMemory('deleting and listing', '400 at 3,000,000')
  await untilFreed()
  report('then until the space is back, s', (performance.now() - deletedMs) / 1_000, 0)
  reportMemory('collecting', '400 at 3,000,000')
  report('disk per object before the deletion, bytes', (fullDisk - emptyDisk) / objects, 0)
  report('and afterwards, with its tombstone', ((await diskBytes()) - emptyDisk) / objects, 0)
}

const sampling = setInterval(async () => {
  peakAnonymous = Math.max(peakAnonymous, ...daemons.pids().map((pid) => memoryMibOf(pid, 'RssAnon')))
  if (!bulk) peakDisk = Math.max(peakDisk, await diskBytes())
}, WINDOW_MS)
try {
  const endpoint = await cairn.startS3(directory, daemons)
  if (!existsSync(filledPath)) await measureWrites(endpoint)
  if (single) await measureOneDeletion(endpoint)
  if (!keep) await measureDeletion(endpoint)
} finally {
  clearInterval(sampling)
  await daemons.close()
  if (homes === undefined) await rm(directory, { recursive: true, force: true, maxRetries: 5 })
}
