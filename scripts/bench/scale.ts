/**
 * Membership by cluster size in the simulator, with 1 to 50 ms of latency and 10% message loss: the time
 * until each node detects a frozen host, false positives, and gossip traffic per node. With --acquainted
 * every node knows all others from the start, since ten thousand joins would take hours to simulate.
 *
 * Run: npm run bench -- scale [--nodes 10,100,1000] [--deaths 4] [--acquainted]
 * For 10,000 nodes: NODE_OPTIONS=--max-old-space-size=14000 and --acquainted --deaths 1
 */
import {
  acquaint,
  falseDeaths,
  feed,
  freeze,
  LOSSY,
  type Members,
  peerOf,
  runTo,
  simulateMembers
} from '@cairn/simulator'
import { flagsOf } from './flags.ts'

const flags = flagsOf({ nodes: '10,100,1000', deaths: 4, acquainted: false })
const SIZES = flags.nodes.split(',').map(Number)
const SEED = 1
/** Polling interval and timeout for convergence, in virtual time. */
const POLL_MS = 1_000
const GATHER_MS = 600_000
/** Time for the gossip about joins to die down, and the window in which traffic is counted. */
const SETTLE_MS = flags.acquainted ? 20_000 : 40_000
const QUIET_MS = flags.acquainted ? 20_000 : 60_000
const DETECT_MS = 120_000
const DAY_MS = 86_400_000

interface Row {
  nodes: number
  /** Time until all nodes knew each other. Undefined with --acquainted. */
  gatheredS: number | undefined
  /** Detection time over all observers, in seconds. */
  p50: number
  p99: number
  falseDeaths: number
  nodeDays: number
  bytes: number
  messages: number
}

console.log(
  '| nodes | converged, s | detection p50, s | p99, s | false deaths in node-days | B/s | messages/s |'
)
console.log('|---|---|---|---|---|---|---|')
for (const nodes of SIZES) {
  const row = measure(nodes)
  const { gatheredS, p50, p99, bytes, messages } = row
  const deaths = `${row.falseDeaths} in ${row.nodeDays.toFixed(2)}`
  const cells = [
    nodes,
    gatheredS?.toFixed(0) ?? '-',
    p50.toFixed(1),
    p99.toFixed(1),
    deaths,
    bytes.toFixed(0)
  ]
  console.log(`| ${[...cells, messages.toFixed(1)].join(' | ')} |`)
}

function measure(nodes: number): Row {
  const sim = simulateMembers({ seed: SEED, nodes, link: LOSSY })
  const gatheredS = flags.acquainted ? meetBefore(sim) : gathered(sim)
  runTo(sim, sim.nowMs + SETTLE_MS)
  const { bytes, messages, nowMs } = sim
  runTo(sim, nowMs + QUIET_MS)
  const perNode = nodes * (QUIET_MS / 1000)
  const load = { bytes: (sim.bytes - bytes) / perNode, messages: (sim.messages - messages) / perNode }
  const gone: number[] = []
  const times: number[] = []
  for (let i = 1; i <= Math.min(flags.deaths, nodes - 3); i++) {
    const victim = nodes - i
    gone.push(victim)
    const startMs = sim.nowMs
    freeze(sim, victim)
    const knowing = new Map<number, number>()
    let seen = sim.verdicts.length // skip the million verdicts that a thousand joins produce
    const others = nodes - gone.length
    while (knowing.size < others && sim.nowMs < startMs + DETECT_MS) {
      runTo(sim, sim.nowMs + POLL_MS)
      for (; seen < sim.verdicts.length; seen++) {
        const { by, of, state, atMs } = sim.verdicts[seen] as Members['verdicts'][0]
        if (of === victim && state === 'dead' && atMs >= startMs && !gone.includes(by)) knowing.set(by, atMs)
      }
    }
    if (knowing.size < others)
      throw new Error(`${others - knowing.size} nodes never detected the failure of node ${victim}`)
    for (const atMs of knowing.values()) times.push((atMs - startMs) / 1000)
  }
  times.sort((a, b) => a - b)
  const at = (share: number): number => times[Math.floor(share * (times.length - 1))] as number
  return {
    nodes,
    gatheredS,
    p50: at(0.5),
    p99: at(0.99),
    ...load,
    falseDeaths: falseDeaths(sim, 0, gone).length,
    nodeDays: (nodes * sim.nowMs) / DAY_MS
  }
}

function meetBefore(sim: Members): undefined {
  acquaint(sim)
}

function gathered(sim: Members): number {
  const nodes = sim.nodes.length
  for (let node = 1; node < nodes; node++) feed(sim, node, { type: 'join', addresses: [peerOf(0)] })
  while (!knowAll(sim)) {
    if (sim.nowMs > GATHER_MS) throw new Error(`${nodes} nodes did not converge in ${GATHER_MS / 1000} s`)
    runTo(sim, sim.nowMs + POLL_MS)
  }
  return sim.nowMs / 1000
}

function knowAll({ states, nodes }: Members): boolean {
  return states.length === nodes.length && states.every(({ table }) => table.online.length === nodes.length)
}
