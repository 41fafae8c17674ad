/**
 * Binary form of the rows of a reference index: the byte 0 and a 32-bit count, or the byte 1 and a list of
 * ids, each after a byte with its length.
 */
import type { IndexRow } from '@cairn/core'

/**
 * Raise it when this encoding, the rows of the collector or the links of some block change. An index of
 * another version is discarded. Version 1 has this encoding, but its counts may be too low.
 */
export const INDEX_VERSION = 2

const [COUNT, LIST] = [0, 1]

export function encodeRow(row: IndexRow): Buffer {
  if (typeof row === 'number') {
    const bytes = Buffer.allocUnsafe(5)
    bytes.writeUInt32BE(row, bytes.writeUInt8(COUNT))
    return bytes
  }
  const bytes = Buffer.allocUnsafe(row.reduce((length, id) => length + 1 + id.length / 2, 1))
  let at = bytes.writeUInt8(LIST)
  for (const id of row) {
    at = bytes.writeUInt8(id.length / 2, at)
    at += bytes.write(id, at, 'hex')
  }
  return bytes
}

export function decodeRow(bytes: Buffer): IndexRow {
  if (bytes[0] === COUNT) return bytes.readUInt32BE(1)
  const ids: string[] = []
  for (let at = 1; at < bytes.length;) {
    const end = at + 1 + bytes.readUInt8(at)
    ids.push(bytes.toString('hex', at + 1, end))
    at = end
  }
  return ids
}
