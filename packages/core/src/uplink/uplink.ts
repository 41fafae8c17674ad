/** State of a node's send scheduler (`scheduler.ts`), and the measurements that routing takes from it. */
import type { PeerId } from '../base/block.ts'
import { type Competition, createCompetition } from './competition.ts'
import { type Bottleneck, createBottleneck, type SendState } from './congestion-window.ts'
import { createPacer, type Pacer } from './pacer.ts'
import { createPathDelay, type PathDelay } from './path-delay.ts'

/** Up to this size, a request overtakes larger ones: a tenth of a second at 20 Mbit/s, bytes. */
export const SMALL_REQUEST_BYTES = 256 * 1024

export type SendPriority = 'small' | 'large' | 'repair'

/** A message that waits for the uplink. */
export interface Outgoing {
  priority: SendPriority
  /** Called when the message is first in its flow. Returns its size, or 0 if it is no longer wanted. */
  begin(): number
  /** Must pass the next `bytes` of the message to the connection. */
  write(bytes: number): void
  /** Called regularly until all of the message has arrived, unless the receiver stalls. */
  onProgress?: ((writtenBytes: number) => void) | undefined
}

export interface QueuedMessage {
  readonly message: Outgoing
  size: number | undefined
  writtenBytes: number
}

/** A part of a message that was written and is not acknowledged yet. */
export interface Slice {
  readonly of: QueuedMessage
  readonly bytes: number
  /** Where it ends in its flow. */
  readonly end: number
  readonly sentMs: number
  readonly wasAlone: boolean
  readonly onUplink: SendState | undefined
  readonly onPath: SendState
}

/** One direction of one connection. Its messages are sent in order. */
export interface SendFlow {
  readonly peer: PeerId
  readonly path: PeerPath
  /** Whether the receiver reports the bytes that arrive. Otherwise only the owner's limit applies. */
  isReported: boolean
  readonly isLocal: boolean
  readonly queue: QueuedMessage[]
  readonly inFlight: Slice[]
  writtenBytes: number
  reportedBytes: number
  reportedMs: number
  /** Bytes that have probably arrived behind a lost packet, and occupy no window. */
  overdueBytes: number
  /** The present limit on the bytes in flight to its peer. */
  windowBytes: number
  /** Its position in fair queueing: the flow with the lowest one sends next. */
  virtualTime: number
  /** How long bytes have been in flight without a report. Pauses of this node do not count. */
  quietMs: number
  /** Whether it waits for the next tick, in favour of requests. */
  isYielding: boolean
}

export interface PeerPath {
  readonly bottleneck: Bottleneck
  readonly delay: PathDelay
}

export interface Uplink {
  /** Whether a peer runs on this machine, so that no line lies between them. */
  isLocal(peer: PeerId): boolean
  /** Whether a peer is another machine in the LAN, which the owner's limit spares. Set by the core. */
  isInLan(peer: PeerId): boolean
  /** The online peers. They report progress, and fetch from forwarders. */
  readonly reporting: Set<PeerId>
  readonly bottleneck: Bottleneck
  readonly competition: Competition
  readonly pacer: Pacer
  /** Set by the driver, which must call `resumeSending` after this delay. One call is due at a time. */
  resumeAfter(ms: number): void
  isResumeDue: boolean
  /** Called after a message was queued, so that the driver can start its ticks. */
  onScheduled?(): void
  readonly paths: Map<PeerId, PeerPath>
  /** The flows with bytes queued or in flight. */
  readonly active: Set<SendFlow>
  /** The owner's limit on the upload rate. Infinite if there is none. */
  limitBytesPerSecond: number
  /** The token bucket of that limit. */
  tokens: { bytes: number; atMs: number }
  virtualTime: number
  tickedMs: number
}

export function createUplink(isLocal: Uplink['isLocal'] = () => true): Uplink {
  return {
    isLocal,
    isInLan: () => false,
    reporting: new Set(),
    bottleneck: createBottleneck(),
    competition: createCompetition(),
    pacer: createPacer(),
    resumeAfter() {},
    isResumeDue: false,
    paths: new Map(),
    active: new Set(),
    limitBytesPerSecond: Number.POSITIVE_INFINITY,
    tokens: { bytes: 0, atMs: 0 },
    virtualTime: 0,
    tickedMs: 0
  }
}

export function createSendFlow(uplink: Uplink, peer: PeerId, isReported: boolean): SendFlow {
  const path = uplink.paths.get(peer) ?? { bottleneck: createBottleneck(), delay: createPathDelay() }
  if (uplink.reporting.has(peer)) uplink.paths.set(peer, path)
  const counts = {
    writtenBytes: 0,
    reportedBytes: 0,
    reportedMs: 0,
    overdueBytes: 0,
    windowBytes: 0,
    virtualTime: 0,
    quietMs: 0
  }
  return {
    peer,
    path,
    isReported,
    isLocal: uplink.isLocal(peer),
    queue: [],
    inFlight: [],
    isYielding: false,
    ...counts
  }
}

/** Applies a change of membership. The measurements of a peer that went offline are discarded. */
export function setReporting(uplink: Uplink, peer: PeerId, isReporting: boolean): void {
  if (isReporting) uplink.reporting.add(peer)
  else {
    uplink.reporting.delete(peer)
    uplink.paths.delete(peer)
  }
}

/** Assumed until more has been delivered: 256 kbit/s, the slowest supported line. */
export const BYTES_PER_MS_MIN = 32
/** From this rate on, forwarding a block costs more time than it saves. Above Fast Ethernet. */
export const FAST_BYTES_PER_MS = 16_000

/** The owner's limit for the bytes to a peer, per second. Infinite if there is none. */
export function limitTo({ limitBytesPerSecond, isInLan }: Uplink, peer: PeerId): number {
  return Number.isFinite(limitBytesPerSecond) && !isInLan(peer)
    ? limitBytesPerSecond
    : Number.POSITIVE_INFINITY
}

export function uplinkBytesPerMs(uplink: Uplink, limitBytesPerSecond = uplink.limitBytesPerSecond): number {
  const { bottleneck } = uplink
  // With local peers alone, nothing is measured.
  if (bottleneck.deliveredBytes === 0 && Number.isFinite(limitBytesPerSecond))
    return limitBytesPerSecond / 1_000
  return Math.min(limitBytesPerSecond / 1_000, Math.max(BYTES_PER_MS_MIN, bottleneck.bytesPerMs))
}

/** The expected rate to a peer. A path that was never full is taken to be as fast as the uplink. */
export function pathBytesPerMs(uplink: Uplink, peer: PeerId): number {
  const bottleneck = uplink.paths.get(peer)?.bottleneck
  const measured =
    bottleneck?.isMeasured && !uplink.isLocal(peer) ? bottleneck.bytesPerMs : Number.POSITIVE_INFINITY
  return Math.min(measured, uplinkBytesPerMs(uplink, limitTo(uplink, peer)))
}

/** The round trip to the nearest peer that was sent blocks, without queues. 0 if there is none. */
export function nearestRoundTripMs({ paths }: Uplink): number {
  const known = [...paths.values()].flatMap(({ delay }) =>
    delay.baseMs === undefined ? [] : delay.shortestMs
  )
  return known.length === 0 ? 0 : Math.min(...known)
}

/** The latest rate of deliveries to a peer. Undefined while too little was sent to show it. */
export function deliveryBytesPerSecond(uplink: Uplink, peer: PeerId): number | undefined {
  const bottleneck = uplink.paths.get(peer)?.bottleneck
  if (bottleneck === undefined || bottleneck.deliveredBytes <= SMALL_REQUEST_BYTES) return undefined
  return Math.min(limitTo(uplink, peer), Math.round(1_000 * bottleneck.bytesPerMs))
}

/** Whether bandwidth to a peer is scarce, so that copies for it are queued and forwarded. */
export function isConstrained(uplink: Uplink, peer: PeerId): boolean {
  return uplink.reporting.has(peer) && !isAsFast(uplink, peer, 1_000 * FAST_BYTES_PER_MS)
}

/** Whether the line to a peer is known to reach this rate, and its owner allows that. */
export function isAsFast(uplink: Uplink, peer: PeerId, bytesPerSecond: number): boolean {
  if (limitTo(uplink, peer) < bytesPerSecond) return false
  return uplink.isLocal(peer) || (deliveryBytesPerSecond(uplink, peer) ?? 0) >= bytesPerSecond
}

/** What a node knows of the lines to its peers. */
export interface Lines {
  readonly uplink: Uplink
  /** The usual round trip to a peer, or 0 if it is unknown. */
  roundTripMs(peer: PeerId): number
  /** Whether bytes between two nodes pass a relay, and so cost a third node's bandwidth. */
  needsRelay(from: PeerId, to: PeerId): boolean
  /** The relay of this node's connection to a peer. */
  relayTo(peer: PeerId): PeerId | undefined
}

export function localLines(): Lines {
  return { uplink: createUplink(), roundTripMs: () => 0, needsRelay: () => false, relayTo: () => undefined }
}

/** Opening the lanes for a first read takes up to eight round trips, and a lost packet two more. */
const SETUP_ROUND_TRIPS = 10

/** How much longer a peer may stay silent because of its distance, ms. */
export function distanceAllowanceMs({ uplink, roundTripMs }: Lines, peer: PeerId): number {
  return uplink.isLocal(peer) ? 0 : SETUP_ROUND_TRIPS * roundTripMs(peer)
}
