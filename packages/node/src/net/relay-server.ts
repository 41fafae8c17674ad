/**
 * The relay that every node offers to admitted peers. It forwards ciphertext between two of them. The bytes
 * pass through the send scheduler, so the owner's limit on the rate applies. Beyond an allowance for gossip
 * and votes they count as egress. At the limit on volume only that allowance passes, and the ends of a
 * circuit send no blocks (`relay-limit.ts`).
 */
import {
  CairnError,
  closeSendFlow,
  createRelayAllowance,
  createSendFlow,
  judgeRelayed,
  type PeerId,
  RESERVATION_RENEWAL_MS,
  type RelayAllowance,
  recordLimit,
  scheduleSend,
  type Uplink
} from '@cairn/core'
import type { Connection, Stream } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import { Uint8ArrayList } from 'uint8arraylist'
import { type HopServer, type RelayComponents, startHopServer } from '../channels/circuit-relay.ts'
import type { Egress } from '../home/egress-limit.ts'

/** Half of a node's connections, and the part of these that one host may take. */
const RESERVATIONS_MAX = 512
const RESERVATIONS_PER_HOST_MAX = 64
/** A reservation and its circuits end this long after the last renewal, ms. */
export const RESERVATION_MS = 6 * RESERVATION_RENEWAL_MS
/** Timeout of a request, including the target's answer, ms. */
const REQUEST_MS = 10_000
/** Open circuits. Each has two streams. */
const CIRCUITS_MAX = 4_096
/**
 * Bytes that wait in all circuits. Beyond this, the circuit with the most is closed. The windows of honest
 * senders allow a few round trips' worth.
 */
const QUEUED_BYTES_MAX = 64 * 1024 * 1024
/** The queues are added up each time this many bytes have arrived. */
const QUEUE_CHECK_BYTES = 1024 * 1024

export interface RelayServerOptions {
  components: RelayComponents
  uplink: Uplink
  /** Undefined while the node starts. */
  egress(): Pick<Egress, 'refusal' | 'sent'> | undefined
  /** The owner's limit on volume has been reached. */
  onLimit(reason: string): void
  /** The admitted, direct control connection to a peer. */
  connectionTo(peer: PeerId): Connection | undefined
}

interface State extends RelayServerOptions {
  /** The bytes that wait in the scheduler for each stream. */
  queues: Map<Stream, Uint8ArrayList>
  uncheckedBytes: number
  allowance: RelayAllowance
}

export interface RelayServer extends HopServer {
  /** The reason why this relay passes no blocks now, if there is one. */
  refusal(): string | undefined
}

export function createRelayServer(options: RelayServerOptions): RelayServer {
  const state: State = { ...options, queues: new Map(), uncheckedBytes: 0, allowance: createRelayAllowance() }
  const hostIn = (address: Multiaddr | undefined) => address?.getComponents()[0]?.value
  let server: Promise<HopServer> | undefined
  return {
    refusal: () => checkLimit(state),
    async serve(stream, connection) {
      checkLimit(state) // before the circuit exists, so that it is not among those that are closed
      server ??= startHopServer(options.components, {
        reservationsMax: RESERVATIONS_MAX,
        reservationMs: RESERVATION_MS,
        requestMs: REQUEST_MS,
        connectionTo: (peer) =>
          state.queues.size < 2 * CIRCUITS_MAX ? options.connectionTo(peer as PeerId) : undefined,
        onStream: (one, to) => scheduleWrites(state, one, to as PeerId),
        mayReserve(peer, others) {
          const host = hostIn(options.connectionTo(peer as PeerId)?.remoteAddr)
          return others.filter((other) => hostIn(other) === host).length < RESERVATIONS_PER_HOST_MAX
        }
      })
      await (await server).serve(stream, connection)
    },
    async close() {
      await (await server)?.close()
    }
  }
}

/**
 * Returns the reason if the owner's limit is reached. When that begins, all circuits are closed to end their
 * transfers. Their ends connect again at once.
 */
function checkLimit({ egress, allowance, queues, onLimit }: State): string | undefined {
  const refusal = egress()?.refusal(Date.now())
  if (recordLimit(allowance, refusal !== undefined) && refusal !== undefined) {
    onLimit(refusal)
    for (const stream of [...queues.keys()]) stream.abort(new CairnError('BUSY', refusal))
  }
  return refusal
}

/** Accounts for bytes that have arrived for a stream. Closes the stream if they may not pass. */
function mayForward(state: State, stream: Stream, to: PeerId, bytes: number): boolean {
  const refusal = checkLimit(state)
  if (!state.queues.has(stream)) return false
  const verdict = judgeRelayed(state.allowance, to, bytes, performance.now())
  if (verdict === 'counted') state.egress()?.sent(bytes, Date.now())
  if (verdict === 'refused') stream.abort(new CairnError('BUSY', `${refusal}`))
  return verdict !== 'refused'
}

/** Diverts what the library writes to a stream, because its own queue is neither limited nor counted. */
function scheduleWrites(state: State, stream: Stream, to: PeerId): void {
  const { uplink, queues } = state
  const flow = createSendFlow(uplink, to, false)
  const queue = new Uint8ArrayList()
  const send = stream.send.bind(stream)
  const write = (bytes: number): void => {
    const slice = queue.sublist(0, bytes)
    queue.consume(bytes)
    try {
      send(slice)
    } catch (cause) {
      stream.abort(cause as Error)
    }
  }
  // One message takes all bytes that arrive until its turn, so that tiny writes do not pile up.
  let isScheduled = false
  const begin = (): number => {
    isScheduled = false
    return queue.byteLength
  }
  queues.set(stream, queue)
  stream.addEventListener('close', () => {
    queues.delete(stream)
    queueMicrotask(() => closeSendFlow(uplink, flow, performance.now())) // the scheduler may be running
  })
  stream.send = (data) => {
    const { byteLength } = data
    if (!mayForward(state, stream, to, byteLength)) return true
    queue.append(data)
    if (!isScheduled) {
      isScheduled = true
      scheduleSend(uplink, flow, { priority: 'large', begin, write }, performance.now())
    }
    limitQueues(state, byteLength)
    return true
  }
}

function limitQueues(state: State, addedBytes: number): void {
  state.uncheckedBytes += addedBytes
  if (state.uncheckedBytes < QUEUE_CHECK_BYTES) return
  state.uncheckedBytes = 0
  const all = Array.from(state.queues, ([stream, { byteLength }]) => {
    return { stream, bytes: byteLength + stream.writeBufferLength }
  })
  let excess = all.reduce((sum, { bytes }) => sum + bytes, 0) - QUEUED_BYTES_MAX
  while (excess > 0) {
    const longest = all.reduce((a, b) => (b.bytes > a.bytes ? b : a))
    longest.stream.abort(new CairnError('BUSY', 'too many bytes wait in this relay'))
    excess -= longest.bytes
    longest.bytes = 0
  }
}
