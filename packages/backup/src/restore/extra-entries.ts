/**
 * The entries of a target that the restored state lacks. Only those that the state covers count: any other
 * file may have no copy in any state.
 */
import { lstatSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type GetBlock, readDirectory } from '@cairn/blocks'
import { diskPath, type WalkPathOptions, walkPath } from '@cairn/blocks/fs'
import type { CairnError } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { nodeOf } from '../files/earlier-tree.ts'
import { ownDirectories } from '../files/own-directories.ts'
import { type Coverage, startsWith, uncoveredEntries } from '../states/coverage.ts'
import type { Found } from '../states/dag.ts'
import { type TargetDisks, targetDisks } from './target-disks.ts'

type Cid = Found['cid']

export interface Comparison {
  readonly cid: Cid
  readonly getBlock: GetBlock
  readonly target: string
  readonly coverage: Coverage
  readonly disks: TargetDisks
}

export interface ExtraEntry {
  readonly path: readonly string[]
  readonly isDirectory: boolean
}

/** Undefined if the target is no folder yet, and so has no extra entries. */
export async function compareTarget(stored: Omit<Comparison, 'disks'>): Promise<Comparison | undefined> {
  const isFolder = lstatSync(diskPath(stored.target), { throwIfNoEntry: false })?.isDirectory() === true
  return isFolder ? { ...stored, disks: await targetDisks(stored.coverage, stored.target) } : undefined
}

/** Yields them depth first, each folder before its content. */
export async function* extraEntries(
  { home, signal }: Context,
  { cid, getBlock, target, coverage, disks }: Comparison,
  onUnread: (path: string, error: CairnError) => void
): AsyncGenerator<ExtraEntry, void> {
  const { kindOf } = ownDirectories(home)
  const enters: WalkPathOptions['enters'] = async ({ path, onDisk, names, stats }) =>
    disks.isCovered({ path, stats }) && (await kindOf(onDisk, names, stats)) === undefined
  const ignores = uncoveredEntries(coverage, home)
  const walk = walkPath(target, { hidden: coverage.hasHidden, ignores, enters, onUnread, atOnce: true })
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
