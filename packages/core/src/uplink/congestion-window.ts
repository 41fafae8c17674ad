/**
 * Congestion window of a bottleneck, after BBR (Cardwell et al. 2016): its delivery rate, times the time that
 * bytes may spend in flight. The estimate rises with single deliveries, or with the mean of a period while
 * TCP is repairing losses. It falls only if a full window has caused a standing queue (as in CoDel, RFC
 * 8289), so it survives idle times and jitter.
 */
import type { PeerId } from '../base/block.ts'

/** Two TCP segments, and the least that is sent at a time: 88 ms at 256 kbit/s. */
export const SLICE_BYTES_MIN = 2_800
export const WINDOW_BYTES_MIN = 2 * SLICE_BYTES_MIN
/** About TCP's initial window (RFC 6928). */
const WINDOW_BYTES_INITIAL = 5 * SLICE_BYTES_MIN
/** Factor on the window until it has first filled the line. */
const STARTUP_GAIN = 2
/** A period lasts this long, plus a round trip, ms. */
const PERIOD_MS = 300
/** A single slow period of up to this length may be a pause of TCP or of this process, ms. */
const PAUSE_MS_MAX = 1_000
/** Start-up begins again after this many periods in which a full window hardly met a queue. */
const CLEAR_PERIODS = 2
/** The share of a period's bytes that decides whether the line was full or clear. */
const MOSTLY = 0.85
/** A queue of this many times the target shows a full line, even if the window is not full. */
const OVERFULL_FACTOR = 4
/** A single full period lowers the uplink's rate to no less than this share. */
const DOUBTED_SHARE = 3 / 4

export interface Bottleneck {
  inFlightBytes: number
  deliveredBytes: number
  /** The `undelayedMs` of the last delivery, or when it stopped being idle. */
  deliveredMs: number
  /** Whether it has been full. Until then its rate is only a lower bound. */
  isMeasured: boolean
  bytesPerMs: number
  /** The most bytes that a receiver has read at once. It was busy then, and they were in no queue. */
  burstBytes: number
  /** Undefined while it is idle. */
  period: Period | undefined
  clearPeriods: number
  /** When a late slice was last acknowledged. Samples that include it overstate the rate. */
  lateMs: number
  /** The rate in the previous period. */
  lastBytesPerMs: number
  /** Whether that period met a full line. */
  wasFull: boolean
  /** Whether the window still grows at `STARTUP_GAIN`. */
  isStarting: boolean
}

interface Period {
  readonly sinceMs: number
  sentBytes: number
  deliveredBytes: number
  /** Of these, the bytes that met a full line, and those that met no queue although the window was used. */
  fullBytes: number
  clearBytes: number
  /** The receivers of the `fullBytes`. */
  readonly delayed: Set<PeerId>
  burstBytes: number
}

/** The state of a bottleneck when a slice was sent. */
export interface SendState {
  deliveredBytes: number
  deliveredMs: number
  wasWindowUsed: boolean
}

export interface Delivery {
  peer: PeerId
  /** How many receivers must meet a queue to place it here, and not on the line of one of them. */
  receiversMin: number
  bytes: number
  elapsedMs: number
  /** When the report would have come without a queue on the way back, which bunches reports. */
  undelayedMs: number
  /** The time in queues on the way to the receiver, and how much of it is intended. */
  queuedMs: number
  targetMs: number
  /** Whether nothing is left in flight to the receiver. */
  isDrained: boolean
  /** Whether one of its slices took much longer than intended, as it does behind a lost packet. */
  hadLateSlice: boolean
}

export function createBottleneck(): Bottleneck {
  return {
    inFlightBytes: 0,
    deliveredBytes: 0,
    deliveredMs: 0,
    isMeasured: false,
    bytesPerMs: 0,
    burstBytes: 0,
    period: undefined,
    clearPeriods: 0,
    lateMs: 0,
    lastBytesPerMs: 0,
    wasFull: false,
    isStarting: true
  }
}

/** The bytes that may be in flight, if each may take `flightMs` to be acknowledged. */
export function windowOf({ bytesPerMs, burstBytes, isStarting }: Bottleneck, flightMs: number): number {
  const product = bytesPerMs * flightMs
  if (!isStarting) return Math.max(WINDOW_BYTES_MIN, product + burstBytes)
  return Math.max(WINDOW_BYTES_INITIAL, STARTUP_GAIN * product + burstBytes)
}

export function recordSend(
  bottleneck: Bottleneck,
  bytes: number,
  windowBytes: number,
  nowMs: number
): SendState {
  if (bottleneck.inFlightBytes === 0) {
    if (nowMs > bottleneck.deliveredMs + PERIOD_MS) bottleneck.period = undefined
    bottleneck.deliveredMs = nowMs
  }
  if (bottleneck.period !== undefined) bottleneck.period.sentBytes += bytes
  bottleneck.inFlightBytes += bytes
  const { deliveredBytes, deliveredMs, inFlightBytes } = bottleneck
  return { deliveredBytes, deliveredMs, wasWindowUsed: inFlightBytes >= (3 * windowBytes) / 4 }
}

export function recordDelivery(
  bottleneck: Bottleneck,
  sent: SendState,
  {
    peer,
    receiversMin,
    bytes,
    elapsedMs,
    undelayedMs,
    queuedMs,
    targetMs,
    isDrained,
    hadLateSlice
  }: Delivery,
  nowMs: number
): void {
  bottleneck.inFlightBytes -= bytes
  bottleneck.deliveredBytes += bytes
  bottleneck.deliveredMs = undelayedMs
  if (queuedMs > (sent.wasWindowUsed ? 1 : OVERFULL_FACTOR) * targetMs) bottleneck.isStarting = false
  const { deliveredBytes } = bottleneck
  const burstBytes = isDrained ? bytes : 0
  bottleneck.burstBytes = Math.max(bottleneck.burstBytes, burstBytes)
  if (hadLateSlice && !bottleneck.isStarting) bottleneck.lateMs = nowMs
  if (bottleneck.isStarting ? queuedMs <= 2 * targetMs || isDrained : nowMs - elapsedMs > bottleneck.lateMs) {
    const sample =
      (deliveredBytes - sent.deliveredBytes) / Math.max(1, elapsedMs, undelayedMs - sent.deliveredMs)
    bottleneck.bytesPerMs = Math.max(bottleneck.bytesPerMs, sample)
  }
  const { period } = bottleneck
  if (period !== undefined) {
    period.deliveredBytes += bytes
    period.burstBytes = Math.max(period.burstBytes, burstBytes)
    if (queuedMs > (sent.wasWindowUsed ? targetMs / 2 : OVERFULL_FACTOR * targetMs)) {
      period.fullBytes += bytes
      period.delayed.add(peer)
    } else if (sent.wasWindowUsed) period.clearBytes += bytes
    // Only a slice that was sent late in the period ends it, so that one long pause does not.
    if (nowMs - elapsedMs < period.sinceMs + PERIOD_MS) return
    endPeriod(bottleneck, period, receiversMin, nowMs)
  }
  bottleneck.period = {
    sinceMs: nowMs,
    sentBytes: 0,
    deliveredBytes: 0,
    fullBytes: 0,
    clearBytes: 0,
    delayed: new Set(),
    burstBytes: 0
  }
}

function endPeriod(bottleneck: Bottleneck, period: Period, receiversMin: number, nowMs: number): void {
  const { sentBytes, deliveredBytes, fullBytes, clearBytes, sinceMs } = period
  const elapsedMs = nowMs - sinceMs
  const sustained = Math.min(sentBytes, deliveredBytes) / elapsedMs
  const isFull = fullBytes >= MOSTLY * deliveredBytes && period.delayed.size >= receiversMin
  if (isFull) {
    // One receiver may be slow, and the other in TCP's slow start. A full line stays full for another period.
    const isInDoubt = receiversMin > 1 && bottleneck.isMeasured && !bottleneck.wasFull
    bottleneck.isMeasured = true
    bottleneck.isStarting = false
    const mayBePause = elapsedMs < PAUSE_MS_MAX
    bottleneck.bytesPerMs = Math.max(
      deliveredBytes / elapsedMs,
      mayBePause ? bottleneck.lastBytesPerMs : 0,
      isInDoubt ? DOUBTED_SHARE * bottleneck.bytesPerMs : 0
    )
    bottleneck.burstBytes = period.burstBytes
  } else bottleneck.bytesPerMs = Math.max(bottleneck.bytesPerMs, sustained)
  bottleneck.lastBytesPerMs = sustained
  bottleneck.wasFull = isFull
  bottleneck.clearPeriods = clearBytes > MOSTLY * deliveredBytes ? bottleneck.clearPeriods + 1 : 0
  if (bottleneck.clearPeriods >= CLEAR_PERIODS) bottleneck.isStarting = true
}
