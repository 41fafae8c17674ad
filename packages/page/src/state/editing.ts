/** Edits inside a name that the network owns. They go through the bucket API and the trash. */
import type { Edited, TrashEntry } from '@cairn/blocks'
import { CairnError, counted, toRefName } from '@cairn/core'
import type { Dropped } from '../text/upload-names.ts'
import type { Item } from './source.ts'
import { isOwner, rights } from './state.ts'
import type { Report } from './tasks.ts'
import { connected, encryptsUploads, reader } from './unlock.ts'

/** A folder inside a name. */
export interface Folder {
  bucket: string
  path: readonly string[]
}

/** Resolves with the user's decision. */
export type Confirm = (request: { title: string; text: string; action: string }) => Promise<boolean>

/** Concurrent uploads of small files, which then share commits. */
const UPLOADS_AT_ONCE = 3

export const mayWrite = (name: string): boolean =>
  isOwner.value || rights.value.may.includes(`name:${toRefName(name)}`)

const keyOf = (path: readonly string[], name: string): string => [...path, name].join('/')
/** A folder's path ends in a slash. */
const pathOf = (key: string, { type }: Item): string => (type === 'directory' ? `${key}/` : key)

/** Returns false if the user declines to overwrite files, or to store them unencrypted. */
export async function uploadInto(
  { bucket: name, path: folder }: Folder,
  files: readonly Dropped[],
  report: Report,
  confirm: Confirm
): Promise<boolean> {
  const unencrypted = {
    title: 'Upload without encryption?',
    text:
      `"${name}" is not encrypted, so every node can read these files. ` +
      'To encrypt them, upload them on the Files page instead.',
    action: 'Upload unencrypted'
  }
  if ((await encryptsUploads()) && !(await confirm(unencrypted))) return false
  const bucket = connected().bucket(name)
  const existing: string[] = []
  for (const { path } of files) if (await bucket.info(keyOf(folder, path))) existing.push(path)
  const title = `Overwrite ${existing.length === 1 ? `"${existing[0]}"` : `${existing.length} files`}?`
  const text = 'This folder has that name already. Only a bucket with versioning keeps the old content.'
  if (existing.length > 0 && !(await confirm({ title, text, action: 'Overwrite' }))) return false
  const total = files.reduce((sum, { file }) => sum + file.size, 0)
  const sent = new Map<string, number>()
  let bytesSent = 0
  const upload = async ({ path, file }: Dropped): Promise<void> => {
    const put = bucket.put(keyOf(folder, path), file)
    for await (const { storedBytes: bytes } of put.progress()) {
      bytesSent += bytes - (sent.get(path) ?? 0)
      sent.set(path, bytes)
      report(`Uploading file ${sent.size} of ${files.length}…`, bytesSent / (total || 1))
    }
    await put
  }
  for (let at = 0; at < files.length; at += UPLOADS_AT_ONCE)
    await Promise.all(files.slice(at, at + UPLOADS_AT_ONCE).map(upload))
  return true
}

/** An empty folder is an empty object whose key ends in a slash, as in S3. */
export async function createFolder({ bucket: bucketName, path }: Folder, name: string): Promise<void> {
  const bucket = connected().bucket(bucketName)
  if (await bucket.info(keyOf(path, name))) throw new Error('A file has this name already.')
  await bucket.put(`${keyOf(path, name)}/`, new Uint8Array())
}

/** Folders are deleted with everything in them. If the trash cannot take the files, the user decides. */
export function deleteItems(bucket: string, items: readonly Item[], report: Report, confirm: Confirm) {
  const paths = items.map((item) => pathOf(item.path.join('/'), item))
  const onProgress = (files: number) => report(`Deleted ${counted(files, 'file')}…`)
  const remove = (permanent: boolean) => connected().trash.delete(bucket, paths, { permanent, onProgress })
  return remove(false).catch(async (error: unknown) => {
    if (!CairnError.is(error, 'FULL') && !CairnError.is(error, 'NO_PROVIDER')) throw error
    const text = `Not all could be moved to the trash: ${error.message}.`
    if (!(await confirm({ title: 'Delete the rest for good?', text, action: 'Delete for good' }))) throw error
    return remove(true)
  })
}

/**
 * Overwrites nothing. A folder merges with one of the same name.
 * @param newName for a single item
 */
export async function moveItems(
  to: Folder,
  items: readonly Item[],
  report: Report,
  newName?: string
): Promise<Edited> {
  const moves = []
  for (const item of items) {
    const [source, target] = [item.path.join('/'), keyOf(to.path, newName ?? item.name)]
    if (target === source) continue
    if (await connected().bucket(to.bucket).info(target)) throw new Error(`"${target}" exists already.`)
    moves.push({ path: pathOf(source, item), to: pathOf(target, item) })
  }
  const onProgress = (files: number) => report(`Moved ${counted(files, 'file')}…`)
  return moves.length === 0 ? { objects: 0 } : await connected().trash.move(to.bucket, moves, { onProgress })
}

/** Undoes a deletion or a move, and returns a sentence with the result. */
export async function restoreTrash(entry: TrashEntry, report: Report, confirm: Confirm): Promise<string> {
  const { trash } = connected(reader)
  const onProgress = (files: number) => report(`Restoring: ${files} of ${counted(entry.objects, 'file')}…`)
  const { restored, present, skipped } = await trash.restore(entry, { onProgress })
  if (entry.action === 'remove')
    return skipped === 0 ? 'Restored.' : 'Not all was restored, because the name is in use again.'
  const result = `Restored ${counted(restored, 'file')}${present > 0 ? `; ${present} existed already` : ''}.`
  if (skipped === 0) return result
  const why = entry.action === 'move' ? 'changed since the move' : 'a newer file has the same path'
  const text = `${result} ${counted(skipped, 'file')} not restored: ${why}.`
  const into = `restored-${entry.id}`
  const request = { title: `Restore a copy of everything into "${into}"?`, text, action: 'Restore a copy' }
  if (entry.action === 'move' || !(await confirm(request))) return text
  const copy = await trash.restore(entry, { into, onProgress })
  return `${text} "${into}" has a copy of ${counted(copy.restored + copy.present, 'file')}.`
}
