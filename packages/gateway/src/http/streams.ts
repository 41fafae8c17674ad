/** Response streams on node:http, with backpressure and stall timeouts, and JSON errors. */

import type { OutgoingHttpHeaders, ServerResponse } from 'node:http'
import { diskError } from '@cairn/blocks/fs'
import { CairnError, type ErrorCode } from '@cairn/core'
import { toJson } from '@cairn/node'
import { retryAfterMs } from './retry-queue.ts'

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

/** A signal that is aborted if the connection closes before the response is complete. */
export function disconnectSignal(res: ServerResponse): AbortSignal {
  const controller = new AbortController()
  const onClose = (): void => {
    if (!res.writableFinished) controller.abort(new CairnError('UNREACHABLE', 'the client has disconnected'))
  }
  if (res.destroyed) onClose()
  else res.once('close', onClose)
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
