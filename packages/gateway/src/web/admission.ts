/**
 * Answers take turns: only so many go on at once, and the next wait. While somebody waits, an answer whose
 * reader has taken nothing for some seconds is cut. A player that pauses asks again for the rest.
 */
import type { ServerResponse } from 'node:http'
import { createBudget } from '../http/budget.ts'
import { HttpError } from './http-error.ts'

/** How many answers are under way at once, each with up to 16 blocks in memory. */
const ANSWERS_MAX = 64
/** How many wait. Others are told to come back. */
const WAITING_MAX = 1_024
/** A reader that takes nothing for this long may lose its turn, ms. Above a round trip and a lost packet. */
const IDLE_MS = 5_000
/** How often to look at the readers while somebody waits, ms. */
const LOOK_MS = 250

/** Does the work in its turn. @throws Refusal when too many wait */
export type Turns = (res: ServerResponse, signal: AbortSignal, work: () => Promise<void>) => Promise<void>

export function createTurns(nowMs: () => number, answersMax = ANSWERS_MAX): Turns {
  const budget = createBudget(answersMax)
  /** What each reader had taken when it was last seen to take some. */
  const running = new Map<ServerResponse, { bytes: number; atMs: number }>()

  const cutIdle = (): void => {
    for (const [res, seen] of running) {
      const bytes = res.socket?.bytesWritten ?? 0
      if (!res.writableNeedDrain || bytes !== seen.bytes) running.set(res, { bytes, atMs: nowMs() })
      else if (nowMs() - seen.atMs >= IDLE_MS) res.destroy()
    }
  }
  return async (res, signal, work) => {
    if (budget.waiting() >= WAITING_MAX)
      throw new HttpError(503, `${answersMax} answers are under way`, { 'retry-after': '5' })
    const looking = setInterval(cutIdle, LOOK_MS)
    const leave = await budget.take(1, signal).finally(() => clearInterval(looking))
    running.set(res, { bytes: -1, atMs: nowMs() })
    try {
      await work()
    } finally {
      running.delete(res)
      leave()
    }
  }
}
