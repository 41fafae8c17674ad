/** Egress accounting and limits: bytes sent to other nodes, per clock hour and over the last 24 hours. */
const HOUR_MS = 3_600_000
const MINUTE_MS = 60_000
const DAY_HOURS = 24

export interface LendingLimits {
  /** How many bytes may go to others in an hour, and in a day. Without a limit, as many as they ask for. */
  hourBytes?: number | undefined
  dayBytes?: number | undefined
}

/** Bytes sent, by the hour since 1970. */
export type LentHours = Record<string, number>

export interface Lent extends LendingLimits {
  sentInHour: number
  sentInDay: number
}

export interface Lending {
  /** Why nothing more goes to others now. Undefined while there is room. */
  refusal(nowMs: number): string | undefined
  sent(bytes: number, nowMs: number): void
  told(nowMs: number): Lent
  /** What to keep for the next start. */
  hours(nowMs: number): LentHours
}

export function createLending(kept: LentHours, limits: LendingLimits): Lending {
  const { hourBytes = Number.POSITIVE_INFINITY, dayBytes = Number.POSITIVE_INFINITY } = limits
  const hours = new Map(Object.entries(kept).map(([hour, bytes]) => [Number(hour), bytes]))
  const now = (nowMs: number): number => Math.floor(nowMs / HOUR_MS)
  const told = (nowMs: number): Lent => {
    const hour = now(nowMs)
    // hours of a clock that was ahead count neither
    for (const one of hours.keys()) if (one <= hour - DAY_HOURS || one > hour) hours.delete(one)
    const sentInDay = [...hours.values()].reduce((sum, bytes) => sum + bytes, 0)
    return { ...limits, sentInHour: hours.get(hour) ?? 0, sentInDay }
  }
  return {
    refusal(nowMs) {
      const { sentInHour, sentInDay } = told(nowMs)
      if (sentInDay >= dayBytes) return 'the node has reached its upload limit for the last 24 h'
      if (sentInHour < hourBytes) return undefined
      const minutes = Math.ceil((HOUR_MS - (nowMs % HOUR_MS)) / MINUTE_MS)
      return `the node has reached its upload limit for this hour: try again in ${minutes} min`
    },
    sent(bytes, nowMs) {
      const hour = now(nowMs)
      hours.set(hour, (hours.get(hour) ?? 0) + bytes)
    },
    told,
    hours(nowMs) {
      told(nowMs)
      return Object.fromEntries(hours)
    }
  }
}

/** How long between two writes of what was sent, ms. A node that is killed forgets no more than that. */
const SAVE_MS = 60_000

/** Writes down what is sent, now and then and at the end. Returns a function that ends it. */
export function keepLending(
  lending: Pick<Lending, 'hours'>,
  { save, failed }: { save(hours: LentHours): Promise<void>; failed(error: unknown): void }
): () => Promise<void> {
  let kept = JSON.stringify(lending.hours(Date.now()))
  const look = async (): Promise<void> => {
    const hours = lending.hours(Date.now())
    const now = JSON.stringify(hours)
    if (now === kept) return
    kept = now
    await save(hours).catch(failed)
  }
  const timer = setInterval(look, SAVE_MS)
  return async () => {
    clearInterval(timer)
    await look()
  }
}
