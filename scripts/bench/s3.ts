/**
 * S3 on three nodes, each a process with a disk of its own, three copies: one large object by curl, many
 * of 4 KiB by rclone with 32 transfers, and single puts into a small and a large bucket. Beside the disk
 * alone, curl and rclone alone, and Garage, synced as Cairn is, where it is on PATH.
 *
 * Run: npm run bench -- s3 [--mib 1024] [--objects 10000] [--bucket 100000]
 */
import { spawnSync } from 'node:child_process'
import { mkdir, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeFile, someBytes } from '../../test/support/data.ts'
import { clientOf, withNodes } from '../../test/support/nodes.ts'
import { s3Of, WITH_S3 } from '../../test/support/s3.ts'
import { flagsOf } from './flags.ts'
import { MIB } from './inputs.ts'
import { readFromDisk, writeSynced } from './limits.ts'
import { run } from './peers/daemons.ts'
import { withGarage } from './peers/garage.ts'
import { withNothing } from './peers/nothing.ts'
import { ask, type Bucket, headersOf } from './peers/s3.ts'
import { cpuSecondsOf, endedCpuSeconds } from './processes.ts'
import { timed } from './table.ts'

const OBJECT_BYTES = 4_096
const TRANSFERS = 32
const SINGLE_PUTS = 20
const SMALL_BUCKET = 100
const NAME = 'bench'

const { mib, objects, bucket: largeBucket } = flagsOf({ mib: 1_024, objects: 10_000, bucket: 100_000 })

/** The nodes that run now. Their processor time is told with that of ended processes. */
let running: readonly { pid: number }[] = []

function cpuSeconds(): number {
  return running.reduce((sum, { pid }) => sum + cpuSecondsOf(pid), endedCpuSeconds())
}

async function told(what: string, work: () => Promise<unknown>): Promise<void> {
  const before = cpuSeconds()
  const seconds = (await timed(work)) / 1_000
  const cpu = running.length === 0 ? '' : `, ${(cpuSeconds() - before).toFixed(2)} CPU s`
  console.log(`${what.padEnd(48)} ${seconds.toFixed(2)} s${cpu}`)
}

/** What three copies on this one disk, and a read of one, take at least. */
async function measureDisk(folder: string): Promise<void> {
  const path = join(folder, 'disk')
  await told(`the disk alone: ${3 * mib} MiB written and synced`, () => {
    return writeSynced(path, someBytes(MIB, 1), 3 * mib)
  })
  await truncate(path, mib * MIB)
  await told(`the disk alone: ${mib} MiB read`, () => readFromDisk(path))
  await rm(path)
}

/** By a request that is signed here, so that curl only carries it. */
async function curl(bucket: Bucket, method: 'PUT' | 'GET', path: string): Promise<void> {
  const url = new URL(`${bucket.url}/large`)
  const headers = Object.entries(headersOf(bucket, { method, url, date: new Date() }))
  const flags = ['--silent', '--show-error', '--fail', method === 'PUT' ? '--upload-file' : '--output', path]
  await run('curl', [
    ...flags,
    ...headers.flatMap(([name, value]) => ['--header', `${name}: ${value}`]),
    url.href
  ])
}

async function rclone(
  { url, id, secret, region = 'garage' }: Bucket,
  from: string,
  to: string
): Promise<void> {
  const flags = ['--transfers', `${TRANSFERS}`, '--checkers', `${TRANSFERS}`, '--no-traverse']
  // rclone 1.60 opens no S3 where that is set
  await run('env', ['--unset=AWS_CA_BUNDLE', 'rclone', 'copy', ...flags, from, to], {
    RCLONE_CONFIG_BENCH_TYPE: 's3',
    RCLONE_CONFIG_BENCH_PROVIDER: 'Other',
    RCLONE_CONFIG_BENCH_ENDPOINT: new URL(url).origin,
    RCLONE_CONFIG_BENCH_REGION: region,
    RCLONE_CONFIG_BENCH_ACCESS_KEY_ID: id,
    RCLONE_CONFIG_BENCH_SECRET_ACCESS_KEY: secret
  })
}

async function measure(who: string, bucket: Bucket, folder: string): Promise<void> {
  const [large, small, got] = ['large', 'small', 'got'].map((name) => join(folder, name)) as [
    string,
    string,
    string
  ]
  await makeFile(large, mib, 1)
  await mkdir(small)
  for (let i = 0; i < objects; i++) {
    await writeFile(join(small, `${i}`), someBytes(OBJECT_BYTES, i))
  }
  await told(`${who}: put ${mib} MiB`, () => curl(bucket, 'PUT', large))
  await told(`${who}: get ${mib} MiB`, () => curl(bucket, 'GET', got))
  if ((await stat(got)).size !== (await stat(large)).size) throw new Error('what came back has another size')
  await rm(got)
  await withNothing(mib, (nothing) => told(`curl alone: get ${mib} MiB`, () => curl(nothing, 'GET', got)))
  await rm(got)
  if (spawnSync('rclone', ['version']).error !== undefined) {
    console.log('there is no rclone: objects of 4 KiB were not measured')
    return
  }
  const many = `${objects} objects of 4 KiB`
  await withNothing(0, (nothing) =>
    told(`rclone alone: put ${many}`, () => rclone(nothing, small, `bench:${NAME}/small`))
  )
  await told(`${who}: put ${many}`, () => rclone(bucket, small, `bench:${NAME}/small`))
  await told(`${who}: get ${many}`, () => rclone(bucket, `bench:${NAME}/small`, join(folder, 'many')))
}

await withNodes(async (world) => {
  await measureDisk(world.folder)
  const nodes = await world.network(3, { flags: WITH_S3 })
  running = nodes
  const client = clientOf(nodes.slice(0, 1))
  const { id, secret } = await client.s3Keys.add()
  const origin = await s3Of(nodes[0] as (typeof nodes)[number])
  const bucketOf = (name: string): Bucket => ({ url: `${origin}/${name}`, id, secret, region: 'cairn' })
  await (await ask(bucketOf(NAME), 'PUT', '')).arrayBuffer()
  await measure('Cairn', bucketOf(NAME), world.folder)
  for (const size of [SMALL_BUCKET, largeBucket]) {
    const files = Array.from({ length: size }, (_, i) => ({ path: `${i}`, content: new Uint8Array([1]) }))
    const name = `of-${size}`
    await client.refs.set(name, `${(await client.putDir(files)).cid}`)
    const put = async (key: string) => (await ask(bucketOf(name), 'PUT', key, new Blob([key]))).arrayBuffer()
    await told(`Cairn: the first put into a directory of ${size}`, () => put('first'))
    await told(`Cairn: ${SINGLE_PUTS} more, one after the other`, async () => {
      for (let i = 0; i < SINGLE_PUTS; i++) await put(`more-${i}`)
    })
  }
  running = []
})()

if (spawnSync('garage', ['--version']).error === undefined) {
  const folder = join(tmpdir(), `bench-garage-${process.pid}`)
  await mkdir(folder)
  try {
    await withGarage(folder, true, (bucket) => measure('Garage', bucket, folder))
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
