/**
 * Seeded lease expiry experiment in a public network. One owner never returns, one goes offline repeatedly
 * for less than a lease, and one stays. Meanwhile one holder's clock runs fast, another's jumps a day, one
 * restarts, and two are partitioned for longer than a lease. All of the first owner's blocks must be deleted,
 * and no others.
 */
import { pick, SEAT_RULES, seeded } from '@cairn/core'
import { copiesOf, freshKeys, put, reopenDisk, simulateCluster } from '../cluster/cluster.ts'
import { type Cluster, diskOf, joinOthers } from '../cluster/state.ts'
import { heal, LAN, partition } from '../engine/network.ts'
import { feed, kill, peerOf, restart, runTo, runUntil, setClock } from '../engine/simulation.ts'

const SECOND_MS = 1_000
const LEASE_MS = 60 * SECOND_MS
const RULES = {
  ...SEAT_RULES,
  ageingMs: 30 * SECOND_MS,
  roundMs: 20 * SECOND_MS,
  leaseLeastMs: LEASE_MS,
  leaseMostMs: LEASE_MS
}
/** Infrequent anti-entropy, which would otherwise dominate the run time. */
const SELDOM = { compareIntervalMs: 2_000, compareIdleMs: 20_000 }
const HOLDERS = 5
const [GONE, COMING, THERE] = [HOLDERS, HOLDERS + 1, HOLDERS + 2] as const
const NODES = HOLDERS + 3
const BLOCKS = 40

/** Runs one seed. Returns the violation, if any. */
export function leases(seed: number): string | undefined {
  const random = seeded(seed * 5_273 + 17)
  const cluster = simulateCluster({ seed, nodes: NODES, link: LAN, seats: RULES, config: SELDOM })
  for (let node = 1; node < NODES; node++) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  const isFullySeated = () => cluster.cores.every((core) => core.holders.seating?.members.size === NODES)
  if (runUntil(cluster, 600 * SECOND_MS, isFullySeated) === undefined) return 'members got no seats'
  const keys = new Map([GONE, COMING, THERE].map((owner) => [owner, freshKeys(cluster, BLOCKS)]))
  for (const [owner, ownerKeys] of keys) {
    const done = put(cluster, owner, ownerKeys)
    if (runUntil(cluster, 60 * SECOND_MS, () => done.settled !== undefined) === undefined)
      return 'a put hangs'
  }
  const leftMs = cluster.nowMs
  disturb(cluster, (count) => pick(random, count))
  const remainingOf = (owner: number, min: number) =>
    (keys.get(owner) ?? []).filter((key) => copiesOf(cluster, key).length >= min).length
  if (runUntil(cluster, 3 * LEASE_MS, () => remainingOf(GONE, 1) === 0) === undefined) {
    return `${remainingOf(GONE, 1)} blocks are kept though their owner is long gone`
  }
  for (const owner of [COMING, THERE]) {
    const isSafe = () => remainingOf(owner, 3) === BLOCKS
    if (runUntil(cluster, 60 * SECOND_MS, isSafe) === undefined) return `blocks of ${owner} lack copies`
  }
  return wronglyExpired(cluster, leftMs)
}

function wronglyExpired({ expired }: Cluster, leftMs: number): string | undefined {
  for (const { node, owners, atMs } of expired) {
    const when = `${Math.round((atMs - leftMs) / SECOND_MS)} s after one owner left`
    if (owners.some((owner) => owner !== GONE)) return `${node} dropped a block of ${owners}, ${when}`
    if (atMs < leftMs + LEASE_MS) return `${node} dropped a block too early, ${when}`
  }
  return undefined
}

type Four = [number, number, number, number]

/** The first owner leaves for good. The second is offline twice, each time for almost a whole lease. */
function disturb(cluster: Cluster, draw: (count: number) => number): void {
  const step = (ms: number) => runTo(cluster, cluster.nowMs + ms)
  const first = draw(HOLDERS)
  const [friend, restarted, fast, ahead] = [1, 2, 3, 4].map((more) => (first + more) % HOLDERS) as Four
  const almostMs = () => LEASE_MS / 2 - (5 + draw(10)) * SECOND_MS
  setClock(cluster, fast, { rate: 1.3 })
  kill(cluster, GONE)
  kill(cluster, COMING)
  partition(cluster.network, [[first, friend]])
  step(LEASE_MS / 2)
  wake(cluster, restarted)
  setClock(cluster, ahead, { jumpMs: 86_400 * SECOND_MS })
  step(almostMs())
  wake(cluster, COMING)
  step(10 * SECOND_MS)
  kill(cluster, COMING)
  step(LEASE_MS / 2)
  heal(cluster.network)
  step(almostMs())
  wake(cluster, COMING)
}

/** Starts or restarts a node with its existing disk. */
function wake(cluster: Cluster, node: number): void {
  restart(cluster, node)
  if (diskOf(cluster, node).blocks.size > 0) reopenDisk(cluster, node)
  joinOthers(cluster, node)
}
