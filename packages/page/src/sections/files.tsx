/** The Files section: folders and files that are neither buckets nor backups. */
import { FolderOpen, FolderPlus, FolderUp, Trash2, Upload } from 'lucide'
import { openDialog } from '../controls/dialog.tsx'
import { DropZone, Empty, Heading } from '../controls/layout.tsx'
import { type Action, available } from '../controls/menu.tsx'
import { newFolder, upload } from '../names/edit.tsx'
import { NameTable } from '../names/name-table.tsx'
import { DeletedItems } from '../names/trash.tsx'
import { UploadNotice, useEncryptsUploads } from '../names/upload-notice.tsx'
import { nameCopies } from '../network/copies.tsx'
import { isOwner, mayPut } from '../state/state.ts'
import { chooseFiles, droppedIn } from '../state/uploads.ts'

const choose = (kind: 'files' | 'folder') => () => chooseFiles(kind, (files) => upload(undefined, files))
const onDrop = async (data: DataTransfer) => await upload(undefined, await droppedIn(data))

const UPLOAD: Action = { label: 'Upload', icon: Upload, run: choose('files') }
const UPLOAD_FOLDER: Action = { label: 'Upload a folder', icon: FolderUp, run: choose('folder') }
const NEW_FOLDER: Action = { label: 'New folder', icon: FolderPlus, run: () => newFolder(undefined) }

export function Files() {
  const isEncrypted = useEncryptsUploads()
  const menu = available(
    mayPut.value && UPLOAD_FOLDER,
    // Nothing can be added to an encrypted folder.
    isOwner.value && isEncrypted === false && NEW_FOLDER,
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
