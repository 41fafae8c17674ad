/**
 * Congestion window of a bottleneck, after BBR (Cardwell et al. 2016): its delivery rate, times the time that
 * bytes may spend in flight. The estimate rises only with slices that met no long queue. It falls only while
 * a full window causes a standing queue (as in CoDel, RFC 8289), so it survives idle periods and jitter.
 */

/** Two TCP segments, and the least that is sent at a time: 88 ms at 256 kbit/s. */
export const SLICE_BYTES_MIN = 2_800
export const WINDOW_BYTES_MIN = 2 * SLICE_BYTES_MIN
/** About TCP's initial window (RFC 6928). */
const WINDOW_BYTES_INITIAL = 5 * SLICE_BYTES_MIN
/** Factor on the window until it has first filled the line. */
const STARTUP_GAIN = 2
/** A queue is standing once it has lasted this long, plus a round trip, ms. */
const STANDING_MS = 300
/** A queue of this many times the target shows a full line, even if the window is not full. */
const OVERFULL_FACTOR = 4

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
  /** The period during which every slice has met a queue. Undefined after one that has not. */
  queueing: { sinceMs: number; deliveredBytes: number; burstBytes: number } | undefined
  /** Whether the window still grows at `STARTUP_GAIN`. */
  isStarting: boolean
}

/** The state of a bottleneck when a slice was sent. */
export interface SendState {
  deliveredBytes: number
  deliveredMs: number
  wasWindowUsed: boolean
}

export interface Delivery {
  bytes: number
  elapsedMs: number
  /** When the report would have come without a queue on the way back, which bunches reports. */
  undelayedMs: number
  /** The time in queues on the way to the receiver, and how much of it is intended. */
  queuedMs: number
  targetMs: number
  /** Whether nothing is left in flight to the receiver. */
  isDrained: boolean
}

export function createBottleneck(): Bottleneck {
  return {
    inFlightBytes: 0,
    deliveredBytes: 0,
    deliveredMs: 0,
    isMeasured: false,
    bytesPerMs: 0,
    burstBytes: 0,
    queueing: undefined,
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
    bottleneck.queueing = undefined
    bottleneck.deliveredMs = nowMs
  }
  bottleneck.inFlightBytes += bytes
  const { deliveredBytes, deliveredMs, inFlightBytes } = bottleneck
  return { deliveredBytes, deliveredMs, wasWindowUsed: inFlightBytes >= (3 * windowBytes) / 4 }
}

export function recordDelivery(
  bottleneck: Bottleneck,
  sent: SendState,
  { bytes, elapsedMs, undelayedMs, queuedMs, targetMs, isDrained }: Delivery,
  nowMs: number
): void {
  bottleneck.inFlightBytes -= bytes
  bottleneck.deliveredBytes += bytes
  bottleneck.deliveredMs = undelayedMs
  if (queuedMs > (sent.wasWindowUsed ? 1 : OVERFULL_FACTOR) * targetMs) bottleneck.isStarting = false
  const { deliveredBytes } = bottleneck
  const burstBytes = isDrained ? bytes : 0
  bottleneck.burstBytes = Math.max(bottleneck.burstBytes, burstBytes)
  if (queuedMs <= 2 * targetMs || isDrained) {
    const sample =
      (deliveredBytes - sent.deliveredBytes) / Math.max(1, elapsedMs, undelayedMs - sent.deliveredMs)
    bottleneck.bytesPerMs = Math.max(bottleneck.bytesPerMs, sample)
  }
  const isFull = queuedMs > (sent.wasWindowUsed ? targetMs / 2 : OVERFULL_FACTOR * targetMs)
  const queueing = isFull
    ? (bottleneck.queueing ?? { sinceMs: nowMs, deliveredBytes, burstBytes })
    : undefined
  bottleneck.queueing = queueing
  if (queueing === undefined) return
  queueing.burstBytes = Math.max(queueing.burstBytes, burstBytes)
  // Only a slice that was sent during the period ends it, so that one long pause does not.
  if (nowMs - elapsedMs < queueing.sinceMs + STANDING_MS) return
  bottleneck.isMeasured = true
  bottleneck.isStarting = false
  bottleneck.bytesPerMs = (deliveredBytes - queueing.deliveredBytes) / (nowMs - queueing.sinceMs)
  bottleneck.burstBytes = queueing.burstBytes
  bottleneck.queueing = undefined
}
