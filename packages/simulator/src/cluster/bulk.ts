/**
 * Simulated block transfers, modelled on the real node: bytes take time on shared links, are verified on
 * arrival, and are acknowledged after the sync.
 */
import {
  type BlockKey,
  COPY_UNDER_WAY,
  type CoreAction,
  type CoreEvent,
  enqueue,
  type FetchOutcome,
  type HeldClaim,
  isCopyUnderWay,
  isDeleting,
  type PeerId,
  type SendOutcome,
  SMALL_REQUEST_BYTES,
  sharedClaims,
  UPLINK_TICK_MS
} from '@cairn/core'
import { delayMs, isFastPair, occupy, reaches } from '../engine/network.ts'
import { feed, nodeOf, peerOf } from '../engine/simulation.ts'
import { reportAttestedRequest } from './audits.ts'
import { addClaims, hasCapacity, sync, write } from './disk.ts'
import { STALL_MS, sendOnLane } from './lanes.ts'
import { type Cluster, diskOf, later, quarantine, reportChanges } from './state.ts'

/** Bytes sent per block when only its claims are transferred. */
const CLAIM_BYTES = 300

interface Route {
  from: number
  to: number
  /** The node that began the transfer. */
  owner: number
  ms: number
}

/**
 * Runs `arrive` after `ms` if the bytes reach the other node. Otherwise calls `fail` on the initiating node:
 * quickly if the peer is down, after the stall timeout if it is silent.
 */
export function across(
  cluster: Cluster,
  { from, to, owner, ms }: Route,
  arrive: () => void,
  fail: (reason: string) => void
): void {
  const [source, target] = [cluster.nodes[from], cluster.nodes[to]]
  const boot = target?.boot
  const lost = (reason: string, afterMs: number) => later(cluster, owner, afterMs, () => fail(reason))
  if (!source?.up) return
  if (from === to) {
    later(cluster, to, ms, arrive)
    return
  }
  enqueue(cluster.queue, cluster.nowMs + ms, () => {
    if (!target?.up || cluster.nodes[to]?.boot !== boot) lost('closed', delayMs(cluster.network))
    else if (!reaches(cluster.network, from, to) || !reaches(cluster.network, to, from)) {
      lost('stalled', STALL_MS)
    } else if (target.frozenUntilMs > cluster.nowMs) {
      lost('stalled', STALL_MS)
      const frozenMs = target.frozenUntilMs - cluster.nowMs
      if (frozenMs < Number.POSITIVE_INFINITY) later(cluster, to, frozenMs + 1, arrive)
    } else arrive()
  })
}

/** A block's transfer time between two nodes, including queueing behind earlier transfers. */
function transferMs(cluster: Cluster, from: number, to: number, bytes: number): number {
  if (from === to) return 0
  return (
    delayMs(cluster.network) + occupy(cluster.network, { from, to, bytes }, cluster.nowMs) - cluster.nowMs
  )
}

/** Blocks sent and acknowledged together: one group commit. */
const FRAME_KEYS = 8

/** Sends one frame at a time, so that transfers to other nodes interleave. */
export function sendBlocks(
  cluster: Cluster,
  node: number,
  action: CoreAction & { type: 'send-blocks' },
  first = 0
): void {
  const { transfer, forwarder } = action
  const to = nodeOf(action.to)
  const isFast = node === to || isFastPair(cluster.network, node, to)
  const keys = action.keys.slice(first, isFast ? first + FRAME_KEYS : undefined)
  const boot = cluster.nodes[node]?.boot
  const report = (event: CoreEvent): void => {
    if (cluster.nodes[node]?.boot === boot) feed(cluster, node, event)
  }
  const fail = (reason: string) => report({ type: 'send-finished', transfer, reason })
  const record = cluster.puts.get(action.put)
  const bytes = record?.bytes === true
  const size = record?.size ?? 0
  const frameBytes = keys.length * (bytes && forwarder === undefined ? size : CLAIM_BYTES)
  const isIntact = forwarder !== undefined || !cluster.garbling.has(node)
  const answer = (items: { key: BlockKey; outcome: SendOutcome }[]) => {
    const stored = items.filter(({ outcome }) => outcome === 'held').map(({ key }) => key)
    feed(cluster, to, { type: 'stored', keys: stored })
    const back = { from: to, to: node, owner: node, ms: to === node ? 0 : delayMs(cluster.network) }
    across(cluster, back, () => report({ type: 'answered', transfer, items }), fail)
    for (const key of stored) record?.signedMs.set(`${to} ${key}`, cluster.nowMs)
    cluster.receipted(to, stored)
  }
  const storeAll = (hasBytes: (key: BlockKey) => boolean) => {
    const items = keys.map((key) => {
      const claim = record?.claims.get(key)
      const sent = {
        bytes: hasBytes(key),
        isIntact,
        claims: claim ? [claim] : [],
        size,
        reserve: record?.reserve === true
      }
      return { key, outcome: store(cluster, to, key, sent) }
    })
    afterSync(cluster, to, () => answer(items))
  }
  const onProgress = (writtenBytes: number) => report({ type: 'send-progress', transfer, writtenBytes })
  const onWorking = () =>
    across(
      cluster,
      { from: to, to: node, owner: node, ms: delayMs(cluster.network) },
      () => onProgress(0),
      fail
    )
  const receive = () =>
    forwarder === undefined
      ? storeAll(() => bytes)
      : fetchForwarded(cluster, { node: to, forwarder, keys }, { onWorking, storeAll })
  if (!isFast) {
    const priority = frameBytes <= SMALL_REQUEST_BYTES ? 'small' : 'large'
    const message = { size: () => frameBytes, onProgress, onArrived: receive, fail }
    sendOnLane(cluster, { from: node, to, owner: node, priority }, message)
    return
  }
  const ms = transferMs(cluster, node, to, frameBytes)
  across(cluster, { from: node, to, owner: node, ms }, receive, fail)
  const next = first + FRAME_KEYS
  if (next < action.keys.length) later(cluster, node, ms, () => sendBlocks(cluster, node, action, next))
}

/** A holder reads the blocks that it lacks from their forwarder, and reports that it is working on them. */
function fetchForwarded(
  cluster: Cluster,
  { node, forwarder, keys }: { node: number; forwarder: PeerId; keys: readonly BlockKey[] },
  { onWorking, storeAll }: { onWorking(): void; storeAll(hasBytes: (key: BlockKey) => boolean): void }
): void {
  const missing = new Set(keys.filter((key) => diskOf(cluster, node).blocks.get(key)?.corrupt !== false))
  const fetched = new Set<BlockKey>()
  const finish = () => later(cluster, node, 0, () => storeAll((key) => fetched.has(key)))
  const keepAlive = (): void => {
    if (missing.size === 0) return
    onWorking()
    later(cluster, node, 2 * UPLINK_TICK_MS, keepAlive)
  }
  for (const key of missing) {
    const id = `${node} ${cluster.nodes[node]?.boot} ${key}`
    const resume = (found: boolean): void => {
      if (found) fetched.add(key)
      missing.delete(key)
      if (missing.size === 0) finish()
    }
    cluster.forwarded.set(id, [...(cluster.forwarded.get(id) ?? []), resume])
  }
  if (missing.size === 0) finish()
  else feed(cluster, node, { type: 'want', keys: [...missing], replicas: 3, forwarder })
  keepAlive()
}

interface Sent {
  bytes: boolean
  /** Whether the bytes match the key. */
  isIntact: boolean
  claims: readonly HeldClaim[]
  size: number
  reserve?: boolean
}

/** Writes a block, or only its claims if it is held already. A full node refuses the block. */
function store(cluster: Cluster, node: number, key: BlockKey, sent: Sent): SendOutcome {
  const { bytes, isIntact, claims, size } = sent
  const disk = diskOf(cluster, node)
  const known = disk.blocks.has(key)
  const core = cluster.cores[node]
  if (core !== undefined && isDeleting(core, key)) return 'failed'
  if (!known && !bytes) return 'absent'
  if (bytes && !isIntact) return 'refused'
  if (!known && !hasCapacity(disk) && !sent.reserve) {
    feed(cluster, node, { type: 'describe', metadata: { full: true } })
    return 'full'
  }
  if (!bytes)
    addClaims(disk, key, claims) // at once, because the block may be collected before the next sync
  else write(disk, key, { size, claims, corrupt: !isIntact })
  return 'held'
}

/** Runs `then` after the next sync. */
function afterSync(cluster: Cluster, node: number, then: () => void): void {
  const disk = diskOf(cluster, node)
  later(cluster, node, disk.syncMs, () => {
    sync(disk, cluster.nowMs)
    reportChanges(cluster, node)
    then()
  })
}

export function fetchBlocks(
  cluster: Cluster,
  node: number,
  action: CoreAction & { type: 'fetch-blocks' }
): void {
  const { transfer, keys, purpose } = action
  const from = nodeOf(action.from)
  const fail = (reason: string) => feed(cluster, node, { type: 'fetch-finished', transfer, reason })
  const id = `${node} ${cluster.nodes[node]?.boot} ${transfer}`
  const isIntact = !cluster.garbling.has(from)
  const boot = cluster.nodes[from]?.boot
  const report = (key: BlockKey, outcome: FetchOutcome) => {
    if (outcome === 'held') cluster.delivered(node, key, isIntact)
    feed(cluster, node, { type: 'fetched', transfer, key, outcome })
  }
  const receive = (key: BlockKey, block: { size: number; claims: readonly HeldClaim[] }) => {
    if (!isIntact) return report(key, 'corrupt')
    if (purpose === 'read') return report(key, 'held')
    const claims = sharedClaims(block.claims)
    // a mirror has no shared claims, and a holder stores no block without one
    if (claims.length === 0) return report(key, 'failed')
    const outcome = store(cluster, node, key, { ...block, claims, bytes: true, isIntact })
    if (outcome !== 'held') return report(key, 'failed')
    cluster.repaired++
    cluster.repairedBytes += block.size
    afterSync(cluster, node, () => report(key, 'held'))
  }
  const sendNext = (at: number) => {
    const key = keys[at]
    if (key === undefined || cluster.cancelled.has(id)) return
    const writes = cluster.cores[from]?.writes
    const isRefused =
      action.isBackground === true && writes !== undefined && isCopyUnderWay(writes, peerOf(node), key)
    const block = isRefused ? undefined : readBlock(cluster, from, key)
    const arrive = () => {
      if (cluster.cancelled.has(id)) return // the stream was closed, so data in flight is discarded
      if (isRefused)
        feed(cluster, node, { type: 'fetched', transfer, key, outcome: 'absent', reason: COPY_UNDER_WAY })
      else if (block === undefined) report(key, 'absent')
      else receive(key, block)
    }
    if (!isFastPair(cluster.network, from, node)) {
      const size = () => (cluster.cancelled.has(id) ? 0 : (block?.size ?? CLAIM_BYTES))
      const message = { size, onWritten: () => sendNext(at + 1), onArrived: arrive, fail }
      const isSmall = !action.isBackground && !action.isForwarded && size() <= SMALL_REQUEST_BYTES
      const priority = action.yields ? 'repair' : isSmall ? 'small' : 'large'
      sendOnLane(cluster, { from, to: node, owner: node, priority }, message)
      return
    }
    const ms = transferMs(cluster, from, node, block?.size ?? 0)
    across(cluster, { from, to: node, owner: node, ms }, arrive, fail)
    // The next block follows this one, unless the sender is gone and the connection closed.
    const sentMs = Math.max(cluster.nowMs, Math.ceil(cluster.network.upMs[from] ?? 0))
    enqueue(cluster.queue, sentMs, () => {
      if (cluster.nodes[from]?.up && cluster.nodes[from]?.boot === boot) sendNext(at + 1)
      else later(cluster, node, delayMs(cluster.network), () => fail('closed'))
    })
  }
  across(
    cluster,
    { from: node, to: from, owner: node, ms: delayMs(cluster.network) + 1 },
    () => {
      for (const key of keys) reportAttestedRequest(cluster, { from: node, at: from, key })
      sendNext(0)
    },
    fail
  )
}

/** Reads a replica for a peer. A corrupt replica is quarantined instead. */
function readBlock(cluster: Cluster, node: number, key: BlockKey) {
  const { blocks, dropped } = diskOf(cluster, node)
  const block = dropped.has(key) ? undefined : blocks.get(key)
  if (block?.corrupt !== true) return block
  quarantine(cluster, node, key)
  return undefined
}
