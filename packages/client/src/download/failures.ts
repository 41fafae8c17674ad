/** Classification of failed block requests, and the choice of where to retry each missing block. */
import { CairnError } from '@cairn/core'
import { AVOID_MS, type NodeAt } from '../nodes/nodes.ts'
import { reasonOf, retryDelayOf } from '../nodes/responses.ts'
import type { Source } from './direct.ts'
import type { PendingBlock, Queue } from './pending-blocks.ts'

/** Retries of one block on a busy node. */
const BUSY_RETRIES_MAX = 20

/** An error response, unreachable, stalled, still fetching, truncated, or wrong content. */
export interface Failure {
  readonly type: 'refused' | 'unreachable' | 'stalled' | 'slow' | 'torn' | 'wrong'
  readonly error: CairnError
}

export function failureOf(
  node: NodeAt,
  cause: unknown,
  at: { hasResponse: boolean; stalled: boolean }
): Failure {
  if (at.stalled) return { type: 'stalled', error: cause as CairnError }
  if (!CairnError.is(cause)) {
    const error = new CairnError('UNREACHABLE', `lost the connection to ${node.url}: ${reasonOf(cause)}`, {
      cause
    })
    return { type: 'torn', error }
  }
  if (!at.hasResponse) {
    const isTransport = cause.code === 'UNREACHABLE' || cause.code === 'BAD_MESSAGE'
    return { type: isTransport ? 'unreachable' : 'refused', error: cause }
  }
  const { code, message, shellHint: hint } = cause
  return {
    type: 'wrong',
    error: CairnError.from({
      code,
      message: `${node.url}: ${message}`,
      ...(hint === undefined ? {} : { hint })
    })
  }
}

/** Error codes that concern one block, not the rest of the request. */
const PER_BLOCK_CODES: ReadonlySet<string> = new Set([
  'NO_PROVIDER',
  'NOT_FOUND',
  'TIMEOUT',
  'BLOCK_CORRUPT',
  'BAD_CID'
])

/** Requeues the blocks that a holder failed to deliver, for the next holder or the configured nodes. */
export function requeue(
  queue: Queue,
  {
    source,
    failure: { type, error },
    undelivered
  }: { source: Source; failure: Failure; undelivered: PendingBlock[] }
): void {
  const isPerBlock = type === 'refused' && PER_BLOCK_CODES.has(error.code)
  if (type === 'refused' && error.code === 'BUSY')
    source.restUntilMs = performance.now() + retryDelayOf(error)
  else if (!isPerBlock) {
    source.restUntilMs = performance.now() + source.restMs
    source.restMs = Math.min(AVOID_MS, 2 * source.restMs)
  }
  for (const pending of isPerBlock ? undelivered.slice(0, 1) : undelivered)
    pending.failedSources = [...pending.failedSources, source]
  queue.waiting.unshift(...undelivered)
}

/** Attributes a failed request to the node and to its undelivered blocks. */
export function recordFailure(
  queue: Queue,
  {
    node,
    failure,
    undelivered,
    delivered
  }: { node: NodeAt; failure: Failure; undelivered: PendingBlock[]; delivered: number }
): void {
  const { type, error } = failure
  const busy =
    type === 'refused' &&
    error.code === 'BUSY' &&
    undelivered.every((pending) => pending.busy < BUSY_RETRIES_MAX)
  if (busy) {
    for (const pending of undelivered) pending.busy++
    queue.backoffUntilMs.set(node, performance.now() + retryDelayOf(error))
  } else {
    const isPerBlock = type === 'refused' && PER_BLOCK_CODES.has(error.code)
    if (!isPerBlock) queue.nodes.avoid(node)
    if (type === 'stalled' || (type === 'torn' && delivered === 0)) queue.nodes.setDown(node)
    for (const pending of undelivered.slice(0, blamedCount(type, isPerBlock, delivered))) {
      pending.failures = new Map(pending.failures).set(node, error)
    }
  }
  queue.waiting.unshift(...undelivered)
}

/** How many of the undelivered blocks must not be requested from this node again. */
function blamedCount(type: Failure['type'], isPerBlock: boolean, delivered: number): number {
  if (type === 'slow') return 0 // it gets more time if the other nodes are no faster
  // Truncated after some progress: retry, so that the node can report the error for the next block.
  if (type === 'torn' && delivered > 0) return 0
  return isPerBlock || type === 'wrong' || delivered > 0 ? 1 : Number.POSITIVE_INFINITY
}
