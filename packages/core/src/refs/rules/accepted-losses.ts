/**
 * The lost blocks that a user has accepted in a name. A record has no space to list them, so it has their
 * number, and a Bloom filter with one bit for each. A later loss is reported if it raises the number or has a
 * block outside the filter. With ten accepted blocks, for example, the loss of one more always raises the
 * number. If one of the ten was deleted meanwhile, the filter still shows the new one 24 times in 25.
 */
import type { BlockKey } from '../../base/block.ts'
import type { FieldChanges, LostBlocks } from './fields.ts'
import { facetsOf } from './meaning.ts'
import type { Metadata } from './metadata.ts'

export const NO_LOST_BLOCKS: LostBlocks = { count: 0, filter: 0n }

const bitOf = (key: BlockKey): bigint => 1n << BigInt(Number.parseInt(key.slice(-2), 16))

/** Adds a block that has not been counted yet. */
export function withLostBlock({ count, filter }: LostBlocks, key: BlockKey): LostBlocks {
  return { count: count + 1, filter: filter | bitOf(key) }
}

/** The fields of a name in which the loss of these blocks is accepted. */
export function acceptanceFields(lost: LostBlocks): FieldChanges {
  return { damage: 'accepted', acceptedLosses: lost }
}

/** Whether the user has accepted the loss of these blocks. An acceptance that names none covers any. */
export function areLossesAccepted(record: { metadata: Metadata }, lost: LostBlocks): boolean {
  const { damage, acceptedLosses: accepted } = facetsOf(record.metadata)
  if (damage !== 'accepted') return false
  return accepted === undefined || (lost.count <= accepted.count && (lost.filter & ~accepted.filter) === 0n)
}
