/**
 * Progress line: pure formatters, and a writer that draws only on a terminal's stderr. A put shows two
 * phases, because bytes sent are not yet confirmed replicas.
 */
import { duration, rate, size, width } from './format.ts'

const BAR_CELLS = 10
/** Rates cover only the last few seconds, so that a stall is visible. */
const RATE_WINDOW_MS = 5_000
/** Ten redraws per second look smooth and cost little. */
const DRAW_MIN_MS = 100

/** The width assumed for a terminal that reports none, or 0. */
const COLUMNS_UNKNOWN = 80

/** `███████░░░`. */
export function bar(part: number, total: number): string {
  const share = total <= 0 ? 0 : Math.min(1, Math.max(0, part / total))
  const full = Math.floor(share * BAR_CELLS)
  return '█'.repeat(full) + '░'.repeat(BAR_CELLS - full)
}

export interface Meter {
  /** Records the total done by `nowMs`. */
  add(done: number, nowMs: number): void
  /** Units per second over the window; 0 before two readings. */
  perSecond(): number
}

export function meter(): Meter {
  const readings: { done: number; atMs: number }[] = []
  return {
    add(done, nowMs) {
      readings.push({ done, atMs: nowMs })
      while (readings.length > 2 && (readings[1] as { atMs: number }).atMs <= nowMs - RATE_WINDOW_MS) {
        readings.shift()
      }
    },
    perSecond() {
      const first = readings[0]
      const last = readings.at(-1)
      if (first === undefined || last === undefined || last.atMs <= first.atMs) return 0
      return ((last.done - first.done) * 1_000) / (last.atMs - first.atMs)
    }
  }
}

export interface PutState {
  hashed: number
  sent: number
  /** Unknown while the directory is still being measured, and for stdin. */
  total: number | undefined
  /** The mean number of receipts per acknowledged block. */
  replicas: number
  wanted: number
  perSecond: number
}

/**
 * `hashing ██████████ 1.2/1.2 GB   replicas ███████░░░ 2.4/3`
 * and `· 88 MB/s · ETA 9 s`, in one line.
 */
export function putLine(state: PutState): string {
  const { hashed, sent, total, replicas, wanted, perSecond } = state
  const hashing =
    total === undefined
      ? `hashing ${size(hashed)}`
      : `hashing ${bar(hashed, total)} ${size(hashed)}/${size(total)}`
  // Average over all bytes: unsent ones have no replica.
  const confirmed = total === undefined || total === 0 ? replicas : (replicas * sent) / total
  const kept = `replicas ${bar(confirmed, wanted)} ${confirmed.toFixed(1)}/${wanted}`
  return [`${hashing}   ${kept}`, ...tail(total === undefined ? undefined : total - sent, perSecond)].join(
    ' · '
  )
}

export interface GetState {
  done: number
  total: number | undefined
  /** The part of `done` that was already on disk and verified. */
  resumed: number
  perSecond: number
}

/** `resumed at 61 % ████████░░ 0.9/1.2 GB · 41 MB/s · ETA 11 s`. */
export function getLine(state: GetState): string {
  const { done, total, resumed, perSecond } = state
  const head =
    resumed > 0 && total !== undefined && total > 0
      ? `resumed at ${Math.floor((100 * resumed) / total)} % `
      : 'getting '
  const body = total === undefined ? size(done) : `${bar(done, total)} ${size(done)}/${size(total)}`
  return [head + body, ...tail(total === undefined ? undefined : total - done, perSecond)].join(' · ')
}

function tail(left: number | undefined, perSecond: number): string[] {
  if (perSecond <= 0) return []
  if (left === undefined || left <= 0) return [rate(perSecond)]
  return [rate(perSecond), `ETA ${duration((1_000 * left) / perSecond)}`]
}

/** Cuts a line to the terminal's width, so that redrawing it stays on one row. */
export function fit(line: string, columns: number): string {
  if (width(line) < columns) return line
  let kept = ''
  for (const char of line) {
    if (width(kept) + width(char) > columns - 2) break
    kept += char
  }
  return `${kept}…`
}

export interface LiveLine {
  /** False if the line is never drawn. */
  readonly isSeen: boolean
  /** Draws the line, at most once per redraw interval. */
  show(render: () => string): void
  /** Erases the line. Call it before printing anything else. */
  clear(): void
}

/** A line that is redrawn in place on a terminal, and never written to a pipe or file. */
export function liveLine(stream: NodeJS.WriteStream, enabled: boolean): LiveLine {
  let shownMs = 0
  let visible = false
  return {
    isSeen: enabled,
    show(render) {
      const nowMs = performance.now()
      if (!enabled || (shownMs > 0 && nowMs - shownMs < DRAW_MIN_MS)) return
      shownMs = nowMs
      visible = true
      stream.write(`\r\u001b[2K${fit(render(), stream.columns || COLUMNS_UNKNOWN)}`)
    },
    clear() {
      if (visible) stream.write('\r\u001b[2K')
      visible = false
    }
  }
}

/** Redraw interval of the elapsed time, ms. */
const REDRAW_MS = 1_000

/** Shows the elapsed time while `work` runs. */
export async function during<T>(live: LiveLine, what: string, work: () => Promise<T>): Promise<T> {
  const sinceMs = performance.now()
  const redraw = (): void => live.show(() => `${what}: ${duration(performance.now() - sinceMs)}`)
  redraw()
  const timer = setInterval(redraw, REDRAW_MS)
  try {
    return await work()
  } finally {
    clearInterval(timer)
    live.clear()
  }
}
