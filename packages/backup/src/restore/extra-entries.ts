/**
 * The entries of a target that the restored state lacks. Only those that the state covers count: any other
 * file may have no copy in any state.
 */
import { lstatSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { type GetBlock, readDirectory } from '@cairn/blocks'
import { diskPath, type WalkPathOptions, walkPath } from '@cairn/blocks/fs'
import type { CairnError } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { nodeOf } from '../files/earlier-tree.ts'
import { ownDirectories } from '../files/own-directories.ts'
import { type Coverage, type IgnoreRules, startsWith, uncoveredEntries } from '../states/coverage.ts'
import type { Found } from '../states/dag.ts'
import { openReplacedRules, type ReplacedRules } from './replaced-rules.ts'
import { type TargetDisks, targetDisks } from './target-disks.ts'

type Cid = Found['cid']

export interface Comparison {
  readonly cid: Cid
  readonly getBlock: GetBlock
  readonly target: string
  readonly coverage: Coverage
  readonly disks: TargetDisks
  readonly replacedRules: ReplacedRules
}

export interface ExtraEntry {
  readonly path: readonly string[]
  readonly isDirectory: boolean
  /** A folder at whose path the state has a file or a symlink. */
  readonly isInTheWay: boolean
}

/** Undefined if the target is no folder yet, and so has no extra entries. */
export async function compareTarget(
  { home }: Context,
  stored: Omit<Comparison, 'disks' | 'replacedRules'>
): Promise<Comparison | undefined> {
  const { coverage, target } = stored
  if (lstatSync(diskPath(target), { throwIfNoEntry: false })?.isDirectory() !== true) return undefined
  const disks = await targetDisks(coverage, target)
  return { ...stored, disks, replacedRules: await openReplacedRules(home, coverage.latestRoot) }
}

/** Yields them depth first, each folder before its content. */
export async function* extraEntries(
  { home, signal }: Context,
  comparison: Comparison,
  onUnread: (path: string, error: CairnError) => void
): AsyncGenerator<ExtraEntry, void> {
  const { cid, getBlock, target, coverage, disks } = comparison
  if (await isPartUncovered(comparison, home)) return
  const { kindOf } = ownDirectories(home)
  const enters: WalkPathOptions['enters'] = async ({ path, onDisk, names, stats }) =>
    disks.isCovered({ path, stats }) && (await kindOf(onDisk, names, stats)) === undefined
  const ignores = protectedEntries(comparison, home)
  const walk = walkPath(target, { hidden: coverage.hasHidden, ignores, enters, onUnread, atOnce: true })
  /** The stored entries of each folder on the current path. */
  const open: (StoredFolder | undefined)[] = []
  for await (const { path, type } of walk) {
    signal.throwIfAborted()
    const stored = path.length === 0 ? cid : open[path.length - 1]?.(join(target, ...path), path.at(-1) ?? '')
    const isDirectory = type === 'directory'
    const folder = isDirectory ? await storedFolder(stored, getBlock) : undefined
    if (isDirectory) open[path.length] = folder
    const inTree = [...coverage.part, ...path]
    const isCovered = coverage.sources?.some((source) => startsWith(inTree, source)) ?? true
    const isInTheWay = isDirectory && stored !== undefined && folder === undefined
    if (isCovered && (stored === undefined || isInTheWay)) yield { path, isDirectory, isInTheWay }
  }
}

/** The rules for one walk. They leave hidden entries to the caller. */
function protectedEntries({ coverage, replacedRules }: Comparison, home: string): IgnoreRules {
  const uncoveredIn = uncoveredEntries(coverage, home)
  return async (path, onDisk) => {
    const [isUncovered, wasIgnored] = [await uncoveredIn(path, onDisk), replacedRules.ignoresIn(onDisk)]
    return (name, isDirectory) => isUncovered(name, isDirectory) || wasIgnored(name, isDirectory)
  }
}

/** Whether a walk of the whole state would skip the restored part, or a folder above it. */
async function isPartUncovered(comparison: Comparison, home: string): Promise<boolean> {
  const { coverage, target } = comparison
  const { part, sources = [[]], hasHidden } = coverage
  for (const [depth, name] of part.entries()) {
    const parent = part.slice(0, depth)
    if (!sources.some((source) => startsWith(parent, source))) continue
    if (!hasHidden && name.startsWith('.')) return true
    const protectedIn = protectedEntries({ ...comparison, coverage: { ...coverage, part: parent } }, home)
    const isProtected = await protectedIn([], resolve(target, ...part.slice(depth).map(() => '..')))
    if (isProtected(name, true)) return true
  }
  return false
}

/** Finds the stored entry that a path on disk stands for. */
type StoredFolder = (onDisk: string, name: string) => Cid | undefined

const folded = (name: string): string => name.normalize('NFC').toLowerCase()

/** Undefined unless the CID is that of a folder. */
async function storedFolder(cid: Cid | undefined, getBlock: GetBlock): Promise<StoredFolder | undefined> {
  const type = cid && (await nodeOf(cid, getBlock)).type
  if (cid === undefined || type === 'file' || type === 'symlink') return undefined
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
