/**
 * A dry run finds what a run would add, change, remove and expire, and writes nothing. Files
 * are compared by size, mode and time, or by content with `--no-cache` or if the backup stores no times.
 */

import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type TreeEntry, type WalkEntry, walk } from '@cairn/blocks'
import { diskPath } from '@cairn/blocks/fs'
import { ifExists } from '@cairn/blocks/node'
import type { Change } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Context } from '../api/context.ts'
import type { RetentionRules } from '../api/options.ts'
import type { BackupSummary, Skipped } from '../api/results.ts'
import { hasSameContent } from '../files/compare.ts'
import { isUserFile, selectFiles } from '../files/file-selection.ts'
import { blocksOf } from '../states/dag.ts'
import { latestState, nextStateMs, statesOf, titleAt } from '../states/states.ts'
import { checkHasFiles, defaultRetention, planRun, type RunOptions } from './plan.ts'
import { expiredStates } from './prune.ts'
import { summaryOf } from './summary.ts'
import { startWalk } from './walk.ts'

export interface DryRun {
  /** The titles of the states that would be removed. */
  expiring: string[]
  retention: RetentionRules | undefined
  skipped: Skipped
  /** Its added bytes are those that would be read. */
  summary: BackupSummary
}

export async function dryRun(
  context: Context,
  paths: readonly string[],
  options: RunOptions,
  onChange: (change: Change) => void
): Promise<DryRun> {
  const plan = await planRun(context, paths, options)
  const { reporter, signal } = context
  const { sources } = plan
  const { name, allowShrink = false } = options
  if (sources.root === '-') {
    throw new CairnError('BAD_REQUEST', '--dry-run cannot read stdin', { hint: 'give a file or folder' })
  }
  await checkHasFiles(context, plan)
  const client = await context.client()
  const getBlock = blocksOf(client, signal)
  const states = await statesOf(client, name, signal)
  const latest = latestState(states, Date.now())
  const stored = new Map<string, WalkEntry>()
  for await (const entry of latest === undefined ? [] : walk(latest.root, getBlock))
    if (isUserFile(entry)) stored.set(entry.path.join('/'), entry)

  const counts = { added: 0, changed: 0, removed: 0 }
  const report = (change: Change): void => {
    counts[change.what]++
    onChange(change)
  }
  const selection = selectFiles(plan.put, { home: context.home, root: sources.root })
  let [files, bytes, addedBytes] = [0, 0, 0]
  const { lastVersions } = await startWalk(context, plan)
  for await (const entry of lastVersions.walk(selection.how)) {
    signal.throwIfAborted()
    if (!isUserFile(entry)) continue
    const [path, onDisk] = [entry.path.join('/'), join(sources.root, ...entry.path)]
    const size =
      entry.type === 'file' ? (entry.size ?? (await ifExists(stat(diskPath(onDisk))))?.size ?? 0) : 0
    const other = stored.get(path)
    stored.delete(path)
    files++
    bytes += size
    if (entry.earlierPath !== undefined) continue
    const isSame =
      other?.type === entry.type &&
      attributesText(other) === attributesText(entry) &&
      (other.type === 'file' && other.attributes !== undefined && options.cache !== false
        ? other.size === size
        : await hasSameContent(onDisk, entry, { other, getBlock }))
    if (isSame) continue
    addedBytes += size
    report({ path, what: other === undefined ? 'added' : 'changed' })
  }
  for (const path of stored.keys()) report({ path, what: 'removed' })
  selection.report(reporter)
  lastVersions.report(reporter)

  const atMs = nextStateMs(states, Date.now())
  const isChanged = Object.values(counts).some((count) => count > 0)
  const added = isChanged ? { name: titleAt(name, atMs), atMs, bytes } : undefined
  const { timeZone, gapMs, retention = await defaultRetention(context, plan) } = plan.settings
  const pruning = { name, states, added, receipts: [], retention, timeZone, gapMs, allowShrink }
  const expired = lastVersions.hasAll() ? await expiredStates(context, pruning) : []
  const summary = summaryOf(counts, { files, skippedEntries: selection.skippedCount(), addedBytes })
  return { expiring: expired.map((state) => state.name), retention, skipped: selection.skipped(), summary }
}

const attributesText = ({ attributes: { mode, mtime } = {} }: TreeEntry | WalkEntry): string =>
  [mode, mtime?.seconds, mtime?.nanoseconds ?? 0].join()
