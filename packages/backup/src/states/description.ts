/**
 * The description of a backup state: its paths, its file selection, and what it lacks. It is stored in the
 * block of the state's top folder, so it is encrypted, copied, locked and removed with the state, and needs
 * no quorum. A state of a single file or stream has none, and neither has one of an earlier Cairn version.
 * The format is in docs/internals/on-disk-format.md.
 */
import { join } from 'node:path'
import { CODECS, descriptionIn, type GetBlock, type TreeEntry, type WalkEntry } from '@cairn/blocks'
import { isError } from '@cairn/core'
import type { RecordedRules } from '../files/ignore-rules.ts'
import type { FolderId, Mount } from '../files/mounts.ts'
import type { RememberedSelection } from '../policy/settings.ts'

const VERSION = 1
/** About 4,000 paths. With the links of a folder, its block stays far below the limit of 2 MiB. */
export const DESCRIPTION_BYTES_MAX = 256 * 1024
/** The unreadable entries that a shortened description still names. */
const UNREAD_NAMED_MAX = 20

/** Paths are those of the tree, joined by slashes, unless they are called absolute. */
export interface StateDescription {
  /** The absolute path for which the top of the tree stands. */
  folder: string
  /** The paths that the run was given, and the folders that it found there. */
  sources: ({ path: string } & FolderId)[]
  selection: RememberedSelection
  /** The mount points, including those of absent disks. */
  mounts: Mount[]
  /** The entries that could not be read, and the absent disks. */
  unread: { count: number; paths: string[] }
  /** What else the run left out. Absent if it was too long, and then `unread` names only a few paths. */
  omissions?: Omissions
  /** False if an earlier state may have a version of an unreadable entry that this state lacks. */
  hasLastVersions: boolean
  /** The run has not reached its last entry. */
  isPartial: boolean
}

export interface Omissions {
  /** The exclusions and the `.cairnignore` files, as the run applied them. */
  rules: RecordedRules[]
  /** The folders whose content was left out: caches, other file systems, and Cairn's own. */
  folders: string[]
}

/** Passes a walk through, and then describes its top folder. */
export async function* withDescription(
  walk: AsyncIterable<TreeEntry>,
  describe: () => StateDescription
): AsyncGenerator<TreeEntry, void> {
  let isFolder = true
  for await (const entry of walk) {
    if (entry.path.length === 0) isFolder = entry.type === 'directory'
    yield entry
  }
  if (isFolder) yield { type: 'directory', path: [], description: encodeDescription(describe()) }
}

/**
 * A description that is too long loses its omissions, then the patterns, and last its mount points. Each step
 * only makes a reader assume less.
 */
export function encodeDescription(description: StateDescription): Uint8Array {
  const { omissions: _, unread, ...rest } = description
  const short = { ...rest, unread: { ...unread, paths: unread.paths.slice(0, UNREAD_NAMED_MAX) } }
  const { exclude: __, ...selection } = short.selection
  const shortest = { ...short, selection, mounts: [], hasLastVersions: false }
  for (const one of [description, short, { ...short, selection }]) {
    const bytes = encode(one)
    if (bytes.length <= DESCRIPTION_BYTES_MAX) return bytes
  }
  return encode(shortest)
}

const encode = (description: StateDescription): Uint8Array =>
  Buffer.from(JSON.stringify({ v: VERSION, ...description }))

/** Undefined if it is damaged or has a newer version, so that nothing is done on its word. */
export function decodeDescription(bytes: Uint8Array): StateDescription | undefined {
  try {
    const { v, ...description } = JSON.parse(Buffer.from(bytes).toString())
    return v === VERSION && isWellFormed(description) ? description : undefined
  } catch (error) {
    if (isError(error, 'SyntaxError') || isError(error, 'TypeError')) return undefined
    throw error
  }
}

const areTexts = (list: unknown): boolean =>
  Array.isArray(list) && list.every((one) => typeof one === 'string')

/** @throws TypeError if an object is missing */
function isWellFormed({ folder, sources, selection, mounts, unread, omissions }: StateDescription): boolean {
  const { exclude = [], purged = [] } = selection
  const { rules, folders } = omissions === undefined ? { rules: [], folders: [] } : omissions
  const paths = [
    folder,
    ...[...sources, ...mounts].map(({ path }) => path),
    ...rules.map((one) => one.folder)
  ]
  const lists = [paths, exclude, purged, unread.paths, folders, ...rules.map(({ lines }) => lines)]
  return lists.every(areTexts) && sources.length > 0 && Number.isInteger(unread.count)
}

/** @param getBlock must decrypt @throws CairnError if the top folder cannot be fetched */
export async function readDescription(
  root: WalkEntry['cid'],
  getBlock: GetBlock
): Promise<StateDescription | undefined> {
  const bytes = root.code === CODECS['dag-pb'] ? descriptionIn(await getBlock(root)) : undefined
  return bytes && decodeDescription(bytes)
}

/** The absolute paths that the run was given. They may be those of another system. */
export function sourcePathsOf({ folder, sources }: Pick<StateDescription, 'folder' | 'sources'>): string[] {
  return sources.map(({ path }) => join(folder, path))
}
