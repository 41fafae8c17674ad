/**
 * The census: the number of blocks for each set of nodes that list them. It does not depend on who is online,
 * and is updated with each changed row, so a count of the durable copies reads no inventory.
 */
import { bool, type Decoded, list, optional, struct, varint } from '../base/codec.ts'
import { replicasCodec } from '../placement/partition.ts'
import { add, addShort, type Count, type Tally } from '../safety/replica-count.ts'
import { isClaimedCopy, type ListedBlock, listedBlocks, ownersOf, type SlotRows } from './listed-copies.ts'
import { SLEEP_NODES_MAX } from './presence.ts'
import { type BlockId, ROW_BLOCKS_MAX } from './row.ts'

const censusCopyCodec = struct({
  source: varint,
  /** The factor that it knows. */
  replicas: replicasCodec,
  /** Those of its claims, numbered within the block, so that the blocks of all owners share an entry. */
  owners: optional(list(varint, ROW_BLOCKS_MAX))
})
type CensusCopy = Decoded<typeof censusCopyCodec>

export const censusEntryCodec = struct({
  /** The sources that list the blocks, in ascending order. */
  copies: list(censusCopyCodec, SLEEP_NODES_MAX),
  /** As in `ListedBlock`. */
  isUnclaimed: bool,
  blocks: varint,
  bytes: varint
})
export type CensusEntry = Decoded<typeof censusEntryCodec>
export type Census = ReadonlyMap<string, CensusEntry>

export function censusKeyOf({ copies, isUnclaimed }: Pick<CensusEntry, 'copies' | 'isUnclaimed'>): string {
  const keys = copies.map(({ source, replicas, owners }) => `${source}:${replicas}:${owners}`)
  return `${keys.join(' ')} ${isUnclaimed}`
}

/** One entry for each block of a slot. */
export function blocksOfSlot(rows: SlotRows): Map<BlockId, CensusEntry> {
  return new Map([...listedBlocks(rows)].map(([id, block]) => [id, entryOf(block)]))
}

function entryOf({ copies, isUnclaimed, bytes }: ListedBlock): CensusEntry {
  const all = [...new Set(copies.flatMap((copy) => ownersOf(copy) ?? []))]
  const numbered = copies.map((copy) => {
    const { source, replicas } = copy
    return { source, replicas, owners: ownersOf(copy)?.map((owner) => all.indexOf(owner)) }
  })
  return { copies: numbered, isUnclaimed, blocks: 1, bytes }
}

/** Whether some owner's claims are on only a part of the claimed copies. */
export function isUnevenlyClaimed({ copies }: CensusEntry): boolean {
  const counts = copies.flatMap(({ owners }) => owners?.length || [])
  const all = new Set(copies.flatMap(({ owners = [] }) => owners))
  return counts.some((count) => count < all.size)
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
 * Counts the blocks by their claimed copies on online and sleeping nodes. A block that several owners claim
 * counts with the copies of the owner who has the fewest. One without a claimed copy is garbage.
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
    const claimed = entry.copies.filter((copy) => isCounted(entry, copy, states.get(copy.source)))
    if (claimed.length === 0) continue
    const copiesOn = (state: SourceState) => claimed.filter(({ source }) => states.get(source) === state)
    const [online, asleep] = [copiesOn('online'), copiesOn('asleep')]
    const replicas = Math.max(...(online.length > 0 ? online : claimed).map((copy) => copy.replicas))
    const present = [...online, ...asleep]
    const copiesFor = (owner: number) =>
      present.filter(({ owners }) => owners?.includes(owner) ?? true).length
    const copies = Math.min(present.length, ...claimed.flatMap(({ owners = [] }) => owners).map(copiesFor))
    add(count, entry)
    if (copies < replicas) addShort(count.short, copies, entry)
    else addShort(count.enough, replicas, entry)
    if (online.length === 0 && asleep.length > 0) add(count.unavailable, entry)
  }
  count.short.sort((a, b) => a.copies - b.copies)
  return count
}

/** An online node soon learns of tombstones, so its copy counts unless its very claims have ended. */
function isCounted(entry: CensusEntry, copy: CensusCopy, state: SourceState | undefined): boolean {
  if (state === undefined) return false
  return isClaimedCopy(entry, copy) || (state === 'online' && copy.owners === undefined)
}
