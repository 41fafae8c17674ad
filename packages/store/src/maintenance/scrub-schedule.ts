/**
 * The scrub's schedule. Every segment is read within six days, oldest first, and as late as the rate of a
 * busy store allows. An idle store reads much faster and works a day ahead, so that its disk can sleep in
 * between.
 */
import type { SegmentRow } from '../catalog/catalog.ts'
import { ALIGN_BYTES } from '../segments/format.ts'

const DAY_MS = 24 * 60 * 60 * 1000
/** The promised scrub period, ms. */
export const SCRUB_PERIOD_MS = 7 * DAY_MS
/** The age at which a segment is due, ms. A day less than promised, to allow for downtime. */
const SCRUB_INTERVAL_MS = 6 * DAY_MS
/** How far an idle store works ahead once it has begun, ms. */
const EARLY_MS = DAY_MS
/** Duration of a pass over a busy store, ms. It must be shorter than what working ahead leaves. */
const BUSY_PASS_MS = 4 * DAY_MS
/** Minimum rate of a busy store: 1 GiB in about an hour. */
const BUSY_BYTES_PER_SECOND_MIN = 256 * 1024
/** The rate of an idle store: half of an old disk's. A day's share of 4 TB takes three hours. */
const IDLE_BYTES_PER_SECOND = 64 * 1024 * 1024

/** The scrub rate for a store of this size, in bytes per second. */
export function scrubBytesPerSecond(bytes: number, isIdle = false): number {
  const min = isIdle ? IDLE_BYTES_PER_SECOND : BUSY_BYTES_PER_SECOND_MIN
  return Math.max(min, (1000 * bytes) / BUSY_PASS_MS)
}

function lastVerifiedMs({ scrubbedAtMs, madeAtMs = 0 }: SegmentRow): number {
  return Math.max(scrubbedAtMs, madeAtMs)
}

/** All segments, least recently verified or created first. */
export function scrubOrder(segments: ReadonlyMap<number, SegmentRow>): number[] {
  return [...segments]
    .filter(([, { doomed }]) => !doomed)
    .sort(([a, x], [b, y]) => lastVerifiedMs(x) - lastVerifiedMs(y) || a - b)
    .map(([segment]) => segment)
}

/** The time of a segment's last scrub. A time in the future, from a wrong clock, counts as never. */
export function readAtMs({ scrubbedAtMs }: SegmentRow, nowMs: number): number {
  return scrubbedAtMs > nowMs ? 0 : scrubbedAtMs
}

/**
 * The segment to scrub now: the oldest, if waiting would make any segment late; else one that has never been
 * scrubbed. Undefined if there is none.
 */
export function scrubNext(
  segments: ReadonlyMap<number, SegmentRow>,
  { nowMs, scrubsEarly }: { nowMs: number; scrubsEarly: boolean }
): number | undefined {
  const rowOf = (segment: number) => segments.get(segment) as SegmentRow
  const order = scrubOrder(segments).filter((segment) => rowOf(segment).size > ALIGN_BYTES)
  const bytesPerMs = scrubBytesPerSecond(order.reduce((sum, one) => sum + rowOf(one).size, 0)) / 1000
  let startMs = scrubsEarly ? nowMs + EARLY_MS : nowMs
  for (const segment of order) {
    if (startMs >= lastVerifiedMs(rowOf(segment)) + SCRUB_INTERVAL_MS) return order[0]
    startMs += rowOf(segment).size / bytesPerMs
  }
  return order.find((segment) => readAtMs(rowOf(segment), nowMs) <= nowMs - SCRUB_INTERVAL_MS)
}
