/**
 * Scatter-gather: the one way in which a node queries the cluster. A query ends when every node has answered,
 * or at its timeout. The others are reported as silent, and nothing is assumed about them.
 *
 * A request travels as a control message, which may be dropped and is therefore resent, or as an RPC, which
 * either succeeds or fails. A node may answer twice: provisionally, and again after a recount.
 */
import type { PeerId } from '../base/block.ts'
import { RECOUNT_MS_MAX } from './recount.ts'

/** Timeout of a query, ms. A third of it is above the p99 of a round trip behind a stalled event loop. */
export const QUERY_TIMEOUT_MS = 3_000
/** In a larger network a node must first connect to most peers, so the timeout grows with each one. */
const CONNECTED_NODES = 32
const CONNECT_MS = 30
/** Attempts to deliver a control message, spread evenly over the timeout. */
const ATTEMPTS = 3
/** Additional time for final answers, ms. A recount may have to wait for the previous one. */
const FINAL_TIMEOUT_MS = 2 * RECOUNT_MS_MAX
/** Limit on open queries per subject, beyond which every node is reported as silent. Also on those served. */
export const QUERIES_MAX = 128
/** RPCs in flight per query. Each may need a new connection, and the membership table can be huge. */
export const RPCS_MAX = 32

export interface Query<Context, Action, Answer = unknown> {
  /** The type of message that answers it, or `rpc`. */
  readonly answeredBy: string
  readonly subject?: string
  /** Added to the timeout if the request makes a node do slow work, ms. */
  readonly workMs?: number | undefined
  nodes(context: Context): readonly PeerId[]
  request(to: PeerId, context: Context): Action[]
  result(answers: ReadonlyMap<PeerId, Answer>, silent: PeerId[]): Action
}

interface Progress<Context, Action> {
  readonly query: Query<Context, Action>
  readonly answers: Map<PeerId, unknown>
  /** Nodes without an answer. The request has not been sent to those in `unsent` yet. */
  waiting: Set<PeerId>
  readonly unsent: PeerId[]
  readonly provisional: Set<PeerId>
  readonly failed: PeerId[]
  /** The times of the remaining attempts. */
  readonly resendsMs: number[]
  untilMs: number
  /** The timeout has passed, and only final answers are awaited. */
  isExtended: boolean
}

/** The open queries by token. */
export type Queries<Context, Action> = Map<number, Progress<Context, Action>>

export function startQuery<C extends { nowMs: number; slackMs?: number }, A, Answer>(
  open: Queries<C, A>,
  context: C,
  token: number,
  query: Query<C, A, Answer>
): A[] {
  const { answeredBy, subject, workMs = 0 } = query
  const nodes = query.nodes(context)
  const alike = [...open.values()].filter((one) => one.query.subject === subject)
  if (alike.length >= QUERIES_MAX) return [query.result(new Map(), [...nodes])]
  const timeoutMs =
    QUERY_TIMEOUT_MS + (context.slackMs ?? 0) + CONNECT_MS * Math.max(0, nodes.length - 1 - CONNECTED_NODES)
  const [resends, atOnce] = answeredBy === 'rpc' ? [0, RPCS_MAX] : [ATTEMPTS - 1, nodes.length]
  open.set(token, {
    query,
    answers: new Map(),
    waiting: new Set(nodes),
    unsent: nodes.slice(atOnce),
    provisional: new Set(),
    failed: [],
    resendsMs: Array.from({ length: resends }, (_, i) => context.nowMs + ((i + 1) * timeoutMs) / ATTEMPTS),
    untilMs: context.nowMs + timeoutMs + workMs,
    isExtended: false
  })
  const requests = nodes.slice(0, atOnce).flatMap((to) => query.request(to, context))
  return [...requests, ...finishIfComplete(open, token)]
}

/** Ignores duplicate and unsolicited answers. */
export function onQueryAnswer<C, A>(
  open: Queries<C, A>,
  { token, from, isProvisional }: { token: number; from: PeerId; isProvisional: boolean },
  answer: { type: string }
): A[] {
  const progress = open.get(token)
  if (progress?.query.answeredBy !== answer.type) return []
  const { waiting, provisional, answers } = progress
  if (!waiting.delete(from) && (isProvisional || !provisional.delete(from))) return []
  if (isProvisional) provisional.add(from)
  answers.set(from, answer)
  return finishIfComplete(open, token)
}

/** A failed RPC makes its node silent at once. Either way the next node is asked. */
export function onRpcSettled<C, A>(
  open: Queries<C, A>,
  context: C,
  { token, from, isAnswered }: { token: number; from: PeerId; isAnswered: boolean }
): A[] {
  const progress = open.get(token)
  if (progress === undefined || !progress.waiting.delete(from)) return []
  if (!isAnswered) progress.failed.push(from)
  const next = progress.unsent.shift()
  return next === undefined ? finishIfComplete(open, token) : progress.query.request(next, context)
}

/** A node that died or left before its final answer is silent. */
export function queriesForget<C, A>(open: Queries<C, A>, peer: PeerId): A[] {
  return [...open].flatMap(([token, { provisional, waiting }]) => {
    if (!provisional.delete(peer)) return []
    waiting.add(peer)
    return finishIfComplete(open, token)
  })
}

export function queriesDeadline<C, A>(open: Queries<C, A>): number {
  return Math.min(...[...open.values()].map(({ resendsMs, untilMs }) => resendsMs[0] ?? untilMs))
}

export function queriesTick<C extends { nowMs: number }, A>(open: Queries<C, A>, context: C): A[] {
  return [...open].flatMap(([token, progress]) => {
    const { resendsMs, untilMs, provisional, isExtended } = progress
    const due = resendsMs.splice(0, resendsMs.filter((atMs) => atMs <= context.nowMs).length)
    if (context.nowMs < untilMs) return due.length > 0 ? resend(progress, context) : []
    if (isExtended || provisional.size === 0) return finish(open, token, progress)
    progress.isExtended = true
    progress.untilMs += FINAL_TIMEOUT_MS
    return []
  })
}

/** Starts over if an awaited node has gone offline, because the answers so far still rely on it. */
function resend<C, A>(progress: Progress<C, A>, context: C): A[] {
  const { query, answers, provisional } = progress
  const nodes = new Set(query.nodes(context))
  if ([...progress.waiting].some((id) => !nodes.has(id))) {
    progress.waiting = nodes
    answers.clear()
    provisional.clear()
  }
  return [...progress.waiting].flatMap((to) => query.request(to, context))
}

function finishIfComplete<C, A>(open: Queries<C, A>, token: number): A[] {
  const progress = open.get(token)
  if (progress === undefined) return []
  const { waiting, provisional, isExtended } = progress
  return provisional.size > 0 || (waiting.size > 0 && !isExtended) ? [] : finish(open, token, progress)
}

function finish<C, A>(open: Queries<C, A>, token: number, progress: Progress<C, A>): A[] {
  const { query, answers, failed, waiting, provisional } = progress
  open.delete(token)
  return [query.result(answers, [...failed, ...waiting, ...provisional])]
}
