/**
 * The recoveries that a record descends from. Two sides of a partition can each recover a name into the same
 * epoch, and then ranks no longer tell an ancestor from a fork. So each recovery leaves a random id in the
 * metadata, which all later records inherit.
 */

import type { Recovery } from './fields.ts'
import { facetsOf } from './meaning.ts'
import { encodeFields, isFieldKey, type Metadata, metadataEntries } from './metadata.ts'
import type { RefBody, RefMetadata } from './record.ts'

/** As many recoveries as fit a metadata value. */
const RECOVERIES_MAX = 12
/** The branch of the records before any recovery. */
const FIRST_BRANCH = '0'

type Lineage = Pick<RefBody, 'epoch' | 'since' | 'sequence' | 'metadata'>

/** The predecessor's metadata, with one more recovery. */
export function withRecovery(metadata: RefMetadata, recovery: Recovery & { id: string }): RefMetadata {
  const recoveries = [...(facetsOf(metadata).recoveries ?? []), recovery].slice(-RECOVERIES_MAX)
  const others = metadata.filter(({ key }) => !isFieldKey(key, 'recoveries'))
  return [...others, ...metadataEntries(encodeFields({ recoveries }))]
}

/**
 * An id that the records of one branch share, from a recovery up to the next. Of two such records, the lower
 * is an ancestor of the higher. Undefined after a recovery without an id.
 */
export function branchOf(record: { epoch: number; metadata: Metadata }): string | undefined {
  return record.epoch === 0
    ? FIRST_BRANCH
    : facetsOf(record.metadata).recoveries?.find(({ epoch }) => epoch === record.epoch)?.id
}

/** Whether their recoveries prove that `best` does not descend from the record, which ranks lower. */
export function hasDiverged(record: Lineage, best: Lineage): boolean {
  if (best.epoch === 0) return false
  if (record.epoch === best.epoch && record.since !== best.since) return true
  const { recoveries: own = [] } = facetsOf(record.metadata)
  const { recoveries = [] } = facetsOf(best.metadata)
  return recoveries.some(({ epoch, since, id }) =>
    epoch > record.epoch ? record.sequence >= since : own.some((one) => one.epoch === epoch && one.id !== id)
  )
}
