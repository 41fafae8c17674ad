/** Toolbar that edits a folder: upload, new folder, and deletion of the selected entries. */
import { counted } from '@cairn/core'
import { useRef, useState } from 'preact/hooks'
import type { Entry } from '../state/browse.ts'
import { createFolder, deleteEntries, uploadInto } from '../state/editing.ts'
import { loadNames } from '../state/names.ts'
import { chosenIn } from '../state/uploads.ts'
import type { Route } from '../text/route.ts'

export function FolderActions({ at, selected }: { at: Route; selected: readonly Entry[] }) {
  const input = useRef<HTMLInputElement>(null)
  const [progress, setProgress] = useState('')
  const [error, setError] = useState('')
  const run = async (work: () => Promise<void>): Promise<void> => {
    setError('')
    setProgress('Working…')
    await work().catch((cause: Error) => setError(cause.message))
    await loadNames()
    setProgress('')
  }
  const newFolder = (): void => {
    const name = prompt('Name of the new folder')?.trim()
    if (name !== undefined) void run(() => createFolder(at, name))
  }
  const remove = (): void => {
    const what = selected.length === 1 ? `"${selected[0]?.name}"` : counted(selected.length, 'item')
    const inside = selected.some(({ type }) => type === 'directory') ? ', with everything inside' : ''
    if (confirm(`Delete ${what}${inside}? Only retained earlier versions will still have it.`))
      void run(() => deleteEntries(at, selected))
  }
  const isBusy = progress !== ''
  return (
    <div class="buttons">
      <button type="button" disabled={isBusy} onClick={() => input.current?.click()}>
        Upload here
      </button>
      <input
        ref={input}
        type="file"
        hidden
        multiple
        onChange={({ currentTarget }) => {
          const files = chosenIn(currentTarget)
          currentTarget.value = '' // so that the same files can be chosen again
          void run(() => uploadInto(at, files, setProgress))
        }}
      />
      <button type="button" class="quiet" disabled={isBusy} onClick={newFolder}>
        New folder
      </button>
      {selected.length > 0 && (
        <button type="button" class="danger" disabled={isBusy} onClick={remove}>
          Delete {selected.length} selected
        </button>
      )}
      <span role="status" class={error === '' ? 'soft small' : 'bad small'}>
        {progress || error}
      </span>
    </div>
  )
}
