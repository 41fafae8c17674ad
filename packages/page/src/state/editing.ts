/** Edits inside a name that the network owns. They go through the bucket API, one key at a time. */
import type { Bucket } from '@cairn/client'
import { counted, fromRefName } from '@cairn/core'
import type { Route } from '../text/route.ts'
import type { Dropped } from '../text/upload-names.ts'
import { api, forEach } from './api.ts'
import type { Entry } from './listing.ts'
import { client, isOwner, node, rights } from './state.ts'

export function mayEdit({ at, id, title }: Route): boolean {
  const hasRight = isOwner.value || rights.value.may.includes(`name:${title}`)
  return at === 'name' && id === node.value?.network.owner && hasRight
}

function bucketOf({ title }: Route): Bucket {
  if (client.value === undefined) throw new RangeError('no client yet')
  return client.value.bucket(fromRefName(title))
}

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

/** The keys of an entry: its own, or all below a folder. */
async function* keysOf(at: Route, { name, type }: Entry): AsyncGenerator<string, void> {
  if (type !== 'directory') yield keyOf(at, name)
  else for await (const { key } of bucketOf(at).list({ prefix: `${keyOf(at, name)}/` })) yield key
}

/** Folders are deleted with everything in them. */
export async function deleteEntries(
  at: Route,
  entries: readonly Entry[],
  onProgress: (text: string) => void
): Promise<void> {
  const bucket = bucketOf(at)
  let done = 0
  for (const entry of entries) {
    await forEach(keysOf(at, entry), async (key) => {
      await bucket.rm(key)
      onProgress(`Deleted ${counted(++done, 'file')}…`)
    })
  }
}

/**
 * Each file moves atomically and overwrites nothing. A folder that is interrupted is left in two parts, and
 * moving the rest merges them.
 * @param target the new path of an entry, by its name
 */
export async function moveEntries(
  at: Route,
  entries: readonly Entry[],
  target: (name: string) => string,
  onProgress: (text: string) => void
): Promise<void> {
  const bucket = bucketOf(at)
  let done = 0
  for (const entry of entries) {
    const [source, path] = [keyOf(at, entry.name), target(entry.name)]
    if (path === source) continue
    if (path.startsWith(`${source}/`)) throw new Error(`"${entry.name}" cannot be moved into itself.`)
    if ((await bucket.info(path)) !== undefined) throw new Error(`"${path}" exists already.`)
    await forEach(keysOf(at, entry), async (from) => {
      const to = path + from.slice(source.length)
      await api('POST', `buckets/${encodeURIComponent(at.title)}/move`, { from, to }).catch(
        (cause: Error) => {
          throw new Error(`"${from}" was not moved to "${to}": ${cause.message}`)
        }
      )
      onProgress(`Moved ${counted(++done, 'file')}…`)
    })
  }
}
