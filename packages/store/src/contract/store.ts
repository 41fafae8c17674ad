/**
 * The `Store` interface, with its types and limits. Its conformance suite is in `test/conformance`.
 * An ended claim is a tombstone; a block that has only tombstones is unclaimed.
 */
import type { Usage } from '@cairn/blocks'
import {
  type BlockKey,
  type FingerprintScheme,
  type HeldClaim,
  type KeyRange,
  PART_BYTES_MAX,
  type Register,
  type SlotSummary
} from '@cairn/core'

/** A claimant is a kind and a hash of owner and id (core's `claimantOf`). */
export const CLAIMANT_BYTES_MAX = 33
/** A claim's proof is its encoding: the signed part that carried it, or a few bytes if it is unsigned. */
export const PROOF_BYTES_MAX = PART_BYTES_MAX
/**
 * Maximum claims per block, including tombstones: one upload every three minutes for as long as tombstones
 * are retained. Each takes 65 bytes of the index row, which is rewritten on every change.
 */
export const CLAIMS_PER_BLOCK_MAX = 4096

/** A block's bytes as they are on disk or between nodes. */
export interface StoredBytes {
  bytes: Uint8Array
  /** If present, `bytes` is a zstd frame, and this is the size of the block in it. */
  uncompressedSize?: number | undefined
}

/** The size of the block itself. */
export function blockSize({ bytes, uncompressedSize }: StoredBytes): number {
  return uncompressedSize ?? bytes.length
}

export interface Entry extends Pick<StoredBytes, 'uncompressedSize'> {
  key: BlockKey
  /** Omit to add claims to a block that is already held. Must not be modified until `put` settles. */
  bytes?: Uint8Array
  claims: readonly HeldClaim[]
  /** The caller has just verified the bytes against the key, so they are not hashed again. */
  verified?: true | undefined
  /** The sender has decided whether to compress the block, so the store does not try. */
  isFinal?: true
  /** The block is part of a delete. If all entries of a put are, a full store uses its reserve for them. */
  reserve?: true
  /** Age of the tombstones among the claims, as reported by other nodes, ms. Default 0. */
  endedForMs?: number
  /** Receives the claims that the block had before, if any. The write reads them anyway. */
  onEarlierClaims?: ((key: BlockKey, claims: readonly Register[]) => void) | undefined
}

export type ClaimHead = Omit<HeldClaim, 'proof'>

/** The index's data on a block. Obtaining it reads no segment. */
export interface BlockHead {
  key: BlockKey
  size: number
  /** As in `BlockStat`. */
  replicas: number
  /** Sorted by claimant, without those of mirrors. */
  claims: readonly ClaimHead[]
  /** A local mirror retains the block, so it must not be trimmed. */
  mirrored?: true
  /** It is stored as a zstd frame. `size` is still that of the block. */
  compressed?: true
}

/** A block as it is sent to another node. */
export interface HeldBlock extends StoredBytes {
  claims: readonly HeldClaim[]
}

export interface BlockStat {
  key: BlockKey
  size: number
  /** Replication factor: the maximum over live claims, else over tombstones, else 1. */
  replicas: number
  /** Sorted by claimant. */
  claims: readonly HeldClaim[]
}

/** A held or collected block. Its tombstones prevent an older claim from resurrecting it. */
export interface KnownBlock extends Omit<BlockStat, 'size'> {
  held: boolean
}

/** `KnownBlock` without proofs, read from the index alone. */
export type KnownHead = Omit<KnownBlock, 'claims'> & Pick<BlockHead, 'claims'>

export type { SlotSummary } from '@cairn/core'

export interface SummaryOptions {
  scheme: FingerprintScheme
  /** Keys the `sum` fingerprints. A disk store maintains them for the last secret, in either scheme. */
  secret: string
}

export interface ListOptions {
  /** Only keys after this one. */
  after?: BlockKey
  limit: number
}

export interface UnclaimedOptions {
  collected: boolean
  fromSlot: number
  limit: number
  /** For held blocks: only slots that changed since the page with this `version`. */
  since?: number
  /** With `collected`: also list tombstones of at least this age on blocks that are still claimed, ms. */
  spentAfterMs?: number
}

export interface UnclaimedPage {
  blocks: TombstonedCopy[]
  /** Claimed blocks with many expired tombstones, each with those tombstones. */
  spent: TombstonedCopy[]
  next: number | undefined
  /** For held blocks: the slots that were examined, and the version to pass next. */
  slots?: readonly number[]
  version?: number
}

/** Totals of the unclaimed blocks that are held. */
export interface UnclaimedTotal {
  blocks: number
  bytes: number
}

/** A block with tombstones. `forMs` is the age of the youngest by the local clock; 0 if unknown. */
export interface TombstonedCopy extends KnownCopy {
  replicas: number
  size: number
  forMs: number
}

/** Expired tombstones of a claimed block are dropped only from this many on, since it is rewritten. */
export const SPENT_LEAST = 16
/** Maximum number of such blocks per page. */
export const SPENT_PAGE = 8

export interface MirroredOptions {
  /** The mirror's claimant, from `claimantOf`. */
  claimant: string
  fromSlot: number
  limit: number
}

export interface MirroredPage {
  keys: BlockKey[]
  next: number | undefined
}

/** A block, and the claims that it had when its deletion was agreed. */
export interface KnownCopy {
  key: BlockKey
  claims: readonly Register[]
}

export interface Store {
  /**
   * Stores blocks and claims. When it resolves, data, directory entries and claims are durable. Bytes are
   * verified before anything is written, and a call rejected with one of the codes below has stored nothing.
   * After a crash each entry is either complete or absent. Repeating a put writes nothing.
   * Exception: for a call with only tombstones, a full store writes as many as fit and then rejects with
   * FULL; the next call continues. A store of several disks may also have stored the entries of some
   * disks when another is full or fails.
   * With `absent`, claims for blocks that are not held are skipped, and their keys are added to the set.
   * @throws CairnError BLOCK_CORRUPT, BLOCK_TOO_LARGE, NOT_FOUND (live claims for a block that is not held),
   * FULL, READ_ONLY, TOO_MANY_FILES, DISK_FAILED. RangeError for a malformed claim.
   */
  put(entries: readonly Entry[], absent?: Set<BlockKey>): Promise<void>
  /** Returns verified bytes. A corrupt copy is deleted, reported to `onLost`, and treated as absent. */
  get(key: BlockKey): Promise<Uint8Array | undefined>
  /**
   * Batched `get`. Reads in disk order and returns results in key order. `unverified` skips verification, for
   * a reader that verifies the bytes itself.
   */
  getMany(keys: readonly BlockKey[], unverified?: boolean): Promise<(Uint8Array | undefined)[]>
  stat(key: BlockKey): Promise<BlockStat | undefined>
  /**
   * Like `stat`, but only if the bytes were verified within the scrub period or verify now. A promise to
   * retain the copy can rely on it.
   */
  verified(key: BlockKey): Promise<BlockStat | undefined>
  /**
   * Blocks with their claims, for other nodes. The bytes are neither decompressed nor verified here: the
   * receiver does that, and reports corrupt copies.
   */
  read(keys: readonly BlockKey[]): Promise<(HeldBlock | undefined)[]>
  /** The heads of these keys, in their order. */
  heads(keys: readonly BlockKey[]): Promise<(BlockHead | undefined)[]>
  /** Like `stat`, but includes collected blocks. */
  known(key: BlockKey): Promise<KnownBlock | undefined>
  /** Batched `known`. */
  knownMany(keys: readonly BlockKey[]): Promise<(KnownBlock | undefined)[]>
  /** Like `heads`, but includes collected blocks. */
  knownHeads(keys: readonly BlockKey[]): Promise<(KnownHead | undefined)[]>
  /** The blocks of a slot in key order, without those held only for mirrors. */
  list(slot: number, options: ListOptions): Promise<BlockHead[]>
  /** The first `limit` blocks of each slot. Cheaper than one `list` per slot. */
  lists(slots: readonly number[], limit: number): Promise<Map<number, BlockHead[]>>
  /** Like `lists`, for key ranges. Reads at most `limit` rows of each, including rows that are not listed. */
  listRanges(ranges: readonly KeyRange[], limit: number): Promise<BlockHead[][]>
  /**
   * Unclaimed blocks, either held or `collected`, slot by slot until there are `limit`. `next` is the slot to
   * continue from; undefined at the end.
   */
  ended(options: UnclaimedOptions): Promise<UnclaimedPage>
  /** How many unclaimed blocks are held. */
  endedTotal(): UnclaimedTotal
  /** Deletes blocks with their claims, durably. Ignores keys that are not held. */
  delete(keys: readonly BlockKey[]): Promise<void>
  /**
   * Trims surplus replicas: deletes blocks whose claims are still exactly these and that no mirror retains.
   */
  letGo(copies: readonly KnownCopy[]): Promise<void>
  /** Garbage collection: deletes unclaimed blocks, and keeps their tombstones to prevent resurrection. */
  collect(copies: readonly KnownCopy[]): Promise<void>
  /**
   * Drops tombstones: all of a collected block, or the given ones of a block that is still claimed. Ignores
   * blocks whose claims have changed.
   */
  forget(copies: readonly KnownCopy[]): Promise<void>
  /** For each key, the block's size if this mirror's live claim retains it. Reads only the index. */
  mirroredSizes(keys: readonly BlockKey[], claimant: string): Promise<(number | undefined)[]>
  /** Blocks that a mirror's live claim retains, slot by slot until there are `limit`. */
  listMirrored(options: MirroredOptions): Promise<MirroredPage>
  /** Ends a mirror's claims, and deletes the blocks that no other claim retains. */
  unmirror(entries: readonly { key: BlockKey; claim: HeldClaim }[]): Promise<void>
  /**
   * At most `limit` summaries of slots that changed since they were last returned; after opening, that is
   * every non-empty slot. A slot that lost its last block of a replication factor is returned once, with
   * `blocks` 0. A change of scheme returns every slot again. Without options, the scheme is `sorted` and no
   * summary has `changedKeys`.
   */
  changes(limit: number, options?: SummaryOptions): Promise<SlotSummary[]>
  usage(): Usage
  /** Bytes that new blocks may still take. A store without it reserves nothing of its capacity. */
  freeBytes?(): number
  /** Dead bytes that compaction frees once space is scarce. They are not among the free ones. */
  reclaimableBytes?(): number
  close(): Promise<void>
}

/** Options that every store takes. */
export interface StoreOptions {
  /** Maximum total size in bytes. A disk store needs at least `CAPACITY_MIN`. */
  capacity: number
  /** Called when a corrupt copy has been deleted. */
  onLost?: (key: BlockKey, replicas: number | undefined) => void
  /** The clock for tombstone ages, ms. A disk store saves its readings, so it needs the wall clock. */
  nowMs?: () => number
}
