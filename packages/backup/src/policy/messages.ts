/** Messages about backups that several commands, the log and the alerts share. */
import { counted, safe, sized } from '@cairn/core'

/** The most entries that a message names. */
const NAMED_MAX = 5

interface Entries {
  count: number
  paths?: readonly string[]
}

export function incompleteText(name: string, unread: Entries): string {
  const entries = counted(unread.count, 'entry', 'entries')
  return `the backup ${safe(name)} is incomplete: ${entries} could not be read${pathsText(unread)}`
}

export function hiddenText(name: string, hidden: Entries): string {
  const entries = counted(hidden.count, 'hidden entry', 'hidden entries')
  return `the backup ${safe(name)} left out ${entries}${pathsText(hidden)}; --hidden includes hidden files`
}

export function shrunkText(bytes: number, larger: { name: string; bytes: number }): string {
  return (
    `this backup is much smaller than before (${sized(bytes)}, down from ${sized(larger.bytes)} in ` +
    `${safe(larger.name)}).\n  Larger states do not expire until you confirm the change with --allow-shrink.`
  )
}

function pathsText({ count, paths: all = [] }: Entries): string {
  const paths = all.slice(0, NAMED_MAX)
  if (paths.length === 0) return ''
  return ` (${paths.map(safe).join(', ')}${count > paths.length ? `, and ${count - paths.length} more` : ''})`
}
