/** The progress events of an upload, across its passes. */
import type { Put } from '@cairn/client'
import { rateWindow } from '@cairn/core'
import type { Reporter } from '../api/context.ts'

/** The longest interval between progress events, ms. Confirmations are far apart on a slow line. */
const PROGRESS_MS = 1_000

/** Reports one put, and resolves at its end. `isLast` says whether its walk has reached the last entry. */
export type FollowPut = (put: Put, isLast: () => boolean) => Promise<void>

/** @param measured the bytes of all files, which stand for the total until that is exact */
export function trackProgress(reporter: Reporter, measured: Promise<number | undefined>): FollowPut {
  const speed = rateWindow()
  const startedMs = performance.now()
  let stored = 0
  let total: number | undefined
  measured.then((bytes) => {
    total ??= bytes
  })
  const report = (): void => {
    const nowMs = performance.now()
    speed.add(stored, nowMs)
    reporter.emit({
      type: 'uploading',
      storedBytes: stored,
      totalBytes: total,
      bytesPerSecond: speed.perSecond(),
      elapsedMs: nowMs - startedMs
    })
  }
  return async (put, isLast) => {
    const earlier = stored
    const timer = setInterval(report, PROGRESS_MS).unref()
    for await (const progress of put.progress()) {
      stored = earlier + progress.storedBytes
      // Exact, without the files that were unchanged.
      if (progress.total !== undefined && isLast()) total = earlier + progress.total
      report()
    }
    clearInterval(timer)
  }
}
