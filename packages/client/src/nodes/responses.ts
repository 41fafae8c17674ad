/** Bounded parsing of API responses: JSON, errors, and NDJSON streams of progress followed by a result. */
import { CairnError, errorsOf, isError } from '@cairn/core'
import type { WorkProgress } from './types.ts'

export const ERROR_BYTES_MAX = 64 * 1024
/** Size limit of other JSON responses. `keep` lists at most 8,192 CIDs, and `peers` thousands of nodes. */
const JSON_BYTES_MAX = 16 * 1024 * 1024
/** Length limit of a line in a streaming response. */
const LINE_CHARS_MAX = 64 * 1024
/** Default and maximum wait for a busy node, ms. */
const BUSY_MS = 1_000
const BUSY_MS_MAX = 10_000
/** Idle timeout of a started response, ms: three of the node's heartbeats. */
const IDLE_MS = 45_000
const LINES_TYPE = 'application/x-ndjson'
/** The Accept header of JSON requests. */
export const JSON_ACCEPTED = `${LINES_TYPE}, application/json`

/** It may have any status. */
export interface RawResponse {
  readonly status: number
  readonly headers: { get(name: string): string | null | undefined }
  readonly pieces: AsyncIterable<Uint8Array>
  /** Whether its pieces stay valid. Otherwise each may be overwritten once the next is requested. */
  readonly lasts: boolean
}

/** The Retry-After delay of each BUSY error, ms. */
const retryDelays = new WeakMap<CairnError, number>()

/** In ms. */
export function retryDelayOf(error: CairnError): number {
  return retryDelays.get(error) ?? BUSY_MS
}

/** The underlying cause, since `fetch failed` is uninformative. */
export function reasonOf(error: unknown): string {
  if (!isError(error)) return String(error)
  const [cause] = errorsOf(error.cause)
  return isError(cause) ? reasonOf(cause) : error.message
}

export async function errorOf(url: string, response: Response | RawResponse): Promise<CairnError> {
  const body = await textOf(piecesIn(response), ERROR_BYTES_MAX).catch(() => '') // the status is enough
  const error = parseError(body)
  if (error === undefined) return foreignError(url, response.status)
  recordRetryAfter(error, response.headers.get('retry-after'))
  return error
}

/** The error for a response that no node has written. It may be that of a reverse proxy. */
function foreignError(url: string, status: number): CairnError {
  if (status === 413) {
    return new CairnError('TOO_LARGE', `a proxy at ${url} refuses requests of this size (HTTP 413)`, {
      hint: 'lift its limit; in nginx, set client_max_body_size 0'
    })
  }
  if (status >= 502 && status <= 504) {
    return new CairnError('UNREACHABLE', `a proxy at ${url} cannot reach the node (HTTP ${status})`, {
      hint: 'check that the node behind it is running'
    })
  }
  return new CairnError('BAD_MESSAGE', `${url} returned HTTP ${status}, which is not a Cairn response`, {
    hint: "is this the url of a node's HTTP API?"
  })
}

function recordRetryAfter(error: CairnError, hint: unknown): void {
  const seconds = Number(hint ?? Number.NaN)
  if (seconds >= 0) retryDelays.set(error, Math.min(1_000 * seconds, BUSY_MS_MAX))
}

export function parseError(text: string): CairnError | undefined {
  try {
    return errorIn(JSON.parse(text))
  } catch {
    return undefined // not JSON; the caller reports it
  }
}

/** Decodes `{"error": {…}}`, or returns undefined for any other value. */
export function errorIn(value: unknown): CairnError | undefined {
  const { error, retryAfter } = (value ?? {}) as { error?: Record<string, unknown>; retryAfter?: unknown }
  const { code, message, hint } = error ?? {}
  if (typeof code !== 'string' || typeof message !== 'string') return undefined
  const reported = CairnError.from({ code, message, ...(typeof hint === 'string' ? { hint } : {}) })
  recordRetryAfter(reported, retryAfter)
  return reported
}

export interface ReadOptions {
  url: string
  idleAbort: AbortController
  /** The caller's signal. When it aborts, the node has not failed. */
  caller: AbortSignal | undefined
  charsMax?: number
  idleMs?: number
}

/** Parses an NDJSON response as it arrives. @throws UNREACHABLE, BAD_MESSAGE; the caller's reason */
export async function* readLines(
  answer: Response | RawResponse,
  { url, caller, charsMax = LINE_CHARS_MAX, ...options }: ReadOptions
): AsyncGenerator<unknown, void> {
  const decoder = new TextDecoder()
  let parts: string[] = []
  let chars = 0
  try {
    for await (const bytes of withIdleTimeout(answer, options)) {
      const [first = '', ...lines] = decoder.decode(bytes, { stream: true }).split('\n')
      parts.push(first)
      chars += first.length
      if (chars > charsMax) throw new CairnError('BAD_MESSAGE', `${url} sent a line that is too long`)
      for (const line of lines) {
        yield parseJson(url, parts.join(''))
        parts = [line]
        chars = line.length
      }
    }
  } catch (cause) {
    throw interruptedError(url, cause, caller)
  }
}

/** Yields a response's pieces with an idle timeout. Time spent in the consumer does not count. */
async function* withIdleTimeout(
  answer: Response | RawResponse,
  { idleAbort, idleMs = IDLE_MS }: Pick<ReadOptions, 'idleAbort' | 'idleMs'>
): AsyncGenerator<Uint8Array, void> {
  const startTimer = () =>
    setTimeout(() => idleAbort.abort(new Error(`silent for ${idleMs / 1_000} s`)), idleMs)
  let timer = startTimer()
  try {
    for await (const bytes of piecesIn(answer)) {
      clearTimeout(timer)
      yield bytes
      timer = startTimer()
    }
  } finally {
    clearTimeout(timer)
  }
}

/** Reports progress lines, and returns the final result. @throws the error that ended the work */
export async function resultIn<P>(
  lines: AsyncIterable<unknown>,
  url: string,
  /** Called without progress for a heartbeat. */
  onLine: (progress?: P) => void
): Promise<unknown> {
  let result: unknown
  for await (const line of lines) {
    const error = errorIn(line)
    if (error !== undefined) throw error
    const { done, ...fields } = line as { done?: true; type?: string }
    if (done === true) result = fields
    else if (fields.type === 'heartbeat') onLine()
    else onLine(fields as P)
  }
  if (result !== undefined) return result
  throw new CairnError('UNREACHABLE', `${url} closed the response before it was complete`, {
    hint: 'restart that node or use another, and try again'
  })
}

/** The result of a JSON or NDJSON response. @throws the node's error, or UNREACHABLE, BAD_MESSAGE */
export async function jsonOf(
  answer: Response | RawResponse,
  { onProgress, ...options }: ReadOptions & { onProgress: ((progress: WorkProgress) => void) | undefined }
): Promise<unknown> {
  const { url, caller } = options
  if (answer.headers.get('content-type') === LINES_TYPE) {
    const lines = readLines(answer, { ...options, charsMax: JSON_BYTES_MAX })
    return resultIn<WorkProgress>(lines, url, (progress = {}) => onProgress?.(progress))
  }
  const text = await textOf(withIdleTimeout(answer, options), JSON_BYTES_MAX).catch((cause) => {
    throw interruptedError(url, cause, caller)
  })
  return parseJson(url, text)
}

function parseJson(url: string, text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new CairnError('BAD_MESSAGE', `${url} returned a response that is not JSON`, { cause })
  }
}

function interruptedError(url: string, cause: unknown, caller: AbortSignal | undefined): unknown {
  if (caller?.aborted === true) return caller.reason
  if (CairnError.is(cause)) return cause
  return new CairnError('UNREACHABLE', `lost the connection to ${url}: ${reasonOf(cause)}`, { cause })
}

async function textOf(pieces: AsyncIterable<Uint8Array>, bytesMax: number): Promise<string> {
  const decoder = new TextDecoder()
  let text = ''
  let length = 0
  for await (const bytes of pieces) {
    length += bytes.length
    if (length > bytesMax) throw new CairnError('BAD_MESSAGE', `the response exceeds ${bytesMax} bytes`)
    text += decoder.decode(bytes, { stream: true })
  }
  return text + decoder.decode()
}

export function piecesIn(answer: Response | RawResponse): AsyncIterable<Uint8Array> {
  return 'pieces' in answer ? answer.pieces : piecesOf(answer)
}

/** Yields a response's body through a reader, because Safari's streams are not iterable. */
export async function* piecesOf(response: Response): AsyncGenerator<Uint8Array, void> {
  if (response.body !== null) yield* piecesOfReader(response.body.getReader())
}

export async function* piecesOfStream(stream: ReadableStream<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  yield* piecesOfReader(stream.getReader())
}

export async function* piecesOfReader(
  reader: ReadableStreamDefaultReader<Uint8Array>
): AsyncGenerator<Uint8Array, void> {
  let isDone = false
  try {
    for (;;) {
      const { done, value } = await reader.read()
      if (done) {
        isDone = true
        return
      }
      yield value
    }
  } finally {
    if (!isDone) await reader.cancel().catch(() => {}) // it had failed, and the consumer has that error
    reader.releaseLock()
  }
}
