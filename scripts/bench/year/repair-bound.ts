/**
 * The least time in which the links and the hours allow a repair. The missing copies are grouped by the
 * machines that have the block. By Hall's theorem, they can be sent once every set of groups has had enough
 * hours of the uplinks that can serve it. Any machine without the block may receive it.
 */

export interface Shortage {
  /** The machines that have these blocks. */
  readonly sources: readonly string[]
  /** The bytes of the missing copies. */
  readonly bytes: number
}

/** A repair that needs longer counts as impossible. */
const HOURS_MAX = 24 * 365

/** @param onlineAt the machines that are on, so many hours after the start */
export function leastRepairHours(
  shortages: readonly Shortage[],
  onlineAt: (hour: number) => readonly string[],
  bytesPerHour: number
): number {
  const groups = [...Map.groupBy(shortages, ({ sources }) => sources.join()).values()].map((same) => ({
    sources: same[0]!.sources,
    bytes: same.reduce((sum, { bytes }) => sum + bytes, 0)
  }))
  const hoursFor = (set: readonly Shortage[]): number => {
    let left = set.reduce((sum, { bytes }) => sum + bytes, 0)
    let hour = 0
    for (; left > 0; hour++) {
      if (hour === HOURS_MAX) return Number.POSITIVE_INFINITY
      const online = onlineAt(hour)
      const wanted = set.filter(({ sources }) => online.some((name) => !sources.includes(name)))
      const senders = online.filter((name) => wanted.some(({ sources }) => sources.includes(name)))
      left -= bytesPerHour * senders.length
    }
    return hour
  }
  const sets = groups.reduce<Shortage[][]>((all, group) => all.flatMap((set) => [set, [...set, group]]), [[]])
  return Math.max(...sets.map(hoursFor))
}
