/**
 * `cairn backup --dry-run`: lists what a run would add, change, remove and expire, and writes nothing. Files
 * are compared by size, mode and time, or by content with `--no-cache` or if the backup stores no times.
 */
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type TreeEntry, type WalkEntry, walk } from '@cairn/blocks'
import { diskPath } from '@cairn/blocks/fs'
import { CairnError } from '@cairn/core'
import { settingsText } from '../local/backup-settings.ts'
import { EXIT } from '../output/failure.ts'
import { safe } from '../output/format.ts'
import type { Session } from '../session/session.ts'
import { ifExists } from '../session/text-file.ts'
import { latestState, nextStateMs, statesOf, titleAt } from '../trees/backup-states.ts'
import { summaryOf, summaryText } from '../trees/backup-summary.ts'
import { hasSameContent } from '../trees/compare.ts'
import { blocksOf } from '../trees/dag.ts'
import { isUserFile, selectFiles } from '../trees/file-selection.ts'
import { type Change, printChange } from '../trees/tree-diff.ts'
import { checkHasFiles, defaultRetention, lastVersionsFor, type Plan } from './backup-plan.ts'
import { expiredStates } from './backup-prune.ts'

export async function dryRun(session: Session, plan: Plan): Promise<number> {
  const { out, signal } = session
  const { sources, flags } = plan
  const { name, allowShrink = false } = flags
  if (sources.root === '-') {
    throw new CairnError('BAD_REQUEST', '--dry-run cannot read stdin', { hint: 'give a file or folder' })
  }
  await checkHasFiles(session, plan)
  const client = await session.client()
  const getBlock = blocksOf(client, signal)
  const states = await statesOf(client, name, signal)
  const latest = latestState(states, Date.now())
  const stored = new Map<string, WalkEntry>()
  for await (const entry of latest === undefined ? [] : walk(latest.root, getBlock))
    if (isUserFile(entry)) stored.set(entry.path.join('/'), entry)

  const counts = { added: 0, changed: 0, removed: 0 }
  const report = (change: Change): void => {
    counts[change.what]++
    printChange(out, change)
  }
  const selection = selectFiles(plan.put, { home: session.home, root: sources.root })
  let [files, bytes, addedBytes] = [0, 0, 0]
  const lastVersions = await lastVersionsFor(session, plan)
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
      (other.type === 'file' && other.attributes !== undefined && flags.cache !== false
        ? other.size === size
        : await hasSameContent(onDisk, entry, { other, getBlock }))
    if (isSame) continue
    addedBytes += size
    report({ path, what: other === undefined ? 'added' : 'changed' })
  }
  for (const path of stored.keys()) report({ path, what: 'removed' })
  selection.report(out)
  lastVersions.report(out)

  const atMs = nextStateMs(states, Date.now())
  const isChanged = Object.values(counts).some((count) => count > 0)
  const added = isChanged ? { name: titleAt(name, atMs), atMs, bytes } : undefined
  const { timeZone, gapMs, retention = await defaultRetention(session, plan) } = plan.settings
  const pruning = { name, states, added, receipts: [], retention, timeZone, gapMs, allowShrink }
  for (const { name: title } of lastVersions.hasAll() ? await expiredStates(session, pruning) : []) {
    const rules = settingsText({ ...(retention && { retention }) })
    out.result(
      { expires: title, retention },
      () => `would remove ${safe(title)}, which expires under ${rules}`
    )
  }
  const summary = summaryOf(counts, { files, skippedEntries: selection.skippedCount(), addedBytes })
  out.result(
    { dryRun: true, skipped: selection.skipped(), summary },
    () => `dry run, nothing saved: ${summaryText(summary)} to read`
  )
  return selection.unread.length > 0 ? EXIT.incomplete : EXIT.ok
}

const attributesText = ({ attributes: { mode, mtime } = {} }: TreeEntry | WalkEntry): string =>
  [mode, mtime?.seconds, mtime?.nanoseconds ?? 0].join()
