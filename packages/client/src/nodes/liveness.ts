/**
 * Liveness probes of a node that has not answered yet: a suspended process keeps its sockets open. Probes
 * overlap, and a late answer counts, because on a full line they queue behind the request's own bytes.
 */
import { CairnError } from '@cairn/core'

/** Interval of the probes, ms. */
const PROBE_MS = 5_000
/** Intervals without an answer after which the node counts as down: by default, and on the slowest line. */
const SILENT_INTERVALS = 4
const SILENT_INTERVALS_MAX = 12
/** The silence may last this multiple of the slowest probe: four retransmissions with backoff. */
const LATENCY_FACTOR = 16

export function probeLiveness(
  probe: (signal: AbortSignal) => Promise<Response>,
  everyMs = PROBE_MS
): { signal: AbortSignal; stop: () => void } {
  const unresponsive = new AbortController()
  const stopped = new AbortController() // separate from `unresponsive`, which also aborts the response body
  let silent = 0
  let limit = SILENT_INTERVALS
  const check = async (): Promise<void> => {
    const startedMs = performance.now()
    const response = await probe(stopped.signal)
    const needed = (LATENCY_FACTOR * (performance.now() - startedMs)) / everyMs
    silent = 0
    limit = Math.min(SILENT_INTERVALS_MAX, Math.max(limit, needed))
    await response.body?.cancel()
  }
  const timer = setInterval(() => {
    if (++silent < limit) return void check().catch(() => {}) // any failure counts as silence
    unresponsive.abort(
      new CairnError('TIMEOUT', `no response or heartbeat for ${(silent * everyMs) / 1_000} s`)
    )
  }, everyMs)
  return {
    signal: unresponsive.signal,
    stop() {
      clearInterval(timer)
      stopped.abort()
    }
  }
}
