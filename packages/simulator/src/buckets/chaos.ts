/**
 * Linearizability experiment for buckets: four clients work through 2 to 9 nodes under random faults, on
 * one bucket and then on another that they create meanwhile. Afterwards every node must serve again.
 */
import { pick, seeded, sleep, type Task } from '@cairn/core'
import { LAN, LOSSY } from '../engine/network.ts'
import type { BucketKind } from './content.ts'
import { backupsOf, endFaults, type Faults, injectFaults } from './faults.ts'
import { createHistory, formatOperation, type History, UNKNOWN, violationOf } from './history.ts'
import { type BucketWorld, untilLogsRest } from './hosts.ts'
import { type BucketCommand, PARTS_PREFIX } from './model.ts'
import { type BucketSetup, startBuckets } from './setup.ts'
import { runClient } from './workload.ts'
import { createProcess, runAll, runToEnd } from './world.ts'

const NODES_MAX = 9
const SIZES = [2, 2, 3, 3, 3, 3, 3, 4, 4, 4, 5, 5, 5, 6, 7, 8, 9]
const CLIENTS = 4
const FAULTS_MS = 15_000
/** Time after the last fault within which every node must serve again, ms. */
const RECOVERY_MS = 60_000
const RETRY_MS = 1_000
const LIMIT_MS = 600_000
const KINDS: readonly BucketKind[] = ['plain', 'plain', 'large', 'encrypted', 'encrypted']
/** Delays that reorder messages, without loss. */
const JITTER = { delayMsMin: 1, delayMsMax: 15, loss: 0, duplication: 0.01 }
/** Lines on which writes are pipelined: 20 Mbit/s, and the slowest that Cairn supports. */
const SITES = { link: { ...JITTER, delayMsMin: 10, delayMsMax: 60 }, line: { up: 2_500, queueMs: 200 } }
const SLOWEST = { link: { ...JITTER, delayMsMin: 250, delayMsMax: 350 }, line: { up: 32, queueMs: 2_000 } }

const LAST_COMMANDS: readonly BucketCommand[] = [
  { type: 'list', prefix: '' },
  { type: 'list', prefix: PARTS_PREFIX },
  { type: 'write', changes: [{ key: 'a' }] }
]

export interface BucketOutcome {
  readonly seed: number
  readonly nodes: number
  readonly kind: BucketKind
  /** Equal for two runs of the same seed. */
  readonly hash: number
  readonly operations: number
  readonly unknown: number
  readonly broken: string | undefined
  /** The faults and operations, in order of time. */
  log(): string[]
}

function drawSetup(seed: number): Required<Omit<BucketSetup, 'version' | 'limits'>> {
  const random = seeded(seed * 104_729 + 11)
  // Small networks are the most common, and the cheapest to simulate.
  const nodes = SIZES[pick(random, SIZES.length)] as number
  const kind = KINDS[pick(random, KINDS.length)] as BucketKind
  return {
    seed,
    nodes,
    kind,
    standby: Math.min(pick(random, 3), NODES_MAX - nodes),
    keyless:
      kind === 'encrypted' ? [...Array(nodes).keys()].filter((node) => node > 1 && random() < 0.4) : [],
    storage: pick(random, 12) < 2 ? 'upload' : 'none',
    link: [LAN, JITTER, JITTER, LOSSY][pick(random, 4)] ?? LAN,
    config: { replicas: 2 + pick(random, 2) },
    hasLogs: pick(random, 5) > 0,
    line: undefined,
    ...[SITES, SITES, SITES, SLOWEST][pick(random, 8)]
  }
}

export async function playBuckets(seed: number): Promise<BucketOutcome> {
  const setup = drawSetup(seed)
  const world = await startBuckets(setup)
  const { cluster } = world
  // Slow folds let appends and closings overtake a checkpoint.
  world.foldMs = [0, 0, 20, 300][pick(world.random, 4)] ?? 0
  const histories = [createHistory(world, 'early'), createHistory(world, 'late')] as const
  const standby = Array.from({ length: setup.standby }, (_, i) => setup.nodes + i)
  const faults: Faults = { world, standby, log: [], ...(seed % 3 === 0 && { backups: backupsOf(world) }) }
  const untilMs = cluster.nowMs + FAULTS_MS
  const switchMs = cluster.nowMs + pick(world.random, FAULTS_MS)
  const historyNow = () => histories[cluster.nowMs < switchMs ? 0 : 1]
  function* run(): Task<string> {
    const clients = Array.from({ length: CLIENTS }, () => runClient(world, historyNow, untilMs))
    yield* runAll([injectFaults(faults, untilMs), ...clients])
    faults.log.push(`${cluster.nowMs} ms: end of the faults`)
    endFaults(world)
    const names = histories.map(({ name }) => name)
    return (yield* recovery(world, histories)) || (yield* untilLogsRest(world, names))
  }
  const unavailable = (await runToEnd(world, run(), LIMIT_MS)) ?? 'an operation never ended'
  const violation = histories.map((history) => violationOf(history, world.proposed)).find(Boolean)
  const operations = histories.flatMap((history) => history.operations)
  const lines = () =>
    histories.flatMap(({ name, operations }) =>
      operations.map((one) => `${one.calledMs} ms: ${name}: ${formatOperation(one)}`)
    )
  return {
    seed,
    nodes: setup.nodes,
    kind: setup.kind,
    hash: cluster.hash,
    operations: operations.length,
    unknown: operations.filter(({ returned }) => returned === undefined).length,
    broken: violation ?? world.logAudit.violation() ?? (unavailable || undefined),
    log: () => [...faults.log, ...lines()].sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
  }
}

/** Reads the final state of each bucket, and uses it through every node. Returns what failed, or ''. */
function* recovery(world: BucketWorld, histories: readonly History[]): Task<string> {
  const { cluster, members, keyless, random } = world
  const clock = createProcess(world)
  const untilMs = cluster.nowMs + RECOVERY_MS
  const steps = histories.flatMap((history) => LAST_COMMANDS.map((command) => ({ history, command })))
  const serving = () => [...members].filter((node) => !keyless.has(node))
  const first = pick(random, members.size)
  for (let i = 0; i < Math.max(steps.length, members.size) && serving().length > 0;) {
    const { history, command } = steps[i % steps.length] as (typeof steps)[0]
    const node = serving()[(first + i) % serving().length] as number
    if ((yield* history.perform(node, command)) !== UNKNOWN) i++
    else if (cluster.nowMs < untilMs) yield* sleep(clock, RETRY_MS)
    else return `node ${node} does not serve ${history.name} after the faults have ended`
  }
  return ''
}
