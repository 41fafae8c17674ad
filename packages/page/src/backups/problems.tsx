/** The problems of a backup, each with the button that carries out its advice. */
import { counted } from '@cairn/core'
import { CalendarCheck, HardDrive, Pencil, RefreshCw, Trash2 } from 'lucide'
import { confirmed } from '../controls/dialog.tsx'
import { type Action, ActionButton } from '../controls/menu.tsx'
import { change } from '../state/machine.ts'
import { explain, type Remedy } from '../text/backup-failures.ts'
import type { RunOption, ScheduledBackup, StoredBackup } from '../text/local-calls.ts'
import { printable } from '../text/printable.ts'
import { sentence } from '../text/verdict.ts'
import { unreadText } from '../text/versions.ts'
import { task } from './transfer.tsx'

interface ProblemProps {
  text: string
  action: Action | false | undefined
  isFailure?: boolean
}

export function Problem({ text, action, isFailure }: ProblemProps) {
  return (
    <div class={`problem ${isFailure ? 'trouble' : 'banner'}`}>
      <p class={isFailure ? '' : 'warn'}>{printable(text)}</p>
      {action && <ActionButton action={action} />}
    </div>
  )
}

/** A button that asks first, because its work ends a protection. */
function confirming(
  { label, icon }: Pick<Action, 'label' | 'icon'>,
  request: Parameters<typeof confirmed>[0],
  work: () => Promise<unknown>
): Action {
  return { label, icon, run: async () => (await confirmed(request)) && (await task(label, work)()) }
}

interface Props {
  name: string
  schedule: ScheduledBackup | undefined
  stored: StoredBackup | undefined
  edit(): unknown
  /** The stored backup has changed without a run. */
  onChange(): void
}

export function BackupProblems({ name, schedule, stored, edit, onChange }: Props) {
  const runWith = (option: RunOption) => () => change('run', { name, option })
  const remedies: Partial<Record<Remedy, Action | false>> = {
    edit: schedule?.isCommand === false && { label: 'Edit', icon: Pencil, run: edit },
    'read-all': {
      label: 'Read all files again',
      icon: RefreshCw,
      run: task('Starting the backup', runWith('no-cache'))
    }
  }
  const failure = (kind: 'run' | 'sample', error: string) => {
    const { text, remedy } = explain(kind, error)
    return <Problem isFailure text={text} action={remedy && remedies[remedy]} />
  }
  const { run, error, sampleError } = schedule ?? {}
  const { unread, absentDisks = [], heldStates = 0, hasDoubtfulDates } = stored ?? {}
  // One option ends both protections, so each dialog names both.
  const shrinking = (label: string, icon: Action['icon'], title: string) =>
    schedule !== undefined &&
    confirming({ label, icon }, { title, text: SHRINK_TEXT, action: 'Back up' }, runWith('allow-shrink'))
  const redating = confirming(
    { label: 'The clock is right', icon: CalendarCheck },
    { title: "Is this machine's date right?", text: REDATE_TEXT, action: 'Yes' },
    () => change('redate', { name }).finally(onChange)
  )
  return (
    <>
      {error !== undefined && run?.type !== 'running' && failure('run', error)}
      {sampleError !== undefined && failure('sample', sampleError)}
      {absentDisks.length > 0 && (
        <Problem
          text={`Incomplete: no disk is connected at ${absentDisks.join(', ')}. ${ABSENT_ADVICE}`}
          action={shrinking('The disk is gone for good', HardDrive, 'Back up without the absent disks?')}
        />
      )}
      {unread !== undefined && unread.count > absentDisks.length && (
        <Problem text={incompleteText(unread, absentDisks)} action={remedies.edit} />
      )}
      {heldStates > 0 && (
        <Problem
          text={`The backup has become much smaller, so it keeps ${counted(heldStates, 'expired state')}.`}
          action={shrinking('Accept the smaller size', Trash2, 'Let the larger states expire?')}
        />
      )}
      {hasDoubtfulDates && <Problem text={DATES_TEXT} action={redating} />}
    </>
  )
}

const ABSENT_ADVICE = 'Its files stay as they were last saved. Connect it, and back up again.'
const SHRINK_TEXT =
  'The backup runs once, and takes the folders as they are now. The files of absent disks are then only in ' +
  'earlier states. States that have expired are removed for good, however much larger they are.'
const DATES_TEXT = "No state expires, because a clock may have been wrong. Check this machine's date."
const REDATE_TEXT =
  'States with an impossible date get the time at which they were stored. States expire again.'

function incompleteText({ count, paths }: StoredBackup['unread'], absentDisks: readonly string[]): string {
  const named = paths.filter((path) => !absentDisks.includes(path))
  const examples = named.length > 0 ? `, such as ${named.join(', ')}` : ''
  return (
    `Incomplete: ${unreadText(count - absentDisks.length)}${examples}. ` +
    'Close the programs that use them, give your user access, or exclude them under Edit.'
  )
}

/** A file of a schedule that the node cannot use. */
export function DamagedSchedule({ text }: { text: string }) {
  const request = {
    title: 'Remove the damaged files?',
    text: 'The saved states stay. A backup whose schedule was damaged must be scheduled again.',
    action: 'Remove'
  }
  const action = confirming({ label: 'Remove the file', icon: Trash2 }, request, () =>
    change('remove-damaged', {})
  )
  return <Problem isFailure text={sentence(text)} action={action} />
}
