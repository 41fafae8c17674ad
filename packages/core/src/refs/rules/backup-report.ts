/**
 * The outcome of a backup's last run, in the metadata of its name. It is written with the root, so every node
 * can tell that a backup is incomplete. It holds no file names, because it is never encrypted.
 */

export const BACKUP_REPORT = 'backup'
/** Prefix of the numbered metadata keys that hold a backup's settings. */
export const BACKUP_SETTINGS = 'backup.'
const VERSION = 1

export interface BackupReport {
  /** The end of the run, ms since 1970. */
  atMs: number
  /** Entries that could not be read. If there are any, the backup is incomplete. */
  unread: number
  /** Hidden entries that were left out. A folder counts as one. */
  hidden: number
  /** True if the run accepted a much smaller folder. */
  allowShrink: boolean
}

interface Named {
  root?: { toString(): string } | undefined
  metadata: Readonly<Record<string, string>>
}

export function encodeBackupReport(root: Named['root'], report: BackupReport): string {
  const { atMs, unread, hidden, allowShrink } = report
  return [VERSION, root, atMs, unread, hidden, Number(allowShrink)].join(' ')
}

/** Undefined unless a backup set the current root. Other updates only copy the metadata. */
export function backupReportOf({ root, metadata }: Named): BackupReport | undefined {
  const [, of, atMs, unread, hidden, allowShrink] =
    /^1 (\S+) (-?\d+) (\d+) (\d+) ([01])/.exec(metadata[BACKUP_REPORT] ?? '') ?? []
  if (of === undefined || of !== `${root}`) return undefined
  return {
    atMs: Number(atMs),
    unread: Number(unread),
    hidden: Number(hidden),
    allowShrink: allowShrink === '1'
  }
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
