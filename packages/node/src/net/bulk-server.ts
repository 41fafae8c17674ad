/**
 * The serving side of `/cairn/bulk/1`. It takes pushed frames and answers each once it is durable. It sends
 * wanted blocks as far as the asker's credit goes. How much one peer, and all of them together, can make this
 * node hold in memory is limited here. A peer that goes beyond its share breaks the protocol.
 */
import { type BlockKey, CairnError, type PeerId } from '@cairn/core'
import { blockBuffers } from '@cairn/store'
import { type Budget, createSemaphore } from '../base/semaphore.ts'
import type { ByteChannel } from '../channels/channel.ts'
import {
  bytesOf,
  encodeEntries,
  encodeHeader,
  entryBytes,
  type Listing,
  type Message,
  malformed,
  type Outcome,
  type OutEntry,
  PROOF_BYTES_MAX,
  PROOFS_MAX,
  readEntries,
  readMessage,
  reasonOf
} from '../channels/frame.ts'
import { createReadPriority, type ReadPriority } from './read-priority.ts'

/** Bytes on one stream that were pushed and not answered. */
export const PUSH_CREDIT_BYTES = 16 * 1024 * 1024
/**
 * A push with such a number, or a higher one, wants no receipt: what it brings only ends claims, and nobody
 * relies on that. Older members don't know this, and give one.
 */
export const UNSIGNED_FROM = 2 ** 32
/** What each frame costs at least, so that a flood of empty ones ends, too: 64 unanswered frames. */
const FRAME_COST_MIN = 256 * 1024
/** Bytes of one request that were sent and not used yet, and requests under way on one stream. */
export const WANT_CREDIT_BYTES = 4 * 1024 * 1024
export const WANTS_MAX = 4
/** Wanted blocks are sent once a frame has this many bytes. */
const BLOCKS_FRAME_BYTES = 1024 * 1024
/**
 * Bytes of pushed blocks in memory, for all peers, and of blocks that are being read for them. Guesses, to
 * stay within 300 MB a node.
 */
const RECEIVING_BYTES_MAX = 64 * 1024 * 1024
const READING_BYTES_MAX = 32 * 1024 * 1024
/** The same for repairs, apart, so that readers and repairs do not wait for each other. */
const PULLING_BYTES_MAX = 16 * 1024 * 1024
/** Reads of one request at a time, so that small blocks share the cost of reading. */
const READS_AT_ONCE = 64
/** An asker that uses nothing of what it was sent for this long is given up, ms. A guess. */
const CREDIT_WAIT_MS = 60_000

/** Bytes of claims that are sent with one block. */
const CLAIMS_BYTES_MAX = PROOFS_MAX * PROOF_BYTES_MAX

/** What became of the entries in one frame. */
export interface Answer {
  items: { key: BlockKey; outcome: Outcome; reason?: string }[]
  /** A receipt for the entries that are held, in their order. */
  receipt?: Uint8Array
}

/** What a node does with blocks that others push and want. */
export interface BulkServer {
  /**
   * Resolves once everything is durable, with an item for each entry in the same order. After that the
   * entries' bytes are used again, so anything that is kept must be copied. `signs`: with a receipt.
   */
  receive(from: PeerId, entries: OutEntry[], signs: boolean): Promise<Answer>
  /** Called with all keys of a request as it arrives. Returns the bytes of each block that is held. */
  sizes(from: PeerId, keys: readonly BlockKey[]): Promise<(number | undefined)[]>
  /**
   * A block that is held, with its claims. Otherwise the reason why it is not given, if there is one. The
   * bytes are not verified, and belong to the caller, who gives them back. `forRepair`: nobody waits to see
   * it.
   */
  read(
    from: PeerId,
    key: BlockKey,
    forRepair: boolean
  ): Promise<{ bytes: Uint8Array; proofs: readonly Uint8Array[] } | { reason: string } | undefined>
  /** Claims on a block that is held, or was collected. None if it is unknown. */
  claims(from: PeerId, key: BlockKey): Promise<readonly Uint8Array[]>
}

export interface ServerBudgets {
  receiving: Budget
  reading: Budget
  pulling: Budget
  courtesy: ReadPriority
  /** Bytes of blocks that were sent to others, since the start. */
  servedBytes: number
  /** Bytes of blocks that others pushed here, since the start. */
  receivedBytes: number
}

export function serverBudgets(): ServerBudgets {
  return {
    receiving: createSemaphore(RECEIVING_BYTES_MAX),
    reading: createSemaphore(READING_BYTES_MAX),
    pulling: createSemaphore(PULLING_BYTES_MAX),
    courtesy: createReadPriority(),
    servedBytes: 0,
    receivedBytes: 0
  }
}

export function frameCost(bytes: number): number {
  return Math.max(bytes, FRAME_COST_MIN)
}

interface Read {
  entry: OutEntry
  /** How many bytes it has of its budget. */
  bytes: number
}

interface Want {
  id: number
  /** `ask`: only the claims. `pull`: for a repair. */
  type: 'want' | 'pull' | 'ask'
  keys: BlockKey[]
  /** Bytes of each block; 0 if it is not held. */
  sizes: number[]
  asked: number
  /** Reads under way, in the order of the keys, and how many bytes they will bring. */
  reads: Promise<Read>[]
  reading: number
  /** Blocks that were read and will go out as one frame, and their bytes. */
  frame: Read[]
  frameBytes: number
  /** Bytes that were sent and not given back yet. */
  outstanding: number
  wake: (() => void) | undefined
  cancelled: boolean
}

interface Session {
  channel: ByteChannel
  from: PeerId
  server: BulkServer
  budgets: ServerBudgets
  wants: Map<number, Want>
  unanswered: number
}

/** Serves one stream until it ends. @throws CairnError BAD_MESSAGE, or UNREACHABLE when it was lost */
export async function serveBulk(
  channel: ByteChannel,
  from: PeerId,
  at: { server: BulkServer; budgets: ServerBudgets }
): Promise<void> {
  const session: Session = { channel, from, ...at, wants: new Map(), unanswered: 0 }
  try {
    for (let next = await readMessage(channel); next !== undefined; next = await readMessage(channel)) {
      if (next.type === 'push') await takePush(session, next.id, next.entries)
      else if (next.type === 'want' || next.type === 'pull' || next.type === 'ask') startWant(session, next)
      else if (next.type === 'credit') addCredit(session, next.id, next.bytes)
      else if (next.type === 'cancel') cancelWant(session, next.id)
      else throw malformed(`unexpected "${next.type}" sent to the server`)
    }
  } finally {
    for (const id of [...session.wants.keys()]) cancelWant(session, id)
  }
}

async function takePush(session: Session, id: number, listing: Listing): Promise<void> {
  const { channel, budgets } = session
  const bytes = bytesOf(listing)
  session.unanswered += frameCost(bytes)
  if (session.unanswered > PUSH_CREDIT_BYTES) throw malformed('more than the credit allows')
  await budgets.receiving.take(bytes, channel.gone)
  try {
    const entries = await readEntries(channel, listing)
    budgets.receivedBytes += bytes
    void answerPush(session, id, entries).finally(() => budgets.receiving.give(bytes))
  } catch (cause) {
    budgets.receiving.give(bytes)
    throw cause
  }
}

async function answerPush(session: Session, id: number, entries: OutEntry[]): Promise<void> {
  const cost = frameCost(entries.reduce((sum, entry) => sum + entryBytes(entry), 0))
  const { items, receipt } = await receive(session, entries, id < UNSIGNED_FROM)
  for (const { bytes } of entries) if (bytes !== undefined) blockBuffers.give(bytes)
  const outcomes = items.map(({ outcome, reason }) => ({
    outcome,
    reason: reason === undefined ? undefined : reasonOf(reason)
  }))
  session.unanswered -= cost // before the answer is sent, because the peer may use the credit at once
  try {
    await session.channel.send([encodeHeader({ type: 'answer', id, outcomes, receipt })])
  } catch {
    // The stream is gone. What was stored stays, and the sender will ask again.
  }
}

async function receive(session: Session, entries: OutEntry[], signs: boolean): Promise<Answer> {
  try {
    const answer = await session.server.receive(session.from, entries, signs)
    if (answer.items.length === entries.length) return answer
    throw new RangeError(`${answer.items.length} outcomes for ${entries.length} entries`)
  } catch (cause) {
    return { items: entries.map(({ key }) => ({ key, outcome: 'failed', reason: reasonOf(cause) })) }
  }
}

function startWant(session: Session, { type, id, keys }: Message & { type: Want['type'] }): void {
  if (session.wants.has(id)) throw malformed('a duplicate request id')
  if (session.wants.size >= WANTS_MAX) throw malformed(`more than ${WANTS_MAX} requests at once`)
  const fresh = { sizes: [], asked: 0, reads: [], reading: 0, frame: [], frameBytes: 0, outstanding: 0 }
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

/** Reads ahead only as far as credit goes, so that a slow asker takes nothing of the others' budget. */
async function serveWant(session: Session, want: Want): Promise<void> {
  const { budgets, wants, server, from } = session
  const { type } = want
  const over = type === 'want' ? budgets.courtesy.reading() : undefined
  try {
    want.sizes =
      type === 'ask'
        ? want.keys.map(() => CLAIMS_BYTES_MAX)
        : (await server.sizes(from, want.keys)).map((size) => size ?? 0)
    while (!want.cancelled && (want.asked < want.keys.length || want.reads.length > 0)) {
      if (type === 'pull') await budgets.courtesy.giveWay()
      while (hasRoom(want)) startRead(session, want)
      if (want.reads.length > 0) await takeRead(session, want)
      else if (want.frame.length > 0) await flush(session, want)
      else await changed(session, want)
    }
    if (!want.cancelled) await flush(session, want, true)
  } catch (cause) {
    await fail(session, want, cause)
  } finally {
    over?.()
    const memory = memoryFor(session, want)
    for (const read of [...want.frame, ...(await settled(want.reads))]) memory.give(read.bytes)
    if (wants.get(want.id) === want) wants.delete(want.id)
  }
}

function hasRoom(want: Want): boolean {
  if (want.asked === want.keys.length || want.reads.length === READS_AT_ONCE) return false
  const under = want.outstanding + want.frameBytes + want.reading
  return under === 0 || under + (want.sizes[want.asked] as number) <= WANT_CREDIT_BYTES
}

function startRead(session: Session, want: Want): void {
  const size = want.sizes[want.asked] as number
  const read = readOne(session, want, { key: want.keys[want.asked++] as BlockKey, bytes: size })
  read.catch(() => {}) // awaited by takeRead
  want.reads.push(read)
  want.reading += size
}

async function takeRead(session: Session, want: Want): Promise<void> {
  const read = await (want.reads[0] as Promise<Read>)
  want.reads.shift()
  want.reading -= read.bytes
  const bytes = entryBytes(read.entry)
  if (want.frame.length > 0 && want.frameBytes + bytes > BLOCKS_FRAME_BYTES) await flush(session, want)
  want.frame.push(read)
  want.frameBytes += bytes
}

async function flush(session: Session, want: Want, last = false): Promise<void> {
  const { frame, frameBytes } = want
  if (frame.length === 0) return
  while (!want.cancelled && want.outstanding + frameBytes > WANT_CREDIT_BYTES) await changed(session, want)
  if (want.cancelled) return
  want.frame = []
  want.frameBytes = 0
  want.outstanding += frameBytes
  // before it is sent, because the asker may begin another request at once
  if (last) session.wants.delete(want.id)
  try {
    const entries = frame.map(({ entry }) => entry)
    await session.channel.send(encodeEntries('blocks', want.id, entries))
    session.budgets.servedBytes += frameBytes
    for (const { bytes } of entries) if (bytes !== undefined) blockBuffers.give(bytes)
  } finally {
    for (const read of frame) memoryFor(session, want).give(read.bytes)
  }
}

function memoryFor({ budgets }: Session, { type }: Want): Budget {
  return type === 'pull' ? budgets.pulling : budgets.reading
}

/** Resolves at the next credit or cancel. @throws CairnError TIMEOUT when neither comes */
function changed(session: Session, want: Want): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      const late = new CairnError('TIMEOUT', `${session.from} read nothing for ${CREDIT_WAIT_MS / 1000} s`)
      reject(late)
      session.channel.abort(late)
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
    // The stream ended meanwhile, which tells the asker the same.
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
  await memory.take(bytes, channel.gone)
  try {
    if (want.type === 'ask') return { entry: { key, proofs: await server.claims(from, key) }, bytes }
    const block = await server.read(from, key, want.type === 'pull')
    return { entry: entryOf(key, block), bytes }
  } catch (cause) {
    memory.give(bytes)
    throw cause
  }
}

/** An entry without a block has the reason in place of a proof. */
function entryOf(key: BlockKey, block: Awaited<ReturnType<BulkServer['read']>>): OutEntry {
  if (block === undefined) return { key, proofs: [] }
  if ('reason' in block) return { key, proofs: [Buffer.from(reasonOf(new Error(block.reason)))] }
  return { key, ...block }
}
