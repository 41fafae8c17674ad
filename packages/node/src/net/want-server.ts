/** Serving of requests for blocks, within the requester's credit and the shared memory limits. */
import { type BlockKey, CairnError, SMALL_REQUEST_BYTES } from '@cairn/core'
import { blockBuffers } from '@cairn/store'
import type { Budget } from '../base/semaphore.ts'
import {
  encodeEntries,
  encodeHeader,
  entryBytes,
  type Message,
  malformed,
  type OutEntry,
  PROOF_BYTES_MAX,
  PROOFS_MAX,
  reasonOf,
  savedBytesOf
} from '../channels/frame.ts'
import {
  type BulkServer,
  NO_PROOFS_FROM,
  type Read,
  reportWorking,
  type Session,
  SMALL_WANTS_MAX,
  TOO_LARGE,
  WANT_CREDIT_BYTES,
  WANTS_MAX,
  type Want
} from './bulk-session.ts'

/** Target size of a response frame. */
const BLOCKS_FRAME_BYTES = 1024 * 1024
/** Concurrent reads per request, so that reads of small blocks can be batched. */
const CONCURRENT_READS_MAX = 64
/** A requester that returns no credit for this long is disconnected, ms. An estimate. */
const CREDIT_WAIT_MS = 60_000

/** Maximum size of the claims sent with one block. */
const CLAIMS_BYTES_MAX = PROOFS_MAX * PROOF_BYTES_MAX

export function startWant(session: Session, { type, id, keys }: Message & { type: Want['type'] }): void {
  if (session.wants.has(id)) throw malformed('a duplicate request id')
  const wantsMax = type === 'small-want' ? SMALL_WANTS_MAX : WANTS_MAX
  if (session.wants.size >= wantsMax) throw malformed(`more than ${wantsMax} requests at once`)
  const fresh = {
    sizes: [],
    excess: new Set<BlockKey>(),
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

export function addCredit(session: Session, id: number, bytes: number): void {
  const want = session.wants.get(id)
  if (want === undefined) return // the request ended while the credit was on its way
  if (bytes > want.outstanding) throw malformed('credit for more than was sent')
  want.outstanding -= bytes
  want.wake?.()
}

export function cancelWant(session: Session, id: number): void {
  const want = session.wants.get(id)
  if (want === undefined) return
  session.wants.delete(id)
  want.cancelled = true
  want.wake?.()
}

/** Reads ahead only within the credit, so that a slow requester cannot exhaust the shared memory budget. */
async function serveWant(session: Session, want: Want): Promise<void> {
  const { wants, server, from } = session
  const { type } = want
  const stopWorking = reportWorking(session, want.id, () => want.waitingReads > 0)
  try {
    want.sizes =
      type === 'ask'
        ? want.keys.map(() => CLAIMS_BYTES_MAX)
        : (await server.sizes(from, want.keys)).map((size) => size ?? 0)
    if (type === 'small-want') excludeLarge(want)
    while (!want.cancelled && (want.nextIndex < want.keys.length || want.reads.length > 0)) {
      while (canStartRead(want)) startRead(session, want)
      if (want.reads.length > 0) await appendRead(session, want)
      else if (want.frame.length > 0) await flush(session, want)
      else await nextCredit(session, want)
    }
    if (!want.cancelled) await flush(session, want, true)
  } catch (cause) {
    await fail(session, want, cause)
  } finally {
    stopWorking()
    const memory = memoryFor(session, want)
    for (const read of [...want.frame, ...(await settled(want.reads))]) memory.give(read.bytes)
    if (wants.get(want.id) === want) wants.delete(want.id)
  }
}

function excludeLarge({ keys, sizes, excess }: Want): void {
  let leftBytes = SMALL_REQUEST_BYTES
  for (const [i, size] of sizes.entries()) {
    if (size <= leftBytes) leftBytes -= size
    else {
      excess.add(keys[i] as BlockKey)
      sizes[i] = 0
    }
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
  const bytes = entryBytes(read.entry)
  // The read stays listed meanwhile, so that its memory is returned if the requester has gone.
  if (want.frame.length > 0 && want.frameBytes + bytes > BLOCKS_FRAME_BYTES) await flush(session, want)
  want.reads.shift()
  want.readingBytes -= read.bytes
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
  if (type === 'small-want') return budgets.smallReads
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
  if (want.excess.has(key)) return { entry: entryOf(key, { reason: TOO_LARGE }), bytes }
  const memory = memoryFor(session, want)
  want.waitingReads++
  await memory.take(bytes, channel.gone)
  want.waitingReads--
  try {
    if (want.type === 'ask') return { entry: { key, proofs: await server.claims(from, key) }, bytes }
    const block = await server.read(from, key, want.type === 'pull' || want.type === 'urgent-pull')
    const entry = entryOf(key, block)
    const omitsClaims = want.id >= NO_PROOFS_FROM && entry.bytes !== undefined
    return { entry: omitsClaims ? { ...entry, proofs: [] } : entry, bytes }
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
