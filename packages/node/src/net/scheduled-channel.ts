/**
 * Drives the core's send scheduler with real channels. The end of a lane that sends blocks hands them to the
 * scheduler, and the other end reports the bytes that arrive.
 */
import {
  CairnError,
  closeSendFlow,
  createSendFlow,
  DELIVERY_REPORT_MS,
  type DeliveryReport,
  onDeliveryReport,
  type PeerId,
  resumeSending,
  type SendFlow,
  type SendPriority,
  scheduleSend,
  UPLINK_TICK_MS,
  type Uplink,
  uplinkTick
} from '@cairn/core'
import { type ByteChannel, type Parts, partsOf, type SendHints } from '../channels/channel.ts'
import { encodeHeader } from '../channels/frame.ts'

export interface ScheduledChannel extends ByteChannel {
  /** Declares which end this is. Must precede all sends. Without it, neither end reports. */
  startReports(end: 'sender' | 'receiver'): void
  onReport(report: DeliveryReport): void
}

export type ChannelScheduler = (channel: ByteChannel, peer: PeerId) => ScheduledChannel

/** @param stallMs a channel is aborted if its receiver reports nothing for this long */
export function createChannelScheduler(uplink: Uplink, stallMs: number): ChannelScheduler {
  const channels = new WeakMap<SendFlow, ByteChannel>()
  uplink.resumeAfter = (ms) => void setTimeout(() => resumeSending(uplink, performance.now()), ms).unref()
  let isTickDue = false
  const tick = (): void => {
    isTickDue = false
    uplinkTick(uplink, performance.now())
    for (const flow of [...uplink.active]) {
      if (flow.quietMs < stallMs) continue
      const message = `${flow.peer} made no progress for ${Math.round(stallMs / 1_000)} s`
      channels.get(flow)?.abort(new CairnError('TIMEOUT', message))
    }
    armTick()
  }
  const armTick = (): void => {
    if (isTickDue || uplink.active.size === 0) return
    isTickDue = true
    setTimeout(tick, UPLINK_TICK_MS).unref()
  }
  uplink.onScheduled = armTick
  return (channel, peer) => {
    const flow = createSendFlow(uplink, peer, false)
    channels.set(flow, channel)
    return scheduledChannel(channel, uplink, flow)
  }
}

function scheduledChannel(channel: ByteChannel, uplink: Uplink, flow: SendFlow): ScheduledChannel {
  const unfinished = new Set<() => void>()
  let isReceiver = false
  channel.gone.addEventListener('abort', () => {
    closeSendFlow(uplink, flow, performance.now())
    for (const fail of unfinished) fail()
  })
  const schedule = (parts: Parts, priority: SendPriority, onProgress: SendHints['onProgress']) =>
    new Promise<void>((resolve, reject) => {
      let rest: Uint8Array[] = []
      let writing = Promise.resolve()
      // The bytes are in use until the last write has ended.
      const fail = (): void => void writing.then(() => reject(channel.gone.reason))
      const begin = (): number => {
        try {
          rest = partsOf(parts).filter(({ length }) => length > 0)
        } catch (cause) {
          reject(cause) // the scheduler may be running for another message
        }
        return rest.reduce((sum, { length }) => sum + length, 0)
      }
      const write = (bytes: number): void => {
        const sending = channel.send(takeBytes(rest, bytes))
        writing = sending.catch(channel.abort)
        if (rest.length > 0) return
        unfinished.delete(fail)
        resolve(sending)
      }
      unfinished.add(fail)
      scheduleSend(uplink, flow, { priority, onProgress, begin, write }, performance.now())
    })
  return {
    ...channel,
    get sentBytes() {
      return channel.sentBytes
    },
    get receivedBytes() {
      return channel.receivedBytes
    },
    send: (parts, { priority = 'small', onProgress } = {}) =>
      isReceiver || channel.gone.aborted ? channel.send(parts) : schedule(parts, priority, onProgress),
    startReports(end) {
      flow.isReported = end === 'sender'
      isReceiver = end === 'receiver'
      // No window waits for the reports of a local peer.
      if (isReceiver) reportArrivals(channel, flow.isLocal ? UPLINK_TICK_MS : DELIVERY_REPORT_MS)
    },
    onReport: (report) => onDeliveryReport(uplink, flow, report, performance.now())
  }
}

/** Sends one report at a time, so that none pile up if the peer stops reading. */
function reportArrivals(channel: ByteChannel, intervalMs: number): void {
  let arrivedMs = 0
  let isDue = false
  const report = (): Uint8Array[] => {
    isDue = false
    return [encodeHeader({ type: 'report', bytes: channel.receivedBytes, arrivedMs: Math.round(arrivedMs) })]
  }
  const onArrival = (): void => {
    arrivedMs = performance.now()
    if (!isDue) setTimeout(() => channel.send(report).catch(channel.abort), intervalMs).unref()
    isDue = true
  }
  channel.watchArrivals?.(onArrival)
  if (channel.receivedBytes > 0) onArrival()
}

/** Removes the first `bytes` from a list of parts, without copying. */
function takeBytes(parts: Uint8Array[], bytes: number): Uint8Array[] {
  let [count, left] = [0, bytes]
  for (const { length } of parts) {
    if (length > left) break
    left -= length
    count++
  }
  const taken = parts.splice(0, count)
  const [split] = parts
  if (split === undefined || left === 0) return taken
  parts[0] = split.subarray(left)
  return [...taken, split.subarray(0, left)]
}
