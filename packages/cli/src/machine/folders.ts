/** The folders of this machine, as the web UI's folder chooser lists them. */
import { opendir, realpath, stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { CairnError } from '@cairn/core'
import type { FolderListing } from '@cairn/gateway/local'

/** The most folders in a listing. Any other can be typed. */
const FOLDERS_MAX = 2_000

/** A relative path would depend on where the node was started. @throws CairnError BAD_REQUEST */
export function absolutePath(typed: string): string {
  const path = typed.replace(/^~(?=$|[/\\])/, homedir)
  if (isAbsolute(path)) return resolve(path)
  throw new CairnError('BAD_REQUEST', `${typed} is not a full path, such as ${join(homedir(), 'Documents')}`)
}

export const absolutePaths = (typed: readonly string[]): string[] => [...new Set(typed.map(absolutePath))]

/** The real path of the folder to which a symlink leads. Undefined if it leads to none. */
async function linkedFolder(link: string): Promise<string | undefined> {
  const [result] = await Promise.allSettled([stat(link)])
  return result.status === 'fulfilled' && result.value.isDirectory() ? await realpath(link) : undefined
}

/** Hidden folders come last. */
export async function listFolders(typed: string | undefined, signal: AbortSignal): Promise<FolderListing> {
  const path = absolutePath(typed ?? '~')
  const folders: FolderListing['folders'] = []
  for await (const entry of await opendir(path)) {
    signal.throwIfAborted()
    const folder = { name: entry.name, path: join(path, entry.name) }
    const leadsTo = entry.isSymbolicLink() ? await linkedFolder(folder.path) : undefined
    if (entry.isDirectory() || leadsTo !== undefined) folders.push({ ...folder, leadsTo })
    if (folders.length > FOLDERS_MAX) break
  }
  const rank = ({ name }: { name: string }): number => Number(name.startsWith('.'))
  folders.sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name, undefined, { numeric: true }))
  return {
    path,
    parent: dirname(path) === path ? undefined : dirname(path),
    folders: folders.slice(0, FOLDERS_MAX),
    isTruncated: folders.length > FOLDERS_MAX
  }
}
