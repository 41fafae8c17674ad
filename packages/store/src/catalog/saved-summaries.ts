/**
 * Slot summaries saved in the index, so that a restart need not read every row.
 * Invariant: a saved summary describes its slot's rows, because the atomic batch that changes those rows also
 * deletes it. A crash can therefore lose summaries, but never leave a wrong one.
 */
import { crc32 } from 'node:zlib'
import { FINGERPRINT_BYTES, SLOTS } from '@cairn/core'
import type { ClassicLevel } from 'classic-level'
import type { SlotSummary } from '../contract/store.ts'
import { reading } from './leveldb.ts'

/** The non-empty summaries of whole slots, by slot. */
export type SlotSummaries = ReadonlyMap<number, readonly SlotSummary[]>

type Level = ClassicLevel<Buffer, Buffer>
type Batch = ReturnType<Level['batch']>

/**
 * The format, which every batch records in the index's state. Earlier versions change rows without deleting
 * summaries, but they also drop this field from the state, and then all summaries are discarded.
 */
export const SUMMARIES_VERSION = 1

const PREFIX = 'u'.charCodeAt(0)
const ALL = { gte: Buffer.of(PREFIX), lt: Buffer.of(PREFIX + 1) }
const CRC_BYTES = 4
/** Replication factor, blocks, bytes and fingerprint. */
const ENTRY_BYTES = 1 + 4 + 6 + FINGERPRINT_BYTES

export class SavedSummaries {
  /** 1 for each slot that may have a saved summary. Other slots need neither a lookup nor a deletion. */
  readonly #mayExist = new Uint8Array(SLOTS)

  /** Finds the saved summaries, or deletes them unless `version` is ours. @throws CairnError STORE_DAMAGED */
  async load(level: Level, version: number | undefined): Promise<void> {
    if (version !== SUMMARIES_VERSION) return await reading(level.clear(ALL))
    for (const key of await reading(level.keys(ALL).all())) this.#mayExist[key.readUInt16BE(1)] = 1
  }

  get isEmpty(): boolean {
    return !this.#mayExist.includes(1)
  }

  /** The summaries of those slots that have an intact record. */
  async read(level: Level, slots: readonly number[]): Promise<SlotSummaries> {
    const candidates = slots.filter((slot) => this.#mayExist[slot] === 1)
    const values = candidates.length === 0 ? [] : await reading(level.getMany(candidates.map(keyOf)))
    const found = new Map<number, SlotSummary[]>()
    for (const [i, slot] of candidates.entries()) {
      const summaries = decode(slot, values[i])
      if (summaries !== undefined) found.set(slot, summaries)
    }
    return found
  }

  add(batch: Batch, summaries: SlotSummaries): void {
    for (const [slot, ofSlot] of summaries) {
      this.#mayExist[slot] = 1
      batch.put(keyOf(slot), encode(slot, ofSlot))
    }
  }

  remove(batch: Batch, slots: readonly number[]): void {
    for (const slot of slots) if (this.#mayExist[slot] === 1) batch.del(keyOf(slot))
  }

  /** Records that the batch with these removals has been written. */
  removed(slots: readonly number[]): void {
    for (const slot of slots) this.#mayExist[slot] = 0
  }
}

function keyOf(slot: number): Buffer {
  return Buffer.from([PREFIX, slot >> 8, slot & 0xff])
}

/** The checksum starts from the slot number, so that a record under a corrupt key fails it too. */
function encode(slot: number, summaries: readonly SlotSummary[]): Buffer {
  const out = Buffer.allocUnsafe(CRC_BYTES + summaries.length * ENTRY_BYTES)
  let at = CRC_BYTES
  for (const { replicas, blocks, bytes, fingerprint } of summaries) {
    at = out.writeUIntBE(bytes, out.writeUInt32BE(blocks, out.writeUInt8(replicas, at)), 6)
    at += out.write(fingerprint, at, 'hex')
  }
  out.writeUInt32BE(crc32(out.subarray(CRC_BYTES), slot))
  return out
}

function decode(slot: number, from: Buffer | undefined): SlotSummary[] | undefined {
  if (from === undefined || from.length % ENTRY_BYTES !== CRC_BYTES) return undefined
  if (from.readUInt32BE(0) !== crc32(from.subarray(CRC_BYTES), slot)) return undefined
  const summaries: SlotSummary[] = []
  for (let at = CRC_BYTES; at < from.length; at += ENTRY_BYTES) {
    const [blocks, bytes] = [from.readUInt32BE(at + 1), from.readUIntBE(at + 5, 6)]
    const fingerprint = from.toString('hex', at + ENTRY_BYTES - FINGERPRINT_BYTES, at + ENTRY_BYTES)
    summaries.push({ slot, replicas: from.readUInt8(at), blocks, bytes, fingerprint })
  }
  return summaries
}
