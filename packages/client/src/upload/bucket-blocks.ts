/**
 * The hidden member by which `cairnBlockstore` reaches the blocks of a bucket. That entry point is bundled
 * apart from the client, whose transport, hash functions and error class it must use.
 */
import type { BlockOperations } from '@cairn/blocks'

export const LOAD_BLOCKS = Symbol.for('cairn.bucket.blocks')

export interface WithBlocks {
  [LOAD_BLOCKS](): Promise<BlockOperations>
}
