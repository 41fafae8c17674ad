/** The head of the page: how safe everything is, why, when it will be, and how the repair goes. */
import { course, rate, status, trouble } from '../state/state.ts'
import { judge } from '../text/verdict.ts'
import { Course } from './course.tsx'
import { Stones } from './stones.tsx'

export function Verdict() {
  const seen = status.value
  if (seen === undefined) {
    return (
      <section class="verdict waiting" aria-busy="true">
        <p>Asking all machines…</p>
      </section>
    )
  }
  const { tone, title, why, when, copies, wanted } = judge(seen)
  const isStale = trouble.value !== undefined
  return (
    <section class={`verdict ${tone} ${isStale ? 'stale' : ''}`}>
      <Stones copies={copies} wanted={wanted} />
      <div>
        {/* read out as it changes: a loss, and its end */}
        <div role="status">
          <h1>{title}</h1>
          <p class="why">
            {why} {when}
          </p>
        </div>
        <Course course={course.value} rate={rate.value} />
      </div>
    </section>
  )
}
