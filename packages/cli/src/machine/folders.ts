/** The folders of this machine, as the web UI's folder chooser lists them. */
import type { Dirent } from 'node:fs'
import { opendir, stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { CairnError } from '@cairn/core'
import type { FolderListing } from '@cairn/gateway/internal/local'

/** The most folders in a listing. Any other can be typed. */
const FOLDERS_MAX = 2_000

/** A relative path would depend on where the node was started. @throws CairnError BAD_REQUEST */
export function absolutePath(typed: string): string {
  const path = typed.replace(/^~(?=$|[/\\])/, homedir)
  if (isAbsolute(path)) return resolve(path)
  throw new CairnError('BAD_REQUEST', `${typed} is not a full path, such as ${join(homedir(), 'Documents')}`)
}

/** False also for a path that cannot be examined. */
export async function isFolder(path: string): Promise<boolean> {
  const [result] = await Promise.allSettled([stat(path)])
  return result.status === 'fulfilled' && result.value.isDirectory()
}

/** Hidden folders come last. */
export async function listFolders(typed: string | undefined, signal: AbortSignal): Promise<FolderListing> {
  const path = absolutePath(typed ?? '~')
  const names: string[] = []
  const leadsToFolder = async (entry: Dirent): Promise<boolean> =>
    entry.isDirectory() || (entry.isSymbolicLink() && (await isFolder(join(path, entry.name))))
  for await (const entry of await opendir(path)) {
    signal.throwIfAborted()
    if ((await leadsToFolder(entry)) && names.push(entry.name) > FOLDERS_MAX) break
  }
  const rank = (name: string): number => Number(name.startsWith('.'))
  names.sort((a, b) => rank(a) - rank(b) || a.localeCompare(b, undefined, { numeric: true }))
  return {
    path,
    parent: dirname(path) === path ? undefined : dirname(path),
    folders: names.slice(0, FOLDERS_MAX).map((name) => ({ name, path: join(path, name) })),
    isTruncated: names.length > FOLDERS_MAX
  }
}
