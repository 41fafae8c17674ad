/** Repeated authentication of a request in progress, so that no stream outlives its credential. */
import type { ServerResponse } from 'node:http'

/** Interval of the checks, ms. Most requests end before the first, and most checks hit a cache. */
const RECHECK_MS = 1_000
/** Intervals for which checks may fail or hang. That outlasts a failover, which must not break transfers. */
const UNCONFIRMED_MAX = 30

/**
 * Closes the connection once the credential is revoked or has expired, so that neither the request nor the
 * response looks complete. @param isValid rejects if it cannot tell
 */
export function closeWhenRevoked(
  res: Pick<ServerResponse, 'destroyed'> & { destroy(): void; once(event: 'close', run: () => void): void },
  isValid: () => Promise<boolean>,
  intervalMs = RECHECK_MS
): void {
  if (res.destroyed) return
  let [unconfirmed, isChecking, isOver] = [0, false, false]
  const stop = (): void => {
    isOver = true
    clearInterval(timer)
  }
  const close = (): void => {
    if (!isOver) res.destroy()
    stop()
  }
  const timer = setInterval(async () => {
    if (++unconfirmed > UNCONFIRMED_MAX) return close()
    if (isChecking) return
    isChecking = true
    const [check] = await Promise.allSettled([isValid()])
    isChecking = false
    if (check.status === 'rejected') return // new requests report the error
    if (check.value) unconfirmed = 0
    else close()
  }, intervalMs).unref()
  res.once('close', stop)
}
