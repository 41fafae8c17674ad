/**
 * Cluster queries as promises. The core's fan-out (`core/src/safety/fan-out.ts`) decides when a node is
 * asked, how long it is awaited, and which nodes count as silent.
 */
import {
  type BlockKey,
  CairnError,
  type Codec,
  type CoreEvent,
  decode,
  encode,
  isOnline,
  members,
  type PeerId,
  struct
} from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import type { CoreAnswer, PendingRequest } from './runtime.ts'
import type { Shell } from './shell.ts'

export type CoreRequestDeps = Pick<Shell, 'coreRequests' | 'dispatch' | 'usable'>
export type QueryDeps = CoreRequestDeps &
  Pick<Shell, 'id' | 'claimer' | 'core' | 'transport' | 'rpcHandlers' | 'nameOf' | 'log'>

/** The core's limit on keys per inquiry. */
export const INQUIRY_KEYS = 512

/** The action that answers each request to the core. */
interface AnswerTypes {
  survey: 'surveyed'
  inquire: 'inquired'
  'list-at-risk': 'at-risk-listed'
  query: 'queried'
  challenge: 'challenged'
}
export type AnswerTo<T extends keyof AnswerTypes> = Extract<CoreAnswer, { type: AnswerTypes[T] }>

let nextRequest = 1

/** Dispatches a request and resolves with the core's result. */
export function askCore<T extends keyof AnswerTypes>(
  shell: CoreRequestDeps,
  type: T,
  fields: Omit<Extract<CoreEvent, { type: T }>, 'type' | 'request'>,
  call?: PendingRequest['call']
): Promise<AnswerTo<T>> {
  const request = nextRequest++
  return new Promise((resolve, reject) => {
    shell.usable()
    shell.coreRequests.set(request, { resolve: resolve as PendingRequest['resolve'], reject, call })
    shell.dispatch({ ...fields, type, request } as CoreEvent)
  })
}

/** Finds the holders of at most `INQUIRY_KEYS` blocks. */
export function inquire(shell: CoreRequestDeps, keys: BlockKey[]): Promise<AnswerTo<'inquire'>> {
  return askCore(shell, 'inquire', { keys })
}

/** Sums the nodes' verified counts; with `without`, as if those nodes were lost. */
export function survey(
  shell: CoreRequestDeps & Pick<Shell, 'expediteSummaries'>,
  without: readonly PeerId[] = []
): Promise<AnswerTo<'survey'>> {
  shell.expediteSummaries()
  return askCore(shell, 'survey', { verified: true, without })
}

export function onlineNodes({ core }: Pick<Shell, 'core'>): PeerId[] {
  return members(core.membership).flatMap(({ id, state }) => (isOnline(state) ? [id] : []))
}

/** The other online nodes of a private network. Nodes of other networks do not report to each other. */
export function privatePeers(shell: Pick<Shell, 'id' | 'claimer' | 'core'>): PeerId[] {
  return shell.claimer.shared ? onlineNodes(shell).filter((id) => id !== shell.id) : []
}

/** The codec of a request without content. */
export const NO_CONTENT = struct({})

export interface RpcQuery<Request, Response> {
  subject: string
  request: Codec<Request>
  response: Codec<Response>
  /** Added to the timeout if the request makes a node do slow work, ms. */
  workMs?: number
}

/** A node whose Cairn version does not know the query is in neither list. */
export interface QueryResult<T> {
  answers: Map<PeerId, T>
  /** The nodes whose call failed or timed out. */
  silent: PeerId[]
}

/** The state of work that all nodes were asked to do. */
export interface ClusterProgress {
  /** False while it continues on some node. */
  isComplete: boolean
  /** The nodes on which it failed, or which did not answer. */
  failed: PeerId[]
}

export function serveQuery<Request, Response>(
  { rpcHandlers }: Pick<Shell, 'rpcHandlers'>,
  { subject, request, response }: RpcQuery<Request, Response>,
  respond: (request: Request, from: PeerId) => Response | Promise<Response>
): void {
  rpcHandlers.set(subject, async (from, content) =>
    encode(response, await respond(decode(request, content), from))
  )
}

/** Sends one request to each node. */
export function queryNodes<Request, Response>(
  shell: QueryDeps,
  query: RpcQuery<Request, Response>,
  request: Request,
  nodes: readonly PeerId[] = privatePeers(shell)
): Promise<QueryResult<Response>> {
  const content = encode(query.request, request)
  return callNodes(shell, query, nodes, async (peer) => {
    const answer = await shell.transport.ask(peer, query.subject, content)
    return answer && decode(query.response, answer)
  })
}

/** Like `queryNodes`, for an exchange that is more than one request and its response. */
export async function callNodes<T>(
  shell: QueryDeps,
  { subject, workMs }: { subject: string; workMs?: number },
  nodes: readonly PeerId[],
  call: (peer: PeerId) => Promise<T | undefined>
): Promise<QueryResult<T>> {
  const received = new Map<PeerId, T>()
  if (nodes.length === 0) return { answers: received, silent: [] }
  const { silent } = await askCore(shell, 'query', { subject, nodes, workMs }, async (peer) => {
    try {
      const answer = await call(peer)
      if (answer !== undefined) received.set(peer, answer)
      return true
    } catch (error) {
      if (!CairnError.is(error, 'UNREACHABLE'))
        shell.log(
          'warn',
          `the ${subject} query to ${shell.nameOf(peer)} failed: ${asCairnError(error).message}`
        )
      return false
    }
  })
  for (const peer of silent) received.delete(peer) // its answer may have come after the timeout
  const inOrder = nodes.flatMap((peer) =>
    received.has(peer) ? [[peer, received.get(peer) as T] as const] : []
  )
  return { answers: new Map(inOrder), silent }
}
