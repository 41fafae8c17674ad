/** The Files section: folders and files that are neither buckets nor backups. */
import { FolderOpen, FolderPlus, FolderUp, Trash2, Upload } from 'lucide'
import { NameDialog, openDialog } from '../controls/dialog.tsx'
import { DropZone, Empty, Heading } from '../controls/layout.tsx'
import { type Action, available } from '../controls/menu.tsx'
import { NameTable } from '../names/name-table.tsx'
import { DeletedItems } from '../names/trash.tsx'
import { unlockToUpload } from '../names/unlock.tsx'
import { UploadNotice, useEncryptsUploads } from '../names/upload-notice.tsx'
import { nameCopies } from '../network/copies.tsx'
import { loadNames, names } from '../state/names.ts'
import { isOwner, mayPut } from '../state/state.ts'
import { connected } from '../state/unlock.ts'
import { chooseFiles, droppedIn, put } from '../state/uploads.ts'
import { checkedName } from '../text/destination.ts'
import type { Dropped } from '../text/upload-names.ts'

const UPLOAD: Action = { label: 'Upload', icon: Upload, run: () => chooseFiles('files', upload) }
const UPLOAD_FOLDER: Action = {
  label: 'Upload a folder',
  icon: FolderUp,
  run: () => chooseFiles('folder', upload)
}

async function upload(files: Dropped[]): Promise<void> {
  await put(files, unlockToUpload)
}

async function onDrop(data: DataTransfer): Promise<void> {
  const files = await droppedIn(data)
  if (files.length > 0) await upload(files)
}

async function createFolder(name: string): Promise<void> {
  checkedName(name)
  const isTaken = names.value?.some((one) => one.name === name) || (await connected().nameState(name))
  if (isTaken) throw new Error(`"${name}" exists already.`)
  await connected().putDir([], { name, ref: { name } })
  await loadNames()
}

export function Files() {
  const isEncrypted = useEncryptsUploads()
  const newFolder = () => openDialog(<NameDialog title="New folder" action="Create" submit={createFolder} />)
  const menu = available(
    mayPut.value && UPLOAD_FOLDER,
    // Nothing can be added to an encrypted folder.
    isOwner.value && isEncrypted === false && { label: 'New folder', icon: FolderPlus, run: newFolder },
    { label: 'Deleted items', icon: Trash2, run: () => openDialog(<DeletedItems />) }
  )
  const empty = (
    <Empty icon={FolderOpen} title="No files yet">
      {mayPut.value ? 'Drop files or folders here to upload them.' : 'This token may not upload files.'}
    </Empty>
  )
  return (
    <>
      <Heading title="Files" primary={mayPut.value && UPLOAD} menu={menu} />
      {mayPut.value && <UploadNotice isEncrypted={isEncrypted} />}
      <NameTable section="Files" columns={{ Copies: nameCopies }} empty={empty} />
      {mayPut.value && <DropZone label="Drop to upload" onDrop={onDrop} />}
    </>
  )
}

/** For a token that allows uploads but no reads. */
export function UploadOnlyPage() {
  return (
    <>
      <Heading title="Upload files" primary={UPLOAD} menu={[UPLOAD_FOLDER]} />
      <UploadNotice isEncrypted={useEncryptsUploads()} />
      <div class="card">
        <Empty icon={Upload} title="Drop files or folders here">
          Your token does not allow viewing files.
        </Empty>
      </div>
      <DropZone label="Drop to upload" onDrop={onDrop} />
    </>
  )
}
