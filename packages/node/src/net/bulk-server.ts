/**
 * Server side of `/cairn/bulk/1`. It acknowledges each pushed frame once it is durable, and sends requested
 * blocks within the requester's credit. Memory is bounded per peer and in total; exceeding the credit is a
 * protocol violation.
 */
import { type BlockKey, CairnError, type PeerId, SMALL_REQUEST_BYTES, UPLINK_TICK_MS } from '@cairn/core'
import { blockBuffers, type StoredBytes } from '@cairn/store'
import { type Budget, createSemaphore, type Release, type Semaphore } from '../base/semaphore.ts'
import type { ByteChannel } from '../channels/channel.ts'
import {
  bytesOf,
  creditOf,
  encodeEntries,
  encodeHeader,
  entryBytes,
  type Message,
  malformed,
  type Outcome,
  type OutEntry,
  PROOF_BYTES_MAX,
  PROOFS_MAX,
  readEntries,
  readMessage,
  reasonOf,
  savedBytesOf
} from '../channels/frame.ts'
import type { PacedChannel } from './pacing.ts'
import { createReadPriority, type ReadPriority } from './read-priority.ts'

/** Unacknowledged pushed bytes per stream. */
export const PUSH_CREDIT_BYTES = 16 * 1024 * 1024
/** Push ids from this number on request no receipt: they only end claims, so nobody relies on one. */
export const UNSIGNED_FROM = 2 ** 32
/** Minimum credit charged per frame, which limits a flood of empty frames to 64 unacknowledged ones. */
const FRAME_COST_MIN = 256 * 1024
/** Unconsumed bytes per request, and concurrent requests per stream. */
export const WANT_CREDIT_BYTES = 4 * 1024 * 1024
export const WANTS_MAX = 4
/** Target size of a response frame. */
const BLOCKS_FRAME_BYTES = 1024 * 1024
/**
 * Memory limits across all peers, for pushed blocks and for reads. Estimates, to keep a node within 300 MB.
 */
const RECEIVING_BYTES_MAX = 64 * 1024 * 1024
const READING_BYTES_MAX = 32 * 1024 * 1024
/** A separate limit for forwarded writes, which wait for another node's line. */
const FORWARDED_BYTES_MAX = 32 * 1024 * 1024
/** Interval of `working` messages, ms. Below the least silence after which a writer uses a stand-in. */
const WORKING_MS = 2 * UPLINK_TICK_MS
/** A separate read limit for repair, so that readers and repair do not block each other. */
const PULLING_BYTES_MAX = 16 * 1024 * 1024
/** Concurrent reads per request, so that reads of small blocks can be batched. */
const CONCURRENT_READS_MAX = 64
/** A requester that returns no credit for this long is disconnected, ms. An estimate. */
const CREDIT_WAIT_MS = 60_000

/** Maximum size of the claims sent with one block. */
const CLAIMS_BYTES_MAX = PROOFS_MAX * PROOF_BYTES_MAX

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
  pulling: Budget
  readPriority: ReadPriority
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
    pulling: createSemaphore(PULLING_BYTES_MAX),
    readPriority: createReadPriority(),
    servedBytes: 0,
    receivedBytes: 0
  }
}

export function frameCost(bytes: number): number {
  return Math.max(bytes, FRAME_COST_MIN)
}

interface Read {
  entry: OutEntry
  /** The bytes that it holds of the memory budget. */
  bytes: number
}

/** `ask`: only the claims. `pull` and `urgent-pull`: for a repair. */
export type WantType = 'want' | 'pull' | 'urgent-pull' | 'ask'

interface Want {
  id: number
  type: WantType
  keys: BlockKey[]
  /** Bytes of each block; 0 if it is not held. */
  sizes: number[]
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

interface Session {
  channel: ByteChannel
  from: PeerId
  server: BulkServer
  budgets: ServerBudgets
  wants: Map<number, Want>
  unacknowledgedBytes: number
  /** Whether the lane began with an `open` message. */
  isReported: boolean
}

/** Serves one stream until it ends. @throws CairnError BAD_MESSAGE, or UNREACHABLE when it was lost */
export async function serveBulk(
  channel: ByteChannel,
  from: PeerId,
  {
    onCall,
    pacing,
    ...shared
  }: {
    server: BulkServer
    budgets: ServerBudgets
    pacing?: Pick<PacedChannel, 'startReports' | 'onReport'>
    onCall?(header: Message & { type: 'call' }): Promise<void>
  }
): Promise<void> {
  const session: Session = {
    channel,
    from,
    ...shared,
    wants: new Map(),
    unacknowledgedBytes: 0,
    isReported: false
  }
  try {
    let next = await readMessage(channel)
    if (next?.type === 'open' && pacing !== undefined) {
      session.isReported = true
      pacing.startReports(next.sender === 'server' ? 'sender' : 'receiver')
      next = await readMessage(channel)
    }
    for (; next !== undefined; next = await readMessage(channel)) {
      if (next.type === 'push' || next.type === 'forward') await readPush(session, next)
      else if ('keys' in next) startWant(session, next)
      else if (next.type === 'report') pacing?.onReport(next)
      else if (next.type === 'call' && onCall !== undefined) await onCall(next)
      else if (next.type === 'credit') addCredit(session, next.id, next.bytes)
      else if (next.type === 'cancel') cancelWant(session, next.id)
      else throw malformed(`unexpected "${next.type}" sent to the server`)
    }
  } finally {
    for (const id of [...session.wants.keys()]) cancelWant(session, id)
  }
}

type Push = Message & { type: 'push' | 'forward' }

async function readPush(session: Session, push: Push): Promise<void> {
  const { entries: listing } = push
  const { channel, budgets } = session
  const bytes = creditOf(listing)
  const cost = frameCost(push.type === 'forward' ? push.bytes : bytes)
  session.unacknowledgedBytes += cost
  if (session.unacknowledgedBytes > PUSH_CREDIT_BYTES) throw malformed('more than the credit allows')
  await budgets.receiving.take(bytes, channel.gone)
  try {
    const entries = await readEntries(channel, listing)
    budgets.receivedBytes += bytesOf(listing)
    void answerPush(session, push, { entries, cost }).finally(() => budgets.receiving.give(bytes))
  } catch (cause) {
    budgets.receiving.give(bytes)
    throw cause
  }
}

async function answerPush(
  session: Session,
  push: Push,
  { entries, cost }: { entries: OutEntry[]; cost: number }
): Promise<void> {
  const { id } = push
  const { items, receipt } = await receive(session, push, entries)
  const outcomes = items.map(({ outcome, reason }) => ({
    outcome,
    reason: reason === undefined ? undefined : reasonOf(reason)
  }))
  session.unacknowledgedBytes -= cost // before the answer, because the peer may use the credit at once
  try {
    await session.channel.send([encodeHeader({ type: 'answer', id, outcomes, receipt })])
  } catch {
    // The stream is gone. The blocks stay stored, and the sender retries.
  }
}

async function store({ server, from }: Session, id: number, entries: OutEntry[]): Promise<Answer> {
  try {
    return await server.receive(from, entries, id < UNSIGNED_FROM)
  } finally {
    for (const { bytes } of entries) if (bytes !== undefined) blockBuffers.give(bytes)
  }
}

/** A block that the forwarder does not deliver is answered as absent, and the writer then sends it itself. */
async function storeForwarded(
  session: Session,
  push: Push & { type: 'forward' },
  claims: OutEntry[]
): Promise<Answer> {
  const { budgets, channel, server } = session
  const stopWorking = reportWorking(session, push.id, () => true)
  let release: Release | undefined
  try {
    release = await budgets.forwarded.acquire(push.bytes, channel.gone)
    const entries = (await server.fetchForwarded?.(claims, push, channel.gone)) ?? claims
    stopWorking()
    return await store(session, push.id, entries)
  } finally {
    stopWorking()
    release?.()
  }
}

/** Sends `working` messages while the request waits, until the returned function is called. */
function reportWorking({ channel, isReported }: Session, id: number, isWaiting: () => boolean): () => void {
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

async function receive(session: Session, push: Push, entries: OutEntry[]): Promise<Answer> {
  try {
    const answer = await (push.type === 'forward'
      ? storeForwarded(session, push, entries)
      : store(session, push.id, entries))
    if (answer.items.length === entries.length) return answer
    throw new RangeError(`${answer.items.length} outcomes for ${entries.length} entries`)
  } catch (cause) {
    return { items: entries.map(({ key }) => ({ key, outcome: 'failed', reason: reasonOf(cause) })) }
  }
}

function startWant(session: Session, { type, id, keys }: Message & { type: Want['type'] }): void {
  if (session.wants.has(id)) throw malformed('a duplicate request id')
  if (session.wants.size >= WANTS_MAX) throw malformed(`more than ${WANTS_MAX} requests at once`)
  const fresh = {
    sizes: [],
    nextIndex: 0,
    reads: [],
    readingBytes: 0,
    frame: [],
    frameBytes: 0,
    outstanding: 0,
    waitingReads: 0
  }
  const want: Want = { id, keys, type, ...fresh, wake: undefined, cancelled: false }
  session.wants.set(id, want)
  void serveWant(session, want)
}

function addCredit(session: Session, id: number, bytes: number): void {
  const want = session.wants.get(id)
  if (want === undefined) return // the request ended while the credit was on its way
  if (bytes > want.outstanding) throw malformed('credit for more than was sent')
  want.outstanding -= bytes
  want.wake?.()
}

function cancelWant(session: Session, id: number): void {
  const want = session.wants.get(id)
  if (want === undefined) return
  session.wants.delete(id)
  want.cancelled = true
  want.wake?.()
}

/** Reads ahead only within the credit, so that a slow requester cannot exhaust the shared memory budget. */
async function serveWant(session: Session, want: Want): Promise<void> {
  const { budgets, wants, server, from } = session
  const { type } = want
  const endRead = type === 'want' ? budgets.readPriority.beginRead() : undefined
  const stopWorking = reportWorking(session, want.id, () => want.waitingReads > 0)
  try {
    want.sizes =
      type === 'ask'
        ? want.keys.map(() => CLAIMS_BYTES_MAX)
        : (await server.sizes(from, want.keys)).map((size) => size ?? 0)
    while (!want.cancelled && (want.nextIndex < want.keys.length || want.reads.length > 0)) {
      if (type === 'pull') await budgets.readPriority.yieldToReaders()
      while (canStartRead(want)) startRead(session, want)
      if (want.reads.length > 0) await appendRead(session, want)
      else if (want.frame.length > 0) await flush(session, want)
      else await nextCredit(session, want)
    }
    if (!want.cancelled) await flush(session, want, true)
  } catch (cause) {
    await fail(session, want, cause)
  } finally {
    endRead?.()
    stopWorking()
    const memory = memoryFor(session, want)
    for (const read of [...want.frame, ...(await settled(want.reads))]) memory.give(read.bytes)
    if (wants.get(want.id) === want) wants.delete(want.id)
  }
}

function canStartRead(want: Want): boolean {
  if (want.nextIndex === want.keys.length || want.reads.length === CONCURRENT_READS_MAX) return false
  const inFlight = want.outstanding + want.frameBytes + want.readingBytes
  return inFlight === 0 || inFlight + (want.sizes[want.nextIndex] as number) <= WANT_CREDIT_BYTES
}

function startRead(session: Session, want: Want): void {
  const size = want.sizes[want.nextIndex] as number
  const read = readOne(session, want, { key: want.keys[want.nextIndex++] as BlockKey, bytes: size })
  read.catch(() => {}) // awaited by takeRead
  want.reads.push(read)
  want.readingBytes += size
}

async function appendRead(session: Session, want: Want): Promise<void> {
  const read = await (want.reads[0] as Promise<Read>)
  want.reads.shift()
  want.readingBytes -= read.bytes
  const bytes = entryBytes(read.entry)
  if (want.frame.length > 0 && want.frameBytes + bytes > BLOCKS_FRAME_BYTES) await flush(session, want)
  want.frame.push(read)
  want.frameBytes += bytes
}

async function flush(session: Session, want: Want, last = false): Promise<void> {
  const { frame, frameBytes } = want
  if (frame.length === 0) return
  while (!want.cancelled && want.outstanding + frameBytes > WANT_CREDIT_BYTES) await nextCredit(session, want)
  if (want.cancelled) return
  want.frame = []
  want.frameBytes = 0
  want.outstanding += frameBytes
  try {
    const entries = frame.map(({ entry }) => entry)
    const parts = (): Uint8Array[] => {
      if (want.cancelled) return []
      session.budgets.servedBytes += frameBytes - savedBytesOf(entries)
      // before sending, because the requester may start another request at once
      if (last) session.wants.delete(want.id)
      return encodeEntries('blocks', want.id, entries)
    }
    const priority = want.type === 'pull' ? 'repair' : frameBytes <= SMALL_REQUEST_BYTES ? 'small' : 'large'
    await session.channel.send(parts, { priority })
    for (const { bytes } of entries) if (bytes !== undefined) blockBuffers.give(bytes)
  } finally {
    for (const read of frame) memoryFor(session, want).give(read.bytes)
  }
}

function memoryFor({ budgets }: Session, { type }: Want): Budget {
  return type === 'pull' ? budgets.pulling : budgets.readingBytes
}

/** Resolves at the next credit or cancel. @throws CairnError TIMEOUT when neither comes */
function nextCredit(session: Session, want: Want): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      const timeout = new CairnError('TIMEOUT', `${session.from} read nothing for ${CREDIT_WAIT_MS / 1000} s`)
      reject(timeout)
      session.channel.abort(timeout)
    }, CREDIT_WAIT_MS)
    want.wake = () => {
      clearTimeout(timer)
      resolve()
    }
  })
}

async function fail(session: Session, want: Want, cause: unknown): Promise<void> {
  if (session.channel.gone.aborted) return
  session.wants.delete(want.id)
  try {
    await session.channel.send([encodeHeader({ type: 'failed', id: want.id, reason: reasonOf(cause) })])
  } catch {
    // The stream has ended, which also fails the request.
  }
}

async function settled(reads: Promise<Read>[]): Promise<Read[]> {
  const results = await Promise.allSettled(reads)
  return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
}

async function readOne(
  session: Session,
  want: Want,
  { key, bytes }: { key: BlockKey; bytes: number }
): Promise<Read> {
  const { channel, server, from } = session
  const memory = memoryFor(session, want)
  want.waitingReads++
  await memory.take(bytes, channel.gone)
  want.waitingReads--
  try {
    if (want.type === 'ask') return { entry: { key, proofs: await server.claims(from, key) }, bytes }
    const block = await server.read(from, key, want.type !== 'want')
    return { entry: entryOf(key, block), bytes }
  } catch (cause) {
    memory.give(bytes)
    throw cause
  }
}

/** For a refused block, the reason takes the place of a proof. */
function entryOf(key: BlockKey, block: Awaited<ReturnType<BulkServer['read']>>): OutEntry {
  if (block === undefined) return { key, proofs: [] }
  if ('reason' in block) return { key, proofs: [Buffer.from(reasonOf(new Error(block.reason)))] }
  return { key, ...block }
}
