/** The keys of the index. The first byte names the kind of entry (docs/internals/on-disk-format.md). */
import { type BlockKey, slotOf } from '@cairn/core'
import type { ClassicLevel } from 'classic-level'

export type Level = ClassicLevel<Buffer, Buffer>
export type Batch = ReturnType<Level['batch']>

export const STATE_KEY = Buffer.from('mstate')
export const SCRUB_KEY = Buffer.from('mscrub')
export const SUMS_KEY = Buffer.from('msums')
export const FILTER_KEY = Buffer.from('mfilter')

export const ROW = Buffer.from('k')
/** One record per slot: its sums, and its saved sorted fingerprints. */
export const SUMS = Buffer.from('v')
export const SORTED = Buffer.from('u')
/** Secondary keys of rows: unclaimed blocks that are held, and rows whose tombstones can expire. */
export const UNCLAIMED = Buffer.from('e')
export const TOMBSTONED = Buffer.from('t')

/** The key range of one kind of entry. */
export function rangeOf(prefix: Buffer): { gte: Buffer; lt: Buffer } {
  return { gte: prefix, lt: Buffer.of((prefix[0] as number) + 1) }
}

export function rowKey(key: BlockKey): Buffer {
  const out = Buffer.allocUnsafe(1 + key.length / 2)
  out[0] = ROW[0] as number
  out.write(key, 1, 'hex')
  return out
}

export function blockOfRowKey(name: Buffer): BlockKey {
  return name.toString('hex', 1) as BlockKey
}

export function slotKey(prefix: Buffer, slot: number): Buffer {
  const out = Buffer.allocUnsafe(prefix.length + 2)
  out.set(prefix)
  out.writeUInt16BE(slot, prefix.length)
  return out
}

/** A secondary key begins with the slot, so that one range has all hash functions. */
export function secondaryKey(prefix: Buffer, key: BlockKey): Buffer {
  const out = Buffer.allocUnsafe(3 + key.length / 2)
  out[0] = prefix[0] as number
  out.write(key, out.writeUInt16BE(slotOf(key), 1), 'hex')
  return out
}

export function blockOfSecondaryKey(name: Buffer): BlockKey {
  return name.toString('hex', 3) as BlockKey
}

export function segmentKey(segment: number): Buffer {
  const out = Buffer.from('s0000')
  out.writeUInt32BE(segment, 1)
  return out
}
