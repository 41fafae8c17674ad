/** Edits inside a name that the network owns. They go through the bucket API and the trash. */
import type { Bucket, Client } from '@cairn/client'
import { CairnError, counted, fromRefName } from '@cairn/core'
import type { Route } from '../text/route.ts'
import type { Dropped } from '../text/upload-names.ts'
import type { Entry } from './listing.ts'
import { client, isOwner, node, rights } from './state.ts'

/** @param name in its stored form */
export const mayWrite = (name: string): boolean => isOwner.value || rights.value.may.includes(`name:${name}`)

export function mayEdit({ at, id, title }: Route): boolean {
  return at === 'name' && id === node.value?.network.owner && mayWrite(title)
}

function connected(): Client {
  if (client.value === undefined) throw new RangeError('no client yet')
  return client.value
}

const bucketOf = ({ title }: Route): Bucket => connected().bucket(fromRefName(title))

const keyOf = ({ path }: Route, name: string): string => [...path, name].join('/')

/** Asks first if files would be overwritten. */
export async function uploadInto(
  at: Route,
  files: readonly Dropped[],
  onProgress: (text: string) => void
): Promise<void> {
  const bucket = bucketOf(at)
  const existing: string[] = []
  for (const { path } of files) if ((await bucket.info(keyOf(at, path))) !== undefined) existing.push(path)
  const what = existing.length === 1 ? `"${existing[0]}"` : `${existing.length} existing files`
  if (existing.length > 0 && !confirm(`Overwrite ${what}?`)) return
  for (const [i, { path, file }] of files.entries()) {
    onProgress(`Uploading file ${i + 1} of ${files.length}…`)
    await bucket.put(keyOf(at, path), file)
  }
}

/** An empty folder is an empty object whose key ends in a slash, as in S3. */
export async function createFolder(at: Route, name: string): Promise<void> {
  const bucket = bucketOf(at)
  if ((await bucket.info(keyOf(at, name))) !== undefined) throw new Error('A file has this name already.')
  await bucket.put(`${keyOf(at, name)}/`, new Uint8Array())
}

/** A folder's path ends in a slash. */
const pathOf = (key: string, { type }: Entry): string => (type === 'directory' ? `${key}/` : key)

/** Folders are deleted with everything in them. If the trash cannot take the files, the user decides. */
export async function deleteEntries(
  at: Route,
  entries: readonly Entry[],
  report: (text: string) => void
): Promise<void> {
  const paths = entries.map((entry) => pathOf(keyOf(at, entry.name), entry))
  const onProgress = (files: number) => report(`Deleted ${counted(files, 'file')}…`)
  const remove = (permanent: boolean) =>
    connected().trash.delete(fromRefName(at.title), paths, { permanent, onProgress })
  await remove(false).catch((error: unknown) => {
    if (!CairnError.is(error, 'FULL') && !CairnError.is(error, 'NO_PROVIDER')) throw error
    if (!confirm(`Not all was deleted: ${error.message}. Delete the rest for good?`)) throw error
    return remove(true)
  })
}

/**
 * Overwrites nothing. A folder merges with one of the same name.
 * @param target the new path of an entry, by its name
 */
export async function moveEntries(
  at: Route,
  entries: readonly Entry[],
  target: (name: string) => string,
  report: (text: string) => void
): Promise<void> {
  const moves = []
  for (const entry of entries) {
    const [source, path] = [keyOf(at, entry.name), target(entry.name)]
    if (path === source) continue
    if ((await bucketOf(at).info(path)) !== undefined) throw new Error(`"${path}" exists already.`)
    moves.push({ path: pathOf(source, entry), to: pathOf(path, entry) })
  }
  const onProgress = (files: number) => report(`Moved ${counted(files, 'file')}…`)
  if (moves.length > 0) await connected().trash.move(fromRefName(at.title), moves, { onProgress })
}
