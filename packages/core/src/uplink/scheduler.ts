/**
 * Send scheduler: decides which bytes leave this node next, for writes, reads, repair and mirrors alike. It
 * cuts messages into slices, and serves the flows by weighted fair queueing, within one congestion window for
 * the uplink and one for each peer. Everything else waits here, so the router's queue stays short.
 * The caller passes every report to `onDeliveryReport`, and calls `uplinkTick` while a flow is active.
 */

import { recordRoundTrip, windowFloorOf } from './competition.ts'
import { recordDelivery, recordSend, SLICE_BYTES_MIN, WINDOW_BYTES_MIN } from './congestion-window.ts'
import { chargePacer, recordQueue } from './pacer.ts'
import { queueTargetMs, recordDelay } from './path-delay.ts'
import {
  BYTES_PER_MS_MIN,
  FAST_BYTES_PER_MS,
  isConstrained,
  limitTo,
  type Outgoing,
  type QueuedMessage,
  type SendFlow,
  type SendPriority,
  SMALL_REQUEST_BYTES,
  type Uplink
} from './uplink.ts'
import {
  isPathFull,
  isStalled,
  isWindowed,
  UPLINK_TICK_MS,
  updateWindows,
  uplinkWindowOf
} from './windows.ts'

export { UPLINK_TICK_MS }

/** A receiver reports at most this often, and a slice takes about as long to send, ms. */
export const DELIVERY_REPORT_MS = 10
/** Shares of a full uplink. No class starves. */
const WEIGHTS: Record<SendPriority, number> = { small: 64, large: 4, repair: 1 }
/** This share of the window is sent without pacing, so that a short transfer leaves at once. */
const UNPACED_SHARE = 1 / 2

export interface DeliveryReport {
  /** All bytes received on the flow so far. */
  bytes: number
  /** When the last of them arrived, on the receiver's monotonic clock. */
  arrivedMs: number
}

export function scheduleSend(uplink: Uplink, flow: SendFlow, message: Outgoing, nowMs: number): void {
  if (uplink.active.size === 0) uplink.tickedMs = nowMs
  flow.queue.push({ message, size: undefined, writtenBytes: 0 })
  uplink.active.add(flow)
  sendSlices(uplink, nowMs)
  uplink.onScheduled?.()
}

export function onDeliveryReport(
  uplink: Uplink,
  flow: SendFlow,
  { bytes: reported, arrivedMs }: DeliveryReport,
  nowMs: number
): void {
  if (reported <= flow.reportedBytes) return
  flow.reportedBytes = Math.min(reported, flow.writtenBytes)
  flow.quietMs = 0
  flow.reportedMs = nowMs
  const arrived = flow.inFlight.splice(0, flow.inFlight.findLastIndex(({ end }) => end <= reported) + 1)
  const last = arrived.at(-1)
  if (last === undefined) return
  const { delay, bottleneck } = flow.path
  const queuedMs = recordDelay(delay, { sentMs: last.sentMs, wasAlone: last.wasAlone, arrivedMs }, nowMs)
  const isDrained = flow.inFlight.length === 0 && flow.queue.length > 0
  const bytes = arrived.reduce((sum, slice) => sum + slice.bytes, 0)
  const elapsedMs = nowMs - last.sentMs
  const undelayedMs = arrivedMs + delay.returnMinMs
  const delivery = {
    peer: flow.peer,
    receiversMin: 1,
    bytes,
    elapsedMs,
    undelayedMs: Math.max(last.sentMs, undelayedMs),
    baseMs: delay.baseMs ?? 0,
    queuedMs,
    targetMs: queueTargetMs(delay),
    isDrained,
    hadLateSlice: queuedMs + last.sentMs - (arrived[0] ?? last).sentMs > 2 * queueTargetMs(delay)
  }
  recordDelivery(bottleneck, last.onPath, delivery, nowMs)
  if (last.onUplink !== undefined) {
    const receiversMin = Math.min(2, uplink.reporting.size)
    recordDelivery(uplink.bottleneck, last.onUplink, { ...delivery, receiversMin }, nowMs)
    recordQueue(uplink.pacer, delivery, nowMs)
    const sample = { peer: flow.peer, elapsedMs, shortestMs: delay.shortestMs }
    recordRoundTrip(uplink.competition, { ...sample, bytesPerMs: uplink.bottleneck.bytesPerMs }, nowMs)
  }
  sendSlices(uplink, nowMs)
}

export function resumeSending(uplink: Uplink, nowMs: number): void {
  uplink.isResumeDue = false
  sendSlices(uplink, nowMs)
}

/** Discards the messages of a flow whose connection has ended. */
export function closeSendFlow(uplink: Uplink, flow: SendFlow, nowMs: number): void {
  flow.queue.length = 0
  for (const { bytes, onUplink } of flow.inFlight.splice(0)) {
    flow.path.bottleneck.inFlightBytes -= bytes
    if (onUplink !== undefined) uplink.bottleneck.inFlightBytes -= bytes
  }
  sendSlices(uplink, nowMs)
}

/** Detects stalls, continues within the owner's limit, and reports the progress of messages. */
export function uplinkTick(uplink: Uplink, nowMs: number): void {
  const elapsedMs = Math.min(nowMs - uplink.tickedMs, 2 * UPLINK_TICK_MS)
  uplink.tickedMs = nowMs
  for (const flow of uplink.active) {
    if (flow.inFlight.length > 0) flow.quietMs += elapsedMs
    flow.isYielding = false
  }
  sendSlices(uplink, nowMs)
  for (const flow of [...uplink.active]) {
    if (isStalled(flow)) continue
    const messages = new Set([...flow.inFlight.map(({ of }) => of), ...flow.queue])
    for (const { message, writtenBytes } of messages) message.onProgress?.(writtenBytes)
  }
}

/** Whether the uplink could send more: no flow waits, except for a slow receiver. */
export function hasUnusedBandwidth(uplink: Uplink): boolean {
  for (const flow of uplink.active) if (flow.queue.length > 0 && !isPathFull(flow)) return false
  return uplink.bottleneck.inFlightBytes < uplinkWindowOf(uplink) / 2
}

function sendSlices(uplink: Uplink, nowMs: number): void {
  refillTokens(uplink, nowMs)
  const windowBytes = updateWindows(uplink, windowFloorOf(uplink.competition, nowMs), nowMs)
  const isFull = () => uplink.pacer.sentUntilMs > nowMs || uplink.bottleneck.inFlightBytes >= windowBytes
  for (let flow = nextFlow(uplink, isFull()); flow !== undefined; flow = nextFlow(uplink, isFull()))
    sendSlice(uplink, flow, windowBytes, nowMs)
  const pauseMs = uplink.pacer.sentUntilMs - nowMs
  if (pauseMs <= 0 || uplink.isResumeDue) return
  uplink.isResumeDue = true
  uplink.resumeAfter(Math.ceil(pauseMs))
}

/** During start-up the rate is not known yet, and a fast line would need finer timers. */
function isPacing({ bottleneck, competition }: Uplink, nowMs: number): boolean {
  return nowMs >= competition.untilMs && !bottleneck.isStarting && bottleneck.bytesPerMs < FAST_BYTES_PER_MS
}

function refillTokens({ tokens, limitBytesPerSecond }: Uplink, nowMs: number): void {
  const bytesPerMs = limitBytesPerSecond / 1_000
  tokens.bytes = Number.isFinite(bytesPerMs)
    ? Math.min(tokens.bytes + bytesPerMs * (nowMs - tokens.atMs), 2 * UPLINK_TICK_MS * bytesPerMs)
    : bytesPerMs
  tokens.atMs = nowMs
}

/** The first slice of a small request does not wait for large ones whose packets are being retransmitted. */
function waitsForUplink(flow: SendFlow): boolean {
  const [next] = flow.queue
  const isFirstSlice = next?.message.priority === 'small' && next.writtenBytes + flow.inFlight.length === 0
  return isWindowed(flow) && !isFirstSlice
}

/** Also removes the flows that have become idle. */
function nextFlow(uplink: Uplink, isFull: boolean): SendFlow | undefined {
  let next: SendFlow | undefined
  for (const flow of uplink.active) {
    if (flow.queue.length + flow.inFlight.length === 0) uplink.active.delete(flow)
    if (flow.queue.length === 0 || flow.isYielding || (isFull && waitsForUplink(flow)) || isPathFull(flow))
      continue
    if (uplink.tokens.bytes <= 0 && isLimited(uplink, flow)) continue
    if (next === undefined || flow.virtualTime < next.virtualTime) next = flow
  }
  return next
}

const isLimited = (uplink: Uplink, { peer }: SendFlow): boolean => Number.isFinite(limitTo(uplink, peer))

function sendSlice(uplink: Uplink, flow: SendFlow, windowBytes: number, nowMs: number): void {
  const queued = flow.queue[0] as QueuedMessage
  queued.size ??= queued.message.begin()
  const bytes = Math.min(queued.size - queued.writtenBytes, sliceBytesOf(uplink, flow))
  chargeFlow(uplink, flow, queued, bytes)
  queued.writtenBytes += bytes
  if (queued.writtenBytes === queued.size) {
    flow.queue.shift()
    flow.isYielding = mustYield(uplink, flow, queued.message)
  }
  flow.writtenBytes += bytes
  if (isLimited(uplink, flow)) uplink.tokens.bytes -= bytes
  if (flow.isReported && bytes > 0) {
    const wasAlone = uplink.bottleneck.inFlightBytes < WINDOW_BYTES_MIN
    const onUplink = flow.isLocal ? undefined : recordSend(uplink.bottleneck, bytes, windowBytes, nowMs)
    if (
      onUplink !== undefined &&
      isPacing(uplink, nowMs) &&
      uplink.bottleneck.inFlightBytes > UNPACED_SHARE * windowBytes
    ) {
      chargePacer(uplink.pacer, bytes / Math.max(BYTES_PER_MS_MIN, uplink.bottleneck.bytesPerMs), nowMs)
      onUplink.wasWindowUsed ||= uplink.pacer.sentUntilMs > nowMs
    }
    const onPath = recordSend(flow.path.bottleneck, bytes, flow.windowBytes, nowMs)
    flow.inFlight.push({
      of: queued,
      bytes,
      end: flow.writtenBytes,
      sentMs: nowMs,
      wasAlone,
      onUplink,
      onPath
    })
  }
  queued.message.write(bytes)
}

/**
 * A small message is charged in full with its first slice. So the copies of a put leave one after another,
 * and its quorum does not wait for the last.
 */
function chargeFlow(uplink: Uplink, flow: SendFlow, queued: QueuedMessage, sliceBytes: number): void {
  const { message, size = 0, writtenBytes } = queued
  const weight = WEIGHTS[message.priority]
  const isWhole = message.priority === 'small' && size <= SMALL_REQUEST_BYTES
  const bytes = isWhole ? size - writtenBytes : sliceBytes
  const isPaid = isWhole && writtenBytes > 0
  uplink.virtualTime = Math.max(uplink.virtualTime, flow.virtualTime - (isPaid ? bytes / weight : 0))
  if (!isPaid) flow.virtualTime = uplink.virtualTime + bytes / weight
}

/**
 * A fast link is seldom full, so the weights do not protect the disk and CPU. While large requests are under
 * way, repair therefore sends one message per tick there.
 */
function mustYield(uplink: Uplink, { peer }: SendFlow, { priority }: Outgoing): boolean {
  if (priority !== 'repair' || isConstrained(uplink, peer)) return false
  return [...uplink.active].some(({ queue, inFlight }) => {
    const current = queue[0] ?? inFlight[0]?.of
    return current?.message.priority === 'large'
  })
}

function sliceBytesOf(uplink: Uplink, flow: SendFlow): number {
  const measured = isWindowed(flow) ? [flow.path.bottleneck.bytesPerMs, uplink.bottleneck.bytesPerMs] : []
  const bytesPerMs = Math.min(limitTo(uplink, flow.peer) / 1_000, ...measured)
  return Math.max(SLICE_BYTES_MIN, Math.round(DELIVERY_REPORT_MS * bytesPerMs))
}
