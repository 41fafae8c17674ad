/**
 * Segment monitor: periodically checks the segment files against the index, and salvages those that changed.
 * If the directory is gone or salvage fails, the store counts as empty from then on.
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

/** Bounds of the check interval, ms. A lost replica must be noticed within a minute. */
const WATCH_MS_MIN = 10_000
const WATCH_MS_MAX = 40_000
/** Check interval per segment, ms. Limits the cost to a few percent of one core. */
const WATCH_MS_PER_SEGMENT = 1

export interface MonitorContext extends SalvageContext {
  nowMs: () => number
  onError: (error: CairnError) => void
  /** Called when the store's files are gone for good. */
  onGone: (error: CairnError) => void
}

export class SegmentMonitor {
  readonly #context: MonitorContext
  /** Unlimited; it only lets `stop` end the scrub of externally modified segments. */
  readonly #limiter = new RateLimiter(() => Number.POSITIVE_INFINITY)
  #gone: CairnError | undefined

  constructor(context: MonitorContext) {
    this.#context = context
  }

  /** The reason why the store counts as empty, if it does. */
  get gone(): CairnError | undefined {
    return this.#gone
  }

  get intervalMs(): number {
    const ms = this.#context.segments.size * WATCH_MS_PER_SEGMENT
    return Math.min(WATCH_MS_MAX, Math.max(WATCH_MS_MIN, ms))
  }

  stop(): void {
    this.#limiter.stop()
  }

  /** Runs one check and returns the affected blocks. Compaction must not run meanwhile. */
  async check(): Promise<Salvaged> {
    const { files, segments } = this.#context
    if (this.#gone !== undefined) return { saved: [], lost: [] }
    if (await files.isPresent()) return this.salvage(await findLosses(files, segments))
    this.#setGone(`${files.directory} was removed or unmounted`)
    return { saved: [], lost: [] }
  }

  async salvage(losses: readonly SegmentLoss[]): Promise<Salvaged> {
    const { files, onError, nowMs } = this.#context
    const written = losses.filter(({ change }) => change === 'written')
    const missing = losses.filter(({ change }) => change !== 'written')
    const report = { blocks: 0, bytes: 0, lost: [], records: 0 }
    const salvaged: Salvaged = { saved: [], lost: report.lost }
    try {
      for (const { segment } of written) {
        await scrubSegment(
          this.#context,
          { segment, offset: ALIGN_BYTES },
          { report, limiter: this.#limiter, nowMs }
        )
      }
      if (missing.length > 0) {
        const { saved, lost } = await salvage(this.#context, missing)
        salvaged.saved.push(...saved)
        salvaged.lost.push(...lost)
      }
    } catch (cause) {
      if (!CairnError.is(cause, 'READ_ONLY') && !CairnError.is(cause, 'DISK_FAILED')) throw cause
      this.#setGone(`${lossError(files, losses, salvaged).message}, and writes fail: ${cause.message}`)
      return salvaged
    }
    if (salvaged.saved.length + salvaged.lost.length > 0) onError(lossError(files, losses, salvaged))
    return salvaged
  }

  #setGone(why: string): void {
    this.#gone = new CairnError('DISK_FAILED', `the disk is gone, so its replicas no longer count: ${why}`, {
      hint: 'reattach the disk and restart the node; meanwhile other nodes replace its replicas'
    })
    this.#context.onGone(this.#gone)
  }
}
