/**
 * Lane: a long-lived stream to a peer that multiplexes transfers by request id. Stalled transfers fail, and
 * an idle lane is closed.
 */
import { CairnError, type PeerId, UPLINK_TICK_MS } from '@cairn/core'
import { type Budget, createSemaphore } from '../base/semaphore.ts'
import { bytesOf, encodeHeader, type Message, malformed, readMessage } from '../channels/frame.ts'
import {
  NO_PROOFS_FROM,
  PUSH_CREDIT_BYTES,
  SMALL_WANTS_MAX,
  WANT_CREDIT_BYTES,
  WANTS_MAX
} from './bulk-server.ts'
import type { ScheduledChannel } from './scheduled-channel.ts'

/** A transfer with no frame for this many stall timeouts fails, even if others progress. An estimate. */
const QUIET_STALLS_MAX = 30
/** Fewer bytes of an unfinished frame do not count as progress. */
const PROGRESS_BYTES_MIN = 1024
/** Idle timeout of a lane, ms. An estimate. */
const IDLE_MS = 60_000

export interface LaneMode {
  signal: AbortSignal
  isPush: boolean
  /**
   * For small requests between sites. The lane is a stream of the control connection and stays open, so that
   * they need no handshake and no slow start.
   */
  isSmall?: boolean
  carriesBlocks?: boolean
}

export interface LaneOptions {
  /** Opens a stream to the peer that carries only bulk. */
  open(peer: PeerId, mode: LaneMode): Promise<ScheduledChannel>
  /** Changes when the peer gets a better path. Its lanes then finish their transfers, and take no more. */
  pathGeneration(peer: PeerId): number
  /** Whether the peer is online, so that its path is measured by delivery reports. */
  isReporting(peer: PeerId): boolean
  /** Requested blocks are arriving slowly. With 0 bytes, they are waiting for other transfers of the peer. */
  onFetchProgress(peer: PeerId, bytes: number): void
  /** Reports a protocol violation by the peer. */
  rejected(peer: PeerId, error: CairnError): void
  stallMs: number
}

/** A pushed frame or a request in flight. */
export interface Pending {
  /** Whether it is waiting for this node, which does not count as a stall of the peer. */
  busy: boolean
  lastMessageMs: number
  receive(message: Message): void | Promise<void>
  /** The peer has confirmed that the request is waiting there. */
  onWorking?(): void
  fail(error: Error): void
}

export interface Lane {
  peer: PeerId
  channel: ScheduledChannel
  /** Whether it began with an `open` message. */
  isReported: boolean
  /** Whether a frame of blocks has begun to arrive, and the timer that then reports progress. */
  isInFrame: boolean
  progressTimer: NodeJS.Timeout | undefined
  /** Bytes of aborted transfers since the last frame that was wanted. */
  discardedBytes: number
  pending: Map<number, Pending>
  nextId: number
  pushCredit: Budget
  wants: Budget
  stallTimer: NodeJS.Timeout
}

export async function openLane(peer: PeerId, options: LaneOptions, openOptions: LaneMode): Promise<Lane> {
  const generation = options.pathGeneration(peer)
  const channel = await options.open(peer, openOptions)
  const { isPush, isSmall = false, carriesBlocks = false } = openOptions
  const isReported = carriesBlocks && options.isReporting(peer)
  if (isReported) {
    channel.startReports(isPush ? 'sender' : 'receiver')
    channel.send([encodeHeader({ type: 'open', sender: isPush ? 'client' : 'server' })]).catch(channel.abort)
  }
  const idleMs = (): number => {
    if (options.pathGeneration(peer) !== generation) return options.stallMs
    return isSmall ? Number.POSITIVE_INFINITY : IDLE_MS
  }
  const lane: Lane = {
    peer,
    channel,
    isReported,
    discardedBytes: 0,
    isInFrame: false,
    progressTimer: undefined,
    pending: new Map(),
    nextId: 1,
    pushCredit: createSemaphore(PUSH_CREDIT_BYTES),
    wants: createSemaphore(isSmall ? SMALL_WANTS_MAX : WANTS_MAX),
    stallTimer: setInterval(
      watchStalls(() => lane, options.stallMs, idleMs),
      options.stallMs / 4
    )
  }
  void readResponses(lane, options).catch((cause: Error) => {
    if (CairnError.is(cause, 'BAD_MESSAGE')) options.rejected(peer, cause)
    channel.abort(cause)
  })
  const end = (): void => {
    clearInterval(lane.stallTimer)
    for (const pending of [...lane.pending.values()]) pending.fail(channel.gone.reason)
  }
  if (channel.gone.aborted) end()
  else channel.gone.addEventListener('abort', end)
  return lane
}

/** Fails stalled transfers, and closes the lane when it is idle. */
function watchStalls(laneOf: () => Lane, stallMs: number, idleMs: () => number): () => void {
  let lastBytes = -1
  let progressMs = performance.now()
  let usedMs = performance.now()
  return () => {
    const lane = laneOf()
    const now = performance.now()
    const bytes = lane.channel.sentBytes + lane.channel.receivedBytes
    if (bytes !== lastBytes) progressMs = now
    lastBytes = bytes
    if (lane.pending.size > 0) usedMs = now
    else if (now - usedMs > idleMs()) lane.channel.abort(new CairnError('UNREACHABLE', 'closed when idle'))
    for (const pending of [...lane.pending.values()]) {
      const quietMs = pending.busy ? 0 : now - pending.lastMessageMs
      const stuck = quietMs > stallMs && now - progressMs > stallMs
      if (!stuck && quietMs <= stallMs * QUIET_STALLS_MAX) continue
      const timeout = new CairnError(
        'TIMEOUT',
        `${lane.peer} made no progress for ${Math.round(quietMs / 1000)} s`
      )
      if (stuck) lane.channel.abort(timeout)
      else pending.fail(timeout)
    }
  }
}

const CLIENT_MESSAGES: readonly Message['type'][] = [
  'push',
  'want',
  'small-want',
  'pull',
  'ask',
  'credit',
  'cancel',
  'call',
  'forward',
  'urgent-pull'
]

/** Reports the bytes that arrive while frames take long. All requests on the lane wait behind those. */
function watchProgress(lane: Lane, options: LaneOptions, sinceBytes = lane.channel.receivedBytes): void {
  lane.progressTimer ??= setTimeout(() => {
    lane.progressTimer = undefined
    if (!lane.isInFrame || lane.channel.gone.aborted) return
    const bytes = lane.channel.receivedBytes - sinceBytes
    if (bytes < PROGRESS_BYTES_MIN) return watchProgress(lane, options, sinceBytes)
    for (const pending of lane.pending.values()) pending.lastMessageMs = performance.now()
    options.onFetchProgress(lane.peer, bytes)
    watchProgress(lane, options)
  }, UPLINK_TICK_MS).unref()
}

/** Reads the lane's stream, and gives each frame to its transfer. */
async function readResponses(lane: Lane, options: LaneOptions): Promise<void> {
  const { channel, pending } = lane
  for (let next = await readMessage(channel); next !== undefined; next = await readMessage(channel)) {
    if (next.type === 'report') {
      channel.onReport(next)
      continue
    }
    if (next.type === 'open' || CLIENT_MESSAGES.includes(next.type)) {
      throw malformed(`unexpected "${next.type}" sent to the client`)
    }
    if (next.id % NO_PROOFS_FROM >= lane.nextId) throw malformed('a response to an unknown request')
    lane.isInFrame = next.type === 'blocks' && isExpected(lane, next)
    if (lane.isInFrame) watchProgress(lane, options)
    await deliver(channel, pending.get(next.id), next)
    lane.isInFrame = false
  }
  throw new CairnError('UNREACHABLE', `${lane.peer} closed the stream`)
}

/** After a cancellation, a request's credit may still arrive. More of it must not count as progress. */
function isExpected(lane: Lane, { id, entries }: Message & { type: 'blocks' }): boolean {
  lane.discardedBytes = lane.pending.has(id) ? 0 : lane.discardedBytes + bytesOf(entries)
  return lane.discardedBytes <= WANT_CREDIT_BYTES
}

/** The content of a response to an aborted transfer is discarded. */
function deliver(
  channel: ScheduledChannel,
  pending: Pending | undefined,
  message: Message
): void | Promise<void> {
  if (message.type === 'working') return pending?.onWorking?.()
  if (pending !== undefined) {
    pending.lastMessageMs = performance.now()
    return pending.receive(message)
  }
  if (message.type === 'blocks') return channel.skip(bytesOf(message.entries))
  if (message.type === 'reply') return channel.skip(message.size)
}
