/** The collector's view of blocks, claims and its index. The node and the simulator implement these ports. */
import type { BlockKey } from '../base/block.ts'
import type { CairnError } from '../base/errors.ts'
import type { Task } from '../base/task.ts'

/** A reference to a block. The codec decides which links the block has. */
export interface BlockLink {
  readonly key: BlockKey
  readonly codec: number
}

/** The blocks of one claimant, such as a name. */
export interface ClaimedBlocks {
  /** Reads inner nodes, and returns the links of each or the error that prevents that. */
  links(nodes: readonly BlockLink[]): Task<(readonly BlockLink[] | CairnError)[]>
  /** Whether the claimant's latest known claim on each block is a tombstone. */
  areTombstoned(keys: readonly BlockKey[]): Task<boolean[]>
  /** Whether every node has answered that it lacks this unreadable block. */
  isLost(node: BlockLink): Task<boolean>
  /** Returns once the tombstones are durable. After a failure, any of them may have been written. */
  tombstone(keys: readonly BlockKey[]): Task<void>
}

/** A count, or a list of ids. Ids and row keys are hexadecimal strings of whole bytes. */
export type IndexRow = number | readonly string[]

/**
 * Key-value storage of one name's reference counts. It may lose its latest writes. It must detect any other
 * loss or damage, and then throw `DamagedIndexError`.
 */
export interface ReferenceIndex {
  read(keys: readonly string[]): Task<(IndexRow | undefined)[]>
  /** Atomic. An undefined row is deleted. */
  write(rows: ReadonlyMap<string, IndexRow | undefined>): Task<void>
  /** Deletes all rows of a damaged index. */
  reset(reason: string): Task<void>
}

export class DamagedIndexError extends Error {}

/** The storage is intact, so the collector has miscounted, and may have released retained blocks. */
export class ImpossibleCountError extends DamagedIndexError {}

/** The limits that bound the collector's memory. */
export interface CollectorLimits {
  /** Inner nodes that are read at once. */
  readonly readNodes: number
  /** Rows and list entries after which the buffered changes are written to the index. */
  readonly bufferEntries: number
  /** Unreferenced blocks after which their tombstones are written. */
  readonly windowBlocks: number
  /** Tombstones per request. */
  readonly batchBlocks: number
}

export const COLLECTOR_LIMITS: CollectorLimits = {
  readNodes: 32, // 64 MiB if all are blocks of the largest size
  bufferEntries: 131_072, // about 15 MB
  windowBlocks: 131_072, // about 20 MB; sorted, a batch then touches less than 1 % of the slots
  batchBlocks: 1_024 // signing them blocks the event loop for about 50 ms
}

export function* slices<T>(items: readonly T[], size: number): Generator<T[], void> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size)
}
