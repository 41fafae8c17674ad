/**
 * Memory reservations for block uploads. Each reserves its announced size so that blocks are stored in large
 * groups. While others wait, a slow upload releases the unused part and continues block by block.
 */
import { createSemaphore } from '@cairn/node'

/** Memory that a slow upload keeps for its next block, bytes: one chunk, even if the block is larger. */
export const COMING_BYTES = 1024 * 1024
/** A client is slow once it has been sending one group for this long, ms: 6 MiB at 12 MB/s. */
const SLOW_MS = 500
/** Interval at which memory is reclaimed while uploads wait, ms. */
const POLL_MS = 250

export interface MemoryLease {
  /** Accounts for received bytes. Returns false if they must be stored before more are read. */
  hold(bytes: number): boolean
  /** Marks the received bytes as being stored; that time does not count against the client. */
  handOn(): void
  /** Marks them as stored; the client may send more. */
  resume(): void
  leave(): void
}

export interface UploadMemory {
  /** @param announced the size that the client has declared, bytes */
  take(announced: number, signal: AbortSignal): Promise<MemoryLease>
  used(): number
}

interface Held {
  bytes: number
  here: number
  /** When the client began sending this group, ms. Undefined while the group is being stored. */
  sinceMs: number | undefined
  isSlow: boolean
  give(part?: number): void
}

/** @param onWait called repeatedly while an upload waits */
export function createUploadMemory(total: number, nowMs: () => number, onWait: () => void): UploadMemory {
  const budget = createSemaphore(total)
  const all = new Set<Held>()
  const reclaim = (): void => {
    for (const held of all) {
      if (held.sinceMs === undefined || nowMs() - held.sinceMs < SLOW_MS) continue
      held.isSlow = true
      shrink(held)
    }
    onWait()
  }
  const waited = async (announced: number, signal: AbortSignal) => {
    const timer = setInterval(reclaim, POLL_MS)
    try {
      return await budget.acquire(announced, signal)
    } finally {
      clearInterval(timer)
    }
  }
  return {
    used: () => budget.used,
    async take(announced, signal) {
      const bytes = Math.min(announced, total)
      const give = await waited(bytes, signal)
      const held: Held = { bytes, here: 0, sinceMs: nowMs(), isSlow: false, give }
      all.add(held)
      return leaseOf(held, nowMs, () => all.delete(held))
    }
  }
}

function leaseOf(held: Held, nowMs: () => number, onLeave: () => void): MemoryLease {
  return {
    hold(bytes) {
      held.here += bytes
      return !held.isSlow
    },
    handOn() {
      held.sinceMs = undefined
    },
    resume() {
      held.here = 0
      held.sinceMs = nowMs()
      if (held.isSlow) shrink(held)
    },
    leave() {
      onLeave()
      held.give()
    }
  }
}

/** Releases the reservation beyond the received bytes and the next block. */
function shrink(held: Held): void {
  const unused = held.bytes - held.here - COMING_BYTES
  if (unused <= 0) return
  held.bytes -= unused
  held.give(unused)
}
