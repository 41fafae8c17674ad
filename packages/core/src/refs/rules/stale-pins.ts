/**
 * Pins across a partition. A pin is updated and removed without a quorum if need be, so a node's record of
 * it may be stale. When the sides meet, a removal ends the pin that it has seen, but not a put that it has
 * not seen. The records list their puts (`pin-puts.ts`). Stored records without that list are
 * compared by their title, time of creation and upload.
 */

import { pinMeaningOf } from './meaning.ts'
import { haveSameFields, withFields } from './metadata.ts'
import { hasUnseenPut, putsOf } from './pin-puts.ts'
import { METADATA_MAX } from './record.ts'

/** Metadata keys left free for the merge of a fork and the fields of a loss. */
const FREE_KEYS = 3

interface PinRecord {
  readonly epoch: number
  readonly sequence: number
  readonly root?: unknown
  readonly metadata: Readonly<Record<string, string>>
}

/** Declares the metadata a repetition of this record. If that does not fit, a removal loses. */
export function restating(
  { epoch, sequence }: PinRecord,
  metadata: Readonly<Record<string, string>>
): Record<string, string> {
  const fits = Object.keys(metadata).length < METADATA_MAX - FREE_KEYS
  return fits ? withFields(metadata, { restated: { epoch, sequence } }) : metadata
}

/** A removal inherits the metadata of the pin that it removes. */
function isRemovalOf(removal: PinRecord, pin: PinRecord): boolean {
  if (removal.root !== undefined) return false
  const { puts } = pinMeaningOf(pin.metadata)
  if (puts !== undefined) return !hasUnseenPut(puts, putsOf(removal))
  return haveSameFields(removal.metadata, pin.metadata, 'title', 'createdMs', 'upload')
}

/** Whether the current record only repeats a pin that one of its forks has removed. */
export function isRemovedByFork(current: PinRecord, forks: readonly PinRecord[]): boolean {
  const { restated } = pinMeaningOf(current.metadata)
  if (current.root === undefined || restated === undefined) return false
  const { epoch, sequence } = restated
  return forks.some((fork) => isRemovalOf(fork, current) && fork.epoch >= epoch && fork.sequence > sequence)
}

/** Whether a fork has a put that no removal has seen. @param records the current record and all its forks */
export function isUnseenPut(fork: PinRecord, records: readonly PinRecord[]): boolean {
  const { puts, isRestated } = pinMeaningOf(fork.metadata)
  const mayHavePut = puts !== undefined || !isRestated
  return fork.root !== undefined && mayHavePut && !records.some((one) => isRemovalOf(one, fork))
}
