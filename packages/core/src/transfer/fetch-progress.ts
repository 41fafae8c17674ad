/**
 * Progress of fetches within a block. On a slow line a block takes many seconds, so arriving bytes postpone
 * the timeouts. They also postpone hedging, which would only fill the line with duplicates, unless another
 * holder is known to be much faster than all that is arriving.
 */
import { type PeerId, slotOf } from '../base/block.ts'
import { actingHolders, type Holders } from '../placement/holders.ts'
import { BYTES_PER_MS_MIN, FAST_BYTES_PER_MS } from '../uplink/uplink.ts'
import type { Fetches } from './fetch-state.ts'
import { type Load, loadOf, slowRateOf } from './peer-load.ts'
import type { Transfer } from './transfers.ts'
import { isForwarded, type Want } from './want-list.ts'

/** Arrivals are counted in periods of this length, ms. A longer pause starts a new count. */
const PERIOD_MS = 1_000
/** A holder is asked as well if it is this many times as fast. Any is assumed to have the slowest line. */
const FASTER_FACTOR = 5
/** The same for an idle holder, while a reader waits. */
const READER_FACTOR = 3

export interface FetchProgress {
  from: PeerId
  /** Bytes since the last report. 0 if the source has only confirmed that the request is in its queue. */
  bytes: number
}

export function onFetchProgress(
  fetches: Fetches,
  holders: Holders,
  { from, bytes }: FetchProgress,
  nowMs: number
): void {
  const transfers = [...fetches.transfers.values()].filter((transfer) => transfer.from === from)
  if (transfers.length === 0) return
  const load = loadOf(fetches.loads, from)
  load.aliveMs = nowMs
  if (bytes === 0) return
  const isRateCurrent = recordArrival(fetches, from, bytes, nowMs)
  const arriving = isRateCurrent ? arrivingBytesPerMs(fetches, nowMs) : Number.POSITIVE_INFINITY
  for (const transfer of transfers) {
    if (!transfer.silent && delaysReader(fetches, holders, transfer, READER_FACTOR * arriving)) {
      transfer.silent = true
      fetches.wakeMs = nowMs
    }
    if (fastestOtherHolder(fetches, holders, transfer) > FASTER_FACTOR * arriving) continue
    transfer.progressMs = nowMs
    load.lastReplyMs = nowMs
  }
  if (isRateCurrent) flagOutpaced(fetches, holders, transfers, nowMs)
}

/**
 * Work stealing. Before any rate is known, a slow member gets as many reads as the others, and the reader's
 * window then stalls on them. So those in its queue are also requested where they arrive much sooner.
 * @param queue the transfers of one member, in order
 */
function flagOutpaced(fetches: Fetches, holders: Holders, queue: readonly Transfer[], nowMs: number): void {
  /** The time for the member's queue up to this position, if all blocks have the same size. */
  const delayAt = (peer: PeerId, position: number): number =>
    position / (slowRateOf(fetches, peer, nowMs) ?? 0)
  let [position, outpaced] = [0, 0]
  for (const { from, keys, purpose } of queue) {
    for (const key of purpose === 'read' ? keys.keys() : []) {
      const want = fetches.wants.byKey.get(key)
      if (++position === 1 || !want?.read || want.pending.size !== 1 || isForwarded(want)) continue
      const delays = actingHolders(holders, slotOf(key), want.replicas)
        .filter((peer) => !want.requestedFrom.has(peer))
        .map((peer) => delayAt(peer, (fetches.loads.get(peer)?.pending ?? 0) + outpaced + 1))
      want.isOutpaced = delayAt(from, position) > READER_FACTOR * Math.min(...delays)
      if (want.isOutpaced) outpaced++
    }
  }
  if (outpaced > 0) fetches.wakeMs = nowMs
}

/** When a member last made progress that was asked for a block, or will be once its window has space. */
export function lastProgressMs({ loads }: Fetches, holders: Holders, want: Want): number {
  const { key, replicas, pending, requestedFrom, forwarder } = want
  const candidates = forwarder === undefined ? actingHolders(holders, slotOf(key), replicas) : []
  const peers = [...pending.keys(), ...candidates.filter((peer) => !requestedFrom.has(peer))]
  return Math.max(...peers.map((peer) => loads.get(peer)?.aliveMs ?? Number.NEGATIVE_INFINITY))
}

/** Returns whether the peer has been sending for long enough to know its present rate. */
function recordArrival({ loads }: Fetches, from: PeerId, bytes: number, nowMs: number): boolean {
  const load = loadOf(loads, from)
  const { arrival } = load
  if (arrival === undefined || nowMs > arrival.lastMs + PERIOD_MS) {
    load.arrival = { firstMs: nowMs, lastMs: nowMs, bytes: 0, elapsedMs: 0 }
    return false
  }
  const gapMs = nowMs - arrival.lastMs
  const decay = PERIOD_MS / (PERIOD_MS + gapMs)
  arrival.bytes = decay * arrival.bytes + bytes
  arrival.elapsedMs = decay * arrival.elapsedMs + gapMs
  arrival.lastMs = nowMs
  load.bytesPerMs = arrival.bytes / Math.max(1, arrival.elapsedMs)
  return nowMs > arrival.firstMs + PERIOD_MS
}

/** Whether slow lines limit what these peers send. Their schedulers then ration repair, and disks idle. */
export function isLineBound(
  fetches: Fetches,
  nowMs: number,
  sources: Iterable<PeerId> = fetches.loads.keys()
): boolean {
  let isSlow = false
  for (const peer of sources) {
    const rate = slowRateOf(fetches, peer, nowMs)
    if (rate !== undefined && rate >= FAST_BYTES_PER_MS) return false
    isSlow ||= rate !== undefined
  }
  return isSlow
}

/** The present rate of all blocks that arrive slowly. */
export function arrivingBytesPerMs({ loads }: Fetches, nowMs: number): number {
  let sum = 0
  for (const load of loads.values()) sum += arrivingFrom(load, nowMs)
  return sum
}

/** The same for one peer, bytes per ms. */
export function arrivingFrom({ arrival, bytesPerMs = 0 }: Load, nowMs: number): number {
  return arrival !== undefined && nowMs <= arrival.lastMs + PERIOD_MS ? bytesPerMs : 0
}

function fastestOtherHolder({ loads, wants }: Fetches, holders: Holders, { keys, from }: Transfer): number {
  let fastest = BYTES_PER_MS_MIN
  const [key] = keys.keys()
  const want = key && wants.byKey.get(key)
  for (const peer of want ? actingHolders(holders, slotOf(want.key), want.replicas) : [])
    if (peer !== from) fastest = Math.max(fastest, loads.get(peer)?.bytesPerMs ?? 0)
  return fastest
}

/**
 * Whether a reader waits for the transfer, although an idle holder may exceed this rate. One that was never
 * measured is taken to reach the best rate that this node's line has shown, in either direction.
 */
function delaysReader(
  { self, loads, wants, lines }: Fetches,
  holders: Holders,
  { keys }: Transfer,
  bytesPerMs: number
): boolean {
  const rates = [...loads.values()].map((load) => load.bytesPerMs ?? 0)
  const best = Math.max(lines.uplink.bottleneck.bytesPerMs, ...rates)
  if (best <= bytesPerMs) return false
  const isFaster = (peer: PeerId): boolean => {
    const load = loads.get(peer)
    return peer !== self && !load?.pending && (load?.bytesPerMs ?? best) > bytesPerMs
  }
  return [...keys.keys()].some((key) => {
    const want = wants.byKey.get(key)
    if (!want?.read || isForwarded(want)) return false
    const others = actingHolders(holders, slotOf(key), want.replicas)
    return others.some((peer) => !want.requestedFrom.has(peer) && isFaster(peer))
  })
}
