/**
 * Slot cache: the per-block data that slot summaries and garbage collection need, as linked lists of
 * fixed-size records. A long put dirties scattered slots repeatedly, and rereading them would scan most of
 * the index each time. Slots that do not fit are read from the index.
 */
import { type BlockKey, isUnclaimed, SLOTS } from '@cairn/core'
import { digestOf, type Fingerprinted, type Summed } from './slot-digest.ts'
import { TombstoneSets } from './tombstone-sets.ts'

/** Cache capacity in blocks: about 10 MB. */
const BLOCKS_MAX = 131_072
/** Records allocated at a time. */
const CHUNK_BLOCKS = 2_048
/** Larger slots are not cached, because an update searches the slot linearly. */
export const SLOT_BLOCKS_MAX = 32

/** Length for SHA-256 and BLAKE3. A slot with a longer multihash is not cached. */
const MULTIHASH_BYTES = 34
/** Digest of the block's claims. An unclaimed block stores the id of its tombstone set here instead. */
const DIGEST_BYTES = 32
const SIZE_AT = MULTIHASH_BYTES + DIGEST_BYTES
const REPLICAS_AT = SIZE_AT + 4
const RECORD_BYTES = REPLICAS_AT + 1

/** Sentinel record numbers: the slot is not cached; end of the slot's list. */
const UNKNOWN = 0
const END = 1

/** A block's position in its slot's list, or its insertion point. */
interface ListPosition {
  before: number
  at: number
  isThere: boolean
  /** How many blocks come before it. */
  passed: number
}

export class SlotCache {
  readonly #most: number
  /** The first record of each slot. */
  readonly #first = new Uint32Array(SLOTS)
  /** The successor of each record, in key order. */
  #next = new Uint32Array(2)
  readonly #chunks: Buffer[] = []
  readonly #endings = new TombstoneSets()
  #free = END
  /** Records from here on were never used. */
  #unused = 2
  readonly #key = Buffer.alloc(MULTIHASH_BYTES)

  /** @param most capacity in blocks */
  constructor(most = BLOCKS_MAX) {
    this.#most = most
  }

  /** Whether every record is in use. */
  get isFull(): boolean {
    return this.#free === END && this.#unused === this.#most + 2
  }

  isKnown(slot: number): boolean {
    return this.#first[slot] !== UNKNOWN
  }

  /** Caches the complete contents of a slot. */
  learn(slot: number, blocks: readonly Fingerprinted[]): void {
    this.forget(slot)
    if (blocks.length > SLOT_BLOCKS_MAX) return
    this.#first[slot] = END
    for (const block of blocks) this.set(slot, block.key, block)
  }

  forget(slot: number): void {
    let at = this.#first[slot] as number
    this.#first[slot] = UNKNOWN
    while (at > END) {
      const next = this.#next[at] as number
      this.#next[at] = this.#free
      this.#free = at
      at = next
    }
  }

  forgetAll(): void {
    this.#first.fill(UNKNOWN)
    this.#free = END
    this.#unused = 2
  }

  /** Updates or removes a block, if its slot is cached. */
  set(slot: number, key: BlockKey, block: Fingerprinted | undefined): void {
    if (!this.isKnown(slot)) return
    if (key.length !== 2 * MULTIHASH_BYTES) {
      this.forget(slot)
      return
    }
    const position = this.#find(slot, key)
    // A block retained only by a mirror is in no summary.
    if (block === undefined || (isUnclaimed(block.claims) && block.mirrored === true))
      this.#drop(slot, position)
    else if (position.isThere) this.#write(position.at, block)
    else this.#add(slot, position, block)
  }

  #find(slot: number, key: BlockKey): ListPosition {
    this.#key.write(key, 'hex')
    let before = UNKNOWN
    let passed = 0
    for (let at = this.#first[slot] as number; at > END; at = this.#next[at] as number) {
      const order = this.#compare(this.#chunkOf(at), offsetOf(at))
      if (order <= 0) return { before, at, isThere: order === 0, passed }
      before = at
      passed++
    }
    return { before, at: END, isThere: false, passed }
  }

  /** Compares the search key with a record's key. Most differ in their fifth byte. */
  #compare(chunk: Buffer, from: number): number {
    for (let i = 0; i < MULTIHASH_BYTES; i++) {
      const order = (this.#key[i] as number) - (chunk[from + i] as number)
      if (order !== 0) return order
    }
    return 0
  }

  /** Appends a slot's unclaimed blocks to the list. Returns false, adding none, on a cache miss. */
  listUnclaimed(slot: number, list: Fingerprinted[]): boolean {
    const before = list.length
    for (let at = this.#first[slot] as number; at > END; at = this.#next[at] as number) {
      const [chunk, from] = [this.#chunkOf(at), offsetOf(at)]
      if (chunk[from + REPLICAS_AT] !== 0) continue
      const ending = this.#endings.of(chunk.readDoubleLE(from + MULTIHASH_BYTES))
      if (ending === undefined) {
        list.length = before
        return false
      }
      const key = chunk.toString('hex', from, from + MULTIHASH_BYTES) as BlockKey
      list.push({
        key,
        size: chunk.readUInt32LE(from + SIZE_AT),
        replicas: ending.replicas,
        claims: ending.claims
      })
    }
    return this.isKnown(slot)
  }

  /** All blocks of a cached slot, in key order. */
  *blocks(slot: number): Generator<Summed, void> {
    for (let at = this.#first[slot] as number; at > END; at = this.#next[at] as number) {
      const [chunk, from] = [this.#chunkOf(at), offsetOf(at)]
      const [size, replicas] = [chunk.readUInt32LE(from + SIZE_AT), chunk[from + REPLICAS_AT] as number]
      yield { part: replicas === 0 ? '' : chunk.toString('hex', from, from + SIZE_AT), size, replicas }
    }
  }

  #link(slot: number, before: number, at: number): void {
    if (before === UNKNOWN) this.#first[slot] = at
    else this.#next[before] = at
  }

  #drop(slot: number, { before, at, isThere }: ListPosition): void {
    if (!isThere) return
    this.#link(slot, before, this.#next[at] as number)
    this.#next[at] = this.#free
    this.#free = at
  }

  /** Inserts the block last searched for. If it does not fit, the slot is evicted. */
  #add(slot: number, { before, at, passed }: ListPosition, block: Fingerprinted): void {
    const added = passed < SLOT_BLOCKS_MAX ? this.#take() : undefined
    if (added === undefined) {
      this.forget(slot)
      return
    }
    this.#next[added] = at
    this.#link(slot, before, added)
    this.#key.copy(this.#chunkOf(added), offsetOf(added))
    this.#write(added, block)
  }

  #write(at: number, { size, replicas, claims }: Fingerprinted): void {
    const [chunk, from] = [this.#chunkOf(at), offsetOf(at)]
    const unclaimed = isUnclaimed(claims)
    if (unclaimed) chunk.writeDoubleLE(this.#endings.numberOf({ replicas, claims }), from + MULTIHASH_BYTES)
    else chunk.write(digestOf(claims), from + MULTIHASH_BYTES, 'hex')
    chunk.writeUInt32LE(size, from + SIZE_AT)
    chunk[from + REPLICAS_AT] = unclaimed ? 0 : replicas
  }

  #chunkOf(record: number): Buffer {
    return this.#chunks[Math.floor((record - 2) / CHUNK_BLOCKS)] as Buffer
  }

  /** Allocates a record. Undefined if the cache is full. */
  #take(): number | undefined {
    const free = this.#free
    if (free !== END) {
      this.#free = this.#next[free] as number
      return free
    }
    if (this.isFull) return undefined
    if (this.#unused === this.#next.length) this.#grow()
    return this.#unused++
  }

  #grow(): void {
    this.#chunks.push(Buffer.allocUnsafeSlow(CHUNK_BLOCKS * RECORD_BYTES))
    const next = new Uint32Array(CHUNK_BLOCKS * this.#chunks.length + 2)
    next.set(this.#next)
    this.#next = next
  }
}

/** Where a record begins in its chunk. */
function offsetOf(record: number): number {
  return ((record - 2) % CHUNK_BLOCKS) * RECORD_BYTES
}
