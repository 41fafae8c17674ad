/**
 * Bounded queue of reconfigurations. While nodes are offline they may fail repeatedly for thousands of names,
 * so failures are logged together, with exponential backoff.
 */
import { type PeerId, type RefResult, refFailure } from '@cairn/core'
import { createSemaphore } from '../base/semaphore.ts'

/** Concurrent reconfigurations. Each is a separate update. */
const AT_ONCE_MAX = 4
/** Limit including the queued ones. The core requests dropped ones again. */
const WAITING_MAX = 256
/** Minimum interval between log messages, ms. It doubles each time, up to an hour. */
const QUIET_MS = 60_000
const QUIET_MAX_MS = 3_600_000

export interface Renewal {
  owner: string
  name: string
}

export function createRenewals<T extends Renewal>(
  renew: (request: T) => Promise<RefResult>,
  log: (text: string) => void,
  { nowMs, nameOf }: { nowMs: () => number; nameOf: (peer: PeerId) => string }
): (request: T) => Promise<void> {
  const semaphore = createSemaphore(AT_ONCE_MAX)
  const inProgress = new Set<string>()
  const failed = new Set<string>()
  let quietMs = QUIET_MS
  let logAtMs = Number.NEGATIVE_INFINITY

  const report = (reason: string): void => {
    const now = nowMs()
    if (now < logAtMs) return
    quietMs = now < logAtMs + quietMs ? Math.min(2 * quietMs, QUIET_MAX_MS) : QUIET_MS
    logAtMs = now + quietMs
    const more = failed.size > 1 ? `; the same for ${failed.size - 1} other names` : ''
    log(`could not replace voters or finish an update: ${reason}${more}`)
    failed.clear()
  }
  return async (one) => {
    const key = `${one.owner} ${one.name}`
    if (inProgress.has(key) || inProgress.size >= WAITING_MAX) return
    inProgress.add(key)
    await semaphore.take(1)
    try {
      const result = await renew(one)
      failed.delete(key)
      // `moved`: a later record has been committed, so this update is no longer needed.
      if (result.type === 'acknowledged' || result.type === 'moved') return
      failed.add(key)
      const silent = result.type === 'too-few' ? result.silent.map((peer) => nameOf(peer as PeerId)) : []
      const named = result.type === 'too-few' ? { ...result, silent } : result
      report(refFailure(one.name, named, () => 'another root').message)
    } finally {
      semaphore.give(1)
      inProgress.delete(key)
    }
  }
}
