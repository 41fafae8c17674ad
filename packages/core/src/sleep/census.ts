/**
 * The census: the number of blocks for each set of nodes that list them. It does not depend on who is online,
 * and is updated with each changed row, so a count of the durable copies reads no inventory.
 */
import { bool, type Decoded, list, struct, varint } from '../base/codec.ts'
import { replicasCodec } from '../placement/partition.ts'
import { add, addShort, type Count, type Tally } from '../safety/replica-count.ts'
import { type BlockId, ROW_CONTENT } from './batch.ts'
import { SLEEP_NODES_MAX } from './presence.ts'

/** The rows that the sources have for one slot. */
export const slotRowsCodec = list(
  struct({ source: varint, sequence: varint, ...ROW_CONTENT }),
  SLEEP_NODES_MAX
)
export type SlotRows = Decoded<typeof slotRowsCodec>

export const censusEntryCodec = struct({
  /** The sources that list the blocks, in ascending order, each with the factor that it knows. */
  copies: list(struct({ source: varint, replicas: replicasCodec }), SLEEP_NODES_MAX),
  /** Whether some source has seen their claims end. */
  isUnclaimed: bool,
  blocks: varint,
  bytes: varint
})
export type CensusEntry = Decoded<typeof censusEntryCodec>
export type Census = ReadonlyMap<string, CensusEntry>

export function censusKeyOf({ copies, isUnclaimed }: Pick<CensusEntry, 'copies' | 'isUnclaimed'>): string {
  return `${copies.map(({ source, replicas }) => `${source}:${replicas}`).join()} ${isUnclaimed}`
}

/** One entry for each block of a slot. A block's size is the average of its row. */
export function blocksOfSlot(rows: SlotRows): Map<BlockId, CensusEntry> {
  const blocks = new Map<BlockId, CensusEntry>()
  for (const { source, parts } of rows.toSorted((a, b) => a.source - b.source)) {
    for (const { replicas, bytes, ids } of parts) {
      const averageBytes = Math.round(bytes / ids.length)
      for (const id of ids) {
        const block = blocks.get(id) ?? { copies: [], isUnclaimed: false, blocks: 1, bytes: averageBytes }
        if (block.copies.at(-1)?.source !== source) block.copies.push({ source, replicas })
        blocks.set(id, block)
      }
    }
  }
  for (const id of rows.flatMap(({ unclaimed }) => unclaimed)) {
    const block = blocks.get(id)
    if (block !== undefined) block.isUnclaimed = true
  }
  return blocks
}

/** Adds blocks to a census, or subtracts them. Its entries are replaced, so a copy of it is not affected. */
export function addToCensus(
  census: Map<string, CensusEntry>,
  entries: Iterable<CensusEntry>,
  sign: 1 | -1
): void {
  for (const entry of entries) {
    const key = censusKeyOf(entry)
    const before = census.get(key)
    const blocks = (before?.blocks ?? 0) + sign * entry.blocks
    const bytes = (before?.bytes ?? 0) + sign * entry.bytes
    if (blocks > 0) census.set(key, { ...entry, blocks, bytes })
    else census.delete(key)
  }
}

/** `excluded`: the node is taken as lost or is distrusted. Its blocks are counted, but not its copies. */
export type SourceState = 'online' | 'asleep' | 'excluded'

export interface DurableCount extends Pick<Tally, 'blocks' | 'bytes' | 'short' | 'enough'> {
  /** The blocks whose copies are all asleep. */
  unavailable: Count
}

/**
 * Counts the blocks by their copies on online and sleeping nodes. A block that only sleepers list is garbage
 * if another node has seen its claims end.
 * @param states by source number. The other sources are gone.
 */
export function countDurable(census: Census, states: ReadonlyMap<number, SourceState>): DurableCount {
  const count: DurableCount = {
    blocks: 0,
    bytes: 0,
    short: [],
    enough: [],
    unavailable: { blocks: 0, bytes: 0 }
  }
  for (const entry of census.values()) {
    const copiesOn = (state: SourceState) => entry.copies.filter(({ source }) => states.get(source) === state)
    const [online, asleep] = [copiesOn('online'), copiesOn('asleep')]
    const witnesses = online.length > 0 || entry.isUnclaimed ? online : [...asleep, ...copiesOn('excluded')]
    if (witnesses.length === 0) continue
    const replicas = Math.max(...witnesses.map((copy) => copy.replicas))
    const copies = online.length + asleep.length
    add(count, entry)
    if (copies < replicas) addShort(count.short, copies, entry)
    else addShort(count.enough, replicas, entry)
    if (online.length === 0 && asleep.length > 0) add(count.unavailable, entry)
  }
  count.short.sort((a, b) => a.copies - b.copies)
  return count
}
