/**
 * The walk of fallbacks in a mark. No record links to them, so they are found in the lists that collectors
 * leave on the nodes. A list may be outdated, so the mark itself counts the copies of the later states.
 */
import { keyOf } from '@cairn/blocks'
import {
  type BlockKey,
  CairnError,
  continuedStates,
  mayHaveFallbacks,
  type NameState,
  type RefRecord,
  withhold
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { isLeaf } from '../blocks/dag.ts'
import { hex, walkTrees } from '../blocks/tree-walk.ts'
import { readName } from '../claims/checked-names.ts'
import { type DeletedLeavesDeps, releaseDeletedLeaves } from '../claims/deleted-leaves.ts'
import { copyCountOf, hasCopies, type StateCopiesDeps } from '../claims/state-copies.ts'
import { nameClaimer } from '../claims/trees.ts'
import { titleOf } from '../health/name-status.ts'
import type { Shell } from '../shell/shell.ts'
import type { MarkScope } from './mark-scopes.ts'
import type { MarkWalk, MarkWalkDeps, ScopeResult } from './mark-walk.ts'

export type MarkFallbacksDeps = MarkWalkDeps &
  StateCopiesDeps &
  DeletedLeavesDeps &
  Pick<Shell, 'claims' | 'home' | 'crypto' | 'claimer'>

/** Unreadable folders of one name's fallbacks after which their walk ends. Each is a slow read. */
const UNREADABLE_MAX = 256

/**
 * Withholds the candidates that the needed fallbacks reach. A fallback may lack blocks, so an unreadable
 * folder in it stops no other deletion.
 * @param isShort the node is short of space, so it frees the data of files that may have been deleted
 */
export async function markFallbacks(
  shell: MarkFallbacksDeps,
  walk: MarkWalk,
  scope: MarkScope,
  { names, result, isShort }: { names: readonly RefRecord[]; result: ScopeResult; isShort: boolean }
): Promise<void> {
  const eligible = names.filter((record) => mayHaveFallbacks(record, nameClaimer(shell)))
  const ids = eligible.map(({ id }) => id)
  const lists = await shell.claims.listedFallbacks(ids, scope.signers)
  for (const name of eligible) {
    const listed = lists.get(name.id)
    if (listed === undefined) continue
    const { record } = await readName(shell, name)
    if (record.root === undefined) continue
    const latest = CID.decode(record.root)
    const earlier = await neededAmong(shell, record, { listed, latest })
    const { folders, leaves } = await candidatesBelow(walk, scope, earlier)
    if (leaves.size > 0) await removeDeleted(shell, leaves, { earlier, latest, isShort })
    for (const key of [...folders, ...leaves]) {
      const candidate = scope.candidates.get(key)
      if (candidate !== undefined) withhold(candidate, 'doubtful')
      result.doubt ??= `${titleOf(record.name)} needs them until its latest state has all its copies`
    }
  }
}

/** A fallback is needed until some later state has its copies. */
async function neededAmong(
  shell: MarkFallbacksDeps,
  record: RefRecord,
  { listed, latest }: { listed: readonly NameState[]; latest: CID }
): Promise<CID[]> {
  const roots = [...continuedStates(record, listed).map(({ root }) => CID.decode(root)), latest]
  const count = { ...copyCountOf(shell, record), waits: false }
  for (let i = roots.length - 1; i > 0; i--) {
    const trees = { root: roots[i] as CID, base: roots[0] }
    if (await hasCopies(shell, trees, count)) return roots.slice(i, -1)
  }
  return roots.slice(0, -1)
}

/** The candidates that would otherwise be deleted. */
async function candidatesBelow(walk: MarkWalk, { candidates }: MarkScope, roots: readonly CID[]) {
  const { shell, visited, signal } = walk
  const found = { folders: new Set<BlockKey>(), leaves: new Set<BlockKey>() }
  const options = { visited, prefix: hex(++walk.generation, 8), signal }
  let unreadable = 0
  for await (const blocks of walkTrees({ reads: shell.reads.uncached }, roots, options)) {
    for (const { cid, readError } of blocks) {
      if (readError !== undefined) unreadable++
      const key = keyOf(cid)
      if (candidates.get(key)?.verdict === 'garbage') found[isLeaf(cid) ? 'leaves' : 'folders'].add(key)
    }
    if (unreadable > UNREADABLE_MAX) break
  }
  return found
}

/** Fallbacks do not retain the data of deleted files. Without the key or a folder, nobody can tell those. */
async function removeDeleted(
  shell: MarkFallbacksDeps,
  leaves: Set<BlockKey>,
  { earlier, latest, isShort }: { earlier: readonly CID[]; latest: CID; isShort: boolean }
): Promise<void> {
  try {
    await releaseDeletedLeaves(shell, { home: shell.home.path, earlier, latest }, async (deleted) => {
      for (const key of deleted) leaves.delete(key)
    })
  } catch (error) {
    if (!CairnError.is(error)) throw error
    if (isShort) leaves.clear()
  }
}
