/** The offers to schedule a stored backup again. */
import { CalendarClock } from 'lucide'
import { useLoaded } from '../controls/action.tsx'
import { confirmed } from '../controls/dialog.tsx'
import { type Action, ActionButton } from '../controls/menu.tsx'
import { confirmPhrase } from '../names/phrase.tsx'
import { local } from '../state/local.ts'
import { change } from '../state/machine.ts'
import type { BackupPlan } from '../text/local-calls.ts'
import { task } from './transfer.tsx'

/** A replacement machine's nearly empty folder must not become the latest state by accident. */
export const confirmContinuation = (name: string): Promise<boolean> =>
  confirmed({
    title: `Continue the backup ${name}?`,
    text:
      "This machine's folders become its latest state, and its earlier states expire in time. " +
      'On a replacement machine, restore it first.',
    action: 'Continue it'
  })

/** @param isForeign the folders on this machine may not be those that the backup has saved */
export function resumeAction(plan: BackupPlan, isForeign = false): Action {
  const schedule = async (): Promise<void> => {
    if (isForeign && !(await confirmContinuation(plan.name))) return
    if (await confirmPhrase()) await change('schedule', { ...plan, isNew: true })
  }
  return { label: 'Resume the schedule', icon: CalendarClock, run: task('Scheduling the backup', schedule) }
}

/** Absent unless this machine has the plan's folders. */
export function ResumeButton({ plan, isForeign }: { plan: BackupPlan; isForeign: boolean }) {
  const { value: folders } = useLoaded(
    (signal) => Promise.all(plan.paths.map((path) => local('folders', { path }, signal))),
    [JSON.stringify(plan.paths)]
  )
  return folders === undefined ? null : <ActionButton action={resumeAction(plan, isForeign)} />
}
