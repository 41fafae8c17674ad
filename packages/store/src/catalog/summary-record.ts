/** Encoding of a slot's summaries as one record of the index. */
import { crc32 } from 'node:zlib'
import { FINGERPRINT_BYTES, NO_FINGERPRINT, RANGE_BYTES, SLOT_RANGES } from '@cairn/core'
import type { SlotSummary } from '../contract/store.ts'

/** The non-empty summaries of complete slots, by slot. */
export type SlotSummaries = ReadonlyMap<number, readonly SlotSummary[]>

export const CRC_BYTES = 4
/** Replication factor, blocks, bytes and fingerprint. */
export const ENTRY_BYTES = 1 + 4 + 6 + FINGERPRINT_BYTES
export const ENTRY_BYTES_MAX = ENTRY_BYTES + 1 + SLOT_RANGES * RANGE_BYTES
/** Set in the replication factor's byte if range sums follow: a bit mask, and the ranges that are not 0. */
export const HAS_RANGES = 0x80

/** Encodes `sorted` summaries, which have no range sums. `sums-editor.ts` writes the others. */
export function encodeSummaries(slot: number, summaries: readonly SlotSummary[]): Buffer {
  const out = Buffer.allocUnsafe(CRC_BYTES + summaries.length * ENTRY_BYTES)
  let at = CRC_BYTES
  for (const { replicas, blocks, bytes, fingerprint } of summaries) {
    at = out.writeUIntBE(bytes, out.writeUInt32BE(blocks, out.writeUInt8(replicas, at)), 6)
    at += out.write(fingerprint || NO_FINGERPRINT, at, 'hex')
  }
  return withChecksum(slot, out, at)
}

/** The checksum starts from the slot number, so that a record under a corrupt key fails it too. */
export function withChecksum(slot: number, out: Buffer, length: number): Buffer {
  out.writeUInt32BE(crc32(out.subarray(CRC_BYTES, length), slot))
  return out.subarray(0, length)
}

export function isIntact(slot: number, record: Buffer): boolean {
  return record.length >= CRC_BYTES && record.readUInt32BE(0) === crc32(record.subarray(CRC_BYTES), slot)
}

/** Undefined if the record is missing or corrupt. */
export function decodeSummaries(slot: number, from: Buffer | undefined): SlotSummary[] | undefined {
  if (from === undefined || !isIntact(slot, from)) return undefined
  const summaries: SlotSummary[] = []
  for (let at = CRC_BYTES; at < from.length;) {
    const [first, blocks, bytes] = [from.readUInt8(at), from.readUInt32BE(at + 1), from.readUIntBE(at + 5, 6)]
    at += ENTRY_BYTES
    const fingerprint = from.toString('hex', at - FINGERPRINT_BYTES, at)
    const summary: SlotSummary = { slot, replicas: first & ~HAS_RANGES, blocks, bytes, fingerprint }
    summaries.push(summary)
    if ((first & HAS_RANGES) === 0) continue
    const [mask, sums] = [from.readUInt8(at++), Buffer.allocUnsafe(SLOT_RANGES * RANGE_BYTES).fill(0)]
    for (let range = 0; range < SLOT_RANGES; range++) {
      if ((mask & (1 << range)) === 0) continue
      for (let i = 0; i < RANGE_BYTES; i++) sums[range * RANGE_BYTES + i] = from[at++] as number
    }
    summary.rangeSums = sums.toString('hex')
  }
  return summaries
}
