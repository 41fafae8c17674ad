/**
 * Comparison of a repair ETA with the actual duration. After an ETA is given out, the node polls until the
 * repair is complete and reports both times.
 */
import type { Forecast } from '../api/node.ts'
import type { Shell } from '../shell/shell.ts'

/** Minimum polling interval, ms. Each poll surveys all nodes. */
const POLL_MS = 1_000
/** The interval grows to this share of the elapsed time. */
const POLL_SHARE = 0.05
/** Time after which an unfinished repair is no longer tracked, ms. */
const LIMIT_MS = 24 * 3_600_000

export interface Forecasts {
  /** Records an ETA. Later ones are ignored until this repair is complete. */
  made(etaMs: number, left: { blocks: number; bytes: number }): void
  /** The forecast of the last completed repair. */
  last(): Forecast | undefined
}

/** @param isSafe whether all blocks are fully replicated. Rejects once the node has stopped */
export function createForecasts(shell: Pick<Shell, 'events'>, isSafe: () => Promise<boolean>): Forecasts {
  let watched = false
  let last: Forecast | undefined

  const watch = async (etaMs: number, left: { blocks: number; bytes: number }): Promise<void> => {
    const sinceMs = performance.now()
    for (let soFarMs = 0; soFarMs < LIMIT_MS; soFarMs = performance.now() - sinceMs) {
      const waitMs = Math.max(POLL_MS, POLL_SHARE * soFarMs)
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
