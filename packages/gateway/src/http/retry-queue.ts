/**
 * Admission for clients that wait without a connection. Beyond the limit a client gets BUSY with a retry
 * time, and retains its position in the queue if it returns on time, so nobody starves.
 */
import { CairnError } from '@cairn/core'
import { type Clock, createAdmission, type Transfer } from './admission.ts'

/** Limit on reserved queue positions. Further clients get BUSY without a reservation. */
export const RESERVATIONS_MAX = 4_096
/** Bounds of the retry time, ms. Retry-After has a resolution of one second. */
const RETRY_MS_MIN = 1_000
const RETRY_MS_MAX = 10_000
/** A client that retries this much too late loses its position, ms. A round trip on a busy machine. */
const LATE_MS = 3_000
/** Initial estimate of a transfer's duration, ms: a batch of 6 MiB at 20 MB/s. */
const TRANSFER_MS = 300

const retryTimes = new WeakMap<CairnError, number>()

/** The retry time of a BUSY error, ms. */
export function retryAfterMs(error: CairnError): number {
  return retryTimes.get(error) ?? RETRY_MS_MIN
}

/**
 * Returns the function that admits a transfer, or throws BUSY. `clientId` identifies the transfer across
 * retries, and the result releases its permit.
 */
export function createRetryQueue(capacity: number, clock: Clock) {
  const admission = createAdmission(capacity, { clock })
  /** The expiry of each reserved position, in order of arrival. */
  const queue = new Map<string, number>()
  let averageMs = TRANSFER_MS

  const positionOf = (clientId: string, nowMs: number): number => {
    let position = 0
    for (const [id, untilMs] of queue) {
      if (untilMs < nowMs) queue.delete(id)
      else if (id === clientId) break
      else position++
    }
    return position
  }
  return (clientId: string, transfer: Transfer): (() => void) => {
    const nowMs = clock.nowMs()
    const position = positionOf(clientId, nowMs)
    const release = admission.tryAcquire(transfer, position)
    if (release !== undefined) {
      queue.delete(clientId)
      return () => {
        release()
        averageMs += (clock.nowMs() - nowMs - averageMs) / 8
      }
    }
    const rounds = (admission.used() + position + 1 - capacity) / capacity
    const waitMs = Math.min(Math.max(RETRY_MS_MIN, rounds * averageMs), RETRY_MS_MAX)
    if (queue.has(clientId) || queue.size < RESERVATIONS_MAX) queue.set(clientId, nowMs + waitMs + LATE_MS)
    const error = new CairnError('BUSY', `${capacity} transfers are in progress`, {
      hint: `retry in ${Math.ceil(waitMs / 1_000)} s`
    })
    retryTimes.set(error, waitMs)
    throw error
  }
}
