/** Limits and state of the server side of a lane (`bulk-server.ts`). */
import { type BlockKey, type PeerId, UPLINK_TICK_MS } from '@cairn/core'
import type { StoredBytes } from '@cairn/store'
import { type Budget, createSemaphore, type Semaphore } from '../base/semaphore.ts'
import type { ByteChannel } from '../channels/channel.ts'
import { encodeHeader, type Outcome, type OutEntry } from '../channels/frame.ts'

/** Unacknowledged pushed bytes per stream. */
export const PUSH_CREDIT_BYTES = 16 * 1024 * 1024
/**
 * Request ids from this number on ask for a response without proofs. A push then gets no receipt, because it
 * only ends claims. A reader gets blocks without their claims.
 */
export const NO_PROOFS_FROM = 2 ** 32
/** Minimum credit charged per frame, which limits a flood of empty frames to 64 unacknowledged ones. */
const FRAME_COST_MIN = 256 * 1024
/** Unconsumed bytes per request, and concurrent requests per stream. */
export const WANT_CREDIT_BYTES = 4 * 1024 * 1024
export const WANTS_MAX = 4
/** Concurrent requests of the type `small-want`, which need less memory together than those do. */
export const SMALL_WANTS_MAX = 64
/** The reason with which such a request refuses a block. */
export const TOO_LARGE = 'too large for this lane'
/**
 * Memory limits across all peers, for pushed blocks and for reads. Estimates, to keep a node within 300 MB.
 */
const RECEIVING_BYTES_MAX = 64 * 1024 * 1024
const READING_BYTES_MAX = 32 * 1024 * 1024
/** A separate limit for forwarded writes, which wait for another node's line. */
const FORWARDED_BYTES_MAX = 32 * 1024 * 1024
/** Interval of `working` messages, ms. Below the least silence after which a writer uses a stand-in. */
const WORKING_MS = 2 * UPLINK_TICK_MS
/** Separate read limits for small requests and for repair, so that no class blocks another. */
const SMALL_READS_BYTES_MAX = 16 * 1024 * 1024
const PULLING_BYTES_MAX = 16 * 1024 * 1024
/** The outcomes of the entries in one frame. */
export interface Answer {
  items: { key: BlockKey; outcome: Outcome; reason?: string }[]
  /** A receipt for the entries that are held, in their order. */
  receipt?: Uint8Array
}

/** The node's handlers for pushed and requested blocks. */
export interface BulkServer {
  /**
   * Resolves once everything is durable, with one item per entry in the same order. The entries' buffers are
   * reused afterwards, so copy anything that is retained.
   */
  receive(from: PeerId, entries: OutEntry[], withReceipt: boolean): Promise<Answer>
  /** Adds the bytes that a forwarder delivers, up to `bytes` in all, to entries that have only claims. */
  fetchForwarded?(
    entries: OutEntry[],
    from: { forwarder: PeerId; bytes: number },
    signal: AbortSignal
  ): Promise<OutEntry[]>
  /** Called with all keys of a request on arrival. Returns the size of each stored block. */
  sizes(from: PeerId, keys: readonly BlockKey[]): Promise<(number | undefined)[]>
  /**
   * Reads a block with its claims, or returns the reason for refusing it, or undefined if it is absent. The
   * bytes are not verified; the caller returns their buffer to the pool. `forRepair`: no reader is waiting.
   */
  read(
    from: PeerId,
    key: BlockKey,
    forRepair: boolean
  ): Promise<(StoredBytes & { proofs: readonly Uint8Array[] }) | { reason: string } | undefined>
  /** The claims on a stored or garbage-collected block. Empty if the block is unknown. */
  claims(from: PeerId, key: BlockKey): Promise<readonly Uint8Array[]>
}

export interface ServerBudgets {
  receiving: Budget
  forwarded: Semaphore
  readingBytes: Budget
  smallReads: Budget
  pulling: Budget
  /** Block bytes served to other nodes since startup. */
  servedBytes: number
  /** Block bytes pushed to this node since startup. */
  receivedBytes: number
}

export function serverBudgets(): ServerBudgets {
  return {
    receiving: createSemaphore(RECEIVING_BYTES_MAX),
    forwarded: createSemaphore(FORWARDED_BYTES_MAX),
    readingBytes: createSemaphore(READING_BYTES_MAX),
    smallReads: createSemaphore(SMALL_READS_BYTES_MAX),
    pulling: createSemaphore(PULLING_BYTES_MAX),
    servedBytes: 0,
    receivedBytes: 0
  }
}

export function frameCost(bytes: number): number {
  return Math.max(bytes, FRAME_COST_MIN)
}

export interface Read {
  entry: OutEntry
  /** The bytes that it holds of the memory budget. */
  bytes: number
}

/** `ask`: only the claims. `pull` and `urgent-pull`: for a repair. */
export type WantType = 'want' | 'small-want' | 'pull' | 'urgent-pull' | 'ask'

export interface Want {
  id: number
  type: WantType
  keys: BlockKey[]
  /** Bytes of each block; 0 if it is not held. */
  sizes: number[]
  /** The keys that exceed the size of a `small-want`. */
  excess: Set<BlockKey>
  nextIndex: number
  /** Reads in progress, in key order, and their total size. */
  reads: Promise<Read>[]
  readingBytes: number
  /** The blocks for the next frame, and their total size. */
  frame: Read[]
  frameBytes: number
  /** Bytes sent for which no credit has been returned. */
  outstanding: number
  /** Reads that wait for memory, which slow transfers to others may hold for long. */
  waitingReads: number
  wake: (() => void) | undefined
  cancelled: boolean
}

export interface Session {
  channel: ByteChannel
  from: PeerId
  server: BulkServer
  budgets: ServerBudgets
  wants: Map<number, Want>
  unacknowledgedBytes: number
  /** Whether the lane began with an `open` message. */
  isReported: boolean
}

/** Sends `working` messages while the request waits, until the returned function is called. */
export function reportWorking(
  { channel, isReported }: Session,
  id: number,
  isWaiting: () => boolean
): () => void {
  let isSending = false
  const send = async (): Promise<void> => {
    if (isSending || !isWaiting()) return
    isSending = true
    await channel.send([encodeHeader({ type: 'working', id })]).catch(channel.abort)
    isSending = false
  }
  const timer = isReported ? setInterval(send, WORKING_MS).unref() : undefined
  return () => clearInterval(timer)
}
