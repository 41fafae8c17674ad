/**
 * Compares forecasts of when all blocks are safe with what happened. A forecast is made if somebody asks
 * while blocks are short of copies. From then on this node looks until none is, and tells both times.
 */
import type { Forecast } from '../api/node.ts'
import type { Shell } from '../shell/shell.ts'

/** The shortest time between looks, ms. Each asks all members. */
const LOOK_MS = 1_000
/** In a long repair the looks are further apart: by this part of the time that it has taken so far. */
const LOOK_PART = 0.05
/** A forecast that has not come true after this is dropped, ms. */
const LIMIT_MS = 24 * 3_600_000

export interface Forecasts {
  /** Blocks are short of copies until then. Only the first forecast counts until it is over. */
  made(etaMs: number, left: { blocks: number; bytes: number }): void
  /** The last forecast that is over. */
  last(): Forecast | undefined
}

/** @param isSafe asks the members whether no block is short any more. Rejects once the node has stopped */
export function createForecasts(shell: Pick<Shell, 'events'>, isSafe: () => Promise<boolean>): Forecasts {
  let watched = false
  let last: Forecast | undefined

  const watch = async (etaMs: number, left: { blocks: number; bytes: number }): Promise<void> => {
    const sinceMs = performance.now()
    for (let soFarMs = 0; soFarMs < LIMIT_MS; soFarMs = performance.now() - sinceMs) {
      const waitMs = Math.max(LOOK_MS, LOOK_PART * soFarMs)
      await new Promise((resolve) => setTimeout(resolve, waitMs).unref())
      if (!(await isSafe())) continue
      const tookSeconds = (performance.now() - sinceMs) / 1_000
      last = { saidSeconds: etaMs / 1_000, tookSeconds, ...left, atMs: Date.now() }
      shell.events.emit({ type: 'safe', ...last })
      return
    }
  }
  return {
    made(etaMs, left) {
      if (watched) return
      watched = true
      const over = (): void => {
        watched = false
      }
      watch(etaMs, left).then(over, over) // it only rejects if the node has stopped
    },
    last: () => last
  }
}
