/**
 * Admission control for transfers: a weighted FIFO semaphore whose holders cannot block others by stalling.
 * For each request that waits, the transfer whose client has been idle the longest is evicted.
 */
import { createSemaphore, type Release, type SemaphoreOptions } from '@cairn/node'

/** Default idle time after which a transfer may be evicted, ms. Above a round trip and a retransmission. */
export const IDLE_MS = 5_000
/** Default queue limit. */
const WAITING_MAX = 1_024
/** Idle time is counted in polls of this many ms, so that a busy event loop makes no client look idle. */
const POLL_MS = 100

/** A client on a slow line may be idle for this multiple of its longest pause so far, up to a limit in ms. */
const PAUSE_FACTOR = 4
const IDLE_MS_MAX = 20_000

export interface Transfer {
  /** The longest wait for the client that ended in progress, ms. */
  longestPauseMs?(): number
  /** A number that changes when the client makes progress. Undefined unless the transfer waits for it. */
  progress(): number | undefined
  /** Must end the transfer, and so release its permit. */
  evict(): void
  /** Called repeatedly while others wait, so that the transfer can release its permit, or a part of it. */
  onContention?(idleMs: number): void
}

export interface Clock {
  nowMs(): number
  /** Returns the function that stops the timer. */
  every(ms: number, tick: () => void): () => void
}

export const SYSTEM_CLOCK: Clock = {
  nowMs: () => performance.now(),
  every(ms, tick) {
    const timer = setInterval(tick, ms).unref()
    return () => clearInterval(timer)
  }
}

export interface Admission {
  /** Waits for a permit. @throws the signal's reason, or the refusal (BUSY) if the queue is full */
  acquire(transfer: Transfer, signal: AbortSignal, amount?: number): Promise<Release>
  /** Takes a permit only if more than `reserved` are free. Otherwise it evicts an idle transfer, if any. */
  tryAcquire(transfer: Transfer, reserved: number): Release | undefined
  used(): number
}

export function createAdmission(
  capacity: number,
  options: SemaphoreOptions & { idleMs?: number; clock?: Clock } = {}
): Admission {
  const { idleMs = IDLE_MS, clock = SYSTEM_CLOCK } = options
  const permits = createSemaphore(capacity, { waitingMax: WAITING_MAX, ...options })
  const running = new Map<Transfer, { progress: number | undefined; idleMs: number }>()
  let stopPolling: (() => void) | undefined

  const limitOf = ({ longestPauseMs }: Transfer): number =>
    Math.max(idleMs, Math.min(IDLE_MS_MAX, PAUSE_FACTOR * (longestPauseMs?.() ?? 0)))
  const evictIdle = (count: number): void => {
    const idle = [...running].filter(
      ([transfer, seen]) => seen.idleMs >= limitOf(transfer) && transfer.progress() === seen.progress
    )
    for (const [transfer] of idle.sort(([, a], [, b]) => b.idleMs - a.idleMs).slice(0, count)) {
      running.delete(transfer)
      transfer.evict()
    }
  }
  const poll = (): void => {
    for (const [transfer, seen] of running) {
      const progress = transfer.progress()
      seen.idleMs = progress !== undefined && progress === seen.progress ? seen.idleMs + POLL_MS : 0
      seen.progress = progress
    }
    if (permits.waiting > 0) for (const [transfer, seen] of running) transfer.onContention?.(seen.idleMs)
    evictIdle(permits.waiting)
    if (running.size > 0) return
    stopPolling?.()
    stopPolling = undefined
  }
  const admit = (transfer: Transfer, release: Release): Release => {
    running.set(transfer, { progress: undefined, idleMs: 0 })
    stopPolling ??= clock.every(POLL_MS, poll)
    return (part) => {
      if (part === undefined) running.delete(transfer)
      release(part)
    }
  }
  return {
    acquire: async (transfer, signal, amount = 1) => admit(transfer, await permits.acquire(amount, signal)),
    tryAcquire(transfer, reserved) {
      const release = permits.free > reserved ? permits.tryAcquire(1) : undefined
      if (release === undefined) evictIdle(1)
      return release && admit(transfer, release)
    },
    used: () => permits.used
  }
}

/** A transfer that reports itself when it waits for its client. */
export interface TrackedTransfer extends Transfer {
  awaitClient(): void
  resume(): void
}

export function trackTransfer(evict: () => void, clock = SYSTEM_CLOCK): TrackedTransfer {
  let waits = 0
  let isWaiting = false
  let sinceMs = 0
  let longestMs = 0
  return {
    longestPauseMs: () => longestMs,
    progress: () => (isWaiting ? waits : undefined),
    evict() {
      isWaiting = false // it may hold another permit, and must be evicted only once
      evict()
    },
    awaitClient() {
      waits++
      sinceMs = clock.nowMs()
      isWaiting = true
    },
    resume() {
      if (isWaiting) longestMs = Math.max(longestMs, clock.nowMs() - sinceMs)
      isWaiting = false
    }
  }
}
