/**
 * Seeded Sybil swarm in a public network. Ten nodes from distinct address ranges join while blocks are
 * written, and the clocks of all honest members but one jump a day, as after a suspend. Then the swarm and
 * one honest member vanish together. Every block must regain N replicas within twice the computed bound, as
 * if there had been no swarm. With `isBehindNat`, the swarm and half of the honest members have routers.
 */
import { pick, SEAT_RULES, seeded } from '@cairn/core'
import { copiesOf, freshKeys, put, simulateCluster } from '../cluster/cluster.ts'
import { LAN } from '../engine/network.ts'
import { feed, kill, peerOf, restart, runTo, runUntil, setClock } from '../engine/simulation.ts'
import { healWithinMs } from './invariants.ts'

const SECOND_MS = 1_000
/** Enough members for their loss to open the circuit breaker, if they were counted. */
const SWARM = 10
const HONEST = 6
const NODES = HONEST + SWARM
const RULES = { ...SEAT_RULES, ageingMs: 600 * SECOND_MS, roundMs: 10 * SECOND_MS }
/** The network is older than the swarm ever gets. */
const NETWORK_AGE_MS = 60 * SECOND_MS
const SWARM_STAY_MS = 45 * SECOND_MS
const BLOCKS = 60
const COPIES = 3

const honest = Array.from({ length: HONEST }, (_, node) => node)
const swarm = Array.from({ length: SWARM }, (_, i) => HONEST + i)

/** Runs one seed. Returns the violation, if any. */
export function surviveSwarm(seed: number, { isBehindNat = false } = {}): string | undefined {
  const random = seeded(seed * 4_409 + 7)
  const dialable = isBehindNat ? HONEST / 2 : HONEST
  const router = (node: number) => (isBehindNat && node >= dialable ? node : undefined)
  const cluster = simulateCluster({ seed, router, nodes: NODES, link: LAN, seats: RULES })
  for (const node of swarm) kill(cluster, node)
  for (const node of honest) if (node > 0) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  const isFullySeated = () =>
    honest.every((node) => cluster.cores[node]?.holders.seating?.members.size === HONEST)
  if (runUntil(cluster, 10 * NETWORK_AGE_MS, isFullySeated) === undefined) return 'the founders got no seats'
  runTo(cluster, Math.max(cluster.nowMs, NETWORK_AGE_MS))
  for (const node of swarm) {
    restart(cluster, node)
    feed(cluster, node, { type: 'join', addresses: [peerOf(pick(random, dialable))] })
  }
  runTo(cluster, cluster.nowMs + SWARM_STAY_MS / 2)
  for (const node of honest.slice(1)) setClock(cluster, node, { jumpMs: 86_400 * SECOND_MS })
  runTo(cluster, cluster.nowMs + SWARM_STAY_MS / 2)
  const keys = freshKeys(cluster, BLOCKS)
  const done = put(cluster, pick(random, HONEST), keys)
  if (runUntil(cluster, 60 * SECOND_MS, () => done.settled !== undefined) === undefined)
    return 'the put hangs'
  const victim = pick(random, HONEST)
  for (const node of [victim, ...swarm]) kill(cluster, node)
  const short = () => keys.filter((key) => copiesOf(cluster, key).length < COPIES)
  const withinMs = 2 * healWithinMs({ scenario: { nodes: NODES, config: {} } }, BLOCKS * COPIES * 2 ** 20)
  if (runUntil(cluster, withinMs, () => short().length === 0, SECOND_MS) !== undefined) return undefined
  const lost = keys.filter((key) => copiesOf(cluster, key).length === 0).length
  return `${short().length} of ${BLOCKS} blocks stay under-replicated, and ${lost} of these are lost`
}
