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

/**
 * 632 hosts in 365 days. A host was offline 21,255 times and came back with its disk, and 219 times without.
 */
const HOST_S = 632 * 365 * 86_400
const AWAY = 21_255
const LOST = 219
/** How long a host was offline, s: the median. With the mean it gives a lognormal distribution. */
const AWAY_MEDIAN_S = 1_208
const AWAY_MEAN_S = 104_647
const AWAY_SIGMA = Math.sqrt(2 * Math.log(AWAY_MEAN_S / AWAY_MEDIAN_S))
const UP_MEAN_S = HOST_S / (AWAY + LOST) - AWAY_MEAN_S

const REPLICAS = 3

function normal(random: Random): number {
  return Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random())
}

export interface ChurnOptions {
  seed: number
  nodes: number
  /** The days of a record that are played: all, unless said. Where the churn is drawn, a year. */
  days?: number
  /** By how much a day is shortened. */
  speed: number
}

/**
 * @returns steps that follow from the seed, in the order of time; the first comes a minute after all have met
 */
export function drawChurn({ seed, nodes, days = 365, speed }: ChurnOptions): Step[] {
  const random = seeded(Math.imul(seed, 7_919) + 5)
  const steps: Step[] = []
  for (let node = 0; node < nodes; node++) {
    for (let atS = 0; ; ) {
      atS += -UP_MEAN_S * Math.log(1 - random())
      if (atS >= days * 86_400) break
      const at = (s: number) => START_MS + Math.floor((s / speed) * 1_000)
      if (random() * (AWAY + LOST) < LOST) {
        steps.push({ type: 'replace-disk', node, atMs: at(atS) })
        continue
      }
      steps.push({ type: 'crash', node, atMs: at(atS) })
      atS += AWAY_MEDIAN_S * Math.exp(AWAY_SIGMA * normal(random))
      steps.push({ type: 'start', node, atMs: at(atS) })
    }
  }
  return steps.sort((a, b) => a.atMs - b.atMs)
}

/** @returns the steps of a recorded churn's first machines, with all times shortened */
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
 * Plays the churn on members whose long times are shortened as much: how long they remember one that is away,
 * and how long they keep a surplus replica. The time to find a death and to wait after it stays.
 */
export function playChurn(
  steps: readonly Step[],
  { seed, nodes, days, speed }: ChurnOptions,
  { releaseAfterMs, repairDelayMs }: Pick<Config, 'releaseAfterMs' | 'repairDelayMs'>
): ChurnResult {
  const minutes = days === undefined ? undefined : (days * 1_440) / speed
  const drawn = traceScenario(steps, { seed, replicas: REPLICAS, nodes, minutes })
  const times = { repairDelayMs: repairDelayMs / speed, forgetMs: DEFAULTS.forgetMs / speed }
  const config = { ...drawn.config, ...times, releaseAfterMs: releaseAfterMs / speed }
  let [blocks, known]: [number, Foreseen] = [0, { oracle: 0, keeping: 0 }]
  const outcome = play({ ...drawn, config }, (world) => {
    known = foreseen(world)
    blocks = world.puts.flatMap(({ keys }) => keys).length
  })
  return { outcome, blocks, put: REPLICAS * blocks, foreseen: known }
}

/** The copies that would be made by those who know the future, for blocks with so many copies each. */
export interface Foreseen {
  /** Knowing whether a machine comes back: one copy for each on a disk that was lost. Chun's oracle. */
  oracle: number
  /**
   * Knowing at once who is offline, and keeping all copies: one for each time too few are there. Carbonite.
   */
  keeping: number
}

function foreseen({ cluster, puts, scenario }: World): Foreseen {
  const { nodes, replicas, steps } = scenario
  const placement = cluster.cores[0]?.holders.placement
  const away = new Set<number>()
  const blocks = puts
    .flatMap(({ keys }) => keys)
    .map((key) => {
      const order = (placement?.order(slotOf(key), nodes) ?? []).map(nodeOf)
      return { order, first: new Set(order.slice(0, replicas)), kept: new Set(order.slice(0, replicas)) }
    })
  const count = { oracle: 0, keeping: 0 }
  for (const step of steps) {
    if (step.type === 'crash') away.add(step.node)
    else if (step.type === 'start') away.delete(step.node)
    else if (step.type !== 'replace-disk') continue
    for (const { order, first, kept } of blocks) {
      if (step.type === 'replace-disk' && first.has(step.node)) count.oracle++
      if (step.type === 'replace-disk') kept.delete(step.node)
      const up = order.filter((node) => !away.has(node))
      const lacking = replicas - up.filter((node) => kept.has(node)).length
      for (const node of up.filter((one) => !kept.has(one)).slice(0, Math.max(0, lacking))) {
        kept.add(node)
        count.keeping++
      }
    }
  }
  return count
}
