// limit: 600 s
// own process
// beside others
// campaign
/**
 * `put` and `backup` with all their caches, against the same commands on a machine that has none. That covers
 * the stat cache, the tree cache, skipped and deduplicated blocks, and the proof of a state's copies.
 */
import { CHUNK_BYTES } from '@cairn/blocks'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { fileCallsOf } from '../simulation/machine/file-calls.ts'
import { createRandom, type Random } from '../simulation/machine/random.ts'
import { DATA_DIRECTORY, type Host } from '../simulation/scenario/host.ts'
import { DAY, SECOND, type Simulation, simulate } from '../simulation/scenario/simulate.ts'
import { sampleOf } from '../support/campaign.ts'
import { drawNameEvents, type Files, type NameSettings, nextVersion } from '../support/edits.ts'
import { changesBetween, withSparseFiles } from './changes.ts'
import { editFolder, type PutReport, runPut, settleFiles } from './folders.ts'

const SEEDS = sampleOf(1, 30)
const CREATIONS = 3
const SHAPE = { files: 6, fileBytes: [0, 200, 5_000, 70_000] }
const SPARSE_ODDS = 8
const COMMANDS = [
  'backup',
  'backup --no-preserve',
  'put',
  'put --preserve',
  'put --chunker cdc',
  'put --digests none',
  'put --digests md5 --hash sha2-512'
]

interface Options {
  readonly command: string
  readonly encrypts: boolean
  /** Stores one file instead of its folder. */
  readonly isFile: boolean
}

interface Machines {
  readonly cached: Host
  readonly plain: Host
}

/** Two networks of one node, with the same encryption key. */
async function startMachines(sim: Simulation): Promise<Machines> {
  const [cached, plain] = [sim.host('cached'), sim.host('plain')]
  for (const host of [cached, plain]) await host.start('start --replicas 1 --capacity 256MiB')
  const { phrase } = JSON.parse((await cached.cairn('key phrase --json')).stdout)
  await plain.cairn('key recover', { stdin: phrase })
  return { cached, plain }
}

/** Half of the runs repeat the options, because only those can use the stat cache. */
function nextOptions(options: Options, random: Random): Options {
  const changes = [
    { command: random.pick(COMMANDS) },
    { command: random.pick(COMMANDS) },
    { encrypts: !options.encrypts },
    { isFile: !options.isFile }
  ]
  return random.below(2) === 0 ? options : { ...options, ...random.pick(changes) }
}

function creationFlags({ lifetimeDays, replicas, keep }: NameSettings): string[] {
  const values = Object.entries({ lifetime: lifetimeDays && `${lifetimeDays}d`, replicas, keep })
  return values.flatMap(([flag, value]) => (value === undefined ? [] : `--${flag} ${value}`))
}

/** Returns the number of files that the stat cache has supplied. */
async function compareRuns({ cached, plain }: Machines, line: string): Promise<number> {
  fileCallsOf(plain).rm(`${DATA_DIRECTORY}/cache`, { recursive: true, force: true })
  const [actual, expected] = [await runPut(cached, line), await runPut(plain, `${line} --no-cache`)]
  const resultOf = ({ cid, digests, size, replicas, wanted }: PutReport) =>
    JSON.stringify({ cid, digests, size, replicas, wanted })
  assert.is(resultOf(actual), resultOf(expected), `${resultOf(actual)} instead of ${resultOf(expected)}`)
  assert.is(expected.unchanged.files, 0)
  return actual.unchanged.files
}

/** A block that was skipped without being retained is gone after the collection. */
async function checkRestore(sim: Simulation, host: Host, files: Files, file: string | undefined) {
  await sim.sleep(25 * SECOND)
  await host.cairn('gc --now')
  host.writeFiles('/tmp/restored', {})
  if (file !== undefined) fileCallsOf(host).mkdir('/tmp/restored', {})
  await host.cairn(`get data --output /tmp/restored${file === undefined ? '' : '/file'}`)
  const expected = file === undefined ? files : { file: files[file]! }
  const differing = changesBetween(host.readFiles('/tmp/restored'), expected).map(([path]) => path)
  assert.equal(differing, [], `these files differ: ${differing}`)
}

async function play(sim: Simulation, random: Random): Promise<number> {
  const machines = await startMachines(sim)
  const hosts = [machines.cached, machines.plain]
  const versions: Files[] = []
  let options: Options = { command: 'put', encrypts: false, isFile: false }
  let cachedFiles = 0
  for (const event of drawNameEvents(CREATIONS, random)) {
    if (event.type === 'expire') sim.jump(2 * DAY)
    if (event.type === 'remove') for (const host of hosts) await host.cairn('rm data --permanent')
    if (event.type === 'expire' || event.type === 'remove') continue
    versions.push(nextVersion(versions, random, SHAPE))
    const files = withSparseFiles(versions.at(-1)!, CHUNK_BYTES, SPARSE_ODDS)
    for (const host of hosts) editFolder(host, '/data', files)
    if (random.below(4) > 0) settleFiles(sim)
    const fileOf = ({ isFile }: Options) => (isFile ? Object.keys(files)[0] : undefined)
    const run = async (flags: readonly string[] = []): Promise<void> => {
      const path = options.isFile ? `/data/${fileOf(options)}` : '/data'
      const encryption = options.encrypts ? '--encrypt' : '--no-encrypt'
      const line = [options.command, path, '--name data', encryption, ...flags].join(' ')
      cachedFiles += await compareRuns(machines, line)
    }
    if (event.type === 'create') {
      const command = random.pick(COMMANDS.filter((one) => one.startsWith('put')))
      options = { command, encrypts: event.settings.encrypts, isFile: false }
    }
    await run(event.type === 'create' ? creationFlags(event.settings) : [])
    options = nextOptions(options, random)
    await run()
    await checkRestore(sim, machines.cached, files, fileOf(options))
  }
  return cachedFiles
}

test('the caches change neither the result of a put nor what it stores', async () => {
  let cachedFiles = 0
  for (let seed = 1; seed <= SEEDS; seed++) {
    await simulate(seed, async (sim) => {
      cachedFiles += await play(sim, createRandom(`puts ${seed}`))
    })
  }
  assert.ok(cachedFiles > 0, 'the stat cache was never used')
})

test('an unchanged single file without digests gets no digest record', () =>
  simulate(1, async (sim) => {
    const machines = await startMachines(sim)
    const file = sim.random.bytes(70_000)
    for (const host of [machines.cached, machines.plain]) editFolder(host, '/data', { file })
    settleFiles(sim)
    const line = 'put --digests none /data/file --name data --no-encrypt'
    assert.equal([await compareRuns(machines, line), await compareRuns(machines, line)], [0, 1])
  }))

test('a switch to encryption succeeds although an earlier state has been collected', () =>
  simulate(1, async (sim) => {
    const host = sim.host('a')
    await host.start('start --replicas 1 --capacity 64MiB')
    for (const text of ['one', 'two']) {
      host.writeFiles('/data', { file: Buffer.from(text) })
      await host.cairn('put /data --name data --keep 0')
    }
    await sim.sleep(25 * SECOND)
    await host.cairn('gc --now')
    await host.cairn('put - --name data --keep 3 --encrypt', {
      stdin: 'three',
      prints: /cannot tell whether/
    })
  }))

test.run()
