/** The Backups section. Their states are pins, so every node lists the backups of all machines. */
import { backupReportOf, counted, fromRefName } from '@cairn/core'
import { Archive, CalendarClock } from 'lucide'
import { Icon } from '../controls/icon.tsx'
import { Empty, Heading } from '../controls/layout.tsx'
import { RecordRow } from '../controls/records.tsx'
import { NameTable } from '../names/name-table.tsx'
import { nameCopies } from '../network/copies.tsx'
import { backups, type NameEntry } from '../state/names.ts'
import { schedules } from '../state/schedules.ts'
import { ago, duration } from '../text/times.ts'
import { unreadText } from '../text/versions.ts'

/** The report is not encrypted, so a locked backup has it too. */
function outcomeOf({ name, ref }: NameEntry) {
  if (ref === undefined) return <small>A state of a removed backup</small>
  const { unread = 0, hidden = 0, atMs = backups.value.get(name)?.successMs } = backupReportOf(ref) ?? {}
  const parts = [
    unread > 0 ? `Incomplete: ${unreadText(unread)}` : atMs && `Saved ${ago(Date.now() - atMs)}`,
    hidden > 0 && `${counted(hidden, 'hidden entry', 'hidden entries')} left out`
  ]
  return <small class={unread > 0 ? 'warn' : ''}>{parts.filter(Boolean).join(' · ')}</small>
}

/** A backup that has never succeeded is stored nowhere in the network, so only its node can list it. */
function Schedules() {
  if (schedules.value.length === 0) return null
  return (
    <section class="card" aria-label="Scheduled on this node">
      <div class="toolbar">
        <h2>Scheduled on this node</h2>
      </div>
      <ul class="records">
        {schedules.value.map(({ name, everyMs, successMs, failures, isOverdue }) => (
          <RecordRow
            key={name}
            icon={<Icon of={CalendarClock} />}
            title={fromRefName(name)}
            badge={failures > 0 ? 'Failing' : isOverdue && 'Overdue'}
            details={[
              `every ${duration(everyMs)}`,
              successMs !== undefined && `last success ${ago(Date.now() - successMs)}`,
              successMs === undefined && (failures > 0 ? 'never succeeded' : 'has not run yet'),
              failures > 0 && counted(failures, 'failed run')
            ]}
            actions={[]}
          />
        ))}
      </ul>
    </section>
  )
}

export function Backups() {
  const columns = {
    States: ({ name }: NameEntry) => backups.value.get(name)?.states ?? '–',
    Copies: nameCopies
  }
  const empty = (
    <Empty icon={Archive} title="No backups yet">
      To back up a folder, run <code>cairn backup FOLDER --name NAME</code>
    </Empty>
  )
  return (
    <>
      <Heading title="Backups" />
      <NameTable
        section="Backups"
        columns={columns}
        dateHeading="Last run"
        remarkOf={outcomeOf}
        empty={empty}
      />
      <Schedules />
    </>
  )
}
