/** The dialogs of a restore: where to, and what to do with files that differ. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import type { Fields } from '../controls/action.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import { local } from '../state/local.ts'
import { change } from '../state/machine.ts'
import type { Report } from '../state/tasks.ts'
import type { Conflicts, Destination, Restore, Source } from '../text/local-calls.ts'
import { printable } from '../text/printable.ts'
import { moment } from '../text/times.ts'
import { FolderPicker } from './folder-picker.tsx'
import { task } from './transfer.tsx'

type Choice = 'both' | 'replace'

function ConflictDialog({ conflicts, onChosen }: { conflicts: Conflicts; onChosen(choice: Choice): void }) {
  const [choice, setChoice] = useState<Choice>('both')
  const option = (value: Choice, label: string) => (
    <label class="choice">
      <input type="radio" name="choice" checked={choice === value} onChange={() => setChoice(value)} />
      {label}
    </label>
  )
  return (
    <Dialog
      title="Some files exist already"
      action={choice === 'both' ? 'Keep both' : 'Replace'}
      isDanger={choice === 'replace'}
      submit={() => onChosen(choice)}
    >
      <p>
        {conflicts.paths.length > 0
          ? 'These files differ from those in the backup:'
          : 'Not all of them could be compared with the backup, so some may differ.'}
      </p>
      <ul class="small soft">
        {conflicts.paths.map((path) => (
          <li key={path}>{printable(path)}</li>
        ))}
        {conflicts.hasMore && conflicts.paths.length > 0 && <li>and possibly others</li>}
      </ul>
      {option('both', `Keep both: restore as ${printable(conflicts.freeLeaf)}`)}
      {option('replace', 'Replace those that differ. Their present content is lost; other files stay.')}
    </Dialog>
  )
}

type Request = Source & Destination & Pick<Restore, 'replace'>

/** Asks before anything is overwritten, unless the user has agreed. Resolves with false if they decline. */
export async function startRestore(request: Request, abort?: AbortSignal): Promise<boolean> {
  const { state, path, folder, leaf, replace = false } = request
  const { conflicts } = await change('restore', { state, path, folder, leaf, replace }, abort)
  if (conflicts === undefined) return true
  let choice: Choice | undefined
  const onChosen = (chosen: Choice): void => {
    choice = chosen
  }
  await openDialog(<ConflictDialog conflicts={conflicts} onChosen={onChosen} />)
  if (choice === undefined) return false
  const decided = choice === 'both' ? { leaf: conflicts.freeLeaf } : { replace: true }
  return await startRestore({ ...request, ...decided }, abort)
}

interface Restorable extends Source {
  /** What the user calls it. */
  title: string
  atMs: number
}

function RestoreDialog({ item, initial }: { item: Restorable; initial: Destination }) {
  const { title, atMs, state, path } = item
  const { leaf } = initial
  const [folder, setFolder] = useState(initial.folder)
  // Closing the dialog ends the comparison, so that no restore starts afterwards.
  const closed = useMemo(() => new AbortController(), [])
  useEffect(() => () => closed.abort(), [])
  const submit = async (_: Fields, report: Report) => {
    report('Comparing with the files that are there…')
    try {
      if (!(await startRestore({ state, path, folder, leaf }, closed.signal))) return 'stay'
    } catch (error) {
      if (!closed.signal.aborted) throw error
    }
    return scrollTo(0, 0) // the progress is at the top
  }
  const what = leaf === undefined ? "The backup's folders go" : `${printable(leaf)} goes`
  return (
    <Dialog title={`Restore ${title}`} action="Restore" submit={submit}>
      <p>
        {what} into this folder, as of {moment(atMs)}. Cairn asks before it replaces a file.
      </p>
      <FolderPicker path={folder} onChange={setFolder} absentText="This folder will be created." />
    </Dialog>
  )
}

export function askToRestore(item: Restorable): Promise<void> {
  return task('Preparing the restore', async () => {
    const initial = await local('destination', { state: item.state, path: item.path })
    void openDialog(<RestoreDialog item={item} initial={initial} />)
  })()
}
