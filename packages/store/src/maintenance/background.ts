/**
 * Background maintenance loops: compaction (woken by deletions and by FULL), the scrub (`scrub-schedule.ts`)
 * and the segment monitor. Compaction and the scrub are rate-limited and resume after a restart.
 */
import type { ScrubStatus } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { verifyTables } from '../catalog/index-tables.ts'
import { ALIGN_BYTES } from '../segments/format.ts'
import { compactOne, purgeSegments } from './compact.ts'
import { awaitsCompression, compressOne } from './compress.ts'
import type { CompactContext } from './evacuate.ts'
import { RateLimiter } from './rate-limiter.ts'
import type { Salvaged, SegmentLoss } from './salvage.ts'
import { type ScrubContext, type ScrubReport, scrubSegment } from './scrub.ts'
import { readAtMs, SCRUB_PERIOD_MS, scrubBytesPerSecond, scrubNext, scrubOrder } from './scrub-schedule.ts'
import { type MonitorContext, SegmentMonitor } from './segment-monitor.ts'

/** A store is idle after this long without a read or write of a segment, ms. */
const STORE_IDLE_MS = 60_000
/** Polling interval of the scrub while nothing is due, ms. */
const SCRUB_IDLE_MS = 60_000
/** Interval of the index checksum check, ms. It takes a second of CPU per million blocks. */
const INDEX_CHECK_INTERVAL_MS = 24 * 60 * 60 * 1000
/** Polling interval of an idle compactor, ms. */
const COMPACT_IDLE_MS = 10_000
/** Deferred compression starts after this long without a request, which is checked twice as often, ms. */
const COMPRESS_IDLE_MS = 500
/** A quarter of an old disk's write throughput. */
export const COMPACT_BYTES_PER_SECOND = 32 * 1024 * 1024

export interface BackgroundContext
  extends Omit<CompactContext, 'limiter' | 'segments'>,
    Omit<MonitorContext, 'freeSpace'> {
  segments: ScrubContext['segments']
  compactBytesPerSecond: number
  isCompressing(): boolean
  /** When the store's owner last served a request, on the monotonic clock. */
  requestedAtMs(): number
  /** One step of a migration, when nothing needs compaction. Resolves with false if there is none. */
  migrateOne(context: CompactContext): Promise<boolean>
  /** Wall clock for the stored scrub times, ms since 1970. */
  nowMs: () => number
  onError: (error: CairnError) => void
}

export interface ScrubOptions {
  /** Called after every group, with the report as it is so far. */
  onProgress?: ((report: ScrubReport) => void) | undefined
  signal?: AbortSignal | undefined
}

export class Background {
  readonly #context: BackgroundContext
  readonly #compactLimiter: RateLimiter
  readonly #scrubLimiter: RateLimiter
  readonly #monitorLimiter = new RateLimiter(() => Number.POSITIVE_INFINITY)
  readonly #monitor: SegmentMonitor
  readonly #loops: Promise<void>[] = []
  readonly #manualScrubs = new Set<RateLimiter>()
  readonly #report: ScrubReport = { blocks: 0, bytes: 0, lost: [], records: 0 }
  #lost = 0
  #isScrubbing = false
  /** Monotonic: the interval must not depend on corrections of the wall clock. */
  #indexReadMs = performance.now()
  /** Pending calls of `compactNow` and `purge`. They suspend the rate limit. */
  #urgentCompactions = 0
  #putAtMs = Number.NEGATIVE_INFINITY
  /** Whether the compactor polls for an idle moment. */
  #isWaitingToCompress = false

  constructor(context: BackgroundContext) {
    this.#context = context
    this.#monitor = new SegmentMonitor(context)
    this.#compactLimiter = new RateLimiter(() =>
      this.#urgentCompactions > 0 ? Number.POSITIVE_INFINITY : context.compactBytesPerSecond
    )
    this.#scrubLimiter = new RateLimiter(() =>
      scrubBytesPerSecond(context.freeSpace.segments, this.#isIdle())
    )
  }

  start(): void {
    this.#loops.push(
      this.#loop(this.#compactLimiter, () => this.#compact()),
      this.#loop(this.#scrubLimiter, () => this.#scrub()),
      this.#loop(this.#monitorLimiter, async () => {
        await this.#checkSegments()
        return this.#monitor.intervalMs
      })
    )
  }

  /** Salvages the segments that were found missing or truncated at open. */
  async salvage(losses: readonly SegmentLoss[]): Promise<void> {
    if (losses.length > 0) this.#count(await this.#exclusive(() => this.#monitor.salvage(losses)))
  }

  /** Checks the segment files against the index. Resolves with the affected blocks. */
  async #checkSegments(): Promise<Salvaged> {
    return this.#count(await this.#exclusive(() => this.#monitor.check()))
  }

  #count(salvaged: Salvaged): Salvaged {
    this.#lost += salvaged.saved.length + salvaged.lost.length
    return salvaged
  }

  /** Wakes the compactor, after a deletion or a write rejected with FULL. */
  wake(): void {
    this.#compactLimiter.wake()
  }

  /** Call it after each put. */
  onPut(): void {
    const { segments, writer, isCompressing } = this.#context
    this.#putAtMs = performance.now()
    const active = segments.get(writer.segment)
    if (this.#isWaitingToCompress || active === undefined || !awaitsCompression(active) || !isCompressing())
      return
    this.#isWaitingToCompress = true
    this.wake()
  }

  async stop(): Promise<void> {
    this.#compactLimiter.stop()
    this.#scrubLimiter.stop()
    this.#monitorLimiter.stop()
    this.#monitor.stop()
    for (const limiter of this.#manualScrubs) limiter.stop()
    await Promise.all(this.#loops)
  }

  scrubStatus(): ScrubStatus {
    const { segments, nowMs } = this.#context
    const atMs = nowMs()
    const status = {
      bytesPerSecond: scrubBytesPerSecond(this.#context.freeSpace.segments),
      oldestMs: 0,
      verified: 0,
      total: 0
    }
    let oldestMs = Number.POSITIVE_INFINITY
    for (const row of segments.values()) {
      if (row.size <= ALIGN_BYTES) continue
      const readMs = readAtMs(row, atMs)
      status.total += row.size
      if (readMs > atMs - SCRUB_PERIOD_MS) status.verified += row.size
      oldestMs = Math.min(oldestMs, readMs)
    }
    return { ...status, oldestMs: Number.isFinite(oldestMs) ? oldestMs : 0, lost: this.#lost }
  }

  /** Whether a sealed segment was verified within the scrub period. */
  isScrubbed(segment: number): boolean {
    const { segments, nowMs } = this.#context
    const row = segments.get(segment)
    const atMs = nowMs()
    return row?.sealed === true && atMs - readAtMs(row, atMs) < SCRUB_PERIOD_MS
  }

  /** Scrubs the whole store without a rate limit. @throws CairnError STORE_DAMAGED, UNREACHABLE */
  async scrubNow({ onProgress, signal }: ScrubOptions): Promise<ScrubReport> {
    const report: ScrubReport = { blocks: 0, bytes: 0, lost: [], records: 0 }
    const limiter = new RateLimiter(() => Number.POSITIVE_INFINITY)
    const stop = (): void => limiter.stop()
    const run = { report, limiter, nowMs: this.#context.nowMs, onGroup: () => onProgress?.(report) }
    signal?.throwIfAborted()
    const { lost, saved } = await this.#checkSegments()
    if (this.#monitor.gone !== undefined) throw this.#monitor.gone
    await verifyTables(this.#context.catalog.directory)
    signal?.addEventListener('abort', stop)
    this.#manualScrubs.add(limiter)
    try {
      for (const segment of scrubOrder(this.#context.segments)) {
        if (limiter.stopped) break
        await scrubSegment(this.#context, { segment, offset: ALIGN_BYTES }, run)
      }
    } finally {
      this.#manualScrubs.delete(limiter)
      signal?.removeEventListener('abort', stop)
      this.#lost += report.lost.length
    }
    report.lost.push(...lost, ...saved)
    signal?.throwIfAborted()
    if (!limiter.stopped) return report
    throw new CairnError('UNREACHABLE', 'the store was closed before the scrub finished', {
      hint: 'restart the node and run the scrub again'
    })
  }

  /** Compacts until no segment is worth it, converts claims, and compresses what was deferred. */
  compactNow(): Promise<void> {
    return this.#unthrottled(async (context) => {
      while (await this.#compactOne(context));
    })
  }

  /**
   * Compacts the segments that contain deleted blocks, as far as the disk has space for their live data.
   * Resolves with the bytes of deleted blocks that remain in those segments.
   */
  async purge(): Promise<number> {
    const last = this.#context.writer.segment
    try {
      await this.#unthrottled(purgeSegments)
    } catch (cause) {
      if (!CairnError.is(cause, 'FULL')) throw cause
    }
    return [...this.#context.segments].reduce((sum, [id, { dead = 0 }]) => (id <= last ? sum + dead : sum), 0)
  }

  async #unthrottled(work: (context: CompactContext) => Promise<void>): Promise<void> {
    this.#urgentCompactions++
    this.#compactLimiter.wake()
    try {
      await this.#exclusive(() => work({ ...this.#context, limiter: this.#compactLimiter }))
    } finally {
      this.#urgentCompactions--
    }
  }

  async #loop(limiter: RateLimiter, work: () => Promise<number>): Promise<void> {
    while (!limiter.stopped) {
      let idleMs = COMPACT_IDLE_MS
      try {
        idleMs = await work()
      } catch (cause) {
        if (limiter.stopped) return
        this.#context.onError(
          CairnError.is(cause) ? cause : new CairnError('INTERNAL', String(cause), { cause })
        )
      }
      if (idleMs > 0) await limiter.wait(idleMs)
    }
  }

  #compacting: Promise<unknown> = Promise.resolve()

  /** Serializes compaction and salvage, which must not work on the same segment at once. */
  #exclusive<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#compacting.then(work)
    this.#compacting = done.catch(() => undefined) // the caller handles the failure
    return done
  }

  async #compact(): Promise<number> {
    const { writer } = this.#context
    await writer.check()
    if (writer.fenced || writer.stuck) return COMPACT_IDLE_MS
    const hasCompacted = await this.#exclusive(() =>
      this.#compactOne({ ...this.#context, limiter: this.#compactLimiter })
    )
    if (hasCompacted) return 0
    const { segments, isCompressing } = this.#context
    this.#isWaitingToCompress = isCompressing() && segments.values().some(awaitsCompression)
    return this.#isWaitingToCompress && !this.#hasNoRequests() ? COMPRESS_IDLE_MS / 2 : COMPACT_IDLE_MS
  }

  async #compactOne(context: CompactContext): Promise<boolean> {
    const { migrateOne, isCompressing, nowMs } = this.#context
    if ((await compactOne(context)) || (await migrateOne(context))) return true
    const isIdle = () => this.#urgentCompactions > 0 || this.#hasNoRequests()
    return isCompressing() && (await compressOne(context, { isIdle, nowMs: nowMs() }))
  }

  async #scrub(): Promise<number> {
    const { segments, catalog, nowMs, writer } = this.#context
    if (this.#monitor.gone !== undefined) return SCRUB_IDLE_MS
    if (performance.now() - this.#indexReadMs > INDEX_CHECK_INTERVAL_MS) {
      this.#indexReadMs = performance.now()
      await verifyTables(catalog.directory)
    }
    const segment = scrubNext(segments, { nowMs: nowMs(), scrubsEarly: this.#isScrubbing && this.#isIdle() })
    this.#isScrubbing = segment !== undefined
    if (segment === undefined || writer.fenced) return SCRUB_IDLE_MS
    const progress = await catalog.scrubbed()
    const from = progress?.segment === segment ? progress.offset : ALIGN_BYTES
    const run = { report: this.#report, limiter: this.#scrubLimiter, nowMs, reportsOnlyDamage: true }
    await scrubSegment(this.#context, { segment, offset: from }, run)
    this.#lost += this.#report.lost.splice(0).length
    await catalog.setScrubbed({ segment: 0, offset: 0 })
    return 1
  }

  #hasNoRequests(): boolean {
    return performance.now() - Math.max(this.#putAtMs, this.#context.requestedAtMs()) >= COMPRESS_IDLE_MS
  }

  #isIdle(): boolean {
    return performance.now() - this.#context.files.usedAtMs >= STORE_IDLE_MS
  }
}
