/**
 * Keep-alive for slow responses. A quick result is plain JSON with its own status. Otherwise the headers are
 * sent early, because clients time out on silence (Node's `fetch` after 300 s): NDJSON with progress for
 * clients that accept it, and JSON after white space for the others.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { CairnError } from '@cairn/core'
import { toJson } from '@cairn/node'
import { disconnectSignal, errorHeaders, sendError, sendJson, toCairnError } from './streams.ts'

export const LINES_TYPE = 'application/x-ndjson'
export const HEARTBEAT = '{"type":"heartbeat"}\n'
/**
 * The least time between two lines of progress, ms. A scrub tells of every group, which are thousands a
 * second.
 */
const PROGRESS_MS = 200

export interface HeartbeatTiming {
  /** How long until an answer in lines begins, ms. */
  linesMs: number
  /**
   * How long until white space is sent, ms. After that an error can only be told by a cut, so this is as long
   * as most proxies wait.
   */
  blanksMs: number
  /** How long between two signs that the work goes on, ms. A person who watches sees that time passes. */
  signMs: number
}

export const HEARTBEAT_TIMING: HeartbeatTiming = { linesMs: 1_000, blanksMs: 50_000, signMs: 1_000 }
/** For routes that only answer in lines. Their first line is not waited for. */
export const LINES_AT_ONCE: HeartbeatTiming = { ...HEARTBEAT_TIMING, linesMs: 0 }

export interface Work {
  /** Aborted once the asker has gone. */
  signal: AbortSignal
  onProgress: (progress: object) => void
}

export interface HeartbeatOptions<T = object> {
  patience: HeartbeatTiming
  /** Whether the asker understands lines. */
  lines: boolean
  onBug: (error: unknown) => void
  /** Nothing is answered before this has resolved, because a client that still sends reads no answer. */
  after?: Promise<unknown>
  /** What tells that the work goes on. A heartbeat by default. */
  sign?: string
  /** How a result is sent that is there soon. As JSON by default. */
  send?: (res: ServerResponse, value: T) => void
  /** Whether the caller tells an error that comes soon. */
  throws?: boolean
}

/** Whether the asker understands an answer in lines. */
export function acceptsNdjson({ headers }: IncomingMessage): boolean {
  return headers.accept?.includes(LINES_TYPE) === true
}

/** Resolves once the whole of what is asked has come. */
export function bodyReceived(req: IncomingMessage): Promise<void> {
  return new Promise((resolve) => req.once('end', resolve))
}

/** Answers with what the work gives, or with the error that it ends with. */
export async function sendWithHeartbeat<T extends object>(
  res: ServerResponse,
  work: (asked: Work) => Promise<T> | T,
  {
    patience,
    lines,
    onBug,
    after,
    sign = lines ? HEARTBEAT : '\n',
    send = sendJson,
    throws = false
  }: HeartbeatOptions<T>
): Promise<void> {
  const signal = disconnectSignal(res)
  let isOver = false
  let timer: NodeJS.Timeout | undefined
  let signs: NodeJS.Timeout | undefined
  const say = (text: string): void => {
    if (!signal.aborted) res.write(text)
  }
  const begin = (): void => {
    if (signal.aborted) return
    res.writeHead(200, { 'content-type': lines ? LINES_TYPE : 'application/json' })
    say(sign)
    signs = setInterval(say, patience.signMs, sign)
  }
  const beginLater = (): void => {
    const waitMs = lines ? patience.linesMs : patience.blanksMs
    if (isOver) return
    if (waitMs === 0) begin()
    else timer = setTimeout(begin, waitMs)
  }
  if (after === undefined) beginLater()
  else void after.then(beginLater)
  let toldMs = Number.NEGATIVE_INFINITY
  const onProgress = (progress: object): void => {
    if (!lines || signs === undefined || performance.now() - toldMs < PROGRESS_MS) return
    toldMs = performance.now()
    say(`${toJson(progress)}\n`)
  }
  try {
    const value = await work({ signal, onProgress })
    if (signs === undefined) send(res, value)
    else res.end(lines ? `${toJson({ ...value, done: true })}\n` : toJson(value))
  } catch (cause) {
    // The work ends when the asker has gone: then nobody is left to be told.
    if (signal.aborted) return
    if (throws && signs === undefined) throw cause
    const error = toCairnError(cause, onBug)
    if (lines && signs !== undefined) res.end(errorLine(error))
    else sendError(res, error)
  } finally {
    isOver = true
    clearTimeout(timer)
    clearInterval(signs)
  }
}

/** Says in the line what would stand in the head: when to ask again. */
function errorLine(error: CairnError): string {
  const { 'retry-after': seconds } = errorHeaders(error)
  return `${toJson({ error, ...(seconds === undefined ? {} : { retryAfter: Number(seconds) }) })}\n`
}
