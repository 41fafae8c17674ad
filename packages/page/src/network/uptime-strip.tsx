/** A strip of the last two weeks, with the hours in which a machine was on, off or unobserved. */
import { UPTIME_STEP_MS } from '@cairn/core'
import { moment } from '../text/times.ts'
import { midnights, type Run, runsOf, uptimeText } from '../text/uptime.ts'

/** The states differ in height too, for those who cannot tell the colours apart. */
const HEIGHTS: Record<Run['state'], number> = { on: 12, off: 2, unknown: 12 }
const LABELS: Record<Run['state'], string> = { on: 'on', off: 'off or out of reach', unknown: 'not known' }

export function UptimeStrip({ name, startMs, hours }: { name: string; startMs: number; hours: string }) {
  const timeOf = (hour: number) => moment(startMs + hour * UPTIME_STEP_MS)
  return (
    <svg
      class="uptime"
      viewBox={`0 0 ${hours.length} ${HEIGHTS.on}`}
      preserveAspectRatio="none"
      role="img"
      aria-label={`${name} in the last two weeks: ${uptimeText(startMs, hours)}`}
    >
      {runsOf(hours).map(({ state, from, length }) => (
        <rect
          key={from}
          class={state}
          x={from}
          width={length}
          y={HEIGHTS.on - HEIGHTS[state]}
          height={HEIGHTS[state]}
        >
          <title>{`${timeOf(from)} to ${timeOf(from + length)}: ${LABELS[state]}`}</title>
        </rect>
      ))}
      {midnights(startMs, hours.length).map((hour) => (
        <line key={hour} x1={hour} x2={hour} y2={HEIGHTS.on} />
      ))}
    </svg>
  )
}

export function UptimeLegend() {
  return (
    <p class="uptime-legend soft small">
      The last two weeks, with today on the right:
      {Object.entries(LABELS).map(([state, label]) => (
        <span key={state} class={state}>
          {label}
        </span>
      ))}
    </p>
  )
}
