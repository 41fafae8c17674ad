/**
 * Lane: a long-lived stream to a peer that multiplexes transfers by request id. Stalled transfers fail, and
 * an idle lane is closed.
 */
import { CairnError, type PeerId } from '@cairn/core'
import { type Budget, createSemaphore } from '../base/semaphore.ts'
import type { ByteChannel } from '../channels/channel.ts'
import { bytesOf, type Message, malformed, readMessage } from '../channels/frame.ts'
import { PUSH_CREDIT_BYTES, UNSIGNED_FROM, WANTS_MAX } from './bulk-server.ts'

/** A transfer with no frame for this many stall timeouts fails, even if others progress. An estimate. */
const QUIET_STALLS_MAX = 30
/** Idle timeout of a lane, ms. An estimate. */
const IDLE_MS = 60_000

export interface LaneOptions {
  /** Opens a stream to the peer that carries only bulk. */
  open(peer: PeerId, how: { signal: AbortSignal; gives: boolean }): Promise<ByteChannel>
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
  fail(error: Error): void
}

export interface Lane {
  peer: PeerId
  channel: ByteChannel
  pending: Map<number, Pending>
  nextId: number
  pushCredit: Budget
  wants: Budget
  watch: NodeJS.Timeout
}

export async function openLane(
  peer: PeerId,
  options: LaneOptions,
  how: { signal: AbortSignal; gives: boolean }
): Promise<Lane> {
  const channel = await options.open(peer, how)
  const lane: Lane = {
    peer,
    channel,
    pending: new Map(),
    nextId: 1,
    pushCredit: createSemaphore(PUSH_CREDIT_BYTES),
    wants: createSemaphore(WANTS_MAX),
    watch: setInterval(
      watchStalls(() => lane, options.stallMs),
      options.stallMs / 4
    )
  }
  void listen(lane).catch((cause: Error) => {
    if (CairnError.is(cause, 'BAD_MESSAGE')) options.rejected(peer, cause)
    channel.abort(cause)
  })
  const end = (): void => {
    clearInterval(lane.watch)
    for (const pending of [...lane.pending.values()]) pending.fail(channel.gone.reason)
  }
  if (channel.gone.aborted) end()
  else channel.gone.addEventListener('abort', end)
  return lane
}

/** Fails stalled transfers, and closes the lane when it is idle. */
function watchStalls(laneOf: () => Lane, stallMs: number): () => void {
  let moved = -1
  let movedMs = performance.now()
  let usedMs = performance.now()
  return () => {
    const lane = laneOf()
    const now = performance.now()
    const bytes = lane.channel.sentBytes + lane.channel.receivedBytes
    if (bytes !== moved) movedMs = now
    moved = bytes
    if (lane.pending.size > 0) usedMs = now
    else if (now - usedMs > IDLE_MS) lane.channel.abort(new CairnError('UNREACHABLE', 'closed when idle'))
    for (const pending of [...lane.pending.values()]) {
      const quietMs = pending.busy ? 0 : now - pending.lastMessageMs
      const stuck = quietMs > stallMs && now - movedMs > stallMs
      if (!stuck && quietMs <= stallMs * QUIET_STALLS_MAX) continue
      const late = new CairnError(
        'TIMEOUT',
        `${lane.peer} made no progress for ${Math.round(quietMs / 1000)} s`
      )
      if (stuck) lane.channel.abort(late)
      else pending.fail(late)
    }
  }
}

/** Message types that only the client may send. */
const ASKING: readonly Message['type'][] = ['push', 'want', 'pull', 'ask', 'credit', 'cancel']

/** Reads the lane's stream, and gives each frame to its transfer. */
async function listen(lane: Lane): Promise<void> {
  const { channel, pending } = lane
  for (let next = await readMessage(channel); next !== undefined; next = await readMessage(channel)) {
    if (ASKING.includes(next.type)) {
      throw malformed(`unexpected "${next.type}" sent to the client`)
    }
    if (next.id % UNSIGNED_FROM >= lane.nextId) throw malformed('a response to an unknown request')
    const pendingRequest = pending.get(next.id)
    // The transfer was aborted, so its blocks are discarded.
    if (pendingRequest === undefined && next.type === 'blocks') await channel.skip(bytesOf(next.entries))
    if (pendingRequest === undefined) continue
    pendingRequest.lastMessageMs = performance.now()
    await pendingRequest.receive(next)
  }
  throw new CairnError('UNREACHABLE', `${lane.peer} closed the stream`)
}
