/** The present windows of the uplink and of each flow, with their allowances for stalls and lost packets. */
import { windowOf } from './congestion-window.ts'
import { flightMsOf, queueTargetMs } from './path-delay.ts'
import type { SendFlow, Uplink } from './uplink.ts'

export const UPLINK_TICK_MS = 100
/** A flow without a report for this many flight times, and two ticks, has stalled. */
const STALL_FLIGHTS = 3

/** Updates the windows of the active flows, and returns that of the uplink. */
export function updateWindows(uplink: Uplink, floorBytes: number, nowMs: number): number {
  for (const flow of uplink.active) {
    flow.overdueBytes = overdueBytesOf(flow, nowMs)
    flow.windowBytes = Math.max(floorBytes / 2, pathWindowOf(flow))
  }
  return Math.max(floorBytes, uplinkWindowOf(uplink))
}

export function isStalled({ quietMs, path, isLocal }: SendFlow): boolean {
  return quietMs >= 2 * UPLINK_TICK_MS + (isLocal ? 0 : STALL_FLIGHTS * flightMsOf(path.delay))
}

export function isWindowed({ isReported, isLocal }: SendFlow): boolean {
  return isReported && !isLocal
}

/** It allows twice the queue that the uplink's window does, so it binds only if the peer is the slower. */
function pathWindowOf({ path: { bottleneck, delay }, overdueBytes }: SendFlow): number {
  return overdueBytes + windowOf(bottleneck, flightMsOf(delay) + queueTargetMs(delay))
}

/** A flow with nothing in flight may always send, so that a stalled connection blocks no other. */
export function isPathFull(flow: SendFlow): boolean {
  return (
    isWindowed(flow) && flow.inFlight.length > 0 && flow.path.bottleneck.inFlightBytes >= flow.windowBytes
  )
}

/** The window for the mean flight time of the bytes under way, plus the bytes that stalled flows occupy. */
export function uplinkWindowOf({ active, bottleneck }: Uplink): number {
  let [stalledBytes, movingBytes, bytesPerMs] = [0, 0, 0]
  for (const flow of active) {
    if (!isWindowed(flow)) continue
    const [first] = flow.inFlight
    const bytes = first === undefined ? 1 : flow.writtenBytes - first.end + first.bytes
    if (isStalled(flow)) stalledBytes += bytes
    else {
      stalledBytes += Math.min(bytes, flow.overdueBytes)
      movingBytes += bytes
      bytesPerMs += bytes / flightMsOf(flow.path.delay)
    }
  }
  const flightMs = movingBytes === 0 ? 0 : movingBytes / bytesPerMs
  return stalledBytes + windowOf(bottleneck, flightMs)
}

/** TCP delivers nothing while it repairs a loss. So a flow continues at its rate for one flight time. */
function overdueBytesOf({ inFlight: [first], reportedMs, path }: SendFlow, nowMs: number): number {
  if (first === undefined || path.bottleneck.isStarting) return 0
  const flightMs = flightMsOf(path.delay)
  const dueMs = Math.max(first.sentMs + flightMs, reportedMs + first.bytes / path.bottleneck.bytesPerMs)
  return Math.min(flightMs, Math.max(0, nowMs - dueMs)) * path.bottleneck.bytesPerMs
}
