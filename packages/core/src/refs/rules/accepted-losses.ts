/**
 * The lost blocks that a user has accepted in a name. A record has no space to list them, so it has their
 * number, and a Bloom filter with one bit for each. A later loss is reported if it raises the number or has a
 * block outside the filter. With ten accepted blocks, for example, the loss of one more always raises the
 * number. If one of the ten was deleted meanwhile, the filter still shows the new one 24 times in 25.
 */
import type { BlockKey } from '../../base/block.ts'
import { DAMAGE_ACCEPTED, DAMAGED_MARK, isDamageAccepted } from './claims.ts'
import type { RefRecord } from './record.ts'

/** Metadata key, beside `DAMAGED_MARK`. Its value is the number, a space, and the filter in hexadecimal. */
export const ACCEPTED_MARK = 'damaged.accepted'

const VALUE = /^(\d+) ([0-9a-f]{1,64})$/

export interface LostBlocks {
  readonly count: number
  /** 256 bits. A block sets the one that the last byte of its key selects. */
  readonly filter: bigint
}

export const NO_LOST_BLOCKS: LostBlocks = { count: 0, filter: 0n }

const bitOf = (key: BlockKey): bigint => 1n << BigInt(Number.parseInt(key.slice(-2), 16))

/** Adds a block that has not been counted yet. */
export function withLostBlock({ count, filter }: LostBlocks, key: BlockKey): LostBlocks {
  return { count: count + 1, filter: filter | bitOf(key) }
}

export function acceptedMarkOf({ count, filter }: LostBlocks): string {
  return `${count} ${filter.toString(16)}`
}

/** The metadata of a name in which the loss of these blocks is accepted. */
export function acceptanceMarks(lost: LostBlocks): Record<string, string> {
  return { [DAMAGED_MARK]: DAMAGE_ACCEPTED, [ACCEPTED_MARK]: acceptedMarkOf(lost) }
}

/** Whether the user has accepted the loss of these blocks. Without the mark, an acceptance covers any. */
export function areLossesAccepted(record: Pick<RefRecord, 'metadata'>, lost: LostBlocks): boolean {
  if (!isDamageAccepted(record)) return false
  const mark = record.metadata.find(({ key }) => key === ACCEPTED_MARK)?.value ?? ''
  const [, count, filter] = VALUE.exec(mark) ?? []
  if (filter === undefined) return true
  return lost.count <= Number(count) && (lost.filter & ~BigInt(`0x${filter}`)) === 0n
}
