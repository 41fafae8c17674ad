/** Comparison of a local path with a stored tree, entry by entry. It fetches tree nodes, never file data. */

import { lstat, readlink, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import {
  fileBlocks,
  type GetBlock,
  hashOf,
  leftOut,
  type TreeEntry,
  type UnreadablePart,
  type WalkEntry,
  walk
} from '@cairn/blocks'
import { diskPath, sameContent, type WalkPathOptions, walkPath } from '@cairn/blocks/fs'
import { type CairnError, isUnreadable } from '@cairn/core'
import { ignoring } from './ignore-rules.ts'
import { ownDirectories } from './own-directories.ts'
import { METADATA_FILE } from './posix-metadata.ts'

type Cid = WalkEntry['cid']

export interface Difference {
  path: string
  what: 'differs' | 'missing here' | 'only here' | 'of another type'
}

export interface CompareOptions {
  getBlock: GetBlock
  signal: AbortSignal
  /** The data directory in use. */
  home: string
  /** Hidden files that are only on disk count too. */
  hidden: boolean
  /** The entries that are not stored on purpose. By default, those that `.cairnignore` files exclude. */
  ignores?: WalkPathOptions['ignores']
  onFile: (files: number) => void
  /** Called for each stored entry that cannot be read, and is therefore not compared. */
  onUnreadable: (part: UnreadablePart, error: CairnError) => void
}

/**
 * Yields the differences in disk order, then the entries missing on disk. Returns the number of equal files.
 * @throws CairnError UNSAFE_PATH after the differences, for the objects of a bucket that were left out
 */
export async function* compare(
  path: string,
  cid: Cid,
  { getBlock, signal, home, hidden, ignores: ignored = ignoring([]), onFile, onUnreadable }: CompareOptions
): AsyncGenerator<Difference, number> {
  const remote = new Map<string, WalkEntry>()
  const unreadable = new Set<string>()
  const skip: CompareOptions['onUnreadable'] = (part, error) => {
    unreadable.add(part.path)
    onUnreadable(part, error)
  }
  const mayBeStored = (names: readonly string[]): boolean =>
    unreadable.has('') || names.some((_, i) => unreadable.has(names.slice(0, i + 1).join('/')))
  const skipped = leftOut()
  const onLeftOut = (path: string, why: string): void => {
    unreadable.add(path)
    skipped.add(path, why)
  }
  for await (const entry of walk(cid, getBlock, { onUnreadable: skip, onLeftOut }))
    remote.set(entry.path.join('/'), entry)
  const real = await realpath(path) // a symlink given as the argument is followed
  let same = 0
  let files = 0
  const { kindOf, isKey } = ownDirectories(home)
  const enters: WalkPathOptions['enters'] = async ({ path, onDisk, names, stats }) =>
    remote.has(path.join('/')) || (await kindOf(onDisk, names, stats)) === undefined
  const ignores = async (path: readonly string[], onDisk: string) => {
    const isIgnored = await ignored(path, onDisk)
    // An ignored file is still compared if the stored tree contains it.
    return (name: string, isDirectory: boolean) =>
      !remote.has([...path, name].join('/')) &&
      (isIgnored(name, isDirectory) || isKey?.(join(onDisk, name)) === true)
  }
  for await (const entry of walkPath(real, { hidden: true, ignores, enters })) {
    signal.throwIfAborted()
    const name = entry.path.join('/')
    const other = remote.get(name)
    remote.delete(name)
    if (other === undefined) {
      const isShown = hidden || !entry.path.some((part) => part.startsWith('.'))
      if (isShown && !mayBeStored(entry.path)) yield { path: name, what: 'only here' }
    } else if (other.type !== entry.type) yield { path: name, what: 'of another type' }
    else {
      const isSame = await hasSameContent(join(real, ...entry.path), entry, { other, getBlock }).catch(
        (error: unknown) => {
          if (!isUnreadable(error)) throw error
          onUnreadable({ path: name }, error)
        }
      )
      if (isSame === false) yield { path: name, what: 'differs' }
      if (isSame === true && entry.type === 'file') same++
    }
    if (entry.type === 'file') onFile(++files)
  }
  remote.delete(METADATA_FILE) // a backup adds it to the folder's own files
  for (const name of remote.keys()) yield { path: name, what: 'missing here' }
  skipped.check()
  return same
}

export async function hasSameContent(
  path: string,
  entry: TreeEntry,
  { other, getBlock }: { other: WalkEntry; getBlock: GetBlock }
): Promise<boolean> {
  if (entry.type === 'symlink' && other.type === 'symlink') {
    return (await readlink(diskPath(path), 'buffer')).equals(other.target)
  }
  if (entry.type !== 'file' || other.type !== 'file') return true
  const { size } = await lstat(diskPath(path))
  if (size !== other.size) return false
  const blocks = fileBlocks(entry.content, { hash: hashOf(other.cid) })
  let next = await blocks.next()
  while (next.done !== true) next = await blocks.next()
  if (next.value.cid.equals(other.cid)) return true
  // The stored file may be chunked differently: compare it leaf by leaf.
  return await sameContent({ getBlock }, path, other.cid, size)
}
