/** The dialog that creates or changes a backup: its folders, exclusions, name and schedule. */
import { FolderPlus, X } from 'lucide'
import { useRef, useState } from 'preact/hooks'
import type { Fields } from '../controls/action.tsx'
import { Dialog } from '../controls/dialog.tsx'
import { FileIcon } from '../controls/icon.tsx'
import { ActionButton, IconButton } from '../controls/menu.tsx'
import { confirmPhrase } from '../names/phrase.tsx'
import { local } from '../state/local.ts'
import { change, machine } from '../state/machine.ts'
import { DAY_MS, HOUR_MS, suggestedName, timeOfDay, timingText } from '../text/backups.ts'
import type { BackupPlan, Timing } from '../text/local-calls.ts'
import { printable } from '../text/printable.ts'
import { Estimate } from './estimate.tsx'
import { Exclusions, useExclusions } from './exclusions.tsx'
import { chooseFolder } from './folder-picker.tsx'
import { confirmContinuation } from './resume.tsx'

const INTERVALS = [HOUR_MS, 6 * HOUR_MS, DAY_MS, 7 * DAY_MS]
/** Laptops are on at irregular times, so by default a backup runs several times a day. */
const DEFAULT_TIMING: Timing = { everyMs: 6 * HOUR_MS }

interface Props {
  /** Absent for a backup that has neither a state nor a schedule. */
  plan?: Omit<BackupPlan, 'exclude'>
  /** This machine has no schedule for it yet. */
  isNew: boolean
  storedBytes?: number | undefined
  /** Those of the existing backups, which are not suggested. */
  takenNames?: readonly string[]
}

export function PlanDialog({ plan, isNew, storedBytes, takenNames = [] }: Props) {
  const [paths, setPaths] = useState(plan?.paths ?? [])
  const exclusions = useExclusions(plan?.name, paths)
  const [typedName, setName] = useState(plan?.name)
  const name = typedName ?? suggestedName(paths[0] ?? '', takenNames)
  const submit = async (field: Fields) => {
    if (paths.length === 0) throw new Error('add a folder first')
    if (plan === undefined && !(await mayUseName(name.trim()))) return 'stay'
    if (isNew && !(await confirmPhrase())) return 'stay'
    // A new backup may continue a stored one, whose exclusions the form has not shown.
    const unseen = plan === undefined ? (await local('exclusions', { name: name.trim(), paths })).exclude : []
    const lines = [...unseen, ...exclusions.lines]
    // A form that has shown no patterns does not remove any.
    const exclude = lines.length > 0 || exclusions.hasStored ? lines : undefined
    return await change('schedule', { name, paths, exclude, ...timingOf(field, plan), isNew })
  }
  const add = (path: string): void => setPaths([...paths.filter((one) => one !== path), path])
  return (
    <Dialog
      title={plan === undefined ? 'New backup' : `${isNew ? 'Schedule' : 'Edit'} ${plan.name}`}
      action={isNew ? 'Start backup' : 'Save and back up'}
      submit={submit}
      isDisabled={!exclusions.isCurrent}
      isWide
    >
      <Folders paths={paths} onAdd={add} onChange={setPaths} />
      {exclusions.failure}
      {paths.length > 0 && (
        <Estimate
          name={plan?.name}
          paths={paths}
          exclude={exclusions.lines}
          storedBytes={storedBytes}
          onAdd={add}
        />
      )}
      {paths.length > 0 && <Exclusions paths={paths} exclusions={exclusions} />}
      {plan === undefined && (
        <label>
          Name
          <input
            required
            autocomplete="off"
            value={name}
            onInput={(event) => setName(event.currentTarget.value)}
          />
        </label>
      )}
      <TimingFields timing={plan ?? DEFAULT_TIMING} />
      <p class="soft small">
        {isNew && 'The backup includes hidden files, and is encrypted before it leaves this machine. '}A run
        that was missed while the machine was off follows when it is on again.
      </p>
    </Dialog>
  )
}

/** @throws Error if this machine has a schedule of that name */
async function mayUseName(name: string): Promise<boolean> {
  if (machine.value?.schedules.some((one) => one.name === name))
    throw new Error(
      `this machine has a backup named ${name}; choose another name, or add the folder under Edit`
    )
  const { backups } = await local('stored', {})
  return !backups.some((one) => one.name === name) || (await confirmContinuation(name))
}

interface FoldersProps {
  paths: readonly string[]
  onAdd(path: string): void
  onChange(paths: string[]): void
}

function Folders({ paths, onAdd, onChange }: FoldersProps) {
  const adding = useRef<HTMLDivElement>(null)
  const add = () => chooseFolder({ title: 'Choose a folder', onChosen: onAdd })
  const remove = (path: string): void => {
    onChange(paths.filter((one) => one !== path))
    adding.current?.querySelector('button')?.focus()
  }
  return (
    <>
      <ul class="records" aria-label="Folders">
        {paths.map((path) => (
          <li key={path} class="entry">
            <FileIcon name={path} type="directory" />
            <div>{printable(path)}</div>
            <IconButton label={`Remove ${printable(path)}`} icon={X} onClick={() => remove(path)} />
          </li>
        ))}
      </ul>
      <div ref={adding}>
        <ActionButton action={{ label: 'Add a folder', icon: FolderPlus, run: add }} />
      </div>
    </>
  )
}

function TimingFields({ timing }: { timing: Timing }) {
  const [everyMs, setEveryMs] = useState(timing.everyMs)
  const choices = [...new Set([...INTERVALS, timing.everyMs])].sort((a, b) => a - b)
  return (
    <div class="timing">
      <label>
        Schedule
        <select
          name="every"
          value={everyMs}
          onChange={(event) => setEveryMs(Number(event.currentTarget.value))}
        >
          {choices.map((ms) => (
            <option key={ms} value={ms}>
              {timingText({ everyMs: ms })}
            </option>
          ))}
        </select>
      </label>
      {everyMs % DAY_MS === 0 && (
        <label>
          Time of day (optional)
          <input name="at" type="time" defaultValue={timing.at ? timeOfDay(timing.at.minutes) : ''} />
        </label>
      )}
    </div>
  )
}

function timingOf(field: Fields, earlier: Timing | undefined): Timing {
  const everyMs = Number(field('every'))
  if (field('at') === '') return { everyMs }
  const [hours = 0, minutes = 0] = field('at').split(':').map(Number)
  const timeZone = earlier?.at?.timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone
  return { everyMs, at: { minutes: 60 * hours + minutes, timeZone } }
}
