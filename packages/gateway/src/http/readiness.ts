/** Readiness of a node, for load balancers: whether it can reach the quorums that requests need. */
import { setTimeout as wait } from 'node:timers/promises'
import { CairnError, KEYS_BUCKET } from '@cairn/core'
import type { CairnNode } from '@cairn/node'

/** Time for a quorum to answer, ms. Below the 5 s that most probes wait. */
const QUORUM_TIMEOUT_MS = 3_000
/** A result is reused for this long, ms, because anybody may ask. */
const CACHE_MS = 1_000
const NO_QUORUM = 'this node cannot reach a quorum'

/** Resolves if the node is ready. @throws CairnError with the reason */
export type Readiness = () => Promise<void>

/**
 * Reads the S3 keys from their quorum, as a sample. If only that quorum is lost, a node in the majority still
 * serves the other buckets, and stays ready.
 * @param findProblem a further check, which runs beside that one and never rejects
 */
export function createReadiness(
  node: Pick<CairnNode, 'buckets' | 'peers'>,
  nowMs = () => performance.now(),
  findProblem = async (): Promise<string | undefined> => undefined
): Readiness {
  let result: Promise<void> | undefined
  let untilMs = Number.POSITIVE_INFINITY
  const check = async (): Promise<void> => {
    const timeout = new AbortController()
    const read = node.buckets.get(KEYS_BUCKET, 'ready').then(
      () => true,
      (error: unknown) => CairnError.is(error, 'NOT_FOUND')
    )
    const inTime = <T>(work: Promise<T>, otherwise: T): Promise<T> =>
      Promise.race([work, wait(QUORUM_TIMEOUT_MS, otherwise, { signal: timeout.signal })])
    const [hasQuorum, problem] = await Promise.all([inTime(read, false), inTime(findProblem(), NO_QUORUM)])
    timeout.abort()
    untilMs = nowMs() + CACHE_MS
    const peers = node.peers().filter(({ state }) => state !== 'left')
    const online = peers.filter(({ state }) => state === 'alive').length
    const reason = hasQuorum || (online > 1 && 2 * online > peers.length) ? problem : NO_QUORUM
    if (reason !== undefined) throw new CairnError('TOO_FEW_REPLICAS', reason, { hint: 'cairn status' })
  }
  return () => {
    if (result === undefined || nowMs() >= untilMs) {
      untilMs = Number.POSITIVE_INFINITY
      result = check()
    }
    return result
  }
}
