/**
 * Churn experiments: time-compressed replay of recorded or synthetic PlanetLab-like availability, with repair
 * traffic compared to an oracle's. Source: Chun et al., Efficient Replica Maintenance for Distributed Storage
 * Systems, NSDI 2006, table 1.
 */
import { type Config, DEFAULTS, type Random, seeded, slotOf } from '@cairn/core'
import { nodeOf } from '../engine/simulation.ts'
import { type Outcome, play } from './play.ts'
import type { Step } from './scenario.ts'
import { readTrace, START_MS, traceScenario } from './trace.ts'
import type { World } from './world.ts'

/** 632 hosts over 365 days, with 21,255 transient failures and 219 disk losses. */
const HOST_S = 632 * 365 * 86_400
const OUTAGES = 21_255
const DISK_LOSSES = 219
/** The median downtime, s. Together with the mean it defines a lognormal distribution. */
const DOWNTIME_MEDIAN_S = 1_208
const DOWNTIME_MEAN_S = 104_647
const DOWNTIME_SIGMA = Math.sqrt(2 * Math.log(DOWNTIME_MEAN_S / DOWNTIME_MEDIAN_S))
const UP_MEAN_S = HOST_S / (OUTAGES + DISK_LOSSES) - DOWNTIME_MEAN_S

const REPLICAS = 3

function normal(random: Random): number {
  return Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random())
}

export interface ChurnOptions {
  seed: number
  nodes: number
  /** Days to simulate. By default all of a recorded trace, or a year of synthetic churn. */
  days?: number
  /** The time compression factor. */
  speed: number
}

/** @returns the seed's steps in time order, starting a minute after the network has formed */
export function drawChurn({ seed, nodes, days = 365, speed }: ChurnOptions): Step[] {
  const random = seeded(Math.imul(seed, 7_919) + 5)
  const steps: Step[] = []
  for (let node = 0; node < nodes; node++) {
    for (let atS = 0; ;) {
      atS += -UP_MEAN_S * Math.log(1 - random())
      if (atS >= days * 86_400) break
      const at = (s: number) => START_MS + Math.floor((s / speed) * 1_000)
      if (random() * (OUTAGES + DISK_LOSSES) < DISK_LOSSES) {
        steps.push({ type: 'replace-disk', node, atMs: at(atS) })
        continue
      }
      steps.push({ type: 'crash', node, atMs: at(atS) })
      atS += DOWNTIME_MEDIAN_S * Math.exp(DOWNTIME_SIGMA * normal(random))
      steps.push({ type: 'start', node, atMs: at(atS) })
    }
  }
  return steps.sort((a, b) => a.atMs - b.atMs)
}

/** @returns the time-compressed steps of a trace's first `nodes` machines */
export function hasten(trace: string, { nodes, speed }: Pick<ChurnOptions, 'nodes' | 'speed'>): Step[] {
  return readTrace(trace)
    .filter((step) => 'node' in step && step.node < nodes)
    .map((step) => ({ ...step, atMs: START_MS + Math.floor((step.atMs - START_MS) / speed) }))
}

export interface ChurnResult {
  outcome: Outcome
  blocks: number
  /** The number of copies that were put. */
  put: number
  foreseen: Foreseen
}

/**
 * Replays churn with the repair delay, `forgetMs` and surplus retention compressed by the same factor.
 * Failure detection keeps its real timing.
 */
export function playChurn(
  steps: readonly Step[],
  { seed, nodes, days, speed }: ChurnOptions,
  { trimAfterMs, repairDelayMs }: Pick<Config, 'trimAfterMs' | 'repairDelayMs'>
): ChurnResult {
  const minutes = days === undefined ? undefined : (days * 1_440) / speed
  const generated = traceScenario(steps, { seed, replicas: REPLICAS, nodes, minutes })
  const times = { repairDelayMs: repairDelayMs / speed, forgetMs: DEFAULTS.forgetMs / speed }
  const config = { ...generated.config, ...times, trimAfterMs: trimAfterMs / speed }
  let [blocks, known]: [number, Foreseen] = [0, { oracle: 0, keeping: 0 }]
  const outcome = play({ ...generated, config }, (world) => {
    known = idealRepairs(world)
    blocks = world.puts.flatMap(({ keys }) => keys).length
  })
  return { outcome, blocks, put: REPLICAS * blocks, foreseen: known }
}

/** The number of replicas that ideal repair strategies would create. */
export interface Foreseen {
  /** Chun's oracle, which knows whether a machine will return: one replica for each on a lost disk. */
  oracle: number
  /** Carbonite with instant failure detection, keeping all replicas: one whenever too few are online. */
  keeping: number
}

function idealRepairs({ cluster, puts, scenario }: World): Foreseen {
  const { nodes, replicas, steps } = scenario
  const placement = cluster.cores[0]?.holders.placement
  const offline = new Set<number>()
  const blocks = puts
    .flatMap(({ keys }) => keys)
    .map((key) => {
      const order = (placement?.order(slotOf(key), nodes) ?? []).map(nodeOf)
      return { order, first: new Set(order.slice(0, replicas)), kept: new Set(order.slice(0, replicas)) }
    })
  const count = { oracle: 0, keeping: 0 }
  for (const step of steps) {
    if (step.type === 'crash') offline.add(step.node)
    else if (step.type === 'start') offline.delete(step.node)
    else if (step.type !== 'replace-disk') continue
    for (const { order, first, kept } of blocks) {
      if (step.type === 'replace-disk' && first.has(step.node)) count.oracle++
      if (step.type === 'replace-disk') kept.delete(step.node)
      const up = order.filter((node) => !offline.has(node))
      const lacking = replicas - up.filter((node) => kept.has(node)).length
      for (const node of up.filter((one) => !kept.has(one)).slice(0, Math.max(0, lacking))) {
        kept.add(node)
        count.keeping++
      }
    }
  }
  return count
}
