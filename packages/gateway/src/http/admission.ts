/**
 * Admission control for block transfers. Beyond the limit a client gets BUSY with a retry time, and keeps its
 * position in the queue if it returns on time, so nobody starves. While others wait, an idle transfer is
 * evicted.
 */
import { CairnError } from '@cairn/core'

/** Limit on reserved queue positions. Further clients get BUSY without a reservation. */
export const RESERVATIONS_MAX = 4_096
/** Bounds of the retry time, ms. Retry-After has a resolution of one second. */
const RETRY_MS_MIN = 1_000
const RETRY_MS_MAX = 10_000
/**
 * A client that retries this much too late loses its position, ms. A guess: a round trip on a busy machine.
 */
const LATE_MS = 3_000
/** Initial estimate of a transfer's duration, ms: a batch of 6 MiB at 20 MB/s. */
const TRANSFER_MS = 300
/** Idle time after which a transfer may be evicted, ms. Above a round trip and a retransmission. */
export const IDLE_MS = 5_000

/** The slot of an admitted transfer. */
export interface TransferSlot {
  /** Marks the transfer as waiting for its client, until `resume`. */
  awaitClient(): void
  resume(): void
  /** Marks the transfer as holding upload memory, for which others may wait. */
  holdsMemory(): void
  leave(): void
}

export interface TransferAdmission {
  /**
   * Takes a slot, or reserves a queue position. `who` identifies the upload or reader across retries. `lose`
   * is called on eviction, and must end the transfer.
   * @throws CairnError BUSY; `retryAfterMs` gives the retry time
   */
  enter(who: string, lose: (error: CairnError) => void): TransferSlot
  /** Called while uploads wait for memory. Evicts the longest-idle transfer that holds some. */
  dropIdle(): void
}

interface Running {
  /** Since when the transfer has waited for its client, ms. */
  idleSinceMs: number
  holdsMemory: boolean
  lose: (error: CairnError) => void
}

const waits = new WeakMap<CairnError, number>()

/** The retry time of a BUSY error, ms. */
export function retryAfterMs(error: CairnError): number {
  return waits.get(error) ?? RETRY_MS_MIN
}

export function createTransferAdmission(total: number, nowMs: () => number): TransferAdmission {
  /** The expiry of each reserved position, in order of arrival. */
  const line = new Map<string, number>()
  const running = new Set<Running>()
  let tookMs = TRANSFER_MS

  /** The number of queued clients ahead of this one. */
  const ahead = (who: string, now: number): number => {
    let before = 0
    for (const [each, untilMs] of line) {
      if (untilMs < now) line.delete(each)
      else if (each === who) return before
      else before++
    }
    return before
  }
  const dropOf = (some: readonly Running[]): void => {
    const lastMs = nowMs() - IDLE_MS
    const [first, ...rest] = some
    if (first === undefined) return
    const idlest = rest.reduce((a, b) => (b.idleSinceMs < a.idleSinceMs ? b : a), first)
    if (idlest.idleSinceMs > lastMs) return
    idlest.idleSinceMs = Number.POSITIVE_INFINITY
    idlest.lose(
      new CairnError('TIMEOUT', `the transfer was idle for ${IDLE_MS / 1_000} s while others waited`, {
        hint: 'retry; acknowledged blocks need not be sent again'
      })
    )
  }
  return {
    dropIdle: () => dropOf([...running].filter(({ holdsMemory }) => holdsMemory)),
    enter(who, lose) {
      const now = nowMs()
      const before = ahead(who, now)
      if (running.size + before < total) {
        line.delete(who)
        const one = { idleSinceMs: Number.POSITIVE_INFINITY, holdsMemory: false, lose }
        running.add(one)
        return {
          awaitClient() {
            one.idleSinceMs = nowMs()
          },
          resume() {
            one.idleSinceMs = Number.POSITIVE_INFINITY
          },
          holdsMemory() {
            one.holdsMemory = true
          },
          leave() {
            if (running.delete(one)) tookMs += (nowMs() - now - tookMs) / 8
          }
        }
      }
      dropOf([...running])
      const rounds = (running.size + before + 1 - total) / total
      const waitMs = Math.min(Math.max(RETRY_MS_MIN, rounds * tookMs), RETRY_MS_MAX)
      if (line.has(who) || line.size < RESERVATIONS_MAX) line.set(who, now + waitMs + LATE_MS)
      const error = new CairnError('BUSY', `${total} transfers are in progress`, {
        hint: `retry in ${Math.ceil(waitMs / 1_000)} s`
      })
      waits.set(error, waitMs)
      throw error
    }
  }
}
