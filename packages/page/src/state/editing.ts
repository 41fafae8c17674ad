/** Edits inside a name that the network owns. They go through the bucket API, one key at a time. */
import type { Bucket } from '@cairn/client'
import { fromRefName } from '@cairn/core'
import type { Route } from '../text/route.ts'
import type { Dropped } from '../text/upload-names.ts'
import type { Entry } from './browse.ts'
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
  if (/^\.{0,2}$|\//.test(name))
    throw new Error('A folder name cannot be empty, "." or "..", or contain "/".')
  const bucket = bucketOf(at)
  if ((await bucket.info(keyOf(at, name))) !== undefined) throw new Error('A file has this name already.')
  await bucket.put(`${keyOf(at, name)}/`, new Uint8Array())
}

/** Folders are deleted with everything in them. */
export async function deleteEntries(at: Route, entries: readonly Entry[]): Promise<void> {
  const bucket = bucketOf(at)
  for (const { name, type } of entries) {
    if (type !== 'directory') await bucket.rm(keyOf(at, name))
    else for await (const { key } of bucket.list({ prefix: `${keyOf(at, name)}/` })) await bucket.rm(key)
  }
}
