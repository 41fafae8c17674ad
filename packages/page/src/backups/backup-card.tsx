/** One backup of this machine or of its owner: its folders, its state, and what can be done with it. */
import { counted, sized } from '@cairn/core'
import { Archive, CalendarClock, CalendarX, History, Pause, Pencil, Play, X } from 'lucide'
import { confirmed, openDialog } from '../controls/dialog.tsx'
import { Icon } from '../controls/icon.tsx'
import { type Action, ActionButton, available, MenuButton } from '../controls/menu.tsx'
import { change, machine } from '../state/machine.ts'
import { status } from '../state/state.ts'
import { countedBackups } from '../state/summary.ts'
import { DAY_MS, timingText } from '../text/backups.ts'
import type { ScheduledBackup, StoredBackup } from '../text/local-calls.ts'
import { printable } from '../text/printable.ts'
import { hashOfRestore } from '../text/route.ts'
import { ago, recentMoment } from '../text/times.ts'
import { PlanDialog } from './plan-dialog.tsx'
import { BackupProblems } from './problems.tsx'
import { ResumeButton } from './resume.tsx'
import { Transfer, task } from './transfer.tsx'

interface Props {
  name: string
  schedule: ScheduledBackup | undefined
  stored: StoredBackup | undefined
}

export function BackupCard({ name, schedule, stored, onChange }: Props & { onChange(): void }) {
  const { run } = schedule ?? {}
  const badge = schedule && badgeOf(schedule)
  return (
    <section class="card padded backup" aria-label={printable(name)}>
      <div class="entry">
        <Icon of={Archive} tone="kind-directory" />
        <div>
          <h2>{printable(name)}</h2>
          {badge && <span class="badge">{badge}</span>}
          <small>{printable((schedule ?? stored)?.paths.join(', ') ?? '')}</small>
        </div>
        <MenuButton label={`Actions for ${printable(name)}`} actions={menuOf({ name, schedule, stored })} />
      </div>
      <div>
        <p role="status">{lastRunText({ name, schedule, stored })}</p>
        <p class="soft">{detailsText({ name, schedule, stored })}</p>
      </div>
      {run?.type === 'running' && (
        <Transfer label="Progress of the backup" progress={run.progress} mayEndEarly={stored !== undefined} />
      )}
      {schedule?.isCancelled && run === undefined && <p role="status">The last run was cancelled.</p>}
      <BackupProblems
        name={name}
        schedule={schedule}
        stored={stored}
        edit={editor({ name, schedule, stored })}
        onChange={onChange}
      />
      <div class="buttons">
        {schedule && buttonsOf(schedule).map((action, i) => <ActionButton key={i} action={action} />)}
        {stored && (
          <a class="button" href={hashOfRestore({ name, path: [] })}>
            <Icon of={History} />
            Restore
          </a>
        )}
        {stored && !schedule && <ScheduleOffer stored={stored} />}
      </div>
    </section>
  )
}

/** What the verdict knows of the backup's latest state. The browser may be unable to read its name. */
const latestOf = (stored: StoredBackup | undefined) =>
  countedBackups.value?.find(({ root }) => `${root}` === stored?.root)

function ScheduleOffer({ stored }: { stored: StoredBackup }) {
  const { name, paths, timing } = stored
  // The card of a restore makes its own offer, with the restored folders.
  const restores = machine.value?.restores
  if (restores === undefined || restores.some((one) => one.name === name && one.formerPlan)) return null
  if (paths.length === 0 || timing === undefined)
    return (
      <ActionButton
        action={{
          label: 'Schedule',
          icon: CalendarClock,
          run: editor({ name, schedule: undefined, stored })
        }}
      />
    )
  const source = latestOf(stored)?.source
  const isForeign = source === undefined || source !== status.value?.id
  return <ResumeButton plan={{ name, paths, ...timing }} isForeign={isForeign} />
}

function badgeOf({ isPaused, isOverdue, run }: ScheduledBackup): string | false {
  return isPaused ? 'Paused' : run === undefined && isOverdue && 'Overdue'
}

function lastRunText({ schedule, stored }: Props): string {
  if (schedule?.run !== undefined) return schedule.run.type === 'queued' ? 'Waiting to start…' : 'Backing up…'
  const savedMs = schedule?.savedMs ?? stored?.states[0]?.atMs
  if (savedMs === undefined) return 'Nothing has been saved yet.'
  const last = `Last backup: ${recentMoment(savedMs, Date.now())}`
  // The scheduler counts the copies minutes apart, so the verdict learns of a new one first.
  const isOnlyHere = schedule?.isOnlyHere && (latestOf(stored)?.copies?.elsewhere ?? 0) === 0
  return isOnlyHere ? `${last}. It is not on another machine yet.` : last
}

function detailsText({ schedule, stored }: Props): string {
  const nowMs = Date.now()
  const savedMs = schedule?.savedMs ?? stored?.states[0]?.atMs ?? nowMs
  const isIdle = schedule !== undefined && !schedule.isPaused && !schedule.run && schedule.error === undefined
  return [
    schedule === undefined ? 'Not scheduled on this machine' : `Runs ${timingText(schedule)}`,
    isIdle && schedule.nextMs > nowMs && `next: ${recentMoment(schedule.nextMs, nowMs)}`,
    nowMs - savedMs > DAY_MS && `saved ${ago(nowMs - savedMs)}`,
    stored && sized(stored.bytes),
    stored && counted(stored.states.length, 'state')
  ]
    .filter(Boolean)
    .join(' · ')
}

/** The first button stays in place when its meaning changes, and so keeps the focus. */
function buttonsOf({ name, isPaused, run }: ScheduledBackup): Action[] {
  const start = task('Starting the backup', () => change('run', { name }))
  const pause = task('Pausing the backup', () => change('pause', { name }))
  const cancel = task('Cancelling the run', () => change('cancel', { name }))
  return available(
    isPaused ? { label: 'Resume', icon: Play, run: start } : { label: 'Pause', icon: Pause, run: pause },
    run === undefined
      ? !isPaused && { label: 'Back up now', icon: Play, run: start }
      : { label: 'Cancel', icon: X, run: cancel }
  )
}

function editor({ name, schedule, stored }: Props): () => void {
  const { paths = [], everyMs = DAY_MS, at } = schedule ?? { ...stored, ...stored?.timing }
  const plan = { name, paths, everyMs, at }
  return () => openDialog(<PlanDialog plan={plan} isNew={!schedule} storedBytes={stored?.bytes} />)
}

function menuOf({ name, schedule, stored }: Props): Action[] {
  const edit = editor({ name, schedule, stored })
  if (schedule === undefined) return [{ label: 'Schedule on this machine', icon: CalendarClock, run: edit }]
  const unschedule = async (): Promise<void> => {
    const text = 'No further backup is made. The states that it has saved stay, and can be restored.'
    if (await confirmed({ title: `Remove the schedule of ${name}?`, text, action: 'Remove' }))
      await task('Removing the schedule', () => change('unschedule', { name }))()
  }
  return available(!schedule.isCommand && { label: 'Edit', icon: Pencil, run: edit }, {
    label: 'Remove the schedule',
    icon: CalendarX,
    isDanger: true,
    run: unschedule
  })
}
