/** Egress accounting and limits: bytes sent to other nodes, per clock hour, in 24 hours and in 31 days. */
const HOUR_MS = 3_600_000
const MINUTE_MS = 60_000
const DAY_HOURS = 24
/** The longest month, so that the limit holds on whichever day a provider begins to count. */
const MONTH_HOURS = 31 * DAY_HOURS

export interface EgressLimits {
  /** Egress limits per hour, day and month, in bytes. Unlimited if absent. */
  hourBytes?: number | undefined
  dayBytes?: number | undefined
  monthBytes?: number | undefined
}

/** Bytes sent, keyed by hours since 1970. */
export type EgressHours = Record<string, number>

export interface EgressUsage extends EgressLimits {
  sentInHour: number
  sentInDay: number
  sentInMonth: number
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
  const { hourBytes = Infinity, dayBytes = Infinity, monthBytes = Infinity } = limits
  const hours = new Map(Object.entries(saved).map(([hour, bytes]) => [Number(hour), bytes]))
  const now = (nowMs: number): number => Math.floor(nowMs / HOUR_MS)
  /** The sums of the hours before the current one. Every block that is served needs them. */
  let earlier: { hour: number; inDay: number; inMonth: number } | undefined
  /** Later hours do not count, but stay: the clock may be behind, as after a boot without a battery. */
  const sumBefore = (hour: number, count: number): number =>
    [...hours].reduce((sum, [one, bytes]) => (one < hour && one > hour - count ? sum + bytes : sum), 0)
  const usage = (nowMs: number): EgressUsage => {
    const hour = now(nowMs)
    if (earlier?.hour !== hour) {
      for (const one of hours.keys()) if (one <= hour - MONTH_HOURS) hours.delete(one)
      earlier = { hour, inDay: sumBefore(hour, DAY_HOURS), inMonth: sumBefore(hour, MONTH_HOURS) }
    }
    const sentInHour = hours.get(hour) ?? 0
    return {
      ...limits,
      sentInHour,
      sentInDay: earlier.inDay + sentInHour,
      sentInMonth: earlier.inMonth + sentInHour
    }
  }
  return {
    refusal(nowMs) {
      const { sentInHour, sentInDay, sentInMonth } = usage(nowMs)
      if (sentInMonth >= monthBytes) return 'the node has reached its upload limit for the last 31 days'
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
