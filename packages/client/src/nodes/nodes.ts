/**
 * HTTP transport to the configured nodes: ranking, failover, and liveness probes of silent nodes. Every
 * failure is a CairnError that names the node.
 */
import type { Block, CarSection, COMPRESSED_CAR_TYPE } from '@cairn/blocks'
import { CairnError, type ErrorCode } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { compressionFor } from '#compression'
import { probeLiveness } from './liveness.ts'
import { errorOf, JSON_ACCEPTED, jsonOf, piecesOf, type RawResponse, reasonOf } from './responses.ts'
import type { WorkProgress } from './types.ts'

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

/** Replaces the blocks that are worth it by their frames. It learns from the earlier blocks of its upload. */
export type BlockCompressor = (blocks: readonly Block[]) => Promise<CarSection[]>

export interface Compression {
  createCompressor(): BlockCompressor
  /** The block in a frame, unverified. @throws CairnError BLOCK_CORRUPT unless it has exactly this size */
  decompress(cid: CID, frame: Uint8Array, size: number): Uint8Array
}

export interface NodeAt {
  readonly url: string
  readonly token: string | undefined
  /** Until this time the node is ranked last. */
  avoidUntilMs: number
  hasAnswered: boolean
  /** Set if blocks should travel compressed to and from this node. */
  readonly compression?: Compression | undefined
  /** Whether its last response to an upload offered to store frames. */
  acceptsCompressed?: boolean
}

export interface Call {
  method?: 'GET' | 'POST' | 'DELETE'
  path: string
  body?: Uint8Array | string
  type?: 'application/json' | 'application/vnd.ipld.car' | typeof COMPRESSED_CAR_TYPE
  accept?: string | undefined
  signal?: AbortSignal | undefined
  /** Set if the caller detects stalls itself. */
  unwatched?: boolean
  /** Set for an idempotent POST. */
  repeatable?: boolean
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
  readonly all: readonly NodeAt[]
  /** The nodes in configured order, with recently failed ones last. */
  ranked(): NodeAt[]
  avoid(node: NodeAt): void
  /** The node's successful response. @throws the node's error, or UNREACHABLE, BAD_MESSAGE */
  call(node: NodeAt, call: Call): Promise<Response>
  /** The body of a successful POST. */
  pieces(node: NodeAt, request: JsonRequest): Promise<Pick<RawResponse, 'pieces' | 'lasts'>>
  /** The JSON of a call to one node. */
  json(node: NodeAt, call: Call): Promise<unknown>
  /** The JSON of a call to the first node that can answer. */
  anyJson(call: Call): Promise<unknown>
}

/** Errors caused by the node or the network, so that another node may succeed. */
const FAILOVER_CODES: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'UNREACHABLE',
  'BUSY',
  'TIMEOUT',
  'BAD_MESSAGE',
  'INTERNAL',
  'UNAUTHORIZED',
  'FORBIDDEN',
  'WRONG_VERSION',
  'FULL',
  'READ_ONLY',
  'TOO_MANY_FILES',
  'DISK_FAILED',
  'STORE_DAMAGED',
  'LOCKED',
  'TOO_FEW_REPLICAS',
  'NO_PROVIDER',
  'BLOCK_CORRUPT',
  'BAD_CAR'
])

export function shouldFailOver(error: CairnError): boolean {
  return FAILOVER_CODES.has(error.code)
}

/**
 * Keeps each response's composite signal alive. If it were collected, a stalled response could not be
 * aborted.
 */
const responseSignals = new WeakMap<Response, AbortSignal>()

export function createNodes(
  urls: readonly { url: string; token?: string | undefined }[],
  fetch: Fetch,
  { post, onProgress }: { post?: Post | undefined; onProgress?: OnWork | undefined } = {}
): Nodes {
  const all: NodeAt[] = urls.map(({ url, token }) => ({
    url: baseOf(url),
    token: tokenOf(token),
    avoidUntilMs: 0,
    hasAnswered: false,
    compression: compressionFor(baseOf(url))
  }))
  if (all.length === 0) throw new TypeError('a client needs the url of at least one node')

  const watched = async <T>(
    node: NodeAt,
    request: Call,
    ask: (signal: AbortSignal) => Promise<T>
  ): Promise<T> => {
    request.signal?.throwIfAborted()
    const probe = (signal: AbortSignal) => fetch(`${node.url}/healthz`, { signal, cache: 'no-store' })
    const watch = request.unwatched === true ? undefined : probeLiveness(probe)
    const signals = [request.signal, watch?.signal].filter((signal) => signal !== undefined)
    const signal = signals.length === 1 ? (signals[0] as AbortSignal) : AbortSignal.any(signals)
    try {
      const answer = await ask(signal)
      node.hasAnswered = true
      return answer
    } catch (cause) {
      request.signal?.throwIfAborted()
      throw unreachable(node, watch?.signal.aborted === true ? watch.signal.reason : cause)
    } finally {
      watch?.stop()
    }
  }
  const call = async (node: NodeAt, request: Call): Promise<Response> => {
    const response = await watched(node, request, async (signal) => {
      const answer = await fetch(node.url + request.path, initOf(node, request, signal))
      if (isRedirect(answer)) {
        await answer.body?.cancel()
        throw new Error('unexpected redirect')
      }
      responseSignals.set(answer, signal)
      return answer
    })
    if (response.ok) return response
    throw await errorOf(node.url, response)
  }
  /** Uses a raw socket where available, because loading `fetch` takes longer than a small request. */
  const rawCall = async (node: NodeAt, request: Call): Promise<Response | RawResponse> => {
    const { method = 'GET', path, body = '' } = request
    if (post === undefined || method === 'DELETE' || !node.url.startsWith('http:')) return call(node, request)
    const once = method === 'POST' && request.repeatable !== true
    const response = await watched(node, request, (signal) =>
      post(node.url + path, { method, headers: headersOf(node, request), body, signal, once })
    )
    if (response.status >= 200 && response.status < 300) return response
    throw await errorOf(node.url, response)
  }
  const pieces: Nodes['pieces'] = async (node, request) => {
    const options = { method: 'POST', type: 'application/json', unwatched: true, repeatable: true } as const
    const answer = await rawCall(node, { ...request, ...options })
    return 'pieces' in answer ? answer : { pieces: piecesOf(answer), lasts: true }
  }
  const json = async (node: NodeAt, request: Call): Promise<unknown> => {
    const idleAbort = new AbortController()
    const caller = request.signal
    const signal = caller === undefined ? idleAbort.signal : AbortSignal.any([caller, idleAbort.signal])
    const query = { ...request, signal, accept: JSON_ACCEPTED }
    const answer = await rawCall(node, query)
    return jsonOf(answer, { url: node.url, idleAbort, caller, onProgress: request.onProgress ?? onProgress })
  }
  const nodes: Nodes = {
    all,
    ranked() {
      const now = performance.now()
      const avoided = (node: NodeAt): number => (node.avoidUntilMs > now ? node.avoidUntilMs : 0)
      return all.toSorted((a, b) => avoided(a) - avoided(b))
    },
    avoid(node) {
      node.avoidUntilMs = performance.now() + AVOID_MS
    },
    call,
    pieces,
    json,
    anyJson: (request) => askAny(nodes, (node) => json(node, request))
  }
  return nodes
}

/** Tries the nodes in order until one answers. @throws the only error, or one that lists all */
export async function askAny<T>(nodes: Nodes, ask: (node: NodeAt) => Promise<T>): Promise<T> {
  const failures: { node: NodeAt; error: CairnError }[] = []
  for (const node of nodes.ranked()) {
    try {
      return await ask(node)
    } catch (error) {
      if (!CairnError.is(error) || !shouldFailOver(error)) throw error
      nodes.avoid(node)
      failures.push({ node, error })
    }
  }
  throw allFailed(failures)
}

/** Error codes by descending informativeness, for combining failures. */
const MOST_INFORMATIVE: readonly ErrorCode[] = [
  'BLOCK_CORRUPT',
  'BAD_CAR',
  'TOO_FEW_REPLICAS',
  'NO_PROVIDER',
  'FULL',
  'UNAUTHORIZED',
  'TIMEOUT',
  'BUSY'
]

/** Distinct failures listed in one error. */
const SHOWN_MAX = 3

/** Combines the errors of several nodes into one that names each node and its failure. */
export function allFailed(
  failures: readonly { node: NodeAt; error: CairnError }[],
  what = 'no node could answer'
): CairnError {
  const [first] = failures
  if (first === undefined) throw new RangeError('no failure')
  if (failures.length === 1) return first.error
  const errors = failures.map(({ error }) => error)
  const code =
    MOST_INFORMATIVE.find((code) => errors.some((error) => error.code === code)) ?? first.error.code
  // Group identical failures.
  const byMessage = Map.groupBy(failures, ({ node, error }) => error.message.replaceAll(node.url, 'it'))
  const summaries = [...byMessage].slice(0, SHOWN_MAX).map(([message, group]) => {
    const [{ node, error }] = group as [(typeof failures)[number]]
    if (group.length > 1) return `${group.length} nodes, such as ${node.url}: ${message}`
    return error.message.includes(node.url) ? error.message : `${node.url}: ${error.message}`
  })
  if (byMessage.size > SHOWN_MAX) summaries.push(`and ${byMessage.size - SHOWN_MAX} more`)
  const hint = errors.find((error) => error.code === code)?.shellHint
  return new CairnError(code, `${what}: ${summaries.join('; ')}`, {
    cause: new AggregateError(errors),
    ...(hint === undefined ? {} : { hint })
  })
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
