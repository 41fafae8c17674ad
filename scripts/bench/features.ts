/**
 * Every feature through every interface, plain and encrypted, on one node and on five, beside the peer that
 * has the same feature. Prints one table, whose worst ratio is the next to work on. `--docs` writes it into
 * the benchmarks page. It needs Go's sources as input, Chromium, GNU time, Kubo, restic and MinIO.
 */
import { rmSync } from 'node:fs'
import { mkdir, mkdtemp } from 'node:fs/promises'
import { availableParallelism, cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { settlingTimeMs } from '@cairn/backup'
import { createDaemons } from './daemons.ts'
import { FEATURES } from './features/catalogue.ts'
import { type Contender, startContenders } from './features/contenders.ts'
import { createInput, INPUTS } from './features/inputs.ts'
import { type Sample, tableOf } from './features/table.ts'
import type { Feature, Input } from './features/trial.ts'
import { flagsOf } from './flags.ts'
import { isIsolated } from './network.ts'
import { BENCHMARKS_PAGE, writeSections } from './sections.ts'

/** The share of the inputs in the discarded first round, in which Node.js compiles the nodes' hot code. */
const WARM_UP_SCALE = 0.1
/** An operation on the tiny file is too short to be timed once. */
const TINY_REPEATS = 5

const flags = flagsOf({
  rounds: 1,
  scale: 1,
  nodes: '1,5',
  only: undefined,
  inputs: undefined,
  'no-peers': false,
  docs: false
})
const features = chosenAmong(FEATURES, flags.only)
const inputs = chosenAmong(INPUTS, flags.inputs)
const isComplete = flags.scale === 1 && (flags.only ?? flags.inputs) === undefined && !flags['no-peers']
if (flags.docs && !(isComplete && isIsolated))
  throw new Error('--docs needs all rows in full, and a network namespace')

const samples: Sample[] = []
const versions = new Set<string>()
for (const nodes of flags.nodes.split(',').map(Number)) await measureNetwork(nodes)

const machine = `${availableParallelism()} cores of ${cpus()[0]?.model.trim()}`
const programs = [`Node.js ${process.versions.node}`, ...versions].join(', ')
const rounds = flags.rounds === 1 ? 'One round' : `Medians of ${flags.rounds} rounds`
const report = `${rounds} on ${machine}, with ${programs}.\n\n${tableOf(samples)}`
console.log(report)
if (flags.scale !== 1) console.log(`\nThe inputs had about ${flags.scale} of their stated sizes.`)
if (flags.docs) await writeSections(BENCHMARKS_PAGE, { features: report })

function chosenAmong<T>(all: Readonly<Record<string, T>>, names: string | undefined): T[] {
  return (names?.split(',') ?? Object.keys(all)).map((name) => {
    if (Object.hasOwn(all, name)) return all[name] as T
    throw new Error(`there is no "${name}"; choose among ${Object.keys(all).join(', ')}`)
  })
}

interface Round {
  nodes: number
  contenders: readonly Contender[]
  isWarmUp: boolean
  idle(): Promise<void>
}

/** Nothing is removed before the end: on ext4, files are slower to create beside freshly deleted ones. */
async function measureNetwork(nodes: number): Promise<void> {
  const scratch = await mkdtemp(join(tmpdir(), 'cairn-bench-'))
  const daemons = createDaemons(scratch)
  try {
    const contenders = await startContenders(scratch, daemons, { nodes, hasPeers: !flags['no-peers'] })
    for (const { version } of contenders) versions.add(version)
    const warmUp = { nodes, contenders, isWarmUp: true, idle: daemons.idle }
    for (const feature of features)
      await runTrials(feature, await createInputs(feature, scratch, WARM_UP_SCALE * flags.scale, 1), warmUp)
    for (let round = 1; round <= flags.rounds; round++)
      await measureRound(scratch, { ...warmUp, isWarmUp: false })
  } finally {
    await daemons.close()
    rmSync(scratch, { recursive: true }) // many times faster than a promise for each file
  }
}

/** The inputs that must be old are written first, and age while the other features are measured. */
async function measureRound(scratch: string, round: Round): Promise<void> {
  const inputsOf = (feature: Feature) => createInputs(feature, scratch, flags.scale, TINY_REPEATS)
  const ageing = new Map<Feature, Input[]>()
  for (const feature of features)
    if (feature.needsOldFiles === true) ageing.set(feature, await inputsOf(feature))
  const settledMs = performance.now() + (await settlingTimeMs())
  for (const feature of features)
    if (!ageing.has(feature)) await runTrials(feature, await inputsOf(feature), round)
  for (const [feature, created] of ageing) {
    const leftMs = Math.max(0, settledMs - performance.now())
    if (leftMs > 0) console.error(`waiting ${Math.round(leftMs / 1_000)} s for the files to settle`)
    await wait(leftMs)
    await runTrials(feature, created, round)
  }
}

async function createInputs(
  feature: Feature,
  scratch: string,
  scale: number,
  tinyCount: number
): Promise<Input[]> {
  const created: Input[] = []
  for (const kind of inputs.filter((one) => feature.inputs.includes(one)))
    for (let i = 0; i < (kind === INPUTS.tiny ? tinyCount : 1); i++)
      created.push(await createInput(kind, await mkdtemp(join(scratch, 'input-')), scale))
  return created
}

async function runTrials(feature: Feature, created: readonly Input[], round: Round): Promise<void> {
  for (const input of created)
    for (const contender of round.contenders) await runTrial(feature, input, contender, round)
}

async function runTrial(feature: Feature, input: Input, contender: Contender, round: Round): Promise<void> {
  const { column, system } = contender
  const folder = join(input.folder, `${column} ${system}`)
  await mkdir(folder)
  await contender.drivers[feature.name]?.({
    input,
    folder,
    async time(operation, work) {
      if (!round.isWarmUp) await round.idle()
      const startedMs = performance.now()
      const result = await work()
      const ms = performance.now() - startedMs
      if (round.isWarmUp) return result
      const row = [feature.title, operation, input.kind.title] as const
      console.error(`${row.join(', ')}; ${round.nodes} nodes, ${system}, ${column}: ${Math.round(ms)} ms`)
      samples.push({ row, nodes: round.nodes, column, system, ms })
      return result
    }
  })
}
