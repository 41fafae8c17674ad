/**
 * Clashes between a new key and the existing ones. A download has either the file `a` or the folder `a/`, so
 * a client that may only add could hide one by storing the other.
 */
import type { BucketView } from './versions.ts'

/** Why the key would add a clash to the bucket. One that exists already does not count. */
export async function pathClashOf(view: BucketView, key: string): Promise<string | undefined> {
  const exists = async (path: string) => (await view.get(path)) !== undefined
  const isFolder = async (path: string) => (await view.range({ prefix: `${path}/`, limit: 1 })).length > 0
  for (const { index } of key.matchAll(/\//g)) {
    const parent = key.slice(0, index)
    if (index > 0 && (await exists(parent)) && !(await isFolder(parent)))
      return 'a part of its path is a file'
  }
  return !key.endsWith('/') && (await isFolder(key)) && !(await exists(key)) ? 'it is a folder' : undefined
}
