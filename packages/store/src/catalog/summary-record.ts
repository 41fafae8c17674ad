/** Encoding of a slot's summaries as one record of the index. */
import { crc32 } from 'node:zlib'
import { FINGERPRINT_BYTES, NO_FINGERPRINT } from '@cairn/core'
import type { SlotSummary } from '../contract/store.ts'

/** The non-empty summaries of complete slots, by slot. */
export type SlotSummaries = ReadonlyMap<number, readonly SlotSummary[]>

const CRC_BYTES = 4
/** Replication factor, blocks, bytes and fingerprint. */
const ENTRY_BYTES = 1 + 4 + 6 + FINGERPRINT_BYTES

/** The checksum starts from the slot number, so that a record under a corrupt key fails it too. */
export function encodeSummaries(slot: number, summaries: readonly SlotSummary[]): Buffer {
  const out = Buffer.allocUnsafe(CRC_BYTES + summaries.length * ENTRY_BYTES)
  let at = CRC_BYTES
  for (const { replicas, blocks, bytes, fingerprint } of summaries) {
    at = out.writeUIntBE(bytes, out.writeUInt32BE(blocks, out.writeUInt8(replicas, at)), 6)
    at += out.write(fingerprint || NO_FINGERPRINT, at, 'hex')
  }
  out.writeUInt32BE(crc32(out.subarray(CRC_BYTES), slot))
  return out
}

/** Undefined if the record is missing or corrupt. */
export function decodeSummaries(slot: number, from: Buffer | undefined): SlotSummary[] | undefined {
  if (from === undefined || from.length % ENTRY_BYTES !== CRC_BYTES) return undefined
  if (from.readUInt32BE(0) !== crc32(from.subarray(CRC_BYTES), slot)) return undefined
  return Array.from({ length: (from.length - CRC_BYTES) / ENTRY_BYTES }, (_, i) => {
    const at = CRC_BYTES + i * ENTRY_BYTES
    const [blocks, bytes] = [from.readUInt32BE(at + 1), from.readUIntBE(at + 5, 6)]
    const fingerprint = from.toString('hex', at + ENTRY_BYTES - FINGERPRINT_BYTES, at + ENTRY_BYTES)
    return { slot, replicas: from.readUInt8(at), blocks, bytes, fingerprint }
  })
}
