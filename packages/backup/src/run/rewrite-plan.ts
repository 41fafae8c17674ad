/** The plan of a rewrite: the trees of a backup, and those of them that have paths to remove. */
import { dirname } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Ref } from '@cairn/client'
import { diffTrees } from '@cairn/client/internal'
import { backupReportOf, CairnError, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { METADATA_FILE } from '../files/posix-metadata.ts'
import { blocksOf } from '../states/dag.ts'
import { originOf } from '../states/descriptions.ts'
import { type Purge, purgeOf } from '../states/purge.ts'
import { backupRef } from '../states/record.ts'
import { type Backup, PARTIAL, sideNamesOf } from '../states/side-names.ts'
import { type BackupState, backupToRemove, isDecrypted } from '../states/states.ts'

type Root = BackupState['root']

/** A root, with everything of the backup that retains it. */
export interface Tree {
  root: Root
  states: BackupState[]
  /** The backup's name, if it points to this root. */
  ref?: Ref
  partial?: Ref
}

export interface StoredBackup extends Backup {
  ref: Ref | undefined
  /** Oldest first. */
  trees: Tree[]
  /** The number of states, and of partial states, that may be another person's. */
  foreignStates: number
  foreignPartials: number
}

export async function storedBackup(context: Context, name: string): Promise<StoredBackup> {
  const { signal } = context
  const client = await context.client()
  const { names, states, left } = await backupToRemove(context, name)
  const isEncrypted = [...names, ...states].some(isDecrypted)
  const partials = await sideNamesOf(client, { name, isEncrypted }, PARTIAL, signal)
  const ref = names.length === 0 ? undefined : await backupRef(client, name, signal)
  const trees = new Map<string, Tree>()
  const treeOf = (root: Root): Tree => {
    const tree = trees.get(`${root}`) ?? { root, states: [] }
    trees.set(`${root}`, tree)
    return tree
  }
  for (const state of states.toSorted((a, b) => a.atMs - b.atMs)) treeOf(state.root).states.push(state)
  // What a put has written to the name is no part of the backup.
  if (ref?.root !== undefined && (trees.has(`${ref.root}`) || backupReportOf(ref) !== undefined))
    treeOf(ref.root).ref = ref
  for (const partial of partials.own) treeOf(partial.root as Root).partial = partial
  return {
    name,
    isEncrypted: isEncrypted || partials.own.some(isDecrypted),
    ref: ref?.root && ref,
    trees: [...trees.values()],
    foreignStates: left,
    foreignPartials: partials.foreign.length
  }
}

/** The titles by which a user reads the tree. */
export function titlesOf({ states, ref, partial }: Tree): string[] {
  const holders = [...states, states.length === 0 ? ref : undefined, partial]
  return holders.flatMap((holder) => holder?.name ?? [])
}

/** The tree from which the next run takes its selection. */
export function latestTree({ trees }: StoredBackup): Tree | undefined {
  return trees.find(({ ref }) => ref) ?? trees.findLast(({ states }) => states.length > 0) ?? trees[0]
}

/** Resolves the patterns for each tree of the backup. */
export async function purgesOf(context: Context, backup: StoredBackup, patterns: readonly string[]) {
  // Old Cairn versions recorded no single path, and then the likely one is the folder above the data
  // directory.
  const folderOf = async (tree: Tree | undefined): Promise<string> =>
    (tree && (await originOf(context, backup.name, tree))?.folder) ?? dirname(context.home)
  const latest = await folderOf(latestTree(backup))
  return async (tree: Tree | undefined): Promise<Purge> =>
    purgeOf(patterns, { own: await folderOf(tree), latest })
}

export interface AffectedTree extends Tree {
  purge: Purge
  /** True if all its files match. Only a partial state may end like that. */
  isEmptied: boolean
}

export interface Search {
  context: Context
  purgeFor(tree: Tree | undefined): Promise<Purge>
  /** Called once for each file that some tree will lose. */
  onMatch(path: string): void
}

/**
 * Reads only what differs from the previous tree.
 * @throws CairnError BAD_REQUEST if a state would be empty
 */
export async function findAffected(trees: readonly Tree[], { context, purgeFor, onMatch }: Search) {
  const getBlock = blocksOf(await context.client(), context.signal)
  const affected: AffectedTree[] = []
  const [all, current] = [new Set<string>(), new Set<string>()]
  let previous: { root: Root; purge: Purge } | undefined
  let files = 0
  for (const tree of trees) {
    const purge = await purgeFor(tree)
    const base = isDeepStrictEqual(previous?.purge.lines, purge.lines) ? previous?.root : undefined
    if (base === undefined) {
      current.clear()
      files = 0
    }
    previous = { root: tree.root, purge }
    for await (const { path, what } of diffTrees(base, tree.root, getBlock)) {
      if (path === METADATA_FILE) continue
      if (what !== 'changed') files += what === 'added' ? 1 : -1
      if (path === '' || !purge.removes(path.split('/'), false)) continue
      if (what === 'removed') current.delete(path)
      else current.add(path)
      if (!all.has(path)) onMatch(path)
      all.add(path)
    }
    if (current.size === 0) continue
    const isEmptied = current.size === files
    const complete = tree.states[0] ?? tree.ref
    if (isEmptied && complete !== undefined) {
      const message = `nothing was changed, because all files of ${safe(complete.name)} match`
      throw new CairnError('BAD_REQUEST', message, {
        hint: 'check the pattern; to remove a whole state, run cairn rm STATE --permanent'
      })
    }
    affected.push({ ...tree, purge, isEmptied })
  }
  return { affected, files: all.size }
}
