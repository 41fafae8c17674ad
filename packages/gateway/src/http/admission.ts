/**
 * Admission control for block transfers. Beyond the limit a client gets BUSY with a retry time, and keeps its
 * position in the queue if it returns on time, so nobody starves. While others wait, an idle transfer is
 * evicted.
 */
import { CairnError } from '@cairn/core'

/** How many places in line are kept. Others are told to come back, and get none. */
export const LINE_MAX = 4_096
/** The shortest and the longest time that one is told to wait, ms. A Retry-After is in seconds. */
const RETRY_MS_MIN = 1_000
const RETRY_MS_MAX = 10_000
/**
 * A client that comes back this much later than told has lost its place, ms. A guess: a round trip and a busy
 * machine.
 */
const LATE_MS = 3_000
/** How long a transfer takes, ms, until one has ended. A batch of 6 MiB at 20 MB/s. */
const TOOK_MS = 300
/**
 * A client for which a transfer waits this long may lose its place, ms. Above a round trip and a lost packet.
 */
export const IDLE_MS = 5_000

/** A transfer under way. */
export interface Place {
  /** Says that the transfer waits for its client to send or to read, until `goOn`. */
  awaitClient(): void
  goOn(): void
  /** Says that the transfer has room that other uploads may wait for. */
  holdsRoom(): void
  leave(): void
}

export interface Places {
  /**
   * Takes a place, or one in line. `who` is the same for all transfers of one upload, or of one reader.
   * `lose` is called when the place goes to others, and must end the transfer.
   * @throws CairnError BUSY; `retryAfterMs` tells when to come back
   */
  enter(who: string, lose: (error: CairnError) => void): Place
  /**
   * Called when uploads wait for room. Of the transfers that have some, the one whose client is idle for
   * longest loses its place.
   */
  dropIdle(): void
}

interface Running {
  /** Since when its client is waited for, ms. */
  idleSinceMs: number
  holdsRoom: boolean
  lose: (error: CairnError) => void
}

const waits = new WeakMap<CairnError, number>()

/** After how long a client that was given this BUSY is to ask again, ms. */
export function retryAfterMs(error: CairnError): number {
  return waits.get(error) ?? RETRY_MS_MIN
}

export function createPlaces(total: number, nowMs: () => number): Places {
  /** Until when each place in line is kept. The first told is the first. */
  const line = new Map<string, number>()
  const running = new Set<Running>()
  let tookMs = TOOK_MS

  /** How many in the line are before it. */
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
    dropIdle: () => dropOf([...running].filter(({ holdsRoom }) => holdsRoom)),
    enter(who, lose) {
      const now = nowMs()
      const before = ahead(who, now)
      if (running.size + before < total) {
        line.delete(who)
        const one = { idleSinceMs: Number.POSITIVE_INFINITY, holdsRoom: false, lose }
        running.add(one)
        return {
          awaitClient() {
            one.idleSinceMs = nowMs()
          },
          goOn() {
            one.idleSinceMs = Number.POSITIVE_INFINITY
          },
          holdsRoom() {
            one.holdsRoom = true
          },
          leave() {
            if (running.delete(one)) tookMs += (nowMs() - now - tookMs) / 8
          }
        }
      }
      dropOf([...running])
      const turns = (running.size + before + 1 - total) / total
      const waitMs = Math.min(Math.max(RETRY_MS_MIN, turns * tookMs), RETRY_MS_MAX)
      if (line.has(who) || line.size < LINE_MAX) line.set(who, now + waitMs + LATE_MS)
      const error = new CairnError('BUSY', `${total} transfers are in progress`, {
        hint: `retry in ${Math.ceil(waitMs / 1_000)} s`
      })
      waits.set(error, waitMs)
      throw error
    }
  }
}
