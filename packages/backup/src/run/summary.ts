/** The summary of a backup run: its files, compared with the previous state, and the bytes that it added. */

import type { GetBlock } from '@cairn/blocks'
import type { Change } from '@cairn/client'
import { diffTrees } from '@cairn/client/internal'
import { CairnError, counted, grouped, safe, sized } from '@cairn/core'
import type { Reporter } from '../api/context.ts'
import type { BackupSummary } from '../api/results.ts'
import { METADATA_FILE } from '../files/posix-metadata.ts'
import type { Found } from '../states/dag.ts'

export type ChangeCounts = Record<Change['what'], number>

export function summaryOf(
  { added, changed, removed }: ChangeCounts,
  { files, ...rest }: { files: number } & Pick<BackupSummary, 'skippedEntries' | 'addedBytes'>
): BackupSummary {
  const unchangedFiles = files - added - changed
  return { newFiles: added, changedFiles: changed, unchangedFiles, removedFiles: removed, ...rest }
}

/** Without a readable previous state, all files are new. */
export async function countChanges(
  { before, after, files }: { before: Found['cid'] | undefined; after: Found['cid']; files: number },
  getBlock: GetBlock,
  reporter: Reporter
): Promise<ChangeCounts> {
  const allNew = { added: files, changed: 0, removed: 0 }
  if (before === undefined) return allNew
  const counts = { added: 0, changed: 0, removed: 0 }
  try {
    for await (const { path, what } of diffTrees(before, after, getBlock))
      if (path !== METADATA_FILE) counts[what]++
    return counts
  } catch (error) {
    if (!CairnError.is(error)) throw error
    reporter.warn(`cannot compare with the previous state, so all files count as new: ${safe(error.message)}`)
    return allNew
  }
}

/** `2 new files, 1 changed, 1,200 unchanged, 0 removed, 3 skipped; 12 kB`. */
export function summaryText(summary: BackupSummary): string {
  const { changedFiles: changed, unchangedFiles: unchanged, removedFiles: removed } = summary
  const others = Object.entries({ changed, unchanged, removed, skipped: summary.skippedEntries })
  const parts = [counted(summary.newFiles, 'new file'), ...others.map(([what, n]) => `${grouped(n)} ${what}`)]
  return `${parts.join(', ')}; ${sized(summary.addedBytes)}`
}
