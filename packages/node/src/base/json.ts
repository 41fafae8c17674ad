/** JSON encoding of node results: CIDs and 64-bit numbers as text, bytes as hex, undefined omitted. */
import { bytesIn, toHex } from '@cairn/core'
import { CID } from 'multiformats/cid'

export function toJson(value: unknown): string {
  return JSON.stringify(value, plain)
}

// `this` is the holder: the value itself has already passed its own toJSON, and a CID's is an object
function plain(this: unknown, key: string, value: unknown): unknown {
  const raw = (this as Record<string, unknown>)[key]
  if (typeof raw === 'bigint') return raw.toString()
  if (ArrayBuffer.isView(raw)) return toHex(bytesIn(raw) as Uint8Array)
  if (typeof raw === 'object' && raw !== null) return CID.asCID(raw)?.toString() ?? value
  return value
}
