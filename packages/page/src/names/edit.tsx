/** Actions that edit the top level or a folder: upload, new folder, rename, move and delete. */
import { FolderInput, Pencil, Trash2 } from 'lucide'
import type { Fields } from '../controls/action.tsx'
import { Dialog, NameDialog, openDialog } from '../controls/dialog.tsx'
import { type Action, available } from '../controls/menu.tsx'
import type { Report } from '../state/tasks.ts'
import { type Dropped, nameOfDrop } from '../text/upload-names.ts'
import { createFolder } from '../writes/create.ts'
import type { Folder, Seen } from '../writes/file-tree.ts'
import { uploadInto } from '../writes/folder-upload.ts'
import { rename, type Selection } from '../writes/move.ts'
import { uploadAsNew } from '../writes/name-upload.ts'
import { deleteItems, linksOfItems } from '../writes/remove.ts'
import { described } from '../writes/write.ts'
import { MoveDialog } from './move.tsx'
import { startWrite, submitWrite } from './perform.ts'
import { chosenIn, Remnants } from './remnants.tsx'
import { unlockToUpload } from './unlock.tsx'

/** @param folder undefined for the top level */
export async function upload(folder: Folder | undefined, files: readonly Dropped[]): Promise<void> {
  if (files.length === 0) return
  const name = nameOfDrop(files, Date.now())
  const write = folder === undefined ? uploadAsNew(name, files, unlockToUpload) : uploadInto(folder, files)
  await startWrite(`Uploading ${name}`, write)
}

export function newFolder(parent: Folder | undefined): Promise<void> {
  const submit = (name: string, report: Report) => submitWrite(createFolder(parent, name), report)
  return openDialog(<NameDialog title="New folder" action="Create" submit={submit} />)
}

interface Moving {
  /** Shown when the user renames or moves. */
  hint?: string | undefined
  /** Called once the items have left their place. */
  onMoved?(): void
}

export function renameAction(selection: Selection, { hint, onMoved }: Moving = {}): Action | false {
  const [only, ...others] = selection.items
  if (only === undefined || others.length > 0) return false
  const submit = async (name: string, report: Report): Promise<void> => {
    if (await submitWrite(rename(selection, name), report)) onMoved?.()
  }
  const dialog = (
    <NameDialog
      title={`Rename "${only.name}"`}
      action="Rename"
      value={only.name}
      {...(hint && { hint })}
      submit={submit}
    />
  )
  return { label: 'Rename', icon: Pencil, shortcut: 'F2', run: () => openDialog(dialog) }
}

export function moveAction(selection: Selection, moving: Moving = {}): Action {
  return {
    label: 'Move',
    icon: FolderInput,
    run: () => openDialog(<MoveDialog selection={selection} {...moving} />)
  }
}

export function editActions(bucket: string, items: readonly Seen[]): Action[] {
  const selection: Selection = { type: 'entries', bucket, items }
  return available(renameAction(selection), moveAction(selection), {
    label: 'Delete',
    icon: Trash2,
    shortcut: 'Delete',
    isDanger: true,
    run: () => openDialog(<Delete bucket={bucket} items={items} />)
  })
}

function Delete({ bucket, items }: { bucket: string; items: readonly Seen[] }) {
  const links = linksOfItems(bucket, items)
  const inside = items.some(({ type }) => type === 'directory') ? 'Everything inside is deleted too. ' : ''
  const submit = (field: Fields, report: Report) =>
    submitWrite(deleteItems(bucket, items, chosenIn(field, links)), report)
  return (
    <Dialog title={`Delete ${described(items)}?`} action="Delete" isDanger submit={submit}>
      <p>{inside}For seven days, you can restore it from Deleted items.</p>
      <Remnants remnants={links} />
    </Dialog>
  )
}
