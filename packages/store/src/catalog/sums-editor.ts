/**
 * Updates a slot's sums in their encoded form (`summary-record.ts`). Every write of a block or a tombstone
 * does this, and decoding the record would be most of its cost. The result equals that of core's `sumsOf`.
 */
import { hash } from 'node:crypto'
import {
  addRangeTerm,
  FINGERPRINT_BYTES,
  RANGE_BYTES,
  REPLICAS_MAX,
  rangeTermsOf,
  summandText
} from '@cairn/core'
import type { UnclaimedTotal } from '../contract/store.ts'
import { countedUnder, type Fingerprinted, UNCLAIMED_N } from './slot-digest.ts'
import {
  CRC_BYTES,
  ENTRY_BYTES,
  ENTRY_BYTES_MAX,
  HAS_RANGES,
  isIntact,
  withChecksum
} from './summary-record.ts'

/** A slot's sums as the index stores them, and their totals. */
export interface SlotRecord {
  /** In Latin-1; empty for an empty slot. As objects, the sums of all slots would take 40 MB of heap. */
  encoded: string
  blocks: number
  unclaimed: UnclaimedTotal
}

const NO_BLOCKS: UnclaimedTotal = { blocks: 0, bytes: 0 }
export const EMPTY_SLOT: SlotRecord = { encoded: '', blocks: 0, unclaimed: NO_BLOCKS }

/** Offsets of an entry's fields. */
const [BLOCKS, BYTES, FINGERPRINT, MASK] = [1, 5, 11, ENTRY_BYTES]
const SUM_BYTES = RANGE_BYTES / 2

export class SumsEditor {
  readonly #bytes = Buffer.alloc(CRC_BYTES + (REPLICAS_MAX + 1) * ENTRY_BYTES_MAX)
  #length = CRC_BYTES

  /** Replaces the content with a slot's record. Returns false if that is corrupt. */
  load(slot: number, encoded: string): boolean {
    this.#length = Math.max(CRC_BYTES, this.#bytes.write(encoded, 'latin1'))
    return encoded === '' || isIntact(slot, this.#bytes.subarray(0, encoded.length))
  }

  /** Adds a block (1) or removes it (-1). Returns false if a total would become negative. */
  add(block: Fingerprinted | undefined, sign: 1 | -1, secret: string): boolean {
    const replicas = countedUnder(block)
    if (block === undefined || replicas === undefined) return true
    const entry = this.#entryFor(replicas)
    const blocks = this.#blocksOf(entry) + sign
    const bytes = this.#bytesOf(entry) + sign * block.size
    if (blocks < 0 || bytes < 0) return false
    this.#bytes.writeUIntBE(bytes, this.#bytes.writeUInt32BE(blocks, entry + BLOCKS), 6)
    if (blocks === 0) this.#remove(entry, this.#endOf(entry) - entry)
    else if (replicas !== UNCLAIMED_N) {
      const digest = hash('sha256', summandText(secret, block))
      this.#addToFingerprint(entry + FINGERPRINT, digest, sign)
      this.#addToRange(entry + MASK, rangeTermsOf(block.key, digest, sign))
    }
    return true
  }

  record(slot: number): SlotRecord {
    if (this.#length === CRC_BYTES) return EMPTY_SLOT
    const { blocks, unclaimed } = this.totals()
    return { encoded: withChecksum(slot, this.#bytes, this.#length).toString('latin1'), blocks, unclaimed }
  }

  totals(): Omit<SlotRecord, 'encoded'> {
    let blocks = 0
    for (let at = CRC_BYTES; at < this.#length; at = this.#endOf(at)) blocks += this.#blocksOf(at)
    const unclaimed =
      blocks > 0 && this.#replicasOf(CRC_BYTES) === UNCLAIMED_N
        ? { blocks: this.#blocksOf(CRC_BYTES), bytes: this.#bytesOf(CRC_BYTES) }
        : NO_BLOCKS
    return { blocks, unclaimed }
  }

  /** The offset of the entry for this N, which is inserted if it is missing. */
  #entryFor(replicas: number): number {
    let at = CRC_BYTES
    while (at < this.#length && this.#replicasOf(at) < replicas) at = this.#endOf(at)
    if (at < this.#length && this.#replicasOf(at) === replicas) return at
    const hasRanges = replicas !== UNCLAIMED_N
    this.#insert(at, hasRanges ? MASK + 1 : ENTRY_BYTES)
    this.#bytes[at] = hasRanges ? replicas | HAS_RANGES : replicas
    return at
  }

  /** Modulo 2^128, in words of 32 bits. */
  #addToFingerprint(start: number, digest: string, sign: 1 | -1): void {
    for (let at = FINGERPRINT_BYTES - 4, carry = 0; at >= 0; at -= 4) {
      const term = Number.parseInt(digest.slice(2 * at, 2 * at + 8), 16)
      const sum = this.#bytes.readUInt32BE(start + at) + sign * term + carry
      this.#bytes.writeUInt32BE(sum >>> 0, start + at)
      carry = Math.floor(sum / 2 ** 32)
    }
  }

  #addToRange(maskAt: number, { range, plain, weighted }: ReturnType<typeof rangeTermsOf>): void {
    const bytes = this.#bytes
    const mask = bytes.readUInt8(maskAt)
    const bit = 1 << range
    const at = maskAt + 1 + RANGE_BYTES * bitCount(mask & (bit - 1))
    if ((mask & bit) === 0) this.#insert(at, RANGE_BYTES)
    const second = bytes.writeUIntBE(addRangeTerm(bytes.readUIntBE(at, SUM_BYTES), plain), at, SUM_BYTES)
    bytes.writeUIntBE(addRangeTerm(bytes.readUIntBE(second, SUM_BYTES), weighted), second, SUM_BYTES)
    const isEmpty = bytes.readUIntBE(at, RANGE_BYTES) === 0
    if (isEmpty) this.#remove(at, RANGE_BYTES)
    bytes[maskAt] = isEmpty ? mask & ~bit : mask | bit
  }

  #replicasOf(entry: number): number {
    return this.#bytes.readUInt8(entry) & ~HAS_RANGES
  }

  #blocksOf(entry: number): number {
    return this.#bytes.readUInt32BE(entry + BLOCKS)
  }

  #bytesOf(entry: number): number {
    return this.#bytes.readUIntBE(entry + BYTES, 6)
  }

  #endOf(entry: number): number {
    if (this.#replicasOf(entry) === UNCLAIMED_N) return entry + ENTRY_BYTES
    return entry + MASK + 1 + RANGE_BYTES * bitCount(this.#bytes.readUInt8(entry + MASK))
  }

  #insert(at: number, zeros: number): void {
    this.#bytes.copyWithin(at + zeros, at, this.#length).fill(0, at, at + zeros)
    this.#length += zeros
  }

  #remove(at: number, count: number): void {
    this.#bytes.copyWithin(at, at + count, this.#length)
    this.#length -= count
  }
}

function bitCount(mask: number): number {
  let count = 0
  for (let rest = mask; rest !== 0; rest &= rest - 1) count++
  return count
}
