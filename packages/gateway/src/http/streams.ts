/** Request and response streams on node:http, with backpressure and stall timeouts, and JSON errors. */

import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import { finished } from 'node:stream'
import { diskError } from '@cairn/blocks/fs'
import { freeNow } from '@cairn/blocks/hashing'
import { CairnError, type ErrorCode } from '@cairn/core'
import { toJson } from '@cairn/node'
import { retryAfterMs } from './retry-queue.ts'

/** A client that sends nothing for this long is disconnected, ms: four retransmissions on a full line. */
export const STALL_MS = 60_000
/**
 * A client must read one slice in this time, ms. Only the completion of a write is visible, so larger writes
 * are sliced. That allows 9 kbit/s for each connection.
 */
const WRITE_STALL_MS = 120_000
const SLICE_BYTES = 128 * 1024
/** A client is slow once a write has blocked this long, ms. Also the interval of `onSlow`. A guess. */
const SLOW_MS = 500

export const CONTENT_TYPES = { json: 'application/json', car: 'application/vnd.ipld.car' } as const

/** A Content-Type, or an entry of Accept, in lower case and without its parameters. */
export function mediaTypeOf(header: string | undefined): string | undefined {
  return header?.split(';')[0]?.trim().toLowerCase()
}

const NOTHING = new Uint8Array(0)

/** Security headers of every API response: no rendering as a page, no framing, no type sniffing. */
export const SAFE_HEADERS: Readonly<Record<string, string>> = {
  'x-content-type-options': 'nosniff',
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'; sandbox",
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-store'
}

/** Transient errors of the node's disk. Any other system error is a bug. */
const DISK_ERRORS: readonly ErrorCode[] = ['FULL', 'READ_ONLY', 'TOO_MANY_FILES']

/** Converts to a CairnError. An unexpected error goes to `onBug`, and the client gets no details. */
export function toCairnError(error: unknown, onBug: (error: unknown) => void): CairnError {
  if (CairnError.is(error)) return error
  const diskFailure = diskError(error, 'the node')
  if (CairnError.is(diskFailure) && DISK_ERRORS.includes(diskFailure.code)) return diskFailure
  onBug(error)
  return new CairnError('INTERNAL', 'internal error in the node', {
    cause: error,
    hint: "the node's log has the details"
  })
}

export function errorHeaders(error: CairnError): Record<string, string> {
  if (error.code === 'UNAUTHORIZED') return { 'www-authenticate': 'Bearer' }
  if (error.code === 'BUSY') return { 'retry-after': String(Math.ceil(retryAfterMs(error) / 1_000)) }
  return {}
}

/** Sends a complete response. Without a length, some clients wait for the connection to close. */
export function sendBody(
  res: ServerResponse,
  status: number,
  type: string,
  body: string | Buffer,
  headers?: OutgoingHttpHeaders
): void {
  const bytes = typeof body === 'string' ? Buffer.from(body) : body
  res.writeHead(status, { 'content-type': type, ...headers, 'content-length': bytes.length }).end(bytes)
}

export function sendJson(res: ServerResponse, value: unknown, status = 200): void {
  sendBody(res, status, CONTENT_TYPES.json, toJson(value))
}

/** Sends the error, or aborts a response that has begun, so that a truncated one never looks complete. */
export function sendError(res: ServerResponse, error: CairnError): void {
  if (res.headersSent) {
    res.destroy()
    return
  }
  for (const [name, value] of Object.entries(errorHeaders(error))) res.setHeader(name, value)
  sendJson(res, { error }, error.status)
}

export interface WriteOptions {
  signal: AbortSignal
  /** Called once the kernel has the bytes, so that their buffer can be reused. */
  onFlushed?: () => void
  /** Called repeatedly while the write waits for a slow client. */
  onSlow?: () => void
}

/** Connections whose last large write was quick. Slices would only cost them CPU time. */
const fastSockets = new WeakSet<object>()

/** Writes with backpressure. @throws TIMEOUT if the client reads too slowly */
export async function write(
  res: ServerResponse,
  bytes: Uint8Array | string,
  options: WriteOptions
): Promise<void> {
  if (typeof bytes === 'string' || bytes.length <= SLICE_BYTES) return await writeAtOnce(res, bytes, options)
  const { socket } = res.req
  const { onFlushed: _, ...untilLast } = options
  const step = fastSockets.delete(socket) ? bytes.length : SLICE_BYTES
  const startedMs = performance.now()
  for (let at = 0; at < bytes.length; at += step)
    await writeAtOnce(res, bytes.subarray(at, at + step), at + step < bytes.length ? untilLast : options)
  if (performance.now() - startedMs < SLOW_MS) fastSockets.add(socket)
}

async function writeAtOnce(
  res: ServerResponse,
  bytes: Uint8Array | string,
  { signal, onFlushed, onSlow }: WriteOptions
): Promise<void> {
  signal.throwIfAborted()
  if (res.write(bytes, (error) => error ?? onFlushed?.())) return
  const slow = onSlow && setInterval(onSlow, SLOW_MS)
  try {
    await awaitEvent(signal, (resolve) => {
      res.once('drain', resolve)
      return () => res.off('drain', resolve)
    })
  } finally {
    clearInterval(slow)
  }
}

/** Waits until everything written has been flushed. @throws TIMEOUT as `write` does */
export async function flushed(res: ServerResponse, signal: AbortSignal): Promise<void> {
  await awaitEvent(signal, (resolve) => {
    // This callback runs after all earlier writes. Below the high-water mark no `drain` would come.
    res.write(NOTHING, () => resolve())
    return () => {}
  })
}

export interface ReadOptions {
  /** Whether the consumer is done with a piece when it requests the next, so that its memory can be freed. */
  copied?: boolean
  /** The error when nothing comes for STALL_MS. A TIMEOUT by default. */
  timeoutError?: Error
}

/** For a consumer that copies each piece before it requests the next. */
export const COPIED: ReadOptions = { copied: true }

/** The body's bytes. @throws TIMEOUT when nothing comes for STALL_MS */
export async function* readBody(
  req: IncomingMessage,
  { copied = false, timeoutError }: ReadOptions = {}
): AsyncGenerator<Uint8Array> {
  const sender = watchSender(STALL_MS, () => {
    req.destroy(timeoutError ?? new CairnError('TIMEOUT', `nothing was sent for ${STALL_MS / 1_000} s`))
  })
  try {
    // `piecesOf` leaves the connection open when reading stops, so that the client still gets the error.
    for await (const chunk of piecesOf(req)) {
      sender.pause()
      yield chunk
      sender.resume()
      if (copied) freeNow(chunk)
    }
  } finally {
    sender.end()
  }
}

/** The most bytes queued for a reader. With less, pausing the socket slows puts down. */
const QUEUED_BYTES_MAX = 1024 * 1024

/** The queue between a request's socket and the consumer of its body. */
export interface BodyQueue {
  /** Bytes that the consumer has taken. */
  consumed(): number
  /** Lets the queue hold so many more bytes. */
  extend(bytes: number): void
}

const bodyQueues = new WeakMap<IncomingMessage, BodyQueue>()

/** Undefined unless the body is being read. */
export const bodyQueueOf = (req: IncomingMessage): BodyQueue | undefined => bodyQueues.get(req)

/**
 * Yields the body's pieces unchanged. The stream's own iterator concatenates all buffered pieces, which costs
 * a slow consumer an extra copy of every byte.
 */
async function* piecesOf(req: IncomingMessage): AsyncGenerator<Uint8Array> {
  const pieces: Uint8Array[] = []
  let [isFinished, failure] = [false, undefined as Error | null | undefined]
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
    failure = error
    wake()
  })
  req.on('data', enqueue)
  bodyQueues.set(req, {
    consumed: () => consumed,
    extend(bytes) {
      extra += bytes
      req.resume()
    }
  })
  try {
    for (;;) {
      const piece = pieces.shift()
      if (piece !== undefined) {
        queued -= piece.length
        consumed += piece.length
        if (queued < extra) req.resume()
        yield piece
      } else if (failure) throw failure
      else if (isFinished) return
      else {
        req.resume()
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      }
    }
  } finally {
    bodyQueues.delete(req)
    stopWatching()
    req.off('data', enqueue)
    req.pause()
  }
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
  const parts: Uint8Array[] = []
  for await (const part of withSizeLimit(readBody(req), bytesMax)) parts.push(part)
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

/** A signal that is aborted if the connection closes before the response is complete. */
export function disconnectSignal(res: ServerResponse): AbortSignal {
  const controller = new AbortController()
  res.once('close', () => {
    if (!res.writableFinished) controller.abort(new CairnError('UNREACHABLE', 'the client has disconnected'))
  })
  return controller.signal
}

/**
 * Waits for the event that `listen` subscribes to; `listen` returns its unsubscribe function. Uses plain
 * listeners, because a composite signal per write caused a sixth of the old-generation garbage.
 */
function awaitEvent(signal: AbortSignal, listen: (resolve: () => void) => () => void): Promise<void> {
  return new Promise((resolve, reject) => {
    const end = (settle: () => void): void => {
      clearTimeout(timer)
      signal.removeEventListener('abort', onAbort)
      unlisten()
      settle()
    }
    const onAbort = (): void => end(() => reject(signal.reason))
    const timer = setTimeout(() => {
      end(() =>
        reject(new CairnError('TIMEOUT', `the client read too slowly for ${WRITE_STALL_MS / 1_000} s`))
      )
    }, WRITE_STALL_MS)
    signal.addEventListener('abort', onAbort)
    const unlisten = listen(() => end(resolve))
  })
}
