/**
 * Conversion of a churn trace (`seconds,node,event` lines) into a scenario, for choosing a replication factor
 * from real availability data.
 */
import { CairnError } from '@cairn/core'
import { LAN } from '../engine/network.ts'
import { type Act, GATHER_MS, type Scenario, type Step } from './scenario.ts'

/** Limits on the lines and nodes of a trace. */
const LINES_MAX = 100_000
const NODES_MAX = 1_000
/** When the churn begins, ms: after the test blocks have been written. */
export const START_MS = GATHER_MS + 60_000
/** The number of blocks that are put at the start, and their size. */
const BLOCKS = 200
const BLOCK_BYTES = 1_048_576

const EVENTS: Readonly<Record<string, Act['type']>> = {
  up: 'start',
  down: 'crash',
  lost: 'replace-disk',
  join: 'join',
  leave: 'leave'
}

function invalidLine(line: number, why: string): CairnError {
  return new CairnError('BAD_REQUEST', `line ${line} of the trace: ${why}`, {
    hint: 'each line is seconds,node,event with an event of up, down, lost, join or leave'
  })
}

function stepOf(text: string, line: number): Step {
  const [seconds, node, event = ''] = text.split(',').map((part) => part.trim())
  const [atS, id] = [Number(seconds), Number(node)]
  if (!(atS >= 0) || seconds === '') throw invalidLine(line, `invalid time: ${seconds}`)
  if (!Number.isInteger(id) || id < 0 || id >= NODES_MAX || node === '')
    throw invalidLine(line, `invalid node number: ${node}`)
  const type = Object.hasOwn(EVENTS, event) ? EVENTS[event] : undefined
  if (type === undefined) throw invalidLine(line, `unknown event: ${event}`)
  return { type, node: id, atMs: START_MS + atS * 1_000 } as Step
}

/** @throws CairnError BAD_REQUEST naming the invalid line */
export function readTrace(text: string): Step[] {
  const lines = text.split('\n')
  if (lines.length > LINES_MAX) throw invalidLine(LINES_MAX, 'too many lines')
  const steps: Step[] = []
  lines.forEach((line, i) => {
    if (line.trim() !== '' && !line.startsWith('#') && !(i === 0 && line.startsWith('seconds')))
      steps.push(stepOf(line, i + 1))
  })
  return steps.sort((a, b) => a.atMs - b.atMs)
}

export interface TraceOptions {
  seed: number
  replicas: number
  nodes: number
  /** Minutes of the trace to replay. Undefined means all. */
  minutes: number | undefined
}

/** Builds the scenario. A node whose first event is a join starts outside the network. */
export function traceScenario(trace: readonly Step[], options: TraceOptions): Scenario {
  const { seed, replicas, minutes } = options
  const named = trace.map((step) => ('node' in step ? step.node + 1 : 0))
  const nodes = Math.max(options.nodes, ...named)
  const firsts = new Map<number, Act['type']>()
  for (const step of trace) if ('node' in step && !firsts.has(step.node)) firsts.set(step.node, step.type)
  const outside = [...firsts].filter(([, type]) => type === 'join').map(([node]) => node)
  const from = Array.from({ length: nodes }, (_, node) => node).find((node) => !outside.includes(node)) ?? 0
  const size = { count: BLOCKS / 10, size: BLOCK_BYTES, ack: 'all', replicas } as const
  const puts: Step[] = Array.from({ length: 10 }, (_, i) => {
    return { type: 'put', node: from, ...size, atMs: GATHER_MS + i * 1_000 }
  })
  const endMs = (trace.at(-1)?.atMs ?? START_MS) + 1_000
  const untilMs = minutes === undefined ? endMs : START_MS + minutes * 60_000
  return {
    seed,
    nodes,
    replicas,
    outside,
    skewed: [],
    untilMs,
    cutOff: undefined,
    zones: new Array<null>(nodes).fill(null),
    config: { replicas },
    link: LAN,
    steps: [...puts, ...trace].filter(({ atMs }) => atMs < untilMs)
  }
}
