/** Progress line: pure formatters, and a writer that draws only on a terminal's stderr. */
import { duration, rate, size, truncate } from './format.ts'

const BAR_CELLS = 10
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

export interface PutState {
  /** File bytes that are durable. */
  stored: number
  /** Unknown while the directory is still being measured, and for stdin. */
  total: number | undefined
  perSecond: number
  elapsedMs: number
}

/** `stored █████░░░░░ 600 MB/1.2 GB in 6.0 s · 100 MB/s · ETA 6.0 s`. */
export function putLine({ stored, total, perSecond, elapsedMs }: PutState): string {
  const amount = total === undefined ? size(stored) : `${bar(stored, total)} ${size(stored)}/${size(total)}`
  const left = total === undefined ? undefined : total - stored
  return [`stored ${amount} in ${duration(elapsedMs)}`, ...tail(left, perSecond)].join(' · ')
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
  return truncate(line, columns - 1)
}

export interface LiveLine {
  /** False if the line is never drawn. */
  readonly enabled: boolean
  /** Draws the line, at most once per redraw interval. A fallback does not replace a line that is updated. */
  show(render: () => string, options?: { isFallback: boolean }): void
  /** Erases the line. Call it before printing anything else. */
  clear(): void
}

/** A line that is redrawn in place on a terminal, and never written to a pipe or file. */
export function liveLine(stream: NodeJS.WriteStream, enabled: boolean): LiveLine {
  let shownMs = 0
  let visible = false
  let reservedUntilMs = 0
  return {
    enabled,
    show(render, options) {
      const nowMs = performance.now()
      if (options?.isFallback !== true) reservedUntilMs = nowMs + 2 * REDRAW_MS
      else if (nowMs < reservedUntilMs) return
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
