/** Chart of under-replicated bytes over the last minutes. */
import { sized } from '@cairn/core'
import { HISTORY_MS, type Point } from '../text/repair-history.ts'

const WIDTH = 600
const HEIGHT = 64
/** Minimum time span, so that a short repair is not drawn as a long one. */
const SPAN_MS_MIN = 60_000

export function RepairChart({ history }: { history: readonly Point[] }) {
  const peak = Math.max(0, ...history.map(({ bytes }) => bytes))
  const [first, last] = [history.find(({ bytes }) => bytes > 0), history.at(-1)]
  if (first === undefined || last === undefined) return null
  if (last.bytes === peak) return null // nothing has been repaired yet
  const span = Math.min(HISTORY_MS, Math.max(SPAN_MS_MIN, last.atMs - first.atMs + 5_000))
  const x = (atMs: number): number => WIDTH - (WIDTH * (last.atMs - atMs)) / span
  const y = (bytes: number): number => HEIGHT - (HEIGHT - 4) * (bytes / peak)
  const visible = history.filter(({ atMs }) => atMs > last.atMs - span)
  const line = visible.map(
    ({ atMs, bytes }, i) => `${i === 0 ? 'M' : 'L'}${x(atMs).toFixed(1)} ${y(bytes).toFixed(1)}`
  )
  const start = x(visible[0]?.atMs ?? last.atMs).toFixed(1)
  const label = last.bytes > 0 ? `${sized(last.bytes)} to repair` : `${sized(peak)} repaired`
  return (
    <figure class="course">
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" role="img" aria-label={label}>
        <path class="area" d={`${line.join(' ')} V${HEIGHT} H${start}Z`} />
        <path class="line" d={line.join(' ')} />
      </svg>
      <figcaption>{label}</figcaption>
    </figure>
  )
}
