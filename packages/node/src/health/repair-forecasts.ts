/**
 * Comparison of a repair ETA with the actual duration. After an ETA is given out, the node polls until the
 * repair is complete and reports both times.
 */
import { SLOTS, safeInMs, sleepingStoringMembers, type Tally } from '@cairn/core'
import type { Forecast } from '../api/node.ts'
import type { Shell } from '../shell/shell.ts'

/** Minimum polling interval, ms. Each poll surveys all nodes. */
const POLL_MS = 1_000
/** The interval grows to this share of the elapsed time. */
const POLL_SHARE = 0.05
/** During a repair a survey costs each node about 5 µs per slot in use. This leaves 97 % to the repair. */
const POLL_MS_PER_SLOT = 0.15
/** Time after which an unfinished repair is no longer tracked, ms. */
const LIMIT_MS = 24 * 3_600_000

export interface Forecasts {
  /** Later ETAs are ignored until this repair is complete. */
  record(etaMs: number, left: { blocks: number; bytes: number }): void
  /** The forecast of the last completed repair. */
  last(): Forecast | undefined
}

export function pollIntervalMs(elapsedMs: number, storedBlocks: number): number {
  return Math.max(POLL_MS, POLL_SHARE * elapsedMs, POLL_MS_PER_SLOT * Math.min(storedBlocks, SLOTS))
}

/** @param isSafe whether all blocks are fully replicated. Rejects once the node has stopped */
export function createForecasts(
  shell: Pick<Shell, 'events'>,
  isSafe: () => Promise<boolean>,
  storedBlocks: () => number
): Forecasts {
  let isWatching = false
  let last: Forecast | undefined

  const watch = async (etaMs: number, left: { blocks: number; bytes: number }): Promise<void> => {
    const sinceMs = performance.now()
    for (let elapsedMs = 0; elapsedMs < LIMIT_MS; elapsedMs = performance.now() - sinceMs) {
      const waitMs = pollIntervalMs(elapsedMs, storedBlocks())
      await new Promise((resolve) => setTimeout(resolve, waitMs).unref())
      if (!(await isSafe())) continue
      const tookSeconds = (performance.now() - sinceMs) / 1_000
      last = { saidSeconds: etaMs / 1_000, tookSeconds, ...left, atMs: Date.now() }
      shell.events.emit({ type: 'safe', ...last })
      return
    }
  }
  return {
    record(etaMs, left) {
      if (isWatching) return
      isWatching = true
      const stopWatching = (): void => {
        isWatching = false
      }
      watch(etaMs, left).then(stopWatching, stopWatching) // it only rejects if the node has stopped
    },
    last: () => last
  }
}

/** Undefined if it cannot be known: too few nodes accept blocks, or repair may wait for a sleeper. */
export function repairEtaMs({ core }: Pick<Shell, 'core'>, tally: Tally): number | undefined {
  if (sleepingStoringMembers(core.holders).length === 0) return safeInMs(core.holders, core.config, tally)
  return tally.short.length === 0 ? 0 : undefined
}
