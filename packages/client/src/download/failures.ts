/** Classification of failed block requests, and the choice of where to retry each missing block. */
import { CairnError } from '@cairn/core'
import { AVOID_MS, type NodeAt } from '../nodes/nodes.ts'
import { reasonOf, waitAfter } from '../nodes/responses.ts'
import type { Source } from './direct.ts'
import type { PendingBlock, Queue } from './pending-blocks.ts'

/** Retries of one block on a busy node. */
const BUSY_RETRIES_MAX = 20

/** The kind of failure: an error response, unreachable, stalled, truncated, or wrong content. */
interface Failure {
  readonly type: 'refused' | 'unreachable' | 'stalled' | 'torn' | 'wrong'
  readonly error: CairnError
}

export function failureOf(node: NodeAt, cause: unknown, at: { begun: boolean; stalled: boolean }): Failure {
  if (at.stalled) return { type: 'stalled', error: cause as CairnError }
  if (!CairnError.is(cause)) {
    const error = new CairnError('UNREACHABLE', `lost the connection to ${node.url}: ${reasonOf(cause)}`, {
      cause
    })
    return { type: 'torn', error }
  }
  if (!at.begun) {
    const ours = cause.code === 'UNREACHABLE' || cause.code === 'BAD_MESSAGE'
    return { type: ours ? 'unreachable' : 'refused', error: cause }
  }
  const { code, message, hint } = cause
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
const OF_ONE_BLOCK: ReadonlySet<string> = new Set([
  'NO_PROVIDER',
  'NOT_FOUND',
  'TIMEOUT',
  'BLOCK_CORRUPT',
  'BAD_CID'
])

/** Requeues the blocks that a holder failed to deliver, for the next holder or the configured nodes. */
export function requeue(
  queue: Queue,
  { source, failure: { type, error }, left }: { source: Source; failure: Failure; left: PendingBlock[] }
): void {
  const ofOne = type === 'refused' && OF_ONE_BLOCK.has(error.code)
  if (type === 'refused' && error.code === 'BUSY') source.restUntilMs = performance.now() + waitAfter(error)
  else if (!ofOne) {
    source.restUntilMs = performance.now() + source.restMs
    source.restMs = Math.min(AVOID_MS, 2 * source.restMs)
  }
  for (const wanted of ofOne ? left.slice(0, 1) : left) wanted.passed = [...wanted.passed, source]
  queue.waiting.unshift(...left)
}

/** Attributes a failed request to the node and to its undelivered blocks. */
export function blame(
  queue: Queue,
  { node, failure, left, got }: { node: NodeAt; failure: Failure; left: PendingBlock[]; got: number }
): void {
  const { type, error } = failure
  const busy =
    type === 'refused' && error.code === 'BUSY' && left.every((wanted) => wanted.busy < BUSY_RETRIES_MAX)
  if (busy) {
    for (const wanted of left) wanted.busy++
    queue.restUntilMs.set(node, performance.now() + waitAfter(error))
  } else {
    const ofOne = type === 'refused' && OF_ONE_BLOCK.has(error.code)
    if (!ofOne) queue.nodes.avoid(node)
    for (const wanted of left.slice(0, blamedOf(type, ofOne, got))) {
      wanted.failures = new Map(wanted.failures).set(node, error)
    }
  }
  queue.waiting.unshift(...left)
}

/** How many of the undelivered blocks must not be requested from this node again. */
function blamedOf(type: Failure['type'], ofOne: boolean, got: number): number {
  // Truncated after some progress: retry, so that the node can report the error for the next block.
  if (type === 'torn' && got > 0) return 0
  return ofOne || type === 'wrong' || got > 0 ? 1 : Number.POSITIVE_INFINITY
}
