/**
 * Upload failover: switches to the next node on failure, and retries all nodes with backoff for a limited
 * time.
 */
import { CairnError } from '@cairn/core'
import { allFailed, shouldFailOver } from '../nodes/failover.ts'
import type { NodeAt } from '../nodes/nodes.ts'
import { retryDelayOf } from '../nodes/responses.ts'
import { wait } from '../nodes/wait.ts'
import type { Upload } from './state.ts'

/** How long an upload retries unreachable nodes, ms: more than a restart takes. */
const FAILOVER_MS = 30_000
/** Initial delay between rounds over all nodes, ms. It doubles each time. */
const ROUND_MS = 250
const ROUND_MS_MAX = 4_000
/** Retries on a busy node before failing over, if there is another node. */
const BUSY_WAITS_MAX = 5
/** How long a batch waits for nodes that are merely busy, ms: above 64 blocks at 256 kbit/s. */
const BUSY_RETRY_MS = 3_600_000

/**
 * Runs `work` on the upload's node, failing over on node errors. All nodes are retried for a limited time,
 * and for longer if they are only busy.
 */
export async function withFailover<T>(upload: Upload, work: (node: NodeAt) => Promise<T>): Promise<T> {
  // Both count from the first failure, because on a slow line the attempt before it may have taken minutes.
  let startedMs: number | undefined
  let lastAliveMs: number | undefined // a BUSY response proves that the node is alive
  const failures = new Map<NodeAt, CairnError>()
  let busy = 0
  for (let round = 0; ;) {
    const { node } = upload
    try {
      return await work(node)
    } catch (error) {
      upload.signal.throwIfAborted()
      if (!CairnError.is(error) || !shouldFailOver(error)) throw error
      startedMs ??= performance.now()
      lastAliveMs ??= startedMs
      if (error.code === 'BUSY') {
        lastAliveMs = performance.now()
        if (lastAliveMs - startedMs > BUSY_RETRY_MS) throw error
        if (upload.nodes.ranked().length === 1 || busy++ < BUSY_WAITS_MAX) {
          await wait(retryDelayOf(error), upload.signal)
          continue
        }
      }
      failures.set(node, error)
      failOver(upload, node, failures)
      if (upload.nodes.ranked().some((one) => !failures.has(one))) continue
      const all = [...failures].map(([node, error]) => ({ node, error }))
      if (performance.now() - lastAliveMs >= retryLimitMs(upload, all))
        throw allFailed(all, 'no node accepted the blocks')
      failures.clear()
      busy = 0
      await wait(Math.min(ROUND_MS * 2 ** round++, ROUND_MS_MAX), upload.signal)
    }
  }
}

/** How long to keep retrying these nodes, ms. By default, a node that has never answered is not retried. */
function retryLimitMs({ holdOutMs }: Upload, failed: readonly { node: NodeAt; error: CairnError }[]): number {
  const transient = failed.filter(({ error }) => error.code === 'UNREACHABLE' || error.code === 'BUSY')
  if (transient.length === 0) return 0
  const wasReachable = transient.some(({ node, error }) => node.hasAnswered || error.code === 'BUSY')
  return holdOutMs ?? (wasReachable ? FAILOVER_MS : 0)
}

/** Switches to the next node, unless another batch has already done so. */
function failOver(upload: Upload, node: NodeAt, failures: ReadonlyMap<NodeAt, unknown>): void {
  upload.nodes.avoid(node)
  if (upload.node !== node) return
  const ranked = upload.nodes.ranked()
  const next = ranked.find((one) => !failures.has(one)) ?? (ranked[0] as NodeAt)
  if (next === node) return
  upload.node = next
  upload.failovers++
}
