/**
 * Scenario generator. A scenario is all external input to a network, as data generated from a seed, so a
 * failing one can be saved, replayed and shrunk.
 */
import { type Ack, type Config, DEFAULTS, pick, type Random, seeded, shuffle } from '@cairn/core'
import { LAN, type Link, LOSSY } from '../engine/network.ts'

/** A fault or client operation. One that does not apply, such as starting a running node, does nothing. */
export type Act =
  | { type: 'put'; node: number; count: number; size: number; ack: Ack; replicas: number }
  /** Puts the blocks of an earlier put again, under a claim of its own. */
  | { type: 'put-again'; node: number; put: number; ack: Ack; replicas: number }
  /** `end` ends the claims of an earlier put. */
  | { type: 'read' | 'end'; node: number; put: number }
  | { type: 'crash' | 'power-cut' | 'power-cut-at-receipt' | 'start' | 'join' | 'leave'; node: number }
  | { type: 'restart'; node: number; downMs: number }
  | { type: 'restart-all'; downMs: number }
  | { type: 'stall' | 'garble' | 'unreadable' | 'lie'; node: number; forMs: number }
  | { type: 'replace-disk' | 'back-up' | 'restore'; node: number }
  | { type: 'rot'; node: number; count: number }
  | { type: 'fill' | 'slow-disk'; node: number; to: number }
  | { type: 'slow-link'; node: number; rate: number; downRate?: number; queueMs?: number; forMs: number }
  | { type: 'cut'; from: number; to: number }
  | { type: 'partition'; side: number[]; over?: number }
  | { type: 'weather'; link: Link }
  | { type: 'clock'; node: number; jumpMs: number; rate: number }
  | { type: 'heal' | 'calm' }
export type Step = Act & { atMs: number }

export interface Scenario {
  seed: number
  nodes: number
  replicas: number
  /** Nodes that are not members until they join. */
  outside: number[]
  zones: (string | null)[]
  /** Nodes of another version, whose settings differ. */
  skewed: number[]
  config: Partial<Config>
  link: Link
  steps: Step[]
  /** The time at which the faults are over. */
  untilMs: number
  /**
   * Nodes that are permanently cut off in one direction after the faults end. They can only send (deaf) or
   * only receive (mute).
   */
  cutOff: { nodes: number[]; how: 'deaf' | 'mute' } | undefined
}

export interface Draw {
  seed: number
  nodes: number
  minutes: number
  /** Simulate quiet periods in full. */
  whole?: boolean
}

/** The time by which the network has formed, ms. */
export const GATHER_MS = 8_000
/** The average time between two steps of a burst, ms. */
const STEP_GAP_MS = 1_500
/** The length of a burst, ms. */
const BURST_MS = 40_000
/** Maximum length of a quiet period, as a fraction of the run. */
const QUIET_FRACTION = 0.4
/**
 * Longer quiet periods are shortened to this. By then failures are detected and repaired, and all nodes have
 * synced and trimmed, so more time would show nothing new.
 */
const QUIET_MAX_MS = 40_000

export function drawScenario({ seed, nodes, minutes, whole = false }: Draw): Scenario {
  const random = seeded(Math.imul(seed, 7_919) + 17)
  const ids = shuffle(random, [...Array(nodes).keys()])
  const replicas = pick(random, 4) === 0 ? 2 : 3
  const zones = pick(random, 3) === 0 ? ids.map((node) => `z${node % 3}`) : ids.map(() => null)
  const outside = ids.slice(0, pick(random, Math.max(1, nodes - replicas - 2)))
  let untilMs = GATHER_MS + minutes * 60_000
  const steps: Step[] = []
  for (let atMs = GATHER_MS; atMs < untilMs;) {
    const endMs = Math.min(untilMs, atMs + BURST_MS)
    drawBurst(random, { nodes, replicas }, { atMs, endMs, steps })
    const quietMs = pick(random, QUIET_FRACTION * minutes * 60_000)
    const leftOutMs = whole ? 0 : Math.max(0, Math.min(quietMs, untilMs - endMs) - QUIET_MAX_MS)
    untilMs -= leftOutMs
    atMs = endMs + quietMs - leftOutMs
    if (pick(random, 2) === 0 && endMs < untilMs) steps.push({ type: 'calm', atMs: endMs })
  }
  const minority = Math.floor((nodes - outside.length - 1) / 3)
  const how = pick(random, 2) === 0 ? 'deaf' : 'mute'
  const cutOff =
    seed % 4 === 0 && minority > 0 ? { nodes: ids.slice(-1 - pick(random, minority)), how } : undefined
  const skewed = pick(random, 4) === 0 ? ids.slice(0, Math.floor(nodes / 2)) : []
  const config = drawConfig(random, replicas)
  const link = pick(random, 2) === 0 ? LAN : LOSSY
  // Surplus replicas are either trimmed during the run, which is harder, or kept, as they are by default.
  const trimAfterMs = pick(random, 4) > 0 ? 2_000 : DEFAULTS.trimAfterMs
  return {
    seed,
    nodes,
    replicas,
    outside,
    zones,
    steps,
    untilMs,
    skewed,
    link,
    config: { ...config, trimAfterMs },
    cutOff: cutOff as Scenario['cutOff']
  }
}

/** Generates valid settings with short delays, so that they elapse within a run of minutes. */
function drawConfig(random: Random, replicas: number): Partial<Config> {
  const probeIntervalMs = 1_000 * (1 + pick(random, 2))
  return {
    replicas,
    probeIntervalMs,
    suspicionMinMs: 2.5 * probeIntervalMs,
    repairDelayMs: 1_000 * (3 + pick(random, 13)),
    compareIdleMs: 5_000 * (1 + pick(random, 6)),
    trimRetryMs: 5_000,
    collectGraceMs: 3_000,
    collectedTellMs: 20_000
  }
}

interface Burst {
  atMs: number
  endMs: number
  steps: Step[]
}

/** Adds the steps of one burst of faults, mixed with client operations. */
export function drawBurst(random: Random, size: { nodes: number; replicas: number }, burst: Burst): void {
  // Swarm testing: each burst has many faults of a few kinds, which finds bugs that a uniform mix misses.
  const kinds = shuffle(random, Object.keys(FAULTS)).slice(0, 2 + pick(random, 5))
  const { endMs, steps } = burst
  let { atMs } = burst
  for (;;) {
    atMs += 1 + pick(random, 2 * STEP_GAP_MS)
    if (atMs >= endMs) return
    const kind = kinds[pick(random, kinds.length)] as string
    const draw = pick(random, 100) < 45 ? drawClient : (FAULTS[kind] as DrawAct)
    for (const act of draw(random, size)) steps.push({ ...act, atMs })
  }
}

type DrawAct = (random: Random, size: { nodes: number; replicas: number }) => Act[]

const SIZES = [4_096, 65_536, 65_536, 1_048_576]
const ACKS: readonly Ack[] = ['all', 'all', 'quorum', 'one']

function drawClient(random: Random, { nodes, replicas }: { nodes: number; replicas: number }): Act[] {
  const node = pick(random, nodes)
  if (pick(random, 3) === 0) return [{ type: 'read', node, put: pick(random, 1_000) }]
  if (pick(random, 6) === 0) return [{ type: 'end', node, put: pick(random, 1_000) }]
  const ack = ACKS[pick(random, ACKS.length)] as Ack
  if (pick(random, 6) === 0) return [{ type: 'put-again', node, put: pick(random, 1_000), ack, replicas }]
  const size = SIZES[pick(random, SIZES.length)] as number
  return [{ type: 'put', node, count: 1 + pick(random, 12), size, ack, replicas }]
}

const upTo = (random: Random, ms: number): number => 500 + pick(random, ms)

/** Generates a step for a random node. */
const onRandomNode =
  (act: (node: number, random: Random) => Act): DrawAct =>
  (random, { nodes }) => [act(pick(random, nodes), random)]

const FAULTS: Record<string, DrawAct> = {
  crash: onRandomNode((node) => ({ type: 'crash', node })),
  restart: onRandomNode((node, random) => ({ type: 'restart', node, downMs: upTo(random, 8_000) })),
  'restart-all': (random) => [{ type: 'restart-all', downMs: upTo(random, 3_000) }],
  'power-cut': (random, { nodes }) => [
    { type: 'power-cut', node: pick(random, nodes) },
    { type: 'power-cut-at-receipt', node: pick(random, nodes) }
  ],
  start: onRandomNode((node) => ({ type: 'start', node })),
  stall: onRandomNode((node, random) => ({ type: 'stall', node, forMs: upTo(random, 20_000) })),
  garble: onRandomNode((node, random) => ({ type: 'garble', node, forMs: upTo(random, 20_000) })),
  unreadable: onRandomNode((node, random) => ({ type: 'unreadable', node, forMs: upTo(random, 20_000) })),
  lie: onRandomNode((node, random) => ({ type: 'lie', node, forMs: upTo(random, 40_000) })),
  'replace-disk': onRandomNode((node) => ({ type: 'replace-disk', node })),
  'back-up': onRandomNode((node, random) => ({ type: pick(random, 2) === 0 ? 'back-up' : 'restore', node })),
  rot: onRandomNode((node, random) => ({ type: 'rot', node, count: 1 + pick(random, 4) })),
  fill: onRandomNode((node, random) => ({ type: 'fill', node, to: pick(random, 60) })),
  'slow-disk': onRandomNode((node, random) => ({ type: 'slow-disk', node, to: 2 + pick(random, 400) })),
  'slow-link': onRandomNode((node, random) => {
    const rate = 32 + pick(random, 1_000)
    // From symmetric to a downlink of eight times the rate, with up to two seconds of queue.
    const line = { rate, downRate: rate * (1 + (rate % 8)), queueMs: 500 * (rate % 5) }
    return { type: 'slow-link', node, ...line, forMs: upTo(random, 40_000) }
  }),
  cut: (random, { nodes }) => [{ type: 'cut', from: pick(random, nodes), to: pick(random, nodes) }],
  partition: (random, { nodes }) => {
    const ids = shuffle(random, [...Array(nodes).keys()])
    const side = ids.slice(0, 1 + pick(random, nodes - 1))
    const over = pick(random, 3) === 0 ? { over: ids[0] as number } : {}
    return [{ type: 'partition', side, ...over }]
  },
  heal: () => [{ type: 'heal' }],
  weather: (random) => {
    const lossy = { ...LOSSY, loss: pick(random, 40) / 100, delayMsMax: 1 + pick(random, 400) }
    return [{ type: 'weather', link: pick(random, 2) === 0 ? LAN : lossy }]
  },
  clock: (random, { nodes }) => {
    // up to a tenth fast or slow, far beyond any real clock
    const rate = 1 + (pick(random, 201) - 100) / 1_000
    const node = pick(random, nodes)
    return [{ type: 'clock', node, jumpMs: pick(random, 2) * upTo(random, 60_000), rate }]
  },
  join: onRandomNode((node) => ({ type: 'join', node })),
  leave: onRandomNode((node) => ({ type: 'leave', node }))
}
