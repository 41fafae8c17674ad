/** Uploads under a new name, and collection of dropped or chosen files. */
import { counted, sized } from '@cairn/core'
import { type Dropped, freeName, nameOfDrop, stripTopFolder } from '../text/upload-names.ts'
import { loadNames, names } from './names.ts'
import { isOwner } from './state.ts'
import { runTask } from './tasks.ts'
import { connected, reader, writer } from './unlock.ts'

/**
 * Uploads the dropped files. With `into`, they replace the content of that name.
 * @param askForPhrase resolves once the user has unlocked or cancelled
 */
export function put(
  dropped: readonly Dropped[],
  askForPhrase: () => Promise<void>,
  into?: string
): Promise<void> {
  const proposed = into ?? nameOfDrop(dropped, Date.now())
  const total = dropped.reduce((sum, { file }) => sum + file.size, 0)
  return runTask(`Uploading ${proposed}`, async (report) => {
    const byDefault = await writer(askForPhrase)
    // Without the option, an encrypted name stays encrypted, or refuses a browser that lacks its key.
    const { to, ...encryption } =
      into === undefined || byDefault.encrypt ? byDefault : { to: connected(reader) }
    // Only now are the encrypted names known.
    const name = into ?? freeName(proposed, new Set((names.value ?? []).map((named) => named.name)))
    // a put-only token cannot create names, so its uploads become pins
    const options = { name, ...encryption, ...((into !== undefined || isOwner.value) && { ref: { name } }) }
    const [first] = dropped
    const isFile = dropped.length === 1 && first !== undefined && !first.path.includes('/')
    const files = stripTopFolder(dropped).map(({ path, file }) => ({ path, content: file }))
    const upload = isFile ? to.put(first.file, options) : to.putDir(files, { ...options, total })
    for await (const { storedBytes: bytes } of upload.progress())
      report(`Uploading ${name}: ${sized(bytes)} of ${sized(total)}`, bytes / (total || 1))
    const { replicas, wanted } = await upload
    await loadNames()
    const rest = replicas < wanted ? ` of ${wanted}. The other copies follow automatically` : ''
    return `Stored ${name} on ${counted(replicas, 'node')}${rest}.`
  })
}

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
