/**
 * Quorum experiments for names in a private network of five nodes, with outages that outlast every timeout.
 * Each plays one seed and returns the violated guarantee, if any.
 */
import { type RefResult, refId, seeded, shuffle } from '@cairn/core'
import { simulateCluster } from '../cluster/cluster.ts'
import { readRefAt, SHARED, setRef } from '../cluster/refs.ts'
import { type Cluster, later } from '../cluster/state.ts'
import { hash256 } from '../engine/hash.ts'
import { heal, LAN, partition } from '../engine/network.ts'
import { feed, kill, nodeOf, peerOf, restart, runTo, runUntil } from '../engine/simulation.ts'
import { join, startNetwork } from './directory.ts'

const NODES = [0, 1, 2, 3, 4]
/** Short timeouts, so that an outage outlasts the expiry of dead members, too. */
const CONFIG = { repairDelayMs: 3_000, forgetMs: 20_000 }
export const OUTAGE_MS = 40_000
const ID = refId({ owner: SHARED, name: 'photos' }, hash256)

export function fiveNodes(seed: number, directory = true): Cluster {
  const cluster = simulateCluster({ seed, nodes: NODES.length, link: LAN, config: CONFIG, directory })
  for (const node of NODES.slice(1)) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  runTo(cluster, 5_000)
  return cluster
}

export function writeName(cluster: Cluster, node: number, value: number, more: object = {}) {
  let result: RefResult | undefined
  const want = { owner: SHARED, name: 'photos', root: Uint8Array.of(1, 0x55, 0x12, value), ...more }
  setRef(cluster, node, want, (one) => {
    result = one
  })
  runUntil(cluster, 60_000, () => result !== undefined)
  return result as RefResult | undefined
}

/** A quorum read: the value, or 'absent', or 'unknown' without a quorum. */
export function readName(cluster: Cluster, node: number): number | 'absent' | 'unknown' | undefined {
  let result: ReturnType<typeof readName>
  readRefAt(cluster, node, { id: ID, latest: true }, ({ best }, quorum) => {
    result = quorum ? (best?.record.root?.at(-1) ?? 'absent') : 'unknown'
  })
  runUntil(cluster, 60_000, () => result !== undefined)
  return result
}

/** Two nodes are cut off while the others create a name. They must not deny it, or create it again. */
export function minorityCreation(seed: number, directory = true): string | undefined {
  const cluster = fiveNodes(seed, directory)
  const first = Math.floor(seeded(seed)() * NODES.length)
  const minority = [first, (first + 1 + (seed % 4)) % NODES.length]
  const majority = NODES.filter((node) => !minority.includes(node))
  partition(cluster.network, [minority, majority])
  runTo(cluster, cluster.nowMs + (seed % 2 === 0 ? 15_000 : OUTAGE_MS))
  if (writeName(cluster, majority[0] as number, 1)?.type !== 'acknowledged')
    return 'the majority cannot create'
  for (const node of minority) {
    const read = readName(cluster, node)
    if (read !== 'unknown') return `node ${node} of the minority reads ${read}`
    if (writeName(cluster, node, 2)?.type !== 'too-few')
      return `node ${node} of the minority creates the name`
  }
  heal(cluster.network)
  // Membership has expired the other side by now, so only a new handshake brings the sides together.
  for (const node of minority) {
    restart(cluster, node)
    feed(cluster, node, { type: 'join', addresses: [peerOf(majority[0] as number)] })
  }
  runTo(cluster, cluster.nowMs + 20_000)
  const reads = NODES.map((node) => readName(cluster, node))
  return reads.every((read) => read === 1) ? undefined : `after the partition the nodes read ${reads}`
}

/** Two voters are destroyed. The name must be readable and writable within ten seconds. */
export function twoVotersLost(seed: number): string | undefined {
  const cluster = fiveNodes(seed)
  const created = writeName(cluster, 0, 1)
  if (created?.type !== 'acknowledged') return 'the name was not created'
  const voters = created.record.electorate.map(nodeOf)
  const lost = [0, 1].map((n) => voters[(seed + n) % voters.length] as number)
  for (const node of lost) kill(cluster, node)
  const lostMs = cluster.nowMs
  const survivors = NODES.filter((node) => !lost.includes(node))
  for (const node of survivors) {
    if (writeName(cluster, node, 10 + node)?.type !== 'acknowledged') return `node ${node} cannot write`
    if (survivors.some((other) => readName(cluster, other) !== 10 + node)) return 'a write is not read back'
  }
  if (cluster.nowMs - lostMs > 10_000) return `it took ${cluster.nowMs - lostMs} ms`
  runTo(cluster, cluster.nowMs + OUTAGE_MS)
  const later = writeName(cluster, survivors[0] as number, 3)
  if (later?.type !== 'acknowledged') return 'the name cannot be written later'
  return later.record.electorate.length === NODES.length ? undefined : 'an offline voter was dropped'
}

/**
 * Two of three nodes are destroyed and replaced in turn, and not forgotten. The name must survive the loss of
 * the third. For even seeds it is created after the replacements.
 */
export function replacedVoters(seed: number): string | undefined {
  const cluster = startNetwork({ seed, nodes: NODES.length }, 3)
  if (seed % 2 === 1) writeName(cluster, 0, 1)
  for (const node of [1, 2]) {
    kill(cluster, node)
    runTo(cluster, cluster.nowMs + 15_000)
    join(cluster, [node + 2], 0)
  }
  if (writeName(cluster, 0, 2)?.type !== 'acknowledged') return 'no write after the replacements'
  kill(cluster, 0)
  return writeName(cluster, 4, 3)?.type === 'acknowledged' ? undefined : 'one more loss blocks the name'
}

/**
 * The vote is split three to two, and the three crash as soon as their record is acknowledged. One returns,
 * so the next writer sees both records without a majority. It must not settle them on the earlier value.
 */
export function splitVote(seed: number): string | undefined {
  const cluster = fiveNodes(seed)
  const [winner, witness, other, loser, last] = shuffle(seeded(seed), [...NODES]) as Five
  if (writeName(cluster, loser, 1)?.type !== 'acknowledged') return 'the name was not created'
  runTo(cluster, cluster.nowMs + 10_000)
  const majority = [winner, witness, other]
  partition(cluster.network, [majority, [loser, last]])
  const want = (value: number) => ({
    owner: SHARED,
    name: 'photos',
    root: Uint8Array.of(1, 0x55, 0x12, value)
  })
  setRef(cluster, loser, { ...want(2), ifRoot: want(1).root }, () => undefined)
  let result: RefResult | undefined
  setRef(cluster, winner, want(3), (one) => {
    result = one
    later(cluster, loser, 0, () => {
      for (const node of majority) kill(cluster, node)
    })
  })
  runTo(cluster, cluster.nowMs + 2_000)
  if (result?.type !== 'acknowledged') return 'the majority cannot write'
  heal(cluster.network)
  restart(cluster, witness)
  feed(cluster, witness, { type: 'join', addresses: [peerOf(loser)] })
  runTo(cluster, cluster.nowMs + 15_000)
  const settled = writeName(cluster, last, 0, { root: 'same', settle: true })
  if (settled?.type !== 'acknowledged') return 'the split vote is not settled'
  return settled.record.root?.at(-1) === 3 ? undefined : 'an acknowledged write is lost'
}

type Five = [number, number, number, number, number]
