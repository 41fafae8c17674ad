/**
 * The entries of a target that the restored state lacks, and their deletion. Only entries that the backup
 * covers count: a file that no run would store has no copy in any state.
 */
import { lstatSync } from 'node:fs'
import { lstat, readdir, rmdir, unlink, utimes } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { CODECS, type GetBlock, readDirectory, readNode, resolvePath } from '@cairn/blocks'
import { diskError, diskPath, setMode, unlockDirectory, walkPath } from '@cairn/blocks/fs'
import { CairnError } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { selectFiles } from '../files/file-selection.ts'
import { type Coverage, startsWith, uncoveredEntries } from '../states/coverage.ts'
import type { Found } from '../states/dag.ts'

type Cid = Found['cid']

export interface Comparison {
  readonly cid: Cid
  readonly getBlock: GetBlock
  readonly target: string
  readonly coverage: Coverage
}

export interface ExtraEntry {
  readonly path: readonly string[]
  readonly isDirectory: boolean
}

/** @throws CairnError BAD_REQUEST unless every entry that the state lacks was absent when it was saved */
export async function checkMayDelete(
  coverage: Coverage | undefined,
  { root, getBlock }: { root: Cid; getBlock: GetBlock }
): Promise<void> {
  const refusal = (why: string) =>
    new CairnError('BAD_REQUEST', `nothing was restored or deleted: ${why}`, {
      hint: 'restore into an empty folder instead, or omit --delete'
    })
  if (coverage?.sources === undefined)
    throw refusal('--delete needs a complete state of a backup whose paths and settings are known')
  if (coverage.isIncomplete)
    throw refusal('the state is incomplete, so it may lack files that were never deleted')
  for (const source of coverage.sources) {
    const cid = await resolvePath(root, source.join('/'), getBlock).catch((error: unknown) => {
      if (!CairnError.is(error, 'NOT_FOUND')) throw error
    })
    // The folders above the paths of a run have no attributes.
    const node = cid && (await nodeOf(cid, getBlock))
    if (node === undefined || (node.attributes === undefined && coverage.settings.preserve !== false))
      throw refusal('the state has other paths or settings than the last run of its backup')
  }
}

const nodeOf = async (cid: Cid, getBlock: GetBlock) =>
  readNode(cid, cid.code === CODECS.raw ? new Uint8Array(0) : await getBlock(cid))

/** Yields them depth first, each folder before its content. */
export async function* extraEntries(
  { home, signal }: Context,
  { cid, getBlock, target, coverage }: Comparison,
  onUnread: (path: string, error: CairnError) => void
): AsyncGenerator<ExtraEntry, void> {
  const { how } = selectFiles({ ...coverage.settings, preserve: false }, { home })
  const walk = walkPath(target, { ...how, ignores: uncoveredEntries(coverage, home), onUnread, atOnce: true })
  /** The stored entries of each folder on the current path. */
  const open: StoredFolder[] = []
  for await (const { path, type } of walk) {
    signal.throwIfAborted()
    const stored = path.length === 0 ? cid : open[path.length - 1]?.(join(target, ...path), path.at(-1) ?? '')
    if (type === 'directory') open[path.length] = await storedFolder(stored, getBlock)
    const inTree = [...coverage.part, ...path]
    const isCovered = coverage.sources?.some((source) => startsWith(inTree, source)) ?? true
    if (stored === undefined && isCovered) yield { path, isDirectory: type === 'directory' }
  }
}

/** Finds the stored entry that a path on disk stands for. */
type StoredFolder = (onDisk: string, name: string) => Cid | undefined

const folded = (name: string): string => name.normalize('NFC').toLowerCase()

async function storedFolder(cid: Cid | undefined, getBlock: GetBlock): Promise<StoredFolder> {
  const type = cid && (await nodeOf(cid, getBlock)).type
  if (cid === undefined || type === 'file' || type === 'symlink') return () => undefined
  const [exact, spellings] = [new Map<string, Cid>(), new Map<string, string>()]
  for await (const { name, cid: child } of readDirectory(cid, getBlock)) {
    exact.set(name, child)
    spellings.set(folded(name), name)
  }
  return (onDisk, name) => {
    const other = exact.has(name) ? name : spellings.get(folded(name))
    if (other === undefined) return undefined
    // On a file system that ignores case, the restored file may have kept the spelling of an earlier one.
    return other === name || isAlias(onDisk, join(dirname(onDisk), other)) ? exact.get(other) : undefined
  }
}

/** Without inode numbers, as on some FUSE file systems, it errs towards keeping the entry. */
function isAlias(path: string, other: string): boolean {
  const [a, b] = [path, other].map((one) => lstatSync(diskPath(one), { bigint: true, throwIfNoEntry: false }))
  return b !== undefined && a?.ctimeNs === b.ctimeNs && a.size === b.size && a.mtimeNs === b.mtimeNs
}

/** Deletes them, and returns their number. A folder that has entries outside the coverage stays. */
export async function deleteExtraEntries(
  context: Context,
  comparison: Comparison,
  onFailure: (path: string, error: CairnError) => void
): Promise<number> {
  let deleted = 0
  for await (const { path } of contentFirst(extraEntries(context, comparison, onFailure))) {
    if (!(await removeEntry(join(comparison.target, ...path), onFailure))) continue
    deleted++
    context.reporter.emit({ type: 'deleted', path: path.join('/') })
  }
  return deleted
}

/** The paths that `deleteExtraEntries` would delete. */
export async function* deletableEntries(
  context: Context,
  comparison: Comparison,
  onUnread: (path: string, error: CairnError) => void
): AsyncGenerator<string, void> {
  /** The number of deletable entries in each folder that is not finished. */
  const counts = new Map<string, number>()
  for await (const { path, isDirectory } of contentFirst(extraEntries(context, comparison, onUnread))) {
    const [own, parent] = [path.join('/'), path.slice(0, -1).join('/')]
    const inside = counts.get(own) ?? 0
    counts.delete(own)
    const names = isDirectory ? await readdir(diskPath(join(comparison.target, ...path))) : []
    if (names.length > inside) continue
    counts.set(parent, (counts.get(parent) ?? 0) + 1)
    yield own
  }
}

/** Moves each folder behind its content. */
async function* contentFirst(entries: AsyncIterable<ExtraEntry>): AsyncGenerator<ExtraEntry, void> {
  const folders: ExtraEntry[] = []
  for await (const entry of entries) {
    while (!startsWith(entry.path, folders.at(-1)?.path ?? [])) yield folders.pop() as ExtraEntry
    if (entry.isDirectory) folders.push(entry)
    else yield entry
  }
  yield* folders.reverse()
}

/** Removes a file, a symlink or an empty folder, and leaves the mode and time of its parent as they are. */
export async function removeEntry(
  path: string,
  onFailure: (path: string, error: CairnError) => void
): Promise<boolean> {
  const parent = dirname(path)
  try {
    const before = await lstat(diskPath(parent))
    const mode = await unlockDirectory(parent, before)
    try {
      await ((await lstat(diskPath(path))).isDirectory() ? rmdir : unlink)(diskPath(path))
    } finally {
      if (mode !== undefined) await setMode(diskPath(parent), mode)
    }
    // Only its owner may set the time of a folder.
    if ([0, before.uid].includes(process.getuid?.() ?? 0))
      await utimes(diskPath(parent), `${before.atimeMs / 1_000}`, `${before.mtimeMs / 1_000}`)
    return true
  } catch (cause) {
    if (['ENOTEMPTY', 'EEXIST'].includes((cause as NodeJS.ErrnoException).code ?? '')) return false
    const error = diskError(cause, path)
    if (!CairnError.is(error)) throw error
    onFailure(path, error)
    return false
  }
}
