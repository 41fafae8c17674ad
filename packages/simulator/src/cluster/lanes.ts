/**
 * Simulated lanes between nodes of which at least one has a slow line. The sender's real scheduler cuts each
 * message into slices, which queue on its uplink and then on the receiver's downlink, and arrive in order.
 */
import {
  type Core,
  closeSendFlow,
  createSendFlow,
  enqueue,
  onDeliveryReport,
  resumeSending,
  type SendFlow,
  type SendPriority,
  scheduleSend,
  UPLINK_TICK_MS,
  type Uplink,
  uplinkTick
} from '@cairn/core'
import { relayBetween } from '../engine/nat.ts'
import { delayMs, occupyDownlink, occupyUplink, queueingMs, reaches } from '../engine/network.ts'
import { feed, peerOf } from '../engine/simulation.ts'
import { type Cluster, later } from './state.ts'

/** A transfer without progress is aborted after this, ms, as in the real node. */
export const STALL_MS = 10_000
const PACKET_BYTES = 1_400

export interface LaneEnds {
  from: number
  to: number
  /** The node that opened the lane, and learns of its failure. */
  owner: number
  priority: SendPriority
}

export interface LaneMessage {
  /** Its size when its turn comes; 0 if it was cancelled. */
  size(): number
  onProgress?(writtenBytes: number): void
  onWritten?(): void
  onArrived(): void
  fail(reason: string): void
}

interface Lane extends LaneEnds {
  readonly id: string
  readonly boots: { from: number | undefined; to: number | undefined }
  readonly uplink: Uplink
  readonly flow: SendFlow
  readonly messages: Set<LaneMessage>
  /** When the last slice arrives, and the last report. */
  arrivesMs: number
  reportedMs: number
  receivedBytes: number
  /** The part of these that the receiver's core knows of. */
  announcedBytes: number
  isWatched: boolean
  isBroken: boolean
}

const openLanes = new WeakMap<Cluster, Map<string, Lane>>()

export function sendOnLane(cluster: Cluster, ends: LaneEnds, message: LaneMessage): void {
  const lane = laneOf(cluster, ends)
  lane.messages.add(message)
  let leftBytes = 0
  const outgoing = {
    priority: ends.priority,
    onProgress: message.onProgress,
    begin() {
      leftBytes = message.size()
      return leftBytes
    },
    write(bytes: number) {
      leftBytes -= bytes
      carry(cluster, lane, bytes, leftBytes === 0 ? message : undefined)
      if (leftBytes === 0 && message.onWritten) later(cluster, lane.from, 0, message.onWritten)
    }
  }
  scheduleSend(lane.uplink, lane.flow, outgoing, cluster.nowMs)
  watch(cluster, lane)
}

function laneOf(cluster: Cluster, ends: LaneEnds): Lane {
  const lanes = openLanes.getOrInsertComputed(cluster, () => new Map<string, Lane>())
  const boots = { from: cluster.nodes[ends.from]?.boot, to: cluster.nodes[ends.to]?.boot }
  const id = `${ends.from} ${ends.to} ${ends.owner} ${ends.priority} ${boots.from} ${boots.to}`
  const known = lanes.get(id)
  if (known !== undefined) return known
  const { uplink } = cluster.cores[ends.from] as Core
  uplink.resumeAfter = (ms) => later(cluster, ends.from, ms, () => resumeSending(uplink, cluster.nowMs))
  const flow = createSendFlow(uplink, peerOf(ends.to), uplink.reporting.has(peerOf(ends.to)))
  const fresh = {
    arrivesMs: 0,
    reportedMs: 0,
    receivedBytes: 0,
    announcedBytes: 0,
    isWatched: false,
    isBroken: false
  }
  const lane: Lane = { ...ends, id, boots, uplink, flow, messages: new Set(), ...fresh }
  lanes.set(id, lane)
  return lane
}

/** A lost packet delays its slice, and all later ones, by a round trip. */
function carry(cluster: Cluster, lane: Lane, bytes: number, completed: LaneMessage | undefined): void {
  const { network, queue } = cluster
  const isLost = network.random() > (1 - network.link.loss) ** (bytes / PACKET_BYTES)
  const sentMs = occupyUplink(network, lane.from, bytes, cluster.nowMs)
  passRelay(cluster, lane, { bytes, sentMs }, () => {
    const readMs = occupyDownlink(network, lane.to, bytes, cluster.nowMs)
    lane.arrivesMs = Math.max(lane.arrivesMs, readMs + (isLost ? 3 : 1) * delayMs(network))
    enqueue(queue, lane.arrivesMs, () => {
      if (!checkLane(cluster, lane)) return
      lane.receivedBytes += bytes
      report(cluster, lane)
      if (completed !== undefined && lane.messages.delete(completed)) completed.onArrived()
    })
  })
}

/** Calls `onward` when the bytes reach the receiver's line. On a circuit they first queue on the relay's. */
function passRelay(
  cluster: Cluster,
  { from, to }: Lane,
  { bytes, sentMs }: { bytes: number; sentMs: number },
  onward: () => void
): void {
  const { network, queue } = cluster
  const relay = relayBetween(network.nat, from, to)
  if (relay === undefined) enqueue(queue, sentMs, onward)
  else
    enqueue(queue, sentMs, () => {
      const readMs = occupyDownlink(network, relay, bytes, cluster.nowMs) + network.link.delayMsMin
      enqueue(queue, readMs, () => enqueue(queue, occupyUplink(network, relay, bytes, cluster.nowMs), onward))
    })
}

function report(cluster: Cluster, lane: Lane): void {
  const { network, nowMs } = cluster
  const arrived = { bytes: lane.receivedBytes, arrivedMs: nowMs }
  const ms = delayMs(network) + queueingMs(network, lane.to, lane.from, nowMs)
  lane.reportedMs = Math.max(lane.reportedMs, nowMs + ms)
  later(cluster, lane.from, lane.reportedMs - nowMs, () =>
    onDeliveryReport(lane.uplink, lane.flow, arrived, cluster.nowMs)
  )
}

function watch(cluster: Cluster, lane: Lane): void {
  if (lane.isWatched || lane.messages.size === 0) return
  lane.isWatched = true
  enqueue(cluster.queue, cluster.nowMs + UPLINK_TICK_MS, () => {
    const { from, to, owner, uplink } = lane
    lane.isWatched = false
    const bytes = lane.receivedBytes - lane.announcedBytes
    lane.announcedBytes += bytes
    if (checkLane(cluster, lane) && owner === to && bytes > 0 && lane.messages.size > 0)
      feed(cluster, to, { type: 'fetch-progress', from: peerOf(from), bytes })
    const isRunning = cluster.nodes[from]?.up && cluster.cores[from]?.uplink === uplink
    if (isRunning && cluster.nowMs >= uplink.tickedMs + UPLINK_TICK_MS) uplinkTick(uplink, cluster.nowMs)
    watch(cluster, lane)
  })
}

/** Returns whether the lane works. Otherwise its messages fail: soon if a node is down, else as stalled. */
function checkLane(cluster: Cluster, lane: Lane): boolean {
  if (lane.isBroken) return false
  const { network, nodes, nowMs } = cluster
  const { from, to, owner, boots } = lane
  const isRunning = (node: number) =>
    nodes[node]?.up && nodes[node].boot === (node === from ? boots.from : boots.to)
  const isClosed = !isRunning(from) || !isRunning(to)
  const isFrozen = [from, to].some((node) => (nodes[node]?.frozenUntilMs ?? 0) > nowMs)
  if (!isClosed && !isFrozen && reaches(network, from, to) && reaches(network, to, from)) return true
  lane.isBroken = true
  enqueue(cluster.queue, nowMs + (isClosed ? delayMs(network) : STALL_MS), () => {
    const messages = [...lane.messages]
    lane.messages.clear()
    openLanes.get(cluster)?.delete(lane.id)
    closeSendFlow(lane.uplink, lane.flow, cluster.nowMs)
    if (isRunning(owner)) for (const { fail } of messages) fail(isClosed ? 'closed' : 'stalled')
  })
  return false
}
