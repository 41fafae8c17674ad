/**
 * Pins across a partition. A pin is updated and removed without a quorum if need be, so a node's record of
 * it may be stale. When the sides meet, a removal ends the pin that it has seen, but not a put that it has
 * not seen. The records list their puts (`pin-puts.ts`). Stored records without that list are
 * compared by their title, time of creation and upload.
 */
import { hasUnseenPut, PUTS_KEY } from './pin-puts.ts'
import { METADATA_MAX } from './record.ts'

/**
 * Metadata key of a recovery that changes neither a pin nor its terms: `EPOCH:SEQUENCE` of the record that it
 * repeats. Any real update of the pin drops the key.
 */
export const RESTATED_MARK = 'restated'
/** Metadata keys left free for the merge of a fork and the marks of a loss. */
const FREE_KEYS = 3

interface PinRecord {
  readonly epoch: number
  readonly sequence: number
  readonly root?: unknown
  readonly metadata: Readonly<Record<string, string>>
}

/** Marks the metadata as a repetition of this record. If that does not fit, a removal loses. */
export function restating(
  { epoch, sequence }: PinRecord,
  metadata: Readonly<Record<string, string>>
): Record<string, string> {
  const fits = Object.keys(metadata).length < METADATA_MAX - FREE_KEYS
  return fits ? { ...metadata, [RESTATED_MARK]: `${epoch}:${sequence}` } : metadata
}

export function isRestated({ metadata }: Pick<PinRecord, 'metadata'>): boolean {
  return RESTATED_MARK in metadata
}

/** A removal inherits the metadata of the pin that it removes. */
function isRemovalOf(removal: PinRecord, pin: PinRecord): boolean {
  if (removal.root !== undefined) return false
  if (PUTS_KEY in pin.metadata) return !hasUnseenPut(pin.metadata[PUTS_KEY], removal.metadata[PUTS_KEY])
  return ['title', 'created', 'upload'].every((key) => removal.metadata[key] === pin.metadata[key])
}

/** Whether the current record only repeats a pin that one of its forks has removed. */
export function isRemovedByFork(current: PinRecord, forks: readonly PinRecord[]): boolean {
  if (current.root === undefined || !isRestated(current)) return false
  const [epoch = Number.NaN, sequence = Number.NaN] = `${current.metadata[RESTATED_MARK]}`
    .split(':')
    .map(Number)
  return forks.some((fork) => isRemovalOf(fork, current) && fork.epoch >= epoch && fork.sequence > sequence)
}

/** Whether a fork has a put that no removal has seen. @param records the current record and all its forks */
export function isUnseenPut(fork: PinRecord, records: readonly PinRecord[]): boolean {
  const mayHavePut = PUTS_KEY in fork.metadata || !isRestated(fork)
  return fork.root !== undefined && mayHavePut && !records.some((one) => isRemovalOf(one, fork))
}
