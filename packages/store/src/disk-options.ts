/** The options of a disk store. */
import type { BlockKey, CairnError, PeerId } from '@cairn/core'
import type { Prove } from './blocks/reader.ts'
import type { StoreOptions } from './contract/store.ts'

export interface DiskOptions extends StoreOptions {
  directory: string
  /** Called when a block was salvaged from a segment file that was lost at run time. */
  onSaved?: (key: BlockKey) => void
  /** Called for background failures: in compaction, the scrub, or the disk itself. */
  onError?: (error: CairnError) => void
  /** Called when the store's files are gone and it counts as empty. Returns whether it reported that. */
  onGone?: (error: CairnError) => boolean
  /** Recreates a lost proof. Without it, a block whose proof is corrupt counts as lost. */
  prove?: Prove
  /**
   * The owner whose claims need no signature now, if any. The store then drops those signatures.
   * @param isUpgraded releases that need signatures cannot open this store any more
   */
  unsignedOwner?: (isUpgraded: boolean) => PeerId | undefined
  /** Rate limit of compaction while free space is ample, in bytes per second. */
  compactBytesPerSecond?: number
  /** Allocator for read buffers, for callers that pool them. Default: a new buffer. */
  memory?: (length: number) => Uint8Array
  /** Whether new blocks are stored compressed. Default: never, even if they arrive so. */
  isCompressing?: () => boolean
  /** When a request was last served, by `performance.now()`. Deferred compression yields to requests. */
  requestedAtMs?: () => number
}
