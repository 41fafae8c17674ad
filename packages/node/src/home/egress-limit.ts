/** Egress accounting and limits: bytes sent to other nodes, per clock hour and over the last 24 hours. */
const HOUR_MS = 3_600_000
const MINUTE_MS = 60_000
const DAY_HOURS = 24

export interface EgressLimits {
  /** Egress limits per hour and per day, in bytes. Unlimited if absent. */
  hourBytes?: number | undefined
  dayBytes?: number | undefined
}

/** Bytes sent, keyed by hours since 1970. */
export type EgressHours = Record<string, number>

export interface EgressUsage extends EgressLimits {
  sentInHour: number
  sentInDay: number
}

export interface Egress {
  /** The reason to refuse further egress, or undefined while under the limits. */
  refusal(nowMs: number): string | undefined
  sent(bytes: number, nowMs: number): void
  usage(nowMs: number): EgressUsage
  /** The counters to persist for the next start. */
  hours(nowMs: number): EgressHours
}

export function createEgress(saved: EgressHours, limits: EgressLimits): Egress {
  const { hourBytes = Number.POSITIVE_INFINITY, dayBytes = Number.POSITIVE_INFINITY } = limits
  const hours = new Map(Object.entries(saved).map(([hour, bytes]) => [Number(hour), bytes]))
  const now = (nowMs: number): number => Math.floor(nowMs / HOUR_MS)
  const usage = (nowMs: number): EgressUsage => {
    const hour = now(nowMs)
    // also drop future hours, recorded while the clock was ahead
    for (const one of hours.keys()) if (one <= hour - DAY_HOURS || one > hour) hours.delete(one)
    const sentInDay = [...hours.values()].reduce((sum, bytes) => sum + bytes, 0)
    return { ...limits, sentInHour: hours.get(hour) ?? 0, sentInDay }
  }
  return {
    refusal(nowMs) {
      const { sentInHour, sentInDay } = usage(nowMs)
      if (sentInDay >= dayBytes) return 'the node has reached its upload limit for the last 24 h'
      if (sentInHour < hourBytes) return undefined
      const minutes = Math.ceil((HOUR_MS - (nowMs % HOUR_MS)) / MINUTE_MS)
      return `the node has reached its upload limit for this hour: try again in ${minutes} min`
    },
    sent(bytes, nowMs) {
      const hour = now(nowMs)
      hours.set(hour, (hours.get(hour) ?? 0) + bytes)
    },
    usage,
    hours(nowMs) {
      usage(nowMs)
      return Object.fromEntries(hours)
    }
  }
}

/** Interval between saves of the counters, ms. A killed node loses at most this much. */
const SAVE_MS = 60_000

/**
 * Saves the counters periodically if one has grown. The expiry of an old hour needs no write, which would
 * wake an idle disk. Returns a function that stops and saves them once more.
 */
export function persistEgress(
  egress: Pick<Egress, 'hours'>,
  { save, failed }: { save(hours: EgressHours): Promise<void>; failed(error: unknown): void }
): () => Promise<void> {
  let saved = egress.hours(Date.now())
  const check = async (): Promise<void> => {
    const hours = egress.hours(Date.now())
    if (Object.entries(hours).every(([hour, bytes]) => bytes === saved[hour])) return
    saved = hours
    await save(hours).catch(failed)
  }
  const timer = setInterval(check, SAVE_MS)
  return async () => {
    clearInterval(timer)
    await check()
  }
}
