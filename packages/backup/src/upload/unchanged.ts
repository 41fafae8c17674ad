/**
 * The test for a folder in which nothing has changed since the last backup. It compares a walk with that
 * run's fingerprint (`caches/walk-cache.ts`), and reads neither files nor the stored tree.
 */
import { setImmediate as nextTick } from 'node:timers/promises'
import type { TreeEntry } from '@cairn/blocks'
import type { Kept } from '@cairn/client'
import type { Context } from '../api/context.ts'
import type { LimitTracker } from '../caches/incremental-limits.ts'
import { type StatCacheId, touchStatCache } from '../caches/stat-cache.ts'
import { touchTreeCache } from '../caches/tree-cache.ts'
import { createFingerprint, type Fingerprint, openWalkCache } from '../caches/walk-cache.ts'
import { type FileSelection, type SelectionOptions, selectFiles } from '../files/file-selection.ts'
import type { Sources } from '../files/sources.ts'
import { type BackupEntries, entriesOf } from './entries.ts'
import { hasEnoughCopies, type ReuseOptions } from './retained.ts'

export interface UnchangedTree {
  /** With it, a put commits the same tree again. */
  kept: Kept
  selection: FileSelection
  unchanged: { files: number; bytes: number }
}

interface Search {
  context: Context
  sources: Sources
  options: SelectionOptions & ReuseOptions & BackupEntries
  limits: LimitTracker
}

/** Undefined if an entry has changed, or if the name no longer has all blocks of that tree. */
export async function findUnchangedTree(
  { context, sources, options, limits }: Search,
  id: StatCacheId
): Promise<UnchangedTree | undefined> {
  const { home, signal, reporter } = context
  if (options.cache === false || options.hasPartial === true || options.pendingState !== undefined)
    return undefined
  const last = await openWalkCache(home, id, limits).read()
  if (last === undefined) return undefined
  const selection = selectFiles(options, { home, root: sources.root })
  const fingerprint = createFingerprint(id)
  const warnings: string[] = []
  const how = { known: () => undefined } // with a cache, the walk adds the stats of each file
  const entries = entriesOf(sources, options, { selection, how, warn: (text) => warnings.push(text) })
  if (!(await matches(entries, fingerprint, last.hashes, signal)) || selection.unread.length > 0)
    return undefined
  const kept = await (await context.client()).kept(id.name, { signal, unchanged: last.tree })
  if (kept === undefined || !hasEnoughCopies(kept, options)) return undefined
  for (const text of warnings) reporter.warn(text)
  // The next change needs these caches, so they must not be evicted as unused.
  await Promise.all([touchStatCache(home, id, limits), touchTreeCache(home, id.name, limits)])
  return { kept, selection, unchanged: { files: last.files, bytes: last.bytes } }
}

async function matches(
  entries: AsyncIterable<TreeEntry>,
  fingerprint: Fingerprint,
  hashes: readonly string[],
  signal: AbortSignal
): Promise<boolean> {
  let compared = 0
  for await (const entry of entries) {
    const hash = fingerprint.add(entry)
    if (hash === undefined) continue
    if (hash !== hashes[compared++]) return false
    await nextTick() // the walk is synchronous, and signals need a turn
    signal.throwIfAborted()
  }
  return compared + 1 === hashes.length && fingerprint.end().at(-1) === hashes.at(-1)
}
