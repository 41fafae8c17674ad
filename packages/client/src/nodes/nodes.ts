/**
 * HTTP transport to a client's nodes, with failover. Every failure is a CairnError that names the node. A
 * write that may have reached one node is never sent to another, unless it is idempotent.
 */
import type { COMPRESSED_CAR_TYPE } from '@cairn/blocks'
import { CairnError, type ErrorCode } from '@cairn/core'
import { compressionFor } from '#compression'
import { askAny } from './failover.ts'
import type { Liveness } from './liveness.ts'
import type { Verify } from './members.ts'
import type { NodeAt } from './node-at.ts'
import { errorOf, JSON_ACCEPTED, jsonOf, piecesIn, type RawResponse, reasonOf } from './responses.ts'
import { createRoster } from './roster.ts'
import type { WorkProgress } from './types.ts'

export type { BlockCompressor, Compression, NodeAt } from './node-at.ts'

/** A failed node is ranked last for this long, ms: about one restart. */
export const AVOID_MS = 30_000
/**
 * Called at least once a second while a node works on a request. The progress is empty if it is not
 * measurable.
 */
export type OnWork = (progress: WorkProgress) => void

export type Fetch = (input: string, init?: RequestInit) => Promise<Response>

/**
 * Sends a request over a raw socket. The signal aborts the response.
 * @throws if no response arrives
 */
export type Post = (
  url: string,
  request: {
    method?: 'GET' | 'POST'
    headers: Record<string, string>
    body: string | Uint8Array
    signal: AbortSignal
    /** Receive a large response into shared memory. */
    sharedMemory?: boolean
    /** Never send the request twice, even if a kept-alive socket has closed. */
    once?: boolean
  }
) => Promise<RawResponse>

export interface Call {
  method?: 'GET' | 'POST' | 'DELETE'
  path: string
  body?: Uint8Array | string
  type?: 'application/json' | 'application/vnd.ipld.car' | typeof COMPRESSED_CAR_TYPE
  accept?: string | undefined
  signal?: AbortSignal | undefined
  /** Like `signal`, but the request then fails as UNREACHABLE. */
  deadline?: AbortSignal
  /** Set if the caller detects stalls itself. */
  unwatched?: boolean
  /** Set for an idempotent POST. */
  repeatable?: boolean
  /**
   * For a write of `anyJson` whose reply was lost: returns its result if a read shows that it was applied.
   * @param sinceMs the earliest time that a node's clock can have given to the write, ms since 1970
   */
  confirm?: (sinceMs: number) => Promise<object | undefined>
  /** Receives this call's progress, instead of the client's listener. */
  onProgress?: OnWork
}

export function jsonPost(path: string, request: object, signal?: AbortSignal): Call {
  return { method: 'POST', path, type: 'application/json', body: JSON.stringify(request), signal }
}

/** A JSON request whose caller detects stalls itself. */
export interface JsonRequest {
  path: string
  body: string
  accept?: string | undefined
  signal: AbortSignal
}

export interface Nodes {
  /** The configured nodes. */
  readonly all: readonly NodeAt[]
  /** The first of them, for calls that no other node can serve. Those wait longer for a silent node. */
  readonly first: NodeAt
  /** Aborts when an embedded node has stopped. It cannot return, so whatever retries must end. */
  readonly closed?: AbortSignal
  /** Whether the client has, or may learn, a second node. */
  readonly canFailOver: boolean
  /** The nodes to use now, with recently failed ones last. A failure can add learned members to them. */
  ranked(): NodeAt[]
  avoid(node: NodeAt): void
  /** Whether the node has failed to answer, and has not answered since. */
  isDown(node: NodeAt): boolean
  setDown(node: NodeAt): void
  /** The node's successful response. @throws the node's error, or UNREACHABLE, BAD_MESSAGE */
  call(node: NodeAt, call: Call): Promise<Response>
  /** The body of a successful POST. */
  pieces(node: NodeAt, request: JsonRequest): Promise<Pick<RawResponse, 'pieces' | 'lasts'>>
  /** The JSON of a call to one node. */
  json(node: NodeAt, call: Call): Promise<unknown>
  /** The JSON of a call to the first node that can answer. A write is applied at most once. */
  anyJson(call: Call): Promise<unknown>
}

/** The errors after which a write may have taken effect, or may yet. */
const UNKNOWN_OUTCOME_CODES: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'UNREACHABLE',
  'TIMEOUT',
  'BAD_MESSAGE',
  'INTERNAL',
  'TOO_FEW_REPLICAS'
])
/** A node that has been silent for longer is probed before a write, ms. Most writes follow a read at once. */
const RECENT_ANSWER_MS = 25
/** How far a node's clock may be behind the client's, if a write is to be recognized, ms. */
const CLOCK_MARGIN_MS = 1_000

/**
 * Keeps each response's composite signal alive. If it were collected, a stalled response could not be
 * aborted.
 */
const responseSignals = new WeakMap<Response, AbortSignal>()

export interface NodesOptions {
  post?: Post | undefined
  onProgress?: OnWork | undefined
  /** Verifies a member's signature. With it, a client with one URL and a token learns the other members. */
  verify?: Verify | undefined
}

export function createNodes(
  urls: readonly { url: string; token?: string | undefined }[],
  fetch: Fetch,
  { post, onProgress, verify }: NodesOptions = {}
): Nodes {
  const all: NodeAt[] = urls.map(({ url, token }) => ({
    url: baseOf(url),
    token: tokenOf(token),
    avoidUntilMs: 0,
    hasAnswered: false,
    compression: compressionFor(baseOf(url))
  }))
  const [configured] = all
  if (configured === undefined) throw new TypeError('a client needs the url of at least one node')
  const learns = verify !== undefined && all.length === 1 && configured.token !== undefined
  const canFailOver = learns || all.length > 1

  const viaFetch = async (node: NodeAt, request: Call, signal: AbortSignal): Promise<Response> => {
    const answer = await fetch(node.url + request.path, initOf(node, request, signal))
    if (isRedirect(answer)) {
      await answer.body?.cancel()
      throw new Error('unexpected redirect')
    }
    responseSignals.set(answer, signal)
    return answer
  }
  /** Uses a raw socket where available, because loading `fetch` takes longer than a small request. */
  const viaSocket: Send<Response | RawResponse> = (node, request, signal) => {
    const { method = 'GET', path, body = '' } = request
    if (post === undefined || method === 'DELETE' || !node.url.startsWith('http:'))
      return viaFetch(node, request, signal)
    const once = !isRepeatable(request)
    return post(node.url + path, { method, headers: headersOf(node, request), body, signal, once })
  }
  const roster = createRoster(
    all,
    {
      async health({ url }, signal) {
        const { ok, body } = await fetch(`${url}/healthz`, { signal, cache: 'no-store' })
        await body?.cancel()
        return { ok }
      },
      // The roster does not know a copy of the node, so the request is sent as it is.
      json: (node, path, signal) => json({ ...node }, { path, deadline: signal })
    },
    learns ? verify : undefined
  )
  /** Undefined unless another node could serve the request. */
  const replaceable = (node: NodeAt): Liveness | undefined =>
    canFailOver && node.sameAs === undefined ? roster.livenessOf(node) : undefined

  /** The successful response. @param abort the signal of the exchange must include this controller's */
  const exchange = async <R extends Response | RawResponse>(
    node: NodeAt,
    request: Call,
    { send, abort, signal }: { send: Send<R>; abort: AbortController; signal: AbortSignal }
  ): Promise<R> => {
    request.signal?.throwIfAborted()
    const liveness = request.unwatched === true ? undefined : roster.livenessOf(node)
    const stops = [
      liveness?.watch('in-any-case', abort),
      replaceable(node)?.watch('if-another-answers', abort)
    ]
    let response: R
    try {
      const admission = roster.admit(node, signal)
      if (admission !== undefined) await admission
      const learning = roster.learnFrom(node, signal)
      response = await send(node, request, signal)
      node.hasAnswered = true
      roster.setAlive(node)
      if (learning !== undefined) await learning
    } catch (cause) {
      request.signal?.throwIfAborted()
      roster.setDown(node)
      if (CairnError.is(cause, 'UNREACHABLE')) throw cause
      throw unreachable(node, abort.signal.aborted ? abort.signal.reason : cause)
    } finally {
      for (const stop of stops) stop?.()
    }
    if (response.status >= 200 && response.status < 300) return response
    const error = await errorOf(node.url, response)
    // A node that is stopping, a proxy without its node, or another program on the node's port.
    if (error.code === 'UNREACHABLE' || error.code === 'BAD_MESSAGE') roster.setDown(node)
    throw error
  }
  /** The successful response. Its body ends too if the node falls silent while another answers. */
  const open = async (node: NodeAt, request: Call, abort: AbortController): Promise<RawResponse> => {
    const signal = signalOf(request, abort)
    const answer = await exchange(node, request, { send: viaSocket, abort, signal })
    const liveness = replaceable(node)
    const pieces = piecesIn(answer)
    return {
      status: answer.status,
      headers: answer.headers,
      lasts: !('lasts' in answer) || answer.lasts,
      pieces: liveness === undefined ? pieces : watchPieces(pieces, liveness, { abort, signal })
    }
  }
  const json = async (node: NodeAt, request: Call): Promise<unknown> => {
    const idleAbort = new AbortController()
    const answer = await open(node, { ...request, accept: JSON_ACCEPTED }, idleAbort)
    const reading = { url: node.url, idleAbort, caller: request.signal }
    try {
      return await jsonOf(answer, { ...reading, onProgress: request.onProgress ?? onProgress })
    } catch (error) {
      if (CairnError.is(error, 'UNREACHABLE')) roster.setDown(node)
      throw error
    }
  }
  /** Fails over only while the write is known not to have been applied. */
  const write = async (request: Call): Promise<unknown> => {
    const sinceMs = Date.now() - CLOCK_MARGIN_MS
    const outcome = await askAny(nodes, async (node) => {
      if (roster.isDown(node) || roster.silenceOf(node) > RECENT_ANSWER_MS)
        await json(node, { path: '/healthz', signal: request.signal })
      try {
        return { result: await json(node, request) }
      } catch (error) {
        if (!CairnError.is(error) || !UNKNOWN_OUTCOME_CODES.has(error.code)) throw error
        nodes.avoid(node)
        return { error }
      }
    })
    if (outcome.error === undefined) return outcome.result
    // If the read fails too, the outcome stays unknown, and the write's own error says why.
    const confirmed = await request.confirm?.(sinceMs).catch(() => request.signal?.throwIfAborted())
    if (confirmed !== undefined) return confirmed
    throw outcomeUnknown(outcome.error)
  }
  const nodes: Nodes = {
    all,
    first: { ...configured, sameAs: configured },
    canFailOver,
    ranked: roster.ranked,
    avoid(node) {
      node.avoidUntilMs = performance.now() + AVOID_MS
    },
    isDown: roster.isDown,
    setDown: roster.setDown,
    call(node, request) {
      const abort = new AbortController()
      return exchange(node, request, { send: viaFetch, abort, signal: signalOf(request, abort) })
    },
    pieces(node, request) {
      const options = { method: 'POST', type: 'application/json', unwatched: true, repeatable: true } as const
      return open(node, { ...request, ...options }, new AbortController())
    },
    json,
    anyJson: (request) =>
      canFailOver && !isRepeatable(request) ? write(request) : askAny(nodes, (node) => json(node, request))
  }
  return nodes
}

type Send<R> = (node: NodeAt, request: Call, signal: AbortSignal) => Promise<R>

function isRepeatable({ method = 'GET', repeatable }: Call): boolean {
  return method === 'GET' || repeatable === true
}

function signalOf({ signal, deadline }: Call, abort: AbortController): AbortSignal {
  const others = [signal, deadline].filter((one) => one !== undefined)
  return others.length === 0 ? abort.signal : AbortSignal.any([...others, abort.signal])
}

/** The watch also ends with the signal, because a reader may abandon the pieces. */
async function* watchPieces(
  pieces: AsyncIterable<Uint8Array>,
  liveness: Liveness,
  { abort, signal }: { abort: AbortController; signal: AbortSignal }
): AsyncGenerator<Uint8Array, void> {
  const stop = liveness.watch('if-another-answers', abort)
  signal.addEventListener('abort', stop, { once: true })
  try {
    for await (const piece of pieces) {
      liveness.answered()
      yield piece
    }
  } finally {
    signal.removeEventListener('abort', stop)
    stop()
  }
}

function outcomeUnknown(cause: CairnError): CairnError {
  if (cause.code !== 'UNREACHABLE') return cause
  return new CairnError('UNREACHABLE', `the outcome of the write is unknown: ${cause.message}`, {
    cause,
    hint: 'read the data to see whether the write took effect, and repeat it if not'
  })
}

/** The signal, which also aborts when the client's embedded node stops. */
export function untilClosed({ closed }: Nodes, signal: AbortSignal | undefined): AbortSignal | undefined {
  return closed && signal ? AbortSignal.any([closed, signal]) : (closed ?? signal)
}

function headersOf({ token }: NodeAt, { type, accept }: Call): Record<string, string> {
  return {
    ...(accept === undefined ? {} : { accept }),
    ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
    ...(type === undefined ? {} : { 'content-type': type })
  }
}

function initOf(node: NodeAt, request: Call, signal: AbortSignal): RequestInit {
  const { method = 'GET', body } = request
  return {
    method,
    headers: headersOf(node, request),
    signal,
    // A node never redirects, and the token must not follow a redirect. With 'error', Node's `fetch` ignores
    // the signal after a garbage collection.
    redirect: 'manual',
    credentials: 'omit',
    cache: 'no-store',
    ...(body === undefined ? {} : { body: body as BodyInit })
  }
}

function isRedirect({ type, status }: Response): boolean {
  return type === 'opaqueredirect' || [301, 302, 303, 307, 308].includes(status)
}

function unreachable(node: NodeAt, cause: unknown): CairnError {
  const reason = reasonOf(cause)
  return new CairnError('UNREACHABLE', `${node.url} can't be reached: ${reason}`, {
    cause,
    hint: /cert/.test(reason)
      ? 'give its certificate, or the fingerprint that it printed at its start, as --trust'
      : 'is the node running? `cairn start` starts one'
  })
}

/** Strips white space, such as a trailing newline or line wrapping. Tokens contain none. */
function tokenOf(text: string | undefined): string | undefined {
  if (text === undefined) return undefined
  const token = `${text}`.replace(/\s+/g, '') // JavaScript callers may pass a Buffer
  if (/^[!-~]*$/.test(token)) return token
  throw new CairnError('BAD_CONFIG', 'the token contains an invalid character', {
    hint: 'copy it again: it consists of letters, digits, - and _'
  })
}

function baseOf(url: string): string {
  const parsed = URL.parse(url)
  if (parsed === null || !/^https?:$/.test(parsed.protocol)) {
    throw new CairnError('BAD_CONFIG', `not the url of a node: ${url}`, {
      hint: 'for example http://127.0.0.1:7401'
    })
  }
  return parsed.href.replace(/\/+$/, '')
}
