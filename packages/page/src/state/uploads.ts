/** Collection of the files that the user drops or chooses. */
import type { Dropped } from '../text/upload-names.ts'

/** Files and folders of a drop. Browsers return a folder's entries in batches of 100. */
export async function droppedIn({ items }: DataTransfer): Promise<Dropped[]> {
  // read synchronously: the browser empties the list at the first await
  const entries = [...items].flatMap((item) => item.webkitGetAsEntry() ?? [])
  const dropped: Dropped[] = []
  for (const entry of entries) await collect(entry, dropped)
  return dropped
}

async function collect(entry: FileSystemEntry, dropped: Dropped[]): Promise<void> {
  const path = entry.fullPath.replace(/^\//, '')
  if (entry.isFile) {
    const file = await new Promise<File>((resolve, reject) =>
      (entry as FileSystemFileEntry).file(resolve, reject)
    )
    dropped.push({ path, file })
    return
  }
  const reader = (entry as FileSystemDirectoryEntry).createReader()
  for (;;) {
    const some = await new Promise<FileSystemEntry[]>((resolve, reject) =>
      reader.readEntries(resolve, reject)
    )
    if (some.length === 0) return
    for (const one of some) await collect(one, dropped)
  }
}

/** Opens the browser's file chooser. The files of a chosen folder have relative paths. */
export function chooseFiles(kind: 'files' | 'folder', use: (files: Dropped[]) => unknown): void {
  const input = document.createElement('input')
  Object.assign(input, { type: 'file', multiple: true, webkitdirectory: kind === 'folder', hidden: true })
  // Safari reports the choice only for an input that is in the document.
  document.body.append(input)
  input.oncancel = () => input.remove()
  input.onchange = () => {
    const files = [...(input.files ?? [])].map((file) => ({
      path: file.webkitRelativePath || file.name,
      file
    }))
    input.remove()
    if (files.length > 0) use(files)
  }
  input.click()
}
