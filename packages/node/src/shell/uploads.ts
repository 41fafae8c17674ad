/** Writes of blocks and of their claims. */
import type { Ack } from '@cairn/blocks'
import type { BlockKey, CairnError, Change, CoreAction } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Outcome, PutBlock, PutOptions } from '../api/node.ts'
import type { Claimer } from '../home/claim-signer.ts'
import type { CrowdedFile } from '../home/crowded-file.ts'
import type { SharedJournal } from '../home/shared-journal.ts'

export type Settled = CoreAction & { type: 'put-settled' }

export interface WriteMode {
  /** Once `ack` is met, waits about a second for the remaining replicas. */
  readonly graceful?: boolean
  /** The blocks lead to free space, so full nodes store them in the space reserved for deletes. */
  readonly reserve?: boolean
  /** Fails unless the blocks get the network's minimum number of copies. */
  readonly minCopies?: boolean | undefined
}

/** The blocks with so many claims that further uploads share one (`core/src/claims/pool.ts`). */
export interface CrowdedBlocks {
  read(): Promise<Readonly<CrowdedFile>>
  /** They are saved in the background. */
  add(keys: readonly BlockKey[]): void
  /** Sets the time of the next review, and forgets these blocks. */
  recordReview(dueMs: number, uncrowded: readonly BlockKey[]): Promise<void>
}

export interface Uploads {
  readonly crowded: CrowdedBlocks
  /** The keys that uploads have claimed, under claims of their own or for a ref. */
  readonly journal: SharedJournal
  /** Puts blocks. For those without bytes, it only claims them. */
  put(
    upload: string,
    blocks: readonly Pending[],
    options?: PutOptions & WriteMode & { claim?: Claimant; otherClaims?: readonly Claimant[] }
  ): Promise<Outcome>
  /** Claims blocks that are already stored, or ends claims on them. */
  claim(
    upload: string,
    keys: readonly BlockKey[],
    options: PutOptions & { claim: Claimant; otherClaims?: readonly Claimant[] }
  ): Promise<Outcome>
  /** Hands an upload's claims over to a pin. Returns their id, or undefined if there are none. */
  adopt(upload: string): Promise<string | undefined>
  /** Call it with the ids of the claims that a committed pin has adopted. */
  confirm(ids: readonly string[]): Promise<void>
  /** Finishes an upload, so that `releaseFinished` ends its claims. */
  finish(upload: string): Promise<void>
  /** Closes an upload that does not fit the quota. Its claims stay for a retry, until it is idle. */
  refuse(upload: string): Promise<void>
  /** Whether the claims of a refused upload may still use quota. */
  hasRefused(): Promise<boolean>
  /** Ends claims of refused uploads, on the blocks that they sent last. Returns false if none were left. */
  releaseRefused(blocks: number): Promise<boolean>
  /** Ends the claims of finished uploads. @throws TOO_FEW_REPLICAS while their holders are offline */
  releaseFinished(): Promise<void>
  /** The claim ids of the uploads that are open, or whose claims have yet to end. */
  unreleased(): Promise<string[]>
  /** The start of the oldest of those, ms since 1970. */
  oldestStart(): Promise<number | undefined>
  /** Finishes uploads that have been idle for this long. Returns their ids. */
  abandon(idleMs: number, options?: { skipsTimeOff: boolean }): Promise<string[]>
  send(action: CoreAction & { type: 'send-blocks' }): void
  settled(action: Settled): void
  over(action: CoreAction & { type: 'put-finished' }): void
  /** Fails all current and future puts. */
  close(error: CairnError): void
  /** The number and total size of puts that are still in memory. */
  held(): { puts: number; bytes: number }
}

/** The claim to use in place of the upload's own, and its signer. */
export type Claimant = Pick<Change, 'kind' | 'id' | 'sequence' | 'live'> & {
  by: Pick<Claimer, 'id' | 'crypto'>
}

/** A block to store. Without bytes, its holders must already have it. */
export interface Pending extends Pick<PutBlock, 'compressed' | 'isFinal'> {
  cid: CID
  bytes?: Uint8Array
  /** The bytes were just verified against the CID. */
  verified?: true
}

/** The blocks that a new root adds to the previous one, so that a small change to a large tree is cheap. */
export interface Added extends WriteMode {
  readonly root: CID
  /** The previous root. Undefined if `blocks` is everything below `root`. */
  readonly before?: CID
  /** Blocks that are not stored yet include their bytes. */
  readonly blocks: readonly Pending[]
  /** The root also adds blocks that are stored already and are not listed. */
  readonly isPartial?: boolean
  /** The lowest sequence of the direct uploads whose blocks are not listed. */
  readonly claimedAt?: number | undefined
  /** The acknowledgements required before the vote. A majority by default. */
  readonly ack?: Ack | undefined
}
