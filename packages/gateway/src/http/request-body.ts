/**
 * The reader of request bodies, which every route uses. A body ends normally only if its message has ended
 * and has its declared length. Otherwise it throws, so a route that commits after the end commits no
 * fragment.
 */
import type { IncomingMessage } from 'node:http'
import { finished } from 'node:stream'
import { freeNow } from '@cairn/blocks/hashing'
import { CairnError } from '@cairn/core'

/**
 * A body of which nothing arrives for this long is refused, ms. On a full line TCP doubles its pause after
 * each lost retransmission, up to 120 s, so a working client can be silent for minutes. This allows twelve
 * losses.
 */
export const STALL_MS = 600_000
/** The most bytes queued for a reader. With less, pausing the socket slows puts down. */
const QUEUED_BYTES_MAX = 1024 * 1024
/** Bytes of a refused body that are discarded. Beyond this the connection is closed. */
const DISCARDED_BYTES_MAX = 64 * 1024 * 1024

export interface ReadOptions {
  /** Whether the consumer is done with a piece when it requests the next, so that its memory can be freed. */
  copied?: boolean
  /** The error when nothing comes for STALL_MS. A TIMEOUT by default. */
  timeoutError?: Error
}

/** For a consumer that copies each piece before it requests the next. */
export const COPIED: ReadOptions = { copied: true }

/**
 * The body's bytes. The connection stays open when reading stops, so that the client still gets the error.
 * @throws CairnError BAD_REQUEST if the body is incomplete, TIMEOUT when nothing comes for STALL_MS
 */
export async function* readBody(
  req: IncomingMessage,
  { copied = false, timeoutError }: ReadOptions = {}
): AsyncGenerator<Uint8Array> {
  if (req.readableDidRead) throw new RangeError('a part of this body has already been read')
  const declared = req.headers['content-length']
  const queue = openQueue(req, timeoutError)
  try {
    for (let piece = await queue.next(); piece !== undefined; piece = await queue.next()) {
      yield piece
      if (copied) freeNow(piece)
    }
    const hasLength = declared === undefined || Number(declared) === queue.consumed()
    if (!req.complete || !req.readableEnded || !hasLength) throw incomplete()
  } finally {
    queue.close()
  }
}

function incomplete(cause?: unknown): CairnError {
  return new CairnError('BAD_REQUEST', 'the body of the request is incomplete', {
    cause,
    hint: 'send it again'
  })
}

/**
 * Discards what a route has left of a body, because a client that is disconnected while sending never sees
 * the response. A reader that is still open fails.
 */
export function discardBody(req: IncomingMessage): void {
  queues.get(req)?.abort(incomplete())
  const isConsumed = req.complete && req.readableLength === 0 // true of most requests, which have no body
  if (isConsumed || req.readableEnded || req.destroyed) return
  let left = DISCARDED_BYTES_MAX
  req.on('data', (part: Uint8Array) => {
    left -= part.length
    if (left < 0) req.destroy()
  })
  req.resume()
}

/** The queue between a request's socket and the consumer of its body. */
interface BodyQueue {
  /** Undefined at the end of the stream. */
  next(): Promise<Uint8Array | undefined>
  /** Bytes that the consumer has taken. */
  consumed(): number
  /** Lets the queue hold so many more bytes. */
  extend(bytes: number): void
  /** Closes the queue, and makes `next` reject. */
  abort(error: Error): void
  close(): void
}

const queues = new WeakMap<IncomingMessage, BodyQueue>()

/** Undefined unless the body is being read. */
export function bodyQueueOf(req: IncomingMessage): Pick<BodyQueue, 'consumed' | 'extend'> | undefined {
  return queues.get(req)
}

/**
 * Passes the body's pieces on unchanged. Before Node 26, the stream's own iterator concatenates all buffered
 * pieces, which costs a slow consumer an extra copy of every byte.
 */
function openQueue(req: IncomingMessage, timeoutError: Error | undefined): BodyQueue {
  const pieces: Uint8Array[] = []
  let isFinished = false
  let failure: Error | undefined
  let [queued, consumed, extra] = [0, 0, 0]
  let wake = (): void => {}
  const enqueue = (piece: Uint8Array): void => {
    pieces.push(piece)
    queued += piece.length
    // The queue grows with what was consumed, so a request that waits for admission holds little.
    if (queued >= extra + Math.min(QUEUED_BYTES_MAX, consumed / 4)) req.pause()
    wake()
  }
  const stopWatching = finished(req, { writable: false }, (error) => {
    isFinished = true
    if (error) failure = CairnError.is(error) ? error : incomplete(error)
    wake()
  })
  const sender = watchSender(STALL_MS, () =>
    queue.abort(timeoutError ?? new CairnError('TIMEOUT', `nothing was sent for ${STALL_MS / 1_000} s`))
  )
  const queue: BodyQueue = {
    async next() {
      sender.resume()
      while (pieces.length === 0 && !isFinished && failure === undefined) {
        req.resume()
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      }
      sender.pause()
      if (failure !== undefined) throw failure
      const piece = pieces.shift()
      if (piece === undefined) return undefined
      queued -= piece.length
      consumed += piece.length
      if (queued < extra) req.resume()
      return piece
    },
    consumed: () => consumed,
    extend(bytes) {
      extra += bytes
      req.resume()
    },
    abort(error) {
      failure ??= error
      queue.close()
      wake()
    },
    close() {
      if (!queues.delete(req)) return
      sender.end()
      stopWatching()
      req.off('data', enqueue).pause()
    }
  }
  req.on('data', enqueue)
  queues.set(req, queue)
  return queue
}

/**
 * Calls `onTimeout` when the sender has been silent for `limitMs`. Time spent processing a piece does not
 * count, because holders may be slow. One timer serves all pieces: a reset costs as much as a read.
 */
export function watchSender(limitMs: number, onTimeout: () => void) {
  let waitingSinceMs: number | undefined = performance.now()
  const check = (): void => {
    const leftMs = (waitingSinceMs ?? performance.now()) + limitMs - performance.now()
    if (leftMs > 0) timer = setTimeout(check, leftMs)
    else onTimeout()
  }
  let timer = setTimeout(check, limitMs)
  return {
    pause() {
      waitingSinceMs = undefined
    },
    resume() {
      waitingSinceMs = performance.now()
    },
    end: () => clearTimeout(timer)
  }
}

/** @throws TOO_LARGE */
export async function* withSizeLimit(body: AsyncIterable<Uint8Array>, bytesMax: number) {
  let length = 0
  for await (const part of body) {
    length += part.length
    if (length > bytesMax) throw tooLarge(bytesMax)
    yield part
  }
}

/** @throws TOO_LARGE, BAD_REQUEST */
export async function readJson(req: IncomingMessage, bytesMax: number): Promise<unknown> {
  const parts = await Array.fromAsync(withSizeLimit(readBody(req), bytesMax))
  try {
    return JSON.parse(Buffer.concat(parts).toString())
  } catch (cause) {
    throw new CairnError('BAD_REQUEST', 'the body is not JSON', { cause, hint: 'send one JSON object' })
  }
}

export function tooLarge(bytesMax: number): CairnError {
  return new CairnError('TOO_LARGE', `the body is larger than ${bytesMax} bytes`, {
    hint: 'split it into smaller requests'
  })
}
