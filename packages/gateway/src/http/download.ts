/** Response bodies with backpressure, in memory that is bounded however many clients stall. */
import type { OutgoingHttpHeaders, ServerResponse } from 'node:http'
import { freeNow } from '@cairn/blocks/hashing'
import { CairnError } from '@cairn/core'
import { blockBuffers, createSemaphore, type Range } from '@cairn/node'
import { type Trickling, trickleWhileIdle } from './idle-filler.ts'
import { write } from './streams.ts'

export interface Head {
  status: number
  headers: OutgoingHttpHeaders
}

/**
 * Streams a response. The first bytes are fetched before the headers are sent, so that an early failure still
 * gets an error status.
 * @throws what the source throws, TIMEOUT if the client reads too slowly
 */
export async function sendBytes(
  res: ServerResponse,
  source: AsyncIterable<Uint8Array>,
  { status, headers, signal }: Head & { signal: AbortSignal }
): Promise<void> {
  const bytes = source[Symbol.asyncIterator]()
  try {
    let next = await bytes.next()
    res.writeHead(status, headers)
    for (; next.done !== true; next = await bytes.next()) {
      const piece = next.value
      blockBuffers.share(piece) // the source reuses its buffer, which the socket may still need
      await write(res, piece, { signal, onFlushed: () => blockBuffers.give(piece) })
    }
    res.end()
  } finally {
    await bytes.return?.()
  }
}

const MIB = 1024 * 1024
/** Blocks of 1 MiB that a download fetches ahead, when memory is plentiful and when it is not. */
const WIDE_BLOCKS = 16
const NARROW_BLOCKS = 1
/** Memory of all downloads of this process: blocks fetched ahead, and blocks that sockets still refer to. */
const READ_AHEAD_BYTES = 64 * MIB
const readAheadMemory = createSemaphore(READ_AHEAD_BYTES)
const socketMemory = createSemaphore(16 * MIB)
/** The most that a stalled client holds once `socketMemory` is used up. */
const SLICE_BYTES = 64 * 1024
/** After so many bytes a download lets waiting ones go first, or widens its read-ahead. */
const BURST_BYTES = 8 * MIB
/**
 * How long a write may block before the read-ahead is dropped, ms: while others wait, while a wide one leaves
 * no memory for another, and otherwise. The last is above one block at 256 kbit/s, because what is dropped
 * must be fetched again.
 */
const CONTENDED_MS = 25
const SCARCE_MS = 1_000
const PAUSED_MS = 45_000

/** Event of a response that bounds its own memory from now on, and so needs no admission slot. */
export const SELF_LIMITED = Symbol('self-limited')

export interface Download extends Head {
  signal: AbortSignal
  /** Not empty. */
  range: Range
  /** The size of the whole file. A tiny one needs no read-ahead memory and never waits. */
  size: number
  read(range: Range, readAhead: number): AsyncIterable<Uint8Array>
}

/** A smaller block has a buffer of its own, which a socket may hold without a copy or a limit. */
export const SMALL_BYTES = SLICE_BYTES

/** Sends a range of a file below `SMALL_BYTES`, with its headers in one write. @throws BAD_DAG */
export function sendSmall(
  res: ServerResponse,
  file: Uint8Array,
  { status, headers, range }: Head & Pick<Download, 'range'>
): void {
  if (file.length <= range.end) throw shorterThanRecorded()
  res.writeHead(status, headers).end(file.subarray(range.start, range.end + 1))
}

const shorterThanRecorded = () => new CairnError('BAD_DAG', 'the file is shorter than its recorded size')

/**
 * Sends a range of a file. While the client is stalled the source is closed and its memory is released; it is
 * reopened at the same offset when the client reads again. So stalled clients delay nobody.
 * @throws what the source throws, TIMEOUT when the client reads too little
 */
export async function sendRange(res: ServerResponse, download: Download): Promise<void> {
  const { range, size, signal } = download
  res.emit(SELF_LIMITED)
  for (let start = range.start, wasStalled = false; start <= range.end;) {
    const memoryFor = (blocks: number): number =>
      size <= SLICE_BYTES ? 0 : Math.min(size, range.end - start + MIB, (blocks + 2) * MIB)
    const isWide: boolean = !wasStalled && isPlentiful(memoryFor(WIDE_BLOCKS))
    const blocks = isWide ? WIDE_BLOCKS : NARROW_BLOCKS
    const release = size <= SLICE_BYTES ? undefined : await readAheadMemory.acquire(memoryFor(blocks), signal)
    const read = () =>
      trickleWhileIdle(download.read({ start, end: range.end }, blocks), range.end + 1 - start)
    const burst: Burst = await sendBurst(res, read, download, isWide).finally(() => release?.())
    if (burst.sent === 0) throw shorterThanRecorded()
    start += burst.sent
    wasStalled = burst.blocked !== undefined
    await burst.blocked
    if (burst.rest === undefined) continue
    await write(res, burst.rest, { signal })
    start += burst.rest.length
  }
  res.end()
}

const isPlentiful = (bytes: number): boolean => readAheadMemory.free - bytes >= READ_AHEAD_BYTES / 4

interface Burst {
  sent: number
  /** The write on which the client stalled. */
  blocked?: Promise<void>
  /** The unsent end of the last block, which saves reading that block again. */
  rest?: Uint8Array
}

/** Opens the source itself, so that nothing refers to its blocks while the caller waits for the client. */
async function sendBurst(
  res: ServerResponse,
  read: () => Trickling,
  { status, headers, signal }: Download,
  isWide: boolean
): Promise<Burst> {
  let sent = 0
  let blockedMs = 0
  const { pieces, held } = read()
  for await (const piece of pieces) {
    if (!res.headersSent) res.writeHead(status, headers)
    for (let at = 0; at < piece.length;) {
      const { bytes, onFlushed } = socketPiece(res, piece, at)
      at += bytes.length
      sent += bytes.length
      const blocked = write(res, bytes, { signal, onFlushed })
      const sinceMs = performance.now()
      if (!res.writableNeedDrain) await blocked
      else if (await stalls(blocked, isWide))
        return { sent, blocked, ...(at === piece.length && { rest: held() }) }
      blockedMs += performance.now() - sinceMs
    }
    const shouldWiden = !isWide && blockedMs < (SCARCE_MS * sent) / BURST_BYTES // a slow client gains nothing
    if (sent + held().length >= BURST_BYTES && (shouldWiden || readAheadMemory.waiting > 0))
      return { sent, rest: held() }
  }
  return { sent }
}

/** Apart from `socketPiece`, whose closures would keep the whole piece alive. */
function copyOf(slice: Uint8Array): ReturnType<typeof socketPiece> {
  const bytes = Buffer.from(slice)
  return { bytes, onFlushed: () => freeNow(bytes) }
}

/** The whole piece without a copy if `socketMemory` allows it, else a copy of its next slice. */
function socketPiece(
  res: ServerResponse,
  piece: Uint8Array,
  at: number
): { bytes: Uint8Array; onFlushed(): void } {
  const release =
    at === 0 && piece.length > SLICE_BYTES && !res.destroyed && socketMemory.tryAcquire(piece.length)
  if (!release) return copyOf(piece.subarray(at, at + SLICE_BYTES))
  const onClose = (): void => release()
  res.once('close', onClose)
  blockBuffers.share(piece)
  return {
    bytes: piece,
    onFlushed() {
      res.off('close', onClose)
      release()
      blockBuffers.give(piece)
    }
  }
}

function stalls(writing: Promise<void>, isWide: boolean): Promise<boolean> {
  const sinceMs = performance.now()
  const { promise, resolve, reject } = Promise.withResolvers<boolean>()
  const timer = setInterval(() => {
    const limitMs = isWide && !isPlentiful((WIDE_BLOCKS + 2) * MIB) ? SCARCE_MS : PAUSED_MS
    if (readAheadMemory.waiting > 0 || performance.now() - sinceMs >= limitMs) resolve(true)
  }, CONTENDED_MS)
  writing.then(() => resolve(false), reject)
  return promise.finally(() => clearInterval(timer))
}
