/** Dialogs that edit a folder: upload, new folder, rename, move with a folder picker, and delete. */
import type { Edited } from '@cairn/blocks'
import { counted } from '@cairn/core'
import { ChevronRight, CornerLeftUp, FolderInput, FolderPlus, Pencil, Trash2 } from 'lucide'
import { useState } from 'preact/hooks'
import { useLoaded } from '../controls/action.tsx'
import { confirmed, Dialog, NameDialog, openDialog } from '../controls/dialog.tsx'
import { FileIcon, Icon } from '../controls/icon.tsx'
import { type Action, ActionButton, available, IconButton } from '../controls/menu.tsx'
import {
  createFolder,
  deleteItems,
  type Folder,
  moveItems,
  restoreTrash,
  uploadInto
} from '../state/editing.ts'
import { LISTED_MAX, naturalOrder } from '../state/listing.ts'
import { loadNames } from '../state/names.ts'
import type { Item, Source } from '../state/source.ts'
import { notify, type Report, runTask } from '../state/tasks.ts'
import { checkedName } from '../text/destination.ts'
import { printable } from '../text/printable.ts'
import type { Dropped } from '../text/upload-names.ts'

/** Entries of one folder. */
interface Selection {
  bucket: string
  source: Source
  items: readonly Item[]
}

export const described = (items: readonly { name: string }[]): string =>
  items.length === 1 ? `"${items[0]?.name}"` : counted(items.length, 'item')

const parentOf = ({ items }: Selection): readonly string[] => items[0]?.path.slice(0, -1) ?? []

export function upload(folder: Folder, files: readonly Dropped[]): Promise<void> {
  return runTask('Uploading', async (report) => {
    const isDone = await uploadInto(folder, files, report, confirmed).finally(loadNames)
    return isDone ? `Uploaded ${counted(files.length, 'file')}.` : undefined
  })
}

export function newFolder(folder: Folder): Promise<void> {
  const submit = (name: string) => createFolder(folder, checkedName(name)).then(loadNames)
  return openDialog(<NameDialog title="New folder" action="Create" submit={submit} />)
}

/** Reports an edit, and offers to undo it. */
async function undoable(text: string, edit: Promise<Edited>): Promise<void> {
  const { entry } = await edit.finally(loadNames)
  const undo =
    entry && (() => runTask('Undoing', (report) => restoreTrash(entry, report, confirmed).finally(loadNames)))
  notify({ text, offer: undo && { label: 'Undo', run: undo } })
}

export function editActions(selection: Selection): Action[] {
  const { bucket, items } = selection
  const what = described(items)
  const rename = async (name: string, report: Report) =>
    undoable(
      `Renamed ${what}.`,
      moveItems({ bucket, path: parentOf(selection) }, items, report, checkedName(name))
    )
  const inside = items.some(({ type }) => type === 'directory') ? 'Everything inside is deleted too. ' : ''
  const renaming = (
    <NameDialog title={`Rename ${what}`} action="Rename" value={items[0]?.name ?? ''} submit={rename} />
  )
  const deleting = (
    <Dialog
      title={`Delete ${what}?`}
      action="Delete"
      isDanger
      submit={(_, report) => undoable(`Deleted ${what}.`, deleteItems(bucket, items, report, confirmed))}
    >
      <p>{inside}For seven days, you can restore it from Deleted items.</p>
    </Dialog>
  )
  return available(
    items.length === 1 && { label: 'Rename', icon: Pencil, shortcut: 'F2', run: () => openDialog(renaming) },
    { label: 'Move', icon: FolderInput, run: () => openDialog(<MoveDialog {...selection} />) },
    { label: 'Delete', icon: Trash2, shortcut: 'Delete', isDanger: true, run: () => openDialog(deleting) }
  )
}

function MoveDialog(selection: Selection) {
  const { bucket, source, items } = selection
  /** The last `added` names of the path are new folders, which the move creates. */
  const [{ path, added }, setTarget] = useState({ path: parentOf(selection), added: 0 })
  const { value, failure } = useLoaded(
    async (signal) => ({
      path,
      listing: added > 0 ? undefined : await source.list(path, { prefix: '', limit: LISTED_MAX }, signal)
    }),
    [path]
  )
  const isLoaded = value?.path === path
  const isHere = path.join('/') === parentOf(selection).join('/')
  const folders = ((isLoaded && value.listing?.entries) || [])
    .filter(({ type, name }) => type === 'directory' && !(isHere && items.some((item) => item.name === name)))
    .sort((a, b) => naturalOrder(a.name, b.name))
  const add = async (name: string) => setTarget({ path: [...path, checkedName(name)], added: added + 1 })
  const adding = () => openDialog(<NameDialog title="New folder" action="Create" submit={add} />)
  const up = () => setTarget({ path: path.slice(0, -1), added: Math.max(0, added - 1) })
  const moved = `Moved ${described(items)} to ${path.at(-1) ?? bucket}.`
  return (
    <Dialog
      title={`Move ${described(items)}`}
      action="Move here"
      isDisabled={isHere}
      submit={(_, report) => undoable(moved, moveItems({ bucket, path }, items, report))}
    >
      <div class="picker">
        <div class="toolbar">
          {path.length > 0 && <IconButton label="Parent folder" icon={CornerLeftUp} onClick={up} />}
          <strong aria-live="polite">{printable([bucket, ...path].join(' / '))}</strong>
          <ActionButton action={{ label: 'New folder', icon: FolderPlus, run: adding }} />
        </div>
        <div class="folders">
          {failure}
          {folders.map((folder) => (
            <button
              key={folder.name}
              type="button"
              onClick={() => setTarget({ path: [...path, folder.name], added })}
            >
              <FileIcon {...folder} />
              <span>{printable(folder.name)}</span>
              <Icon of={ChevronRight} />
            </button>
          ))}
          {isLoaded && folders.length === 0 && <p class="empty soft">No folders in here.</p>}
          {isLoaded && value.listing?.more && <p class="empty soft">Later folders are not shown.</p>}
        </div>
      </div>
    </Dialog>
  )
}
