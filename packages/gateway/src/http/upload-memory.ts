/**
 * Memory reservations for block uploads. Each reserves its announced size so that blocks are stored in large
 * groups. While others wait, a slow upload releases the unused part and continues block by block.
 */
import { createSemaphore } from '@cairn/node'

/**
 * Room for what is on its way to a slow client's next block, bytes: the size of a chunk. A larger block takes
 * no more.
 */
export const COMING_BYTES = 1024 * 1024
/**
 * A client is slow when it has been sending one group for this long, ms. A batch of 6 MiB takes that at 12
 * MB/s.
 */
const SLOW_MS = 500
/** How often to look for room while somebody waits, ms. */
const LOOK_MS = 250

export interface Room {
  /**
   * Says that this many bytes more are here. Returns false if they are to be handed on before the next come.
   */
  hold(bytes: number): boolean
  /** Says that what is here is being handed on, so that nobody waits for the client now. */
  handOn(): void
  /** Says that it was handed on, and that the client may send more. */
  goOn(): void
  leave(): void
}

export interface Rooms {
  /** @param announced how many bytes the client says that it will send */
  take(announced: number, signal: AbortSignal): Promise<Room>
  used(): number
}

interface Held {
  bytes: number
  here: number
  /** Since when the client has been sending this group, ms. Undefined while the group is handed on. */
  sinceMs: number | undefined
  isSlow: boolean
  give(part?: number): void
}

/** @param onWait is called again and again while somebody waits */
export function createRooms(total: number, nowMs: () => number, onWait: () => void): Rooms {
  const budget = createSemaphore(total)
  const all = new Set<Held>()
  const makeRoom = (): void => {
    for (const held of all) {
      if (held.sinceMs === undefined || nowMs() - held.sinceMs < SLOW_MS) continue
      held.isSlow = true
      shrink(held)
    }
    onWait()
  }
  const waited = async (announced: number, signal: AbortSignal) => {
    const looking = setInterval(makeRoom, LOOK_MS)
    try {
      return await budget.acquire(announced, signal)
    } finally {
      clearInterval(looking)
    }
  }
  return {
    used: () => budget.used,
    async take(announced, signal) {
      const bytes = Math.min(announced, total)
      const give = await waited(bytes, signal)
      const held: Held = { bytes, here: 0, sinceMs: nowMs(), isSlow: false, give }
      all.add(held)
      return roomOf(held, nowMs, () => all.delete(held))
    }
  }
}

function roomOf(held: Held, nowMs: () => number, onLeave: () => void): Room {
  return {
    hold(bytes) {
      held.here += bytes
      return !held.isSlow
    },
    handOn() {
      held.sinceMs = undefined
    },
    goOn() {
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

/** Gives back the room of what is neither here nor in the block on its way. */
function shrink(held: Held): void {
  const spare = held.bytes - held.here - COMING_BYTES
  if (spare <= 0) return
  held.bytes -= spare
  held.give(spare)
}
