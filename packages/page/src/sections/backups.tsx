/**
 * The Backups section. With local authority it runs this machine's backups. Without, it lists the stored
 * ones, whose states are pins that every node knows.
 */
import { backupReportOf, counted, fromRefName } from '@cairn/core'
import { Archive, CalendarClock, Plus } from 'lucide'
import { useState } from 'preact/hooks'
import { BackupCard } from '../backups/backup-card.tsx'
import { PlanDialog } from '../backups/plan-dialog.tsx'
import { DamagedSchedule } from '../backups/problems.tsx'
import { RemovedStates } from '../backups/removed.tsx'
import { RestoreCards } from '../backups/restore-cards.tsx'
import { useLoaded } from '../controls/action.tsx'
import { openDialog } from '../controls/dialog.tsx'
import { Icon } from '../controls/icon.tsx'
import { Empty, Heading, Loading } from '../controls/layout.tsx'
import { RecordRow } from '../controls/records.tsx'
import { NameTable } from '../names/name-table.tsx'
import { nameCopies } from '../network/copies.tsx'
import { isLocal, local } from '../state/local.ts'
import { machine, machineError, outcomes, useActivity } from '../state/machine.ts'
import { backups, lockedByWriter, type NameEntry, names } from '../state/names.ts'
import { schedules } from '../state/schedules.ts'
import { connectionError } from '../state/state.ts'
import { printable } from '../text/printable.ts'
import { ago, duration } from '../text/times.ts'
import { sentence } from '../text/verdict.ts'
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

/** The table of the stored backups, where they are shared, downloaded and removed. */
function Stored() {
  const columns = {
    States: ({ name }: NameEntry) => backups.value.get(name)?.states ?? '–',
    Copies: nameCopies
  }
  const empty = <Empty icon={Archive} title="No backups yet" />
  return (
    <NameTable
      section="Backups"
      columns={columns}
      dateHeading="Last run"
      remarkOf={outcomeOf}
      empty={empty}
    />
  )
}

export function NotLocal() {
  return (
    <p class="banner">
      To back up or restore folders, open Cairn on the machine that has them. A pasted token is not enough.
    </p>
  )
}

function LocalBackups() {
  useActivity()
  const [isListed, setListed] = useState(false)
  const { value, failure, reload } = useLoaded(
    (signal) => local('stored', {}, signal),
    [outcomes(), names.value?.length]
  )
  const { schedules: own = [], damaged = [] } = machine.value ?? {}
  const stored = value?.backups ?? []
  const all = [...new Set([...own, ...stored].map(({ name }) => name))]
  const create = () => openDialog(<PlanDialog isNew takenNames={all} />)
  const isLoaded = machine.value !== undefined && value !== undefined
  // The page reports a node that does not answer at all.
  const trouble = connectionError.value ? undefined : machineError.value
  return (
    <>
      <Heading title="Backups" primary={{ label: 'New backup', icon: Plus, run: create }} />
      {trouble !== undefined && (
        <p class="trouble" role="alert">
          {printable(sentence(trouble))}
        </p>
      )}
      {damaged.map((text) => (
        <DamagedSchedule key={text} text={text} />
      ))}
      <RemovedStates onChange={reload} />
      <RestoreCards />
      {all.map((name) => (
        <BackupCard
          key={name}
          name={name}
          schedule={own.find((one) => one.name === name)}
          stored={stored.find((one) => one.name === name)}
          onChange={reload}
        />
      ))}
      {failure || (all.length === 0 && !isLoaded && <Loading />)}
      {all.length === 0 && isLoaded && (
        <div class="card">
          <Empty icon={Archive} title="No backups yet">
            Choose New backup, and the folders that you do not want to lose.
          </Empty>
        </div>
      )}
      {(stored.length > 0 || lockedByWriter.value.size > 0) && (
        <details
          class="stored"
          open={isListed}
          onToggle={({ currentTarget }) => setListed(currentTarget.open)}
        >
          <summary>Copies, sharing and removal</summary>
          <div class="stack">{isListed && <Stored />}</div>
        </details>
      )}
    </>
  )
}

export function Backups() {
  if (isLocal.value) return <LocalBackups />
  return (
    <>
      <Heading title="Backups" />
      <Stored />
      <Schedules />
      <NotLocal />
    </>
  )
}
