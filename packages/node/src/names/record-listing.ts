/** The listing of all records with what they retain, for everything that walks the retained trees. */

import { CairnError, type PeerId, type RefRecord, type Retention } from '@cairn/core'
import { forksOf, readName } from '../claims/checked-names.ts'
import { retentionOf } from '../claims/trees.ts'
import { titleOf } from '../health/name-status.ts'
import type { Shell } from '../shell/shell.ts'
import { hasOpenLog } from './log-headers.ts'

export type RecordListingDeps = Pick<Shell, 'refs' | 'claimer' | 'core'>

/** Buckets whose logs are folded at a time. */
const LOGS_AT_ONCE = 16

export interface RecordListing {
  /** Each name, pin, trash entry and claim group that has not expired, with the locally known forks. */
  readonly names: Retention[]
  /** The nodes that have listed all their records. */
  readonly responders: readonly PeerId[]
  /** For each bucket whose latest objects are missing from its record: a message with the cause. */
  readonly unfolded: string[]
}

/**
 * Includes removed names, unless `isWanted` leaves them out. The latest objects of a bucket are only in its
 * log, so this folds them into its root.
 * @param options `currentOnly` saves listing the removed names that retain nothing; `owner`, those of others
 */
export async function listRecords(
  shell: RecordListingDeps,
  isWanted: (record: RefRecord) => boolean = () => true,
  { owner, ...options }: { owner?: PeerId; currentOnly?: boolean } = {}
): Promise<RecordListing> {
  const { records, responders } = await shell.refs.records(owner, options)
  const unfolded: string[] = []
  const describe = (record: RefRecord): Retention =>
    retentionOf(record, forksOf(shell.core.refs.table.stored.get(record.id)?.entry))
  const fold = async (record: RefRecord): Promise<Retention> => {
    try {
      await shell.refs.get(record, { latest: true })
      return await readName(shell, record)
    } catch (error) {
      if (!CairnError.is(error)) throw error
      unfolded.push(`the latest writes to ${titleOf(record.name)} could not be read: ${error.message}`)
      return describe(record)
    }
  }
  const { logged = [], folded = [] } = Object.groupBy(records.filter(isWanted), (record) =>
    record.root !== undefined && hasOpenLog(shell, record) ? 'logged' : 'folded'
  )
  const names = folded.map(describe)
  while (logged.length > 0) names.push(...(await Promise.all(logged.splice(0, LOGS_AT_ONCE).map(fold))))
  return { names, responders, unfolded }
}
