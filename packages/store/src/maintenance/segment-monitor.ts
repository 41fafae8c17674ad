/**
 * Checks again and again whether the disk still has what the index says. A segment that has changed is
 * mended. If the whole directory is gone, or can't be mended, the store counts as empty from then on.
 */
import { CairnError } from '@cairn/core'
import { ALIGN_BYTES } from '../segments/format.ts'
import { RateLimiter } from './rate-limiter.ts'
import {
  findLosses,
  lossError,
  type SalvageContext,
  type Salvaged,
  type SegmentLoss,
  salvage
} from './salvage.ts'
import { scrubSegment } from './scrub.ts'

/** How often the files are checked, ms. A lost copy must not count for a minute. */
const WATCH_MS_MIN = 10_000
const WATCH_MS_MAX = 40_000
/** So many ms more between checks for each segment. So checking takes a few hundredths of a core at most. */
const WATCH_MS_PER_SEGMENT = 1

export interface MonitorContext extends SalvageContext {
  nowMs: () => number
  onError: (error: CairnError) => void
  /** No file of the store is there any more. */
  onGone: (error: CairnError) => void
}

export class SegmentMonitor {
  readonly #context: MonitorContext
  /** The budget for reading segments again that somebody else has written to. */
  readonly #pace = new RateLimiter(() => Number.POSITIVE_INFINITY)
  #gone: CairnError | undefined

  constructor(context: MonitorContext) {
    this.#context = context
  }

  /** Why the store counts as empty. Undefined if it does not. */
  get gone(): CairnError | undefined {
    return this.#gone
  }

  get everyMs(): number {
    const ms = this.#context.segments.size * WATCH_MS_PER_SEGMENT
    return Math.min(WATCH_MS_MAX, Math.max(WATCH_MS_MIN, ms))
  }

  stop(): void {
    this.#pace.stop()
  }

  /** Returns what was missing. Compaction must not run meanwhile. */
  async look(): Promise<Salvaged> {
    const { files, segments } = this.#context
    if (this.#gone !== undefined) return { saved: [], lost: [] }
    if (await files.isThere()) return this.mend(await findLosses(files, segments))
    this.#giveUp(`${files.directory} was removed or unmounted`)
    return { saved: [], lost: [] }
  }

  async mend(losses: readonly SegmentLoss[]): Promise<Salvaged> {
    const { files, onError, nowMs } = this.#context
    const written = losses.filter(({ change }) => change === 'written')
    const missing = losses.filter(({ change }) => change !== 'written')
    const report = { blocks: 0, bytes: 0, lost: [], records: 0 }
    const mended: Salvaged = { saved: [], lost: report.lost }
    try {
      for (const { segment } of written) {
        await scrubSegment(
          this.#context,
          { segment, offset: ALIGN_BYTES },
          { report, pace: this.#pace, nowMs }
        )
      }
      if (missing.length > 0) {
        const { saved, lost } = await salvage(this.#context, missing)
        mended.saved.push(...saved)
        mended.lost.push(...lost)
      }
    } catch (cause) {
      if (!CairnError.is(cause, 'READ_ONLY') && !CairnError.is(cause, 'DISK_FAILED')) throw cause
      this.#giveUp(`${lossError(files, losses, mended).message}, and it takes no writes: ${cause.message}`)
      return mended
    }
    if (mended.saved.length + mended.lost.length > 0) onError(lossError(files, losses, mended))
    return mended
  }

  #giveUp(why: string): void {
    this.#gone = new CairnError('DISK_FAILED', `the disk is gone, so nothing on it counts any more: ${why}`, {
      hint: 'bring the disk back and restart the node; until then the other members make up for its copies'
    })
    this.#context.onGone(this.#gone)
  }
}
