/** Toolbar that edits a folder: upload and new folder; rename, move and delete of the selected entries. */
import { counted } from '@cairn/core'
import { useRef } from 'preact/hooks'
import { createFolder, deleteEntries, moveEntries, uploadInto } from '../state/editing.ts'
import type { Entry } from '../state/listing.ts'
import { loadNames } from '../state/names.ts'
import { chosenIn } from '../state/uploads.ts'
import { checkedName, folderPrefix } from '../text/destination.ts'
import type { Route } from '../text/route.ts'
import { useAction } from './action.tsx'

export function FolderActions({ at, selected }: { at: Route; selected: readonly Entry[] }) {
  const input = useRef<HTMLInputElement>(null)
  const { run, isBusy, status } = useAction(loadNames)
  const here = at.path.map((name) => `${name}/`).join('')
  const what = selected.length === 1 ? `"${selected[0]?.name}"` : counted(selected.length, 'item')
  const newFolder = (): void => {
    const name = prompt('Name of the new folder')?.trim()
    if (name !== undefined) void run(async () => createFolder(at, checkedName(name)))
  }
  const rename = (): void => {
    const name = prompt(`New name of ${what}`, selected[0]?.name)?.trim()
    if (name !== undefined)
      void run(async (report) => moveEntries(at, selected, () => here + checkedName(name), report))
  }
  const move = (): void => {
    const folder = prompt(`Move ${what} to this folder. "/" is the top; a new folder is created.`, `/${here}`)
    if (folder !== null)
      void run(async (report) => moveEntries(at, selected, (name) => folderPrefix(folder) + name, report))
  }
  const remove = (): void => {
    const inside = selected.some(({ type }) => type === 'directory') ? ', with everything inside' : ''
    if (confirm(`Delete ${what}${inside}? It can be restored from the trash for seven days.`))
      void run((report) => deleteEntries(at, selected, report))
  }
  const button = (label: string, onClick: () => void, kind = 'quiet') => (
    <button type="button" class={kind} disabled={isBusy} onClick={onClick}>
      {label}
    </button>
  )
  return (
    <div class="buttons">
      {button('Upload here', () => input.current?.click(), '')}
      <input
        ref={input}
        type="file"
        hidden
        multiple
        onChange={({ currentTarget }) => {
          const files = chosenIn(currentTarget)
          currentTarget.value = '' // so that the same files can be chosen again
          void run((report) => uploadInto(at, files, report))
        }}
      />
      {button('New folder', newFolder)}
      {selected.length === 1 && button('Rename', rename)}
      {selected.length > 0 && button('Move', move)}
      {selected.length > 0 && button(`Delete ${selected.length} selected`, remove, 'danger')}
      {status}
    </div>
  )
}
