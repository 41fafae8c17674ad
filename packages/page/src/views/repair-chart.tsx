/** Chart of under-replicated bytes over the last minutes. */
import { sized } from '@cairn/core'
import { COURSE_MS, type Point } from '../text/repair-history.ts'

const WIDTH = 600
const HEIGHT = 64
/** Seconds in sight at least, so that a short repair is not drawn as a long one. */
const SPAN_MS_MIN = 60_000

export function RepairChart({ course, rate }: { course: readonly Point[]; rate: number }) {
  const most = Math.max(0, ...course.map(({ bytes }) => bytes))
  const [first, last] = [course.find(({ bytes }) => bytes > 0), course.at(-1)]
  if (first === undefined || last === undefined) return null
  if (course.every(({ bytes }) => bytes === most)) return null // nothing moves: the verdict says it all
  const span = Math.min(COURSE_MS, Math.max(SPAN_MS_MIN, last.atMs - first.atMs + 5_000))
  const x = (atMs: number): number => WIDTH - (WIDTH * (last.atMs - atMs)) / span
  const y = (bytes: number): number => HEIGHT - (HEIGHT - 4) * (bytes / most)
  const seen = course.filter(({ atMs }) => atMs > last.atMs - span)
  const line = seen.map(
    ({ atMs, bytes }, i) => `${i === 0 ? 'M' : 'L'}${x(atMs).toFixed(1)} ${y(bytes).toFixed(1)}`
  )
  const start = x(seen[0]?.atMs ?? last.atMs).toFixed(1)
  const rateText = rate > 0 ? `, ${sized(rate)} a second` : ''
  const label = last.bytes > 0 ? `${sized(last.bytes)} to repair${rateText}` : `${sized(most)} repaired`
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
