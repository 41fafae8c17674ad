/** Human-readable formatting of counts, sizes and durations. Machine-readable output uses exact numbers. */

/** `12,944`. */
export function grouped(n: number): string {
  // `toLocaleString` loads locale data, which takes longer than most commands
  return `${Math.round(n)}`.replace(/\B(?=(\d{3})+$)/g, ',')
}

/** `1 block`, `1,204 blocks`. */
export function counted(n: number, one: string, many = `${one}s`): string {
  return `${grouped(n)} ${n === 1 ? one : many}`
}

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB']

/** `1.2 GB`: decimal units, with at most one digit after the point. */
export function sized(bytes: number): string {
  let value = bytes
  let unit = 0
  // 999.5 would print as 1000, so the next unit begins there
  while (unit < UNITS.length - 1 && value >= (unit === 0 ? 1_000 : 999.5)) {
    value /= 1_000
    unit += 1
  }
  const text = unit === 0 || value >= 99.95 ? value.toFixed(0) : value.toFixed(1)
  return `${text} ${UNITS[unit]}`
}

/** `340 ms`, `2.1 s`, `4 min`, `3 h`, `2 d`. */
export function durationText(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`
  const seconds = ms / 1_000
  if (seconds < 9.95) return `${seconds.toFixed(1)} s`
  if (seconds < 99.5) return `${Math.round(seconds)} s`
  const minutes = seconds / 60
  if (minutes < 99.5) return `${Math.round(minutes)} min`
  const hours = minutes / 60
  if (hours < 47.5) return `${Math.round(hours)} h`
  return `${Math.round(hours / 24)} d`
}
