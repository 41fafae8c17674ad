/** The work of one operation in this process, for its client and its node together. */
import crypto from 'node:crypto'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { syncBuiltinESMExports } from 'node:module'
import { getHeapStatistics, promiseHooks } from 'node:v8'

const REQUEST_CHANNEL = 'http.server.request.start'
const HASH_CALLS = ['hash', 'createHash', 'createHmac'] as const

export type Costs = Record<string, number>

/**
 * The least of each count over the samples. Background work and cold code add to some of them.
 * @param others further counters, which only grow
 */
export async function leastCosts(
  samples: number,
  operation: (sample: number) => PromiseLike<unknown>,
  others: () => Costs
): Promise<Costs> {
  const counts = { requests: 0, promises: 0, hashes: 0 }
  const onRequest = () => void counts.requests++
  const originals = Object.fromEntries(HASH_CALLS.map((name) => [name, crypto[name]]))
  for (const name of HASH_CALLS) {
    const original = crypto[name] as (...all: unknown[]) => unknown
    Object.assign(crypto, { [name]: (...all: unknown[]) => ++counts.hashes && original(...all) })
  }
  syncBuiltinESMExports()
  subscribe(REQUEST_CHANNEL, onRequest)
  const stopCounting = promiseHooks.onInit(() => void counts.promises++)
  const read = (): Costs => ({
    ...counts,
    kilobytes: getHeapStatistics().total_allocated_bytes / 1_000,
    ...others()
  })
  const least: Costs = {}
  try {
    for (let sample = 0; sample < samples; sample++) {
      const before = read()
      await operation(sample)
      for (const [name, after] of Object.entries(read()))
        least[name] = Math.min(
          least[name] ?? Number.POSITIVE_INFINITY,
          Math.round(after - (before[name] ?? 0))
        )
    }
    return least
  } finally {
    stopCounting()
    unsubscribe(REQUEST_CHANNEL, onRequest)
    Object.assign(crypto, originals)
    syncBuiltinESMExports()
  }
}
