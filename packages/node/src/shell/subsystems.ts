/** Interfaces between the node's subsystems. */

import type { Ack, Mirror as MirrorView } from '@cairn/blocks'
import type {
  BlockKey,
  CairnError,
  Change,
  CoreAction,
  MirrorAction,
  PeerId,
  RefAction,
  RefWant,
  ScrubMessage
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { MirrorAsked, PromoteAsked, Promotion } from '../api/mirrors.ts'
import type { DamageStatus, NetworkScrub, OnWork, Outcome, PutOptions, ScrubOptions } from '../api/node.ts'
import type { RefAsked, RefDraft, RefOutcome, RefRecordView, RefUpdate, RefView } from '../api/refs.ts'
import type { Claimer } from '../home/claim-signer.ts'

export interface Reads {
  /**
   * Reads a block from this disk or from other members. With `ref`, mirrors of that ref are asked, too. With
   * `asItIs`, a copy on this disk is not verified.
   * @throws CairnError NO_PROVIDER, BLOCK_CORRUPT
   */
  get(cid: CID, signal?: AbortSignal, ref?: string, asItIs?: boolean): Promise<Uint8Array>
  fetch(action: CoreAction & { type: 'fetch-blocks' }): void
  cancel(transfer: number): void
  over(action: CoreAction & { type: 'read-over' }): void
  /** What repair has stored since the start. */
  repaired(): { blocks: number; bytes: number }
  /** Fails all reads, present and future ones. */
  close(error: CairnError): void
}

export type Settled = CoreAction & { type: 'put-settled' }

export interface WriteMode {
  /** Once `ack` is met, waits about a second for the remaining replicas. */
  readonly graceful?: boolean
  /** The blocks lead to free space, so full nodes store them in the space reserved for deletes. */
  readonly reserve?: boolean
}

export interface Uploads {
  /** Puts blocks. For those without bytes, it only claims them. */
  put(
    upload: string,
    blocks: readonly Pending[],
    options?: PutOptions & WriteMode & { claim?: Claimant }
  ): Promise<Outcome>
  /** Claims blocks that are held already, or ends claims on them. */
  claim(
    upload: string,
    keys: readonly BlockKey[],
    options: PutOptions & { claim: Claimant }
  ): Promise<Outcome>
  /** A pin is about to take over the claims of an upload. Returns their id. Undefined if there are none. */
  adopt(upload: string): Promise<string | undefined>
  /** An upload is over. `sweep` ends its claims, unless something else keeps its blocks. */
  finish(upload: string): Promise<void>
  /** Ends the claims of uploads that are over. @throws TOO_FEW_REPLICAS while their holders are away */
  sweep(): Promise<void>
  /** Ends uploads that nobody has continued for this long. Returns their ids. */
  abandon(idleMs: number): Promise<string[]>
  send(action: CoreAction & { type: 'send-blocks' }): void
  settled(action: Settled): void
  over(action: CoreAction & { type: 'put-over' }): void
  /** Fails all puts, present and future ones. */
  close(error: CairnError): void
  /** Puts whose bytes are still in memory, and how many these are. */
  held(): { puts: number; bytes: number }
}

/** The claim for a put that is not the upload's own, and who signs it. */
export type Claimant = Pick<Change, 'kind' | 'id' | 'sequence' | 'live'> & {
  by: Pick<Claimer, 'id' | 'crypto'>
}

/** A block to be kept. Without bytes, its holders must have it already. */
export interface Pending {
  cid: CID
  bytes?: Uint8Array
  /** The bytes were just compared with the CID. */
  verified?: true
}

/** The blocks that one root has and another has not, so that a small change of a large tree costs little. */
export interface Added extends WriteMode {
  readonly root: CID
  /** The other root. Undefined where the blocks are all that there is below `trees`. */
  readonly before?: CID
  /** What the name keeps besides that comes whole with the blocks. */
  readonly trees?: readonly CID[]
  /** With their bytes, if nobody has them yet. */
  readonly blocks: readonly Pending[]
  /** Which receipts the blocks need before the vote. A majority by default. */
  readonly ack?: Ack | undefined
  /** Told what became of the blocks, once they are stored. */
  readonly onStored?: (outcome: Outcome) => void
}

/** What else goes with an update. */
export interface RefMeans {
  /** What the new root has beyond the one before, where that is known. */
  added?: Added | undefined
  /** Told how far the removal of a name is. */
  onProgress?: OnWork | undefined
}

export interface NodeRefs {
  get(ref: { owner: PeerId; name: string }, options?: { latest?: boolean }): Promise<RefView | undefined>
  /**
   * Updates a name with this node's own key, or with that of another signer. If `added` is missing, both
   * trees are searched for the blocks that are new.
   */
  set(
    name: string,
    asked: RefAsked,
    by?: Pick<Claimer, 'id' | 'crypto'>,
    means?: RefMeans
  ): Promise<RefUpdate>
  draft(want: RefWant): Promise<RefDraft>
  propose(record: Uint8Array, name?: string, means?: RefMeans): Promise<RefOutcome>
  list(owner?: PeerId): Promise<RefRecordView[]>
  perform(action: Exclude<RefAction, { type: 'send' }>): void
  /** Ends claims that a pin had taken over and no longer needs. */
  tidyPast(ref: { owner: PeerId; name: string }): Promise<void>
  /** Goes on with what an earlier run began. */
  start(): void
  close(error: CairnError): void
}

export type RefName = { owner: PeerId; name: string }

export interface NodeMirrors {
  /** Begins to mirror a ref, or changes the lag or the lease. @throws BAD_REQUEST, FULL */
  add(ref: RefName, asked?: MirrorAsked): Promise<MirrorView>
  list(): MirrorView[]
  /** @throws NOT_FOUND */
  remove(ref: RefName): Promise<void>
  /** Makes a new ref of the last whole root. @throws NOT_FOUND, BAD_REQUEST, BUSY */
  promote(ref: RefName, asked?: PromoteAsked): Promise<Promotion>
  perform(action: Exclude<MirrorAction, { type: 'mirror-look' }>): void
  /** Goes on with the mirrors of the last run. */
  start(): void
  close(error: CairnError): void
}

/** Notices members whose clock is wrong. */
export interface Clocks {
  /** A member signed something at this time of its clock, just now. */
  heard(peer: PeerId, timeMs: number, nowMs?: number): void
}

export interface Damage {
  /** A copy was found damaged. */
  found(key: BlockKey, replicas: number): void
  /** Whether the copy here was damaged, and is not known to be whole again. */
  isDamaged(key: BlockKey): boolean
  /** Whether it was a spare copy, which nothing replaces. */
  isBesides(key: BlockKey): boolean
  status(): DamageStatus
  close(): Promise<void>
}

export interface NetworkScrubs {
  heard(from: PeerId, message: ScrubMessage): void
  run(options: ScrubOptions): Promise<NetworkScrub>
}

/** Where members on the internet reach a node that stands behind a router. */
export interface Outside {
  /** Asks them, and the router if they can't, and tells the address that works. */
  seek(): void
  /** Has the router let nobody in any more. */
  close(): Promise<void>
}
