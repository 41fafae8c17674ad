/** Health banner: verdict, reason, names that need attention, and repair progress. */
import { connectionError, rate, repairHistory, status } from '../state/state.ts'
import { printable } from '../text/printable.ts'
import { summarize } from '../text/verdict.ts'
import { IncompleteBackups } from './backups.tsx'
import { RepairChart } from './repair-chart.tsx'
import { Stones } from './replica-stones.tsx'

export function Verdict() {
  const current = status.value
  if (current === undefined) {
    return (
      <section class="verdict waiting" aria-busy="true">
        <p>Checking all nodes…</p>
      </section>
    )
  }
  const { tone, title, why, when, copies, wanted } = summarize(current)
  const isStale = connectionError.value !== undefined
  return (
    <section class={`verdict ${tone} ${isStale ? 'stale' : ''}`}>
      <Stones copies={copies} wanted={wanted} />
      <div>
        {/* screen readers announce each change */}
        <div role="status">
          <h1>{title}</h1>
          <p class="why">
            {why.replaceAll('`', '')} {when}
          </p>
        </div>
        <ul class="problems">
          {current.nameProblems?.map(({ message, command }) => (
            <li key={message}>
              {printable(message.slice(0, -command.length))}
              <code>{printable(command)}</code>
            </li>
          ))}
          <IncompleteBackups />
        </ul>
        <RepairChart history={repairHistory.value} rate={rate.value} />
      </div>
    </section>
  )
}
