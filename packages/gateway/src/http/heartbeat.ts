/**
 * Keep-alive for slow responses. A quick result is plain JSON with its own status. Otherwise the headers are
 * sent early, because clients time out on silence (Node's `fetch` after 300 s): NDJSON with progress for
 * clients that accept it, and JSON after white space for the others.
 */
import type { ServerResponse } from 'node:http'
import type { CairnError } from '@cairn/core'
import { toJson } from '@cairn/node'
import { disconnectSignal, errorHeaders, sendError, sendJson, toCairnError } from './streams.ts'

export const LINES_TYPE = 'application/x-ndjson'
/** Makes nginx pass each piece on at once. By default it would hold back events and heartbeats. */
export const UNBUFFERED = { 'x-accel-buffering': 'no' }
export const HEARTBEAT = '{"type":"heartbeat"}\n'
/** Minimum interval between progress lines, ms. A scrub reports thousands of groups per second. */
const PROGRESS_MS = 200

export interface HeartbeatTiming {
  /** Delay before an NDJSON response begins, ms. */
  linesMs: number
  /**
   * Delay before white space is sent, ms. After that an error can only abort the connection, so the delay is
   * as long as most proxies wait.
   */
  blanksMs: number
  /** Interval between heartbeats, ms. Short enough for a user to see progress. */
  signMs: number
}

export const HEARTBEAT_TIMING: HeartbeatTiming = { linesMs: 1_000, blanksMs: 50_000, signMs: 1_000 }
/** For routes that always send NDJSON: the response begins at once. */
export const LINES_AT_ONCE: HeartbeatTiming = { ...HEARTBEAT_TIMING, linesMs: 0 }

export interface WorkContext {
  /** Aborted when the client disconnects. */
  signal: AbortSignal
  onProgress: (progress: object) => void
}

/** The options that all responses of a server share. */
export interface HeartbeatSettings {
  heartbeat: HeartbeatTiming
  onBug: (error: unknown) => void
}

export interface HeartbeatOptions<T = object> extends HeartbeatSettings {
  /** Whether to send NDJSON. By default if the client accepts it. */
  lines?: boolean
  /** Delays the heartbeats until the body has arrived, because a client that is sending does not read. */
  afterBody?: boolean
  /** The keep-alive line. A heartbeat by default. */
  heartbeatLine?: string
  /** Sends a result that is ready before the response has begun. JSON by default. */
  send?: (res: ServerResponse, value: T) => void
  /** Whether an early error is thrown to the caller instead of being sent. */
  throws?: boolean
}

/** Runs the work and sends its result or its error. */
export async function sendWithHeartbeat<T extends object>(
  res: ServerResponse,
  work: (context: WorkContext) => Promise<T> | T,
  {
    heartbeat,
    lines = res.req.headers.accept?.includes(LINES_TYPE) === true,
    onBug,
    afterBody = false,
    heartbeatLine = lines ? HEARTBEAT : '\n',
    send = sendJson,
    throws = false
  }: HeartbeatOptions<T>
): Promise<void> {
  const signal = disconnectSignal(res)
  let isFinished = false
  let timer: NodeJS.Timeout | undefined
  let heartbeatTimer: NodeJS.Timeout | undefined
  const write = (text: string): void => {
    if (!signal.aborted) res.write(text)
  }
  const begin = (): void => {
    if (signal.aborted || res.headersSent) return // an eviction sends its own response
    res.writeHead(200, { 'content-type': lines ? LINES_TYPE : 'application/json', ...UNBUFFERED })
    write(heartbeatLine)
    heartbeatTimer = setInterval(write, heartbeat.signMs, heartbeatLine)
  }
  const beginLater = (): void => {
    const waitMs = lines ? heartbeat.linesMs : heartbeat.blanksMs
    if (isFinished) return
    if (waitMs === 0) begin()
    else timer = setTimeout(begin, waitMs)
  }
  if (afterBody) res.req.once('end', beginLater)
  else beginLater()
  let sentMs = Number.NEGATIVE_INFINITY
  const onProgress = (progress: object): void => {
    if (!lines || heartbeatTimer === undefined || performance.now() - sentMs < PROGRESS_MS) return
    sentMs = performance.now()
    write(`${toJson(progress)}\n`)
  }
  try {
    const value = await work({ signal, onProgress })
    if (heartbeatTimer === undefined) send(res, value)
    else res.end(lines ? `${toJson({ ...value, done: true })}\n` : toJson(value))
  } catch (cause) {
    // The client has disconnected, so there is nobody to report to.
    if (signal.aborted) return
    if (throws && heartbeatTimer === undefined) throw cause
    const error = toCairnError(cause, onBug)
    if (lines && heartbeatTimer !== undefined) res.end(errorLine(error))
    else sendError(res, error)
  } finally {
    isFinished = true
    clearTimeout(timer)
    clearInterval(heartbeatTimer)
  }
}

/** An error as an NDJSON line, with the retry time that Retry-After would carry. */
function errorLine(error: CairnError): string {
  const { 'retry-after': seconds } = errorHeaders(error)
  return `${toJson({ error, ...(seconds === undefined ? {} : { retryAfter: Number(seconds) }) })}\n`
}
