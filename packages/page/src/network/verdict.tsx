/** Health banner: verdict, reason, names that need attention, and repair progress. */
import { isEmpty } from '../state/names.ts'
import { backupProblems } from '../state/schedules.ts'
import { connectionError, repairHistory, status } from '../state/state.ts'
import { printable } from '../text/printable.ts'
import { hashOfSection } from '../text/route.ts'
import { sentence, summarize, withBackups } from '../text/verdict.ts'
import { RepairChart } from './repair-chart.tsx'
import { Stones } from './replica-stones.tsx'

/** The verdict in the top bar, on the pages that have no banner. */
export function VerdictLink() {
  if (status.value === undefined) return null
  const { tone, title } = withBackups(summarize(status.value, isEmpty.value), backupProblems.value)
  return (
    <a href={hashOfSection('Nodes')} class={`pill tone-${connectionError.value ? 'stale' : tone}`}>
      <span aria-live="polite">{title}</span>
    </a>
  )
}

export function Verdict() {
  const current = status.value
  if (current === undefined) {
    return (
      <section class="verdict" aria-busy="true">
        <p class="soft">Checking all nodes…</p>
      </section>
    )
  }
  const { tone, title, why, when, copies, wanted } = withBackups(
    summarize(current, isEmpty.value),
    backupProblems.value
  )
  const isStale = connectionError.value !== undefined
  return (
    <section class={`verdict tone-${isStale ? 'stale' : tone}`}>
      <Stones copies={copies} wanted={wanted} />
      <div>
        {/* screen readers announce each change */}
        <div role="status">
          <strong>{title}</strong>
          <p class="why">
            {why.replaceAll('`', '')} {when}
          </p>
        </div>
        <ul class="problems">
          {backupProblems.value.map((message) => (
            <li key={message}>{printable(sentence(message))}</li>
          ))}
          {current.nameProblems?.map(({ message, command }) => (
            <li key={message}>
              {printable(message.slice(0, -command.length))}
              <code>{printable(command)}</code>
            </li>
          ))}
        </ul>
        <RepairChart history={repairHistory.value} />
      </div>
    </section>
  )
}
