/** One state of an unencrypted name or pin, read by key. Writes are planned on it, and use its ETags. */
import { getObject, pageOf, readNode, type StoredObject, walkObjects } from '@cairn/blocks'
import { removedIfExpired, treeOfRoot, withBlockCache } from '@cairn/client/internal'
import type { Item } from '../state/source.ts'
import { connected } from '../state/unlock.ts'
import { askIfChanged, goneError, type User } from './write.ts'

/** A folder inside a name. */
export interface Folder {
  bucket: string
  path: readonly string[]
}

/** An entry as the page has shown it. Without a CID, a file may have any content. */
export type Seen = Pick<Item, 'name' | 'type' | 'path' | 'cid'>

/** A folder's path ends in a slash. A file's has the ETag that was read. */
export interface ReadPath {
  path: string
  ifMatch?: string
}

export interface FileTree {
  /** The root is a single file, whose key is the name. */
  isFile: boolean
  file(key: string): Promise<StoredObject | undefined>
  hasFolder(key: string): Promise<boolean>
  objects(prefix: string): AsyncIterable<StoredObject>
}

/** Size of the cache of one tree's blocks. */
const CACHED_BYTES = 8 * 1024 * 1024

export const keyOf = (path: readonly string[], name: string): string => [...path, name].join('/')

export async function openTree(named: Parameters<typeof treeOfRoot>[0]): Promise<FileTree> {
  const getBlock = withBlockCache((cid) => connected().getBlock(cid), CACHED_BYTES)
  const { root, get } = await treeOfRoot(named, getBlock)
  return {
    isFile: readNode(named.root, await getBlock(named.root)).type === 'file',
    file: (key) => getObject(root, key, get),
    hasFolder: async (key) =>
      (await pageOf(root, get, { prefix: `${key}/`, limit: 1, ignoreLost: true })).entries.length > 0,
    objects: (prefix) => walkObjects(root, get, { prefix })
  }
}

/** The latest state of a name. Undefined if there is no such name. @throws Error if it is a file */
export async function findFolder(name: string): Promise<FileTree | undefined> {
  const ref = await removedIfExpired(connected().refs.get(name, { latest: true }))
  if (ref?.root === undefined) return undefined
  const tree = await openTree({ ...ref, root: ref.root })
  if (!tree.isFile) return tree
  throw new Error(`"${name}" is now a file. Rename it, and restore the folder under Deleted items.`)
}

export async function openFolder(name: string): Promise<FileTree> {
  const tree = await findFolder(name)
  if (tree === undefined) throw goneError(name)
  return tree
}

export const isTaken = async (tree: FileTree, key: string): Promise<boolean> =>
  (await tree.file(key)) !== undefined || (await tree.hasFolder(key))

/** The first parent of a key that is a file, and so cannot be a folder. */
export async function fileAbove(tree: FileTree, key: string): Promise<string | undefined> {
  for (const { index } of key.matchAll(/\//g)) {
    const parent = key.slice(0, index)
    if ((await tree.file(parent)) !== undefined && !(await tree.hasFolder(parent))) return parent
  }
  return undefined
}

/** @throws Error unless a new file or folder can be created under the key */
export async function checkParents(tree: FileTree, key: string): Promise<void> {
  const file = await fileAbove(tree, key)
  if (file !== undefined) throw new Error(`"${file}" is a file, and not a folder. Rename it first.`)
}

/** Finds an entry again, and asks if it is a file with other content than the user has seen. */
export async function readSeen(tree: FileTree, seen: Seen, user: User, action: string): Promise<ReadPath> {
  const key = seen.path.join('/')
  if (seen.type === 'directory') {
    if (await tree.hasFolder(key)) return { path: `${key}/` }
    throw goneError(key)
  }
  const file = await tree.file(key)
  if (file === undefined) throw goneError(key)
  if (seen.cid !== undefined && !seen.cid.equals(file.cid)) await askIfChanged(user, seen.name, action)
  return { path: key, ifMatch: file.etag }
}
