/**
 * Experiments for the directory of names, in networks whose membership changes so much that rosters share no
 * majority. Each plays one seed and returns the violated guarantee, if any.
 */
import {
  DIRECTORY_NAME,
  directoryPhase,
  pick,
  type Random,
  type RefRecord,
  type RefResult,
  type RefWant,
  refId,
  seeded
} from '@cairn/core'
import { simulateCluster } from '../cluster/cluster.ts'
import { readRefAt, reconfigure, SHARED, setRef } from '../cluster/refs.ts'
import type { Cluster, ClusterOptions } from '../cluster/state.ts'
import { hash256 } from '../engine/hash.ts'
import { heal, LAN, partition } from '../engine/network.ts'
import { feed, kill, nodeOf, peerOf, restart, runTo, runUntil } from '../engine/simulation.ts'

const CONFIG = { repairDelayMs: 3_000, forgetMs: 600_000 }
/** Time for a failure to be detected and acted on, ms. */
const DETECT_MS = 15_000

export const idOf = (name: string): string => refId({ owner: SHARED, name }, hash256)
export const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, n) => from + n)

/** A network of the first `members` nodes. The others run, but have not joined. Names get reconfigured. */
export function startNetwork(
  options: Pick<ClusterOptions, 'seed' | 'nodes' | 'directory'>,
  members: number
): Cluster {
  const cluster = simulateCluster({ link: LAN, config: CONFIG, directory: true, ...options })
  cluster.refs.onRef = (node, action) => {
    if (action.type === 'renew-ref') reconfigure(cluster, node, action)
  }
  runTo(cluster, 100)
  join(cluster, range(1, members), 0)
  return cluster
}

export function join(cluster: Cluster, nodes: readonly number[], through: number): void {
  for (const node of nodes) feed(cluster, node, { type: 'join', addresses: [peerOf(through)] })
  runTo(cluster, cluster.nowMs + 5_000)
}

export function forget(cluster: Cluster, on: readonly number[], lost: readonly number[]): void {
  for (const node of on) feed(cluster, node, { type: 'ref-forget-nodes', ids: lost.map(peerOf) })
}

export function phaseAt({ cores }: Cluster, node: number): ReturnType<typeof directoryPhase> {
  const { refs, holders } = cores[node] as Cluster['cores'][0]
  return directoryPhase(refs, holders)
}

const rootOf = (value: number) => Uint8Array.of(1, 0x55, 0x12, value)

/** Sets a name to a number, or removes it, and waits for the result. */
export function write(
  cluster: Cluster,
  node: number,
  { value, ...want }: Partial<RefWant> & { name: string; value?: number }
): RefResult['type'] | undefined {
  let result: RefResult['type'] | undefined
  const root = value === undefined ? undefined : rootOf(value)
  setRef(cluster, node, { owner: SHARED, root, ...want }, ({ type }) => {
    result = type
  })
  runUntil(cluster, 60_000, () => result !== undefined)
  return result
}

type Found = number | 'absent' | 'removed' | 'unknown'

function startRead(cluster: Cluster, node: number, name: string, done: (found: Found) => void): void {
  readRefAt(cluster, node, { id: idOf(name), latest: true }, ({ best }, quorum, undecided) => {
    if (!quorum || undecided.length > 0) done('unknown')
    else done(best === undefined ? 'absent' : (best.record.root?.at(-1) ?? 'removed'))
  })
}

/** A quorum read. */
export function read(cluster: Cluster, node: number, name: string): Found | undefined {
  let result: Found | undefined
  startRead(cluster, node, name, (found) => {
    result = found
  })
  runUntil(cluster, 60_000, () => result !== undefined)
  return result
}

/**
 * Five nodes are split into two and three. Each side gains five nodes and forgets the other side, so each has
 * a whole roster of its own. Only the side with the directory's majority may create a name.
 */
export function divergedRosters(seed: number, directory = true): string | undefined {
  const cluster = startNetwork({ seed, nodes: 15, directory }, 5)
  const minorityNodes = [seed % 5, (seed + 1 + (seed % 4)) % 5]
  const majorityNodes = range(0, 5).filter((node) => !minorityNodes.includes(node))
  const [minority, majority] = [
    [...minorityNodes, ...range(5, 10)],
    [...majorityNodes, ...range(10, 15)]
  ]
  partition(cluster.network, [minority, majority])
  runTo(cluster, cluster.nowMs + DETECT_MS)
  join(cluster, range(5, 10), minorityNodes[0] as number)
  join(cluster, range(10, 15), majorityNodes[0] as number)
  forget(cluster, minority, majorityNodes)
  forget(cluster, majority, minorityNodes)
  runTo(cluster, cluster.nowMs + DETECT_MS)
  const want = { name: 'photos', ifSequence: 0 }
  const created = write(cluster, 10 + (seed % 5), { ...want, value: 1 })
  for (const node of [minorityNodes[0] as number, 5 + (seed % 5)]) {
    if (write(cluster, node, { ...want, value: 2 }) === 'acknowledged') return 'the minority creates the name'
    if (read(cluster, node, 'photos') !== 'unknown') return 'the minority answers a quorum read'
  }
  if (created !== 'acknowledged') return 'the majority cannot create the name'
  heal(cluster.network)
  join(cluster, minorityNodes, majorityNodes[0] as number)
  runTo(cluster, cluster.nowMs + 2 * DETECT_MS)
  const reads = range(0, 15).map((node) => read(cluster, node, 'photos'))
  return reads.every((one) => one === 1) ? undefined : `after the partition the nodes read ${reads}`
}

interface Churn {
  readonly cluster: Cluster
  readonly random: Random
  /** Nodes that have joined and were not destroyed. */
  members: number[]
  nextNode: number
  /** The names whose creation was acknowledged. */
  readonly created: Set<string>
  readonly violations: string[]
}

const CHURN_NODES = 16
const CHURN_STEPS = 24

/**
 * Nodes join, are destroyed, restart and are cut off, while random nodes create the same names at once. No
 * name may be created twice, or be reported absent after its creation.
 */
export function directoryChurn(seed: number): string | undefined {
  const random = seeded(seed * 7_919 + 3)
  const size = 1 + pick(random, 8)
  const cluster = startNetwork({ seed, nodes: CHURN_NODES }, size)
  const none = { created: new Set<string>(), violations: [] }
  const churn: Churn = { cluster, random, members: range(0, size), nextNode: size, ...none }
  watchRegistrars(churn)
  for (let step = 0; step < CHURN_STEPS; step++) {
    disturb(churn)
    for (let n = 0; n < 4; n++) {
      useNames(churn, 4 * step + n)
      runTo(cluster, cluster.nowMs + (n < 2 ? pick(random, 30) : pick(random, 4_000)))
    }
  }
  heal(cluster.network)
  runTo(cluster, cluster.nowMs + 4 * DETECT_MS)
  const [node = 0] = churn.members
  const last = write(cluster, node, { name: 'last', value: 1, ifSequence: 0 })
  if (last !== 'acknowledged') churn.violations.push(`no name can be created at the end: ${last}`)
  return churn.violations[0]
}

/** Checks the directory's invariant on the disks, whenever new registrars take over. */
function watchRegistrars({ cluster: { refs }, created, violations }: Churn): void {
  const signed = new Map<string, RefRecord>()
  refs.onSigned = (record) => {
    if (record.name !== DIRECTORY_NAME) return
    signed.set(record.hash, record)
    const [before, more] = record.predecessors.map((hash) => signed.get(hash))
    const isNew = [...signed.values()].every((one) => one === record || one.sequence < record.sequence)
    if (before === undefined || more !== undefined || !isNew) return
    for (const name of created) {
      const storing = before.electorate.filter((peer) => refs.disks[nodeOf(peer)]?.states.has(idOf(name)))
      if (2 * storing.length <= before.electorate.length) violations.push(`too few registrars store ${name}`)
    }
  }
}

function useNames({ cluster, random, members, created, violations }: Churn, count: number): void {
  const any = () => members[pick(random, members.length)] as number
  const name = `name-${count}`
  for (let value = pick(random, 3); value >= 0; value--) {
    const want = { owner: SHARED, name, root: rootOf(value), ifSequence: 0 }
    setRef(cluster, any(), want, ({ type }) => {
      if (type !== 'acknowledged') return
      if (created.has(name)) violations.push(`${name} was created twice`)
      created.add(name)
    })
  }
  const existing = [...created][pick(random, Math.max(1, created.size))]
  if (existing === undefined) return
  startRead(cluster, any(), existing, (found) => {
    if (found === 'absent') violations.push(`${existing} was reported absent after its creation`)
  })
}

function disturb(churn: Churn): void {
  const { cluster, random, members } = churn
  const node = members[pick(random, members.length)] as number
  const choice = pick(random, 10)
  if (choice < 4) {
    heal(cluster.network)
    const joining = range(churn.nextNode, Math.min(CHURN_NODES, churn.nextNode + 1 + pick(random, 3)))
    for (const one of joining) feed(cluster, one, { type: 'join', addresses: [peerOf(node)] })
    churn.nextNode += joining.length
    members.push(...joining)
  } else if (choice < 6) destroy(churn, node)
  else if (choice < 7) restart(cluster, node)
  else if (choice < 9) partition(cluster.network, [members.filter(() => random() < 0.5)])
  else heal(cluster.network)
}

/** Destroys a node, once the directory would survive that. */
function destroy(churn: Churn, node: number): void {
  const { cluster, members } = churn
  if (members.length < 4) return
  heal(cluster.network)
  runTo(cluster, cluster.nowMs + 2 * DETECT_MS)
  churn.members = members.filter((one) => one !== node)
  kill(cluster, node)
}
