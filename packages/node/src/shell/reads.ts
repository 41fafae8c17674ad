/** Reads of blocks, and the search for damaged ones. */
import type { BlockKey, CairnError, CoreAction, PeerId, ScrubMessage } from '@cairn/core'
import type { StoredBytes } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import type { DamageStatus, GetBlockOptions, NetworkScrub, ScrubOptions } from '../api/node.ts'

export type RefName = { owner: PeerId; name: string }

/** The local cache of tree metadata (`blocks/tree-cache.ts`). */
export interface TreeCache {
  isEnabled(): boolean
  /** Never fails. The bytes must stay unchanged until it resolves. */
  add(blocks: readonly { cid: CID; bytes: Uint8Array }[]): Promise<void>
}

export interface Reads {
  /**
   * The same reads without the tree cache, which may have a block that no node stores. They are for a caller
   * that takes a read as proof of a copy, or that walks the trees of other people.
   */
  readonly uncached: Reads
  /**
   * Reads a block from this disk, the tree cache or other nodes. With `ref`, that ref's mirrors are also
   * asked. With `asItIs`, a local replica is not verified.
   * @throws CairnError NO_PROVIDER, BLOCK_CORRUPT
   */
  get(cid: CID, signal?: AbortSignal, ref?: RefName, asItIs?: boolean): Promise<Uint8Array>
  /** Like `get`, but the block keeps the form in which it is stored, here or on another node. */
  stored(cid: CID, options: Omit<GetBlockOptions, 'lent'>): Promise<StoredBytes>
  /**
   * Reads a block of a write from its forwarder: verified, but in the form in which it is stored.
   * @throws CairnError NO_PROVIDER, BLOCK_CORRUPT
   */
  forwarded(key: BlockKey, forwarder: PeerId, signal: AbortSignal): Promise<StoredBytes>
  /** Like `get`, but a block from another node keeps the form in which it is stored there. */
  replica(cid: CID, signal: AbortSignal): Promise<StoredBytes>
  fetch(action: CoreAction & { type: 'fetch-blocks' }): void
  cancel(transfer: number): void
  over(action: CoreAction & { type: 'read-finished' }): void
  /** Blocks and bytes stored by repair since startup. */
  repaired(): { blocks: number; bytes: number }
  /** Fails all current and future reads. */
  close(error: CairnError): void
}

export interface Damage {
  /** Records a corrupt replica. */
  found(key: BlockKey, replicas: number): void
  /** Whether the local replica was corrupt and is not yet known to be repaired. */
  isDamaged(key: BlockKey): boolean
  /** Whether it was a surplus replica, which is not replaced. */
  isSurplus(key: BlockKey): boolean
  status(): DamageStatus
  close(): Promise<void>
}

export interface NetworkScrubs {
  receive(from: PeerId, message: ScrubMessage): void
  run(options: ScrubOptions): Promise<NetworkScrub>
}
