/**
 * The mark of an open bucket log (`buckets/log`). While a record has it, the bucket's state is the record's
 * root and the entries after `folded`, and only a commit that folds them may change that root.
 */
import type { PeerId } from '../../base/block.ts'
import type { RefWant } from './draft.ts'
import type { RefMetadata } from './record.ts'

/** Metadata key. Its value is `ID EPOCH FOLDED HORIZON QUORUM MEMBER...`. */
export const LOG_MARK = 'bucket.log'
const MARK = /^([\w-]+) (\d+) (\d+) (\d+) (\d+) (.+)$/

export interface LogMark {
  readonly id: string
  /** The ref's epoch when the log was opened. A later one is a forced recovery. */
  readonly epoch: number
  /** The index of the last entry that the root contains. */
  readonly folded: number
  /** The record's collection horizon, which is below the claims of all later entries. */
  readonly horizon: number
  /** The members that must store an entry: a majority of the ref's voters. */
  readonly quorum: number
  /** The voters that have a replica. The first is the leader. */
  readonly members: readonly PeerId[]
}

export function logMarkOf(metadata: RefMetadata | Readonly<Record<string, string>>): LogMark | undefined {
  const value = Array.isArray(metadata)
    ? metadata.find(({ key }) => key === LOG_MARK)?.value
    : (metadata as Readonly<Record<string, string>>)[LOG_MARK]
  const [, id, epoch, folded, horizon, quorum, members] = (value !== undefined && MARK.exec(value)) || []
  if (id === undefined || members === undefined) return undefined
  return {
    id,
    epoch: Number(epoch),
    folded: Number(folded),
    horizon: Number(horizon),
    quorum: Number(quorum),
    members: members.split(' ') as PeerId[]
  }
}

export function formatLogMark({ id, epoch, folded, horizon, quorum, members }: LogMark): string {
  return [id, epoch, folded, horizon, quorum, ...members].join(' ')
}

/** Whether an update changes only the voters or the epoch, so that it may follow a record with the mark. */
export function leavesLogIntact({ root, metadata, replicas, keep, lifetimeMs }: RefWant): boolean {
  return root === 'same' && [metadata, replicas, keep, lifetimeMs].every((field) => field === undefined)
}
