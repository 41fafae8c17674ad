/** Request and response streams on node:http, with backpressure and stall timeouts, and JSON errors. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { finished } from 'node:stream'
import { diskError } from '@cairn/blocks/fs'
import { freeNow } from '@cairn/blocks/hashing'
import { CairnError, type ErrorCode } from '@cairn/core'
import { toJson } from '@cairn/node'
import { retryAfterMs } from './admission.ts'

/** A reader or a sender that moves no byte for this long is cut off, ms. A guess. */
export const STALL_MS = 30_000
/**
 * The fewest bytes that a reader must take within STALL_MS. A longer write gets as much more time, because
 * only its end is seen.
 */
const STALL_BYTES = 256 * 1024
/** A reader is slow when a write waits for it this long, ms. It is then asked for room as often. A guess. */
const SLOW_MS = 500

const NOTHING = new Uint8Array(0)

/** The headers of every answer. Nothing that the API returns is a page, or may be framed, or guessed at. */
export const SAFE_HEADERS: Readonly<Record<string, string>> = {
  'x-content-type-options': 'nosniff',
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'; sandbox",
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-store'
}

/** What can be wrong with the node's own disk and passes. Another error of the system is a bug. */
const OF_DISK: readonly ErrorCode[] = ['FULL', 'READ_ONLY', 'TOO_MANY_FILES']

/**
 * The error as HTTP tells it. Anything but a CairnError is a bug, and is told to `onBug` and not to the
 * asker.
 */
export function toCairnError(error: unknown, onBug: (error: unknown) => void): CairnError {
  if (CairnError.is(error)) return error
  const ofDisk = diskError(error, 'the node')
  if (CairnError.is(ofDisk) && OF_DISK.includes(ofDisk.code)) return ofDisk
  onBug(error)
  return new CairnError('INTERNAL', 'internal error in the node', {
    cause: error,
    hint: "the node's log has the details"
  })
}

/** Headers that go with an error beside its body. */
export function errorHeaders(error: CairnError): Record<string, string> {
  if (error.code === 'UNAUTHORIZED') return { 'www-authenticate': 'Bearer' }
  if (error.code === 'BUSY') return { 'retry-after': String(Math.ceil(retryAfterMs(error) / 1_000)) }
  return {}
}

export function sendJson(res: ServerResponse, value: unknown, status = 200): void {
  const body = Buffer.from(toJson(value))
  res.writeHead(status, { 'content-type': 'application/json', 'content-length': body.length })
  res.end(body)
}

/** The error as the whole answer, or, when one has begun, a cut: a torn answer must not look whole. */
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
  /** Called when the system has the bytes, so that their memory may be used again. */
  onTaken?: () => void
  /** Called again and again while the reader is slow and is waited for. */
  onSlow?: () => void
}

/** Writes, and waits while the reader is behind. @throws TIMEOUT when it takes too little */
export async function write(
  res: ServerResponse,
  bytes: Uint8Array | string,
  { signal, onTaken, onSlow }: WriteOptions
): Promise<void> {
  signal.throwIfAborted()
  if (res.write(bytes, (error) => error ?? onTaken?.())) return
  const slow = onSlow && setInterval(onSlow, SLOW_MS)
  try {
    await stalling(res, signal, (resolve) => {
      res.once('drain', resolve)
      return () => res.off('drain', resolve)
    })
  } finally {
    clearInterval(slow)
  }
}

/** Waits until all that was written is on its way. @throws TIMEOUT as `write` does */
export async function flushed(res: ServerResponse, signal: AbortSignal): Promise<void> {
  await stalling(res, signal, (resolve) => {
    // called after all before it; below the high-water mark no `drain` would come
    res.write(NOTHING, () => resolve())
    return () => {}
  })
}

export interface ReadOptions {
  /**
   * Whether the reader has copied a piece, or is done with it, when it asks for the next. Then its memory is
   * free.
   */
  copied?: boolean
  /** The error when nothing comes for STALL_MS. A TIMEOUT by default. */
  late?: Error
}

/** For a reader that has copied a piece when it asks for the next. */
export const COPIED: ReadOptions = { copied: true }

/**
 * A small body that came with its head is given as one piece: nobody has to be waited for, nor watched. It is
 * no longer than what a socket brings at once, so that hardly anything is joined for that, bytes.
 */
const AT_ONCE_BYTES_MAX = 64 * 1024

/** The body's bytes. @throws TIMEOUT when nothing comes for STALL_MS */
export async function* readBody(
  req: IncomingMessage,
  { copied = false, late }: ReadOptions = {}
): AsyncGenerator<Uint8Array> {
  if (req.complete && req.readableFlowing === null && req.readableLength <= AT_ONCE_BYTES_MAX) {
    const all: Uint8Array | null = req.read()
    if (all !== null) yield all
    if (all !== null && copied) freeNow(all)
    return
  }
  const sender = watchSender(STALL_MS, () => {
    req.destroy(late ?? new CairnError('TIMEOUT', `nothing was sent for ${STALL_MS / 1_000} s`))
  })
  try {
    // `piecesOf` leaves the connection open when we stop reading, so that the client still hears why.
    for await (const chunk of piecesOf(req)) {
      sender.gave()
      yield chunk
      sender.isDue()
      if (copied) freeNow(chunk)
    }
  } finally {
    sender.end()
  }
}

/** The most bytes queued for a reader. With less, pausing the socket slows puts down. */
const QUEUED_BYTES_MAX = 1024 * 1024

/**
 * What comes, piece by piece. The stream's own iterator joins all that waits, so that whoever reads slower
 * than the sender sends has all bytes copied once more, and each piece is garbage.
 */
async function* piecesOf(req: IncomingMessage): AsyncGenerator<Uint8Array> {
  const pieces: Uint8Array[] = []
  let [isOver, failure] = [false, undefined as Error | null | undefined]
  let [queued, consumed] = [0, 0]
  let wake = (): void => {}
  const take = (piece: Uint8Array): void => {
    pieces.push(piece)
    queued += piece.length
    // The queue grows with what was consumed, so a request that waits for admission holds little.
    if (queued >= Math.min(QUEUED_BYTES_MAX, consumed / 4)) req.pause()
    wake()
  }
  const leave = finished(req, { writable: false }, (error) => {
    isOver = true
    failure = error
    wake()
  })
  req.on('data', take)
  try {
    for (;;) {
      const piece = pieces.shift()
      if (piece !== undefined) {
        queued -= piece.length
        consumed += piece.length
        yield piece
      } else if (failure) throw failure
      else if (isOver) return
      else {
        req.resume()
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      }
    }
  } finally {
    leave()
    req.off('data', take)
    req.pause()
  }
}

/**
 * Calls `cut` when a sender has given nothing for so long. The time for which its last piece is worked on
 * does not count: holders may be slow. One timer for all pieces, since winding it up costs as much as reading
 * one.
 */
export function watchSender(limitMs: number, cut: () => void) {
  let dueSinceMs: number | undefined = performance.now()
  const look = (): void => {
    const leftMs = (dueSinceMs ?? performance.now()) + limitMs - performance.now()
    if (leftMs > 0) timer = setTimeout(look, leftMs)
    else cut()
  }
  let timer = setTimeout(look, limitMs)
  return {
    gave() {
      dueSinceMs = undefined
    },
    isDue() {
      dueSinceMs = performance.now()
    },
    end: () => clearTimeout(timer)
  }
}

/** The whole body as JSON. @throws TOO_LARGE, BAD_REQUEST */
export async function readJson(req: IncomingMessage, bytesMax: number): Promise<unknown> {
  const parts: Uint8Array[] = []
  let length = 0
  for await (const part of readBody(req)) {
    length += part.length
    if (length > bytesMax) throw tooLarge(bytesMax)
    parts.push(part)
  }
  return parseJson(Buffer.concat(parts).toString())
}

/** @throws BAD_REQUEST */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new CairnError('BAD_REQUEST', 'the body is not JSON', { cause, hint: 'send one JSON object' })
  }
}

export function tooLarge(bytesMax: number): CairnError {
  return new CairnError('TOO_LARGE', `the body is larger than ${bytesMax} bytes`, {
    hint: 'split it into smaller requests'
  })
}

/** A signal that is aborted when the connection goes away before the answer is whole. */
export function disconnectSignal(res: ServerResponse): AbortSignal {
  const gone = new AbortController()
  res.once('close', () => {
    if (!res.writableFinished) gone.abort(new CairnError('UNREACHABLE', 'the client has disconnected'))
  })
  return gone.signal
}

/**
 * Waits until `listen` is told so; it returns what takes its listener away. By plain listeners: signals made
 * of others, one for each write, were a sixth of what the garbage collector found old.
 */
function stalling(
  res: ServerResponse,
  signal: AbortSignal,
  listen: (resolve: () => void) => () => void
): Promise<void> {
  return new Promise((resolve, reject) => {
    const limitMs = STALL_MS * Math.max(1, res.writableLength / STALL_BYTES)
    const end = (settle: () => void): void => {
      clearTimeout(timer)
      signal.removeEventListener('abort', leave)
      unlisten()
      settle()
    }
    const leave = (): void => end(() => reject(signal.reason))
    const timer = setTimeout(() => {
      end(() => reject(new CairnError('TIMEOUT', `the client read too slowly for ${limitMs / 1_000} s`)))
    }, limitMs)
    signal.addEventListener('abort', leave)
    const unlisten = listen(() => end(resolve))
  })
}
