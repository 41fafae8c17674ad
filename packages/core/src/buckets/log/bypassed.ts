/** The entries of a log that a forced recovery has bypassed, so that no closing has folded them. */
import { facetsOf } from '../../refs/rules/meaning.ts'
import type { RefRecord } from '../../refs/rules/record.ts'
import type { LogEntry, StoredReplica } from './ports.ts'

/**
 * The entries that no fork contains. Empty if the log has ended in the ordinary way. The recovered state has
 * some of them too, if a member of the log took part in the recovery.
 */
export function bypassedEntries<Changes>(
  { id, namedBy, folded, entries }: StoredReplica<Changes>,
  { best, forks }: { best: Pick<RefRecord, 'epoch'>; forks: readonly Pick<RefRecord, 'metadata'>[] }
): LogEntry<Changes>[] {
  const headers = forks
    .flatMap(({ metadata }) => facetsOf(metadata).bucket?.log ?? [])
    .filter((header) => header.id === id)
  if (best.epoch === namedBy.epoch && headers.length === 0) return []
  return entries.slice(Math.max(0, ...headers.map((header) => header.folded - folded)))
}
