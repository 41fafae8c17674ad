/**
 * The outcome of a backup's last run, in the metadata of its name. It is written with the root, so every node
 * can tell that a backup is incomplete. It holds no file names, because it is never encrypted.
 */

import type { BackupReport } from './fields.ts'
import { facetsOf } from './meaning.ts'

/** Prefix of the numbered metadata keys that hold a backup's settings. */
export const BACKUP_SETTINGS = 'backup.'

interface Named {
  root?: { toString(): string } | undefined
  metadata: Readonly<Record<string, string>>
}

/** Undefined unless a backup set the current root. Other updates only copy the metadata. */
export function backupReportOf({ root, metadata }: Named): BackupReport | undefined {
  const field = facetsOf(metadata).backupReport
  if (field?.root !== `${root}`) return undefined
  const { atMs, unread, hidden, allowShrink } = field
  return { atMs, unread, hidden, allowShrink }
}

/** The names whose last backup left out unreadable entries. */
export function incompleteBackups(
  refs: readonly (Named & { name: string })[]
): { name: string; unread: number }[] {
  return refs.flatMap((ref) => {
    const unread = backupReportOf(ref)?.unread ?? 0
    return unread > 0 ? [{ name: ref.name, unread }] : []
  })
}
