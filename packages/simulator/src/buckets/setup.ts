/** Start of a simulated private network that serves buckets. */
import { type Config, seeded } from '@cairn/core'
import { simulateCluster } from '../cluster/cluster.ts'
import { reconfigure } from '../cluster/refs.ts'
import type { Cluster } from '../cluster/state.ts'
import { LAN, type Line, type Link, setLine } from '../engine/network.ts'
import { feed, peerOf, runTo } from '../engine/simulation.ts'
import { type BucketKind, createContent, type Request } from './content.ts'
import type { BucketWorld } from './hosts.ts'
import { LOG_LIMITS } from './log.ts'
import { createLogAudit } from './log-audit.ts'

export const REPAIR_DELAY_MS = 3_000
/** Time for the first nodes to find each other, ms. */
const SETTLE_MS = 2_000
const SETTLE_TRIPS = 60
/** Without blocks, their anti-entropy and collection only cost time. */
const NO_BLOCKS = {
  compareIntervalMs: 20_000,
  compareChangedMs: 20_000,
  compareIdleMs: 20_000,
  collectIntervalMs: 20_000,
  trimIntervalMs: 20_000
}

export interface BucketSetup {
  readonly seed: number
  readonly nodes: number
  /** Nodes that may join later. */
  readonly standby?: number
  readonly kind?: BucketKind
  readonly keyless?: readonly number[]
  readonly storage?: BucketWorld['storage']
  /** By default a bucket that is not encrypted gets logs. */
  readonly hasLogs?: boolean
  readonly link?: Link
  /** Puts each node at a site of its own, behind such a line. */
  readonly line?: Line | undefined
  readonly limits?: Partial<typeof LOG_LIMITS>
  readonly config?: Partial<Config>
}

/** The world, and the requests that were part of any proposal. */
export type BucketRun = BucketWorld & { readonly proposed: ReadonlySet<Request> }

/** The events with which a node starts. */
export function boot(cluster: Cluster, node: number): void {
  feed(cluster, node, { type: 'ref-clock', atMs: cluster.nowMs })
}

export async function startBuckets(setup: BucketSetup): Promise<BucketRun> {
  const { seed, nodes, standby = 0, kind = 'plain', storage = 'none', link = LAN, line } = setup
  const config = { repairDelayMs: REPAIR_DELAY_MS, ...(storage === 'none' && NO_BLOCKS), ...setup.config }
  const cluster = simulateCluster({
    seed,
    nodes: nodes + standby,
    link: line === undefined ? LAN : { ...link, loss: 0 },
    config,
    directory: true
  })
  cluster.refs.onRef = (node, action) => {
    if (action.type === 'renew-ref') reconfigure(cluster, node, action)
  }
  if (line !== undefined) for (const node of cluster.nodes.keys()) setLine(cluster.network, node, line)
  for (const node of cluster.nodes.keys()) boot(cluster, node)
  for (let node = 1; node < nodes; node++) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  runTo(cluster, SETTLE_MS + (line === undefined ? 0 : SETTLE_TRIPS * link.delayMsMax))
  cluster.network.link = link
  const logAudit = createLogAudit()
  cluster.refs.onSigned = logAudit.onRecord
  const proposed = new Set<Request>()
  const onEntry = (requests: readonly Request[]): void => {
    for (const request of requests) proposed.add(request)
  }
  return {
    cluster,
    random: seeded(seed * 7_919 + 3),
    computing: [],
    ids: 0,
    kind,
    content: await createContent(kind),
    storage,
    proposed,
    hasLogs: kind !== 'encrypted' && setup.hasLogs !== false,
    logAudit,
    foldMs: 0,
    hasPayloads: true,
    members: new Set(Array(nodes).keys()),
    keyless: new Set(setup.keyless),
    limits: { ...LOG_LIMITS, ...setup.limits },
    hosts: new Map(),
    onProposal: ({ requests }) => onEntry(requests),
    onEntry
  }
}
