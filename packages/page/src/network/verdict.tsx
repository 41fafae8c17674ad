/** Health banner: whether the user's data is safe and what to do, with the diagnosis behind "Details". */
import type { NodeStatus } from '@cairn/client'
import {
  type Action,
  leastCopies,
  problemLines,
  type Summary,
  withoutCiphertext
} from '@cairn/client/internal'
import { counted, sized } from '@cairn/core'
import { Download } from 'lucide'
import { ActionButton } from '../controls/menu.tsx'
import { namesError } from '../state/names.ts'
import { backupProblems } from '../state/schedules.ts'
import { connectionError, repairHistory, route, status } from '../state/state.ts'
import { countedBackups, summaries } from '../state/summary.ts'
import { withoutCommands } from '../text/advice.ts'
import { printable } from '../text/printable.ts'
import { hashOfSection } from '../text/route.ts'
import { errorText, NOT_RUNNING, sentence, verdictWithoutPoll } from '../text/verdict.ts'
import { RepairChart } from './repair-chart.tsx'
import { Stones } from './replica-stones.tsx'

const SECTION_OF = { backups: 'Backups', machines: 'Nodes' } as const

const current = (): readonly Summary[] | undefined =>
  connectionError.value ? [verdictWithoutPoll(connectionError.value)] : summaries.value

/** The verdict in the top bar, on the pages that have no banner. */
export function VerdictLink() {
  const [summary] = current() ?? []
  if (summary === undefined) return null
  return (
    <a href={hashOfSection('Nodes')} class={`pill tone-${summary.tone}`}>
      <span aria-live="polite">{summary === NOT_RUNNING ? 'Not running' : summary.title}</span>
    </a>
  )
}

export function Verdict() {
  const [summary, ...further] = current() ?? []
  const known = connectionError.value ? undefined : status.value
  if (summary === undefined) {
    return (
      <section class="verdict" aria-busy="true">
        <p class="soft">Checking your data…</p>
      </section>
    )
  }
  return (
    <section class={`verdict tone-${summary.tone}`} aria-label="Safety of your data">
      <Stones {...(known ? copiesShown(known) : { copies: 0, wanted: status.value?.wanted ?? 1 })} />
      <div>
        {/* screen readers announce each change */}
        <div role="status">
          <strong>{summary.title}</strong>
          <p>{printable(summary.text)}</p>
          {summary.action && <Remedy action={summary.action} />}
        </div>
        {further.length > 0 && (
          <p class="further">{counted(further.length, 'more problem')}: see the details.</p>
        )}
        {known && (
          <details>
            <summary>Details</summary>
            <Diagnosis status={known} further={further} />
            <RepairChart history={repairHistory.value} />
          </details>
        )}
      </div>
    </section>
  )
}

/** Among friends, the network's shortages may be other people's. */
function copiesShown(status: NodeStatus): { copies: number; wanted: number } {
  const backups = status.people === undefined ? [] : (countedBackups.value ?? [])
  const [weakest] = backups.toSorted((a, b) => (a.copies?.total ?? 0) - (b.copies?.total ?? 0))
  if (weakest?.copies === undefined) return { copies: leastCopies(status), wanted: status.wanted }
  return { copies: weakest.copies.total, wanted: weakest.replicas }
}

function Remedy({ action: { text, subject } }: { action: Action }) {
  const section = subject === 'details' ? undefined : SECTION_OF[subject]
  return (
    <p class="action">
      {section === undefined || section === route.value ? text : <a href={hashOfSection(section)}>{text}</a>}
    </p>
  )
}

function Diagnosis({ status, further }: { status: NodeStatus; further: readonly Summary[] }) {
  const { reason, bytes, blocks, disks = [], clockProblem, nameProblems, absent } = status
  const lines = [
    ...further.map(({ title, text, action }) => `${title}. ${text} ${action?.text}`),
    ...backupProblems.value,
    namesError.value,
    clockProblem && errorText(clockProblem),
    ...disks.map(({ problem }) => problem),
    `The network stores ${sized(bytes)} in ${counted(blocks, 'block')}: ${reason.replaceAll('`', '')}`,
    ...problemLines(nameProblems, absent).map(({ text, command }) => text + command)
  ].flatMap((line) => (line === undefined ? [] : withoutCiphertext(line)))
  const report = lines.join('\n')
  return (
    <>
      <ul class="diagnosis">
        {lines.map((line) => (
          <li key={line}>{printable(sentence(line))}</li>
        ))}
      </ul>
      {withoutCommands(report) !== report && (
        <p class="soft small">
          If this lasts, send a report to whoever maintains your network. It lists the repairs that this page
          cannot make.{' '}
          <ActionButton
            action={{ label: 'Save the report', icon: Download, run: () => saveReport(report) }}
          />
        </p>
      )}
    </>
  )
}

function saveReport(report: string): void {
  const href = `data:text/plain;charset=utf-8,${encodeURIComponent(`${report.toWellFormed()}\n`)}`
  Object.assign(document.createElement('a'), { href, download: 'cairn-report.txt' }).click()
}
