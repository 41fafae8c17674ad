/** The dialog that creates or changes a backup: its folders, exclusions, name and schedule. */
import { FolderMinus, FolderPlus, X } from 'lucide'
import { useRef, useState } from 'preact/hooks'
import type { Fields } from '../controls/action.tsx'
import { Dialog } from '../controls/dialog.tsx'
import { FileIcon } from '../controls/icon.tsx'
import { ActionButton, IconButton } from '../controls/menu.tsx'
import { local } from '../state/local.ts'
import { change, machine } from '../state/machine.ts'
import { DAY_MS, exclusionOf, HOUR_MS, suggestedName, timeOfDay, timingText } from '../text/backups.ts'
import type { BackupPlan, Timing } from '../text/local-calls.ts'
import { printable } from '../text/printable.ts'
import { Estimate } from './estimate.tsx'
import { chooseFolder } from './folder-picker.tsx'
import { confirmPhrase } from './phrase.tsx'
import { confirmContinuation } from './resume.tsx'

const INTERVALS = [HOUR_MS, 6 * HOUR_MS, DAY_MS, 7 * DAY_MS]
/** Laptops are on at irregular times, so by default a backup runs several times a day. */
const DEFAULT_TIMING: Timing = { everyMs: 6 * HOUR_MS }

interface Props {
  /** Absent for a backup that has neither a state nor a schedule. */
  plan?: BackupPlan
  /** This machine has no schedule for it yet. */
  isNew: boolean
  storedBytes?: number | undefined
  /** Those of the existing backups, which are not suggested. */
  takenNames?: readonly string[]
}

export function PlanDialog({ plan, isNew, storedBytes, takenNames = [] }: Props) {
  const [paths, setPaths] = useState(plan?.paths ?? [])
  const [patterns, setPatterns] = useState(plan?.exclude?.join('\n') ?? '')
  const [typedName, setName] = useState(plan?.name)
  const name = typedName ?? suggestedName(paths[0] ?? '', takenNames)
  const exclude = patterns.split('\n').filter((line) => line.trim() !== '')
  const submit = async (field: Fields) => {
    if (paths.length === 0) throw new Error('add a folder first')
    if (plan === undefined && !(await mayUseName(name.trim()))) return 'stay'
    if (isNew && !(await confirmPhrase())) return 'stay'
    // A form that has shown no patterns does not remove any.
    const selection = { paths, exclude: exclude.length > 0 || plan?.exclude?.length ? exclude : undefined }
    return await change('schedule', { name, ...selection, ...timingOf(field, plan), isNew })
  }
  const onExcluded = (folder: string): void => {
    const pattern = exclusionOf(folder, paths)
    if (pattern === undefined) throw new Error('choose a folder inside one that is backed up')
    setPatterns([...exclude, pattern].join('\n'))
  }
  const excluding = () => chooseFolder({ title: 'Exclude a folder', start: paths[0], onChosen: onExcluded })
  return (
    <Dialog
      title={plan === undefined ? 'New backup' : `${isNew ? 'Schedule' : 'Edit'} ${plan.name}`}
      action={isNew ? 'Start backup' : 'Save and back up'}
      submit={submit}
      isWide
    >
      <Folders paths={paths} onChange={setPaths} />
      {paths.length > 0 && <Estimate paths={paths} exclude={exclude} storedBytes={storedBytes} />}
      {paths.length > 0 && (
        <details class="exclusions" open={(plan?.exclude?.length ?? 0) > 0}>
          <summary>Exclusions</summary>
          <div class="stack">
            <label>
              Patterns, one on each line, such as *.iso
              <textarea
                rows={3}
                value={patterns}
                onInput={(event) => setPatterns(event.currentTarget.value)}
              />
            </label>
            <div>
              <ActionButton action={{ label: 'Exclude a folder', icon: FolderMinus, run: excluding }} />
            </div>
          </div>
        </details>
      )}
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

function Folders({ paths, onChange }: { paths: readonly string[]; onChange(paths: string[]): void }) {
  const adding = useRef<HTMLDivElement>(null)
  const without = (path: string): string[] => paths.filter((one) => one !== path)
  const add = () =>
    chooseFolder({ title: 'Choose a folder', onChosen: (path) => onChange([...without(path), path]) })
  const remove = (path: string): void => {
    onChange(without(path))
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
