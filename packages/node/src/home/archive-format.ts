/**
 * The rows of the archive of refs (docs/internals/on-disk-format.md). A state and its summary have distant
 * keys, and the summary has the checksums of both. So one damaged block cannot make a ref look absent.
 */
import { hash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import {
  type ArchiveRow,
  CairnError,
  type Codec,
  type Decoded,
  decode,
  encode,
  hex,
  list,
  optional,
  type RefClass,
  refClassCodec,
  struct,
  u32,
  varint
} from '@cairn/core'
import type { TableRow } from '@cairn/store'

export const ARCHIVE_VERSION = 1

/** Key prefixes, in hexadecimal. */
export const [STATE, SUMMARY, INDEX, DUE, CLASS, PARTITION] = ['01', '03', '04', '05', '06', '07']

/** The key of the one row that describes the whole archive. */
export const STATUS = '08'

export const SLOT_DIGITS = 4
const HASH_BYTES = 8
const ID_DIGITS = 64
const TIME_DIGITS = 14
/** Above the listing keys of any record. */
const KEYS_MAX = 32
/** The value of a key that only has to exist. classic-level 3.0.0 leaks memory for each empty value. */
const PRESENT = Buffer.of(0)

const shortHash = hex(HASH_BYTES)
const summaryCodec = struct({
  stateChecksum: u32,
  digest: shortHash,
  hash: shortHash,
  classId: shortHash,
  dueMs: optional(varint),
  keys: list(shortHash, KEYS_MAX)
})
export type Summary = Decoded<typeof summaryCodec>

export const indexValueCodec = struct({ hash: shortHash, classId: shortHash })
export const partitionCodec = struct({ sum: varint, count: varint })

const statusCodec = struct({
  checkedMs: optional(varint),
  /** Refs that were deleted since the last compaction. */
  deletions: varint
})
export type ArchiveStatus = Decoded<typeof statusCodec>

export const bufferOf = ({ buffer, byteOffset, length }: Uint8Array): Buffer =>
  Buffer.from(buffer, byteOffset, length)

const shortHashOf = (data: string | Uint8Array): string => hash('sha256', data).slice(0, 2 * HASH_BYTES)

export const classIdOf = (refClass: RefClass): string => shortHashOf(encode(refClassCodec, refClass))
export const slotPrefixOf = (slot: number): string => slot.toString(16).padStart(SLOT_DIGITS, '0')
export const indexPrefixOf = (listingKey: string): string => INDEX + shortHashOf(listingKey)
export const duePrefixOf = (dueMs: number): string => DUE + dueMs.toString(16).padStart(TIME_DIGITS, '0')
export const dueMsOf = (key: string): number => Number.parseInt(key.slice(DUE.length, -ID_DIGITS), 16)

/** The id with which the key of a state, a summary or an index entry ends. */
export const idOf = (key: string): string => key.slice(-ID_DIGITS)

/** A key above all those that begin with a prefix, and below all later ones. */
export const endOf = (prefix: string): string => prefix + 'f'.repeat(2 * ID_DIGITS)

export function summaryOf(bytes: Uint8Array, { digest, hash, refClass, keys, dueMs }: ArchiveRow): Summary {
  const classId = classIdOf(refClass)
  const roundedMs = dueMs === undefined ? undefined : Math.ceil(dueMs)
  return { stateChecksum: crc32(bytes), digest, hash, classId, dueMs: roundedMs, keys: keys.map(shortHashOf) }
}

/** All rows of one ref, apart from its state. */
export function rowsOfSummary(id: string, summary: Summary): TableRow[] {
  const body = encode(summaryCodec, summary)
  const indexValue = bufferOf(encode(indexValueCodec, summary))
  const rows: TableRow[] = [
    [SUMMARY + id, bufferOf(encode(u32, crc32(body, crc32(id)), body))],
    ...summary.keys.map((key): TableRow => [INDEX + key + id, indexValue])
  ]
  return summary.dueMs === undefined ? rows : [...rows, [duePrefixOf(summary.dueMs) + id, PRESENT]]
}

/** Undefined if the value is damaged. */
export function readSummary(id: string, value: Buffer): Summary | undefined {
  const body = value.subarray(0, -4)
  if (body.length === 0 || crc32(body, crc32(id)) !== value.readUInt32BE(body.length)) return undefined
  return decodeRow(summaryCodec, body)
}

export const statusRow = (status: ArchiveStatus): TableRow => [STATUS, bufferOf(encode(statusCodec, status))]

/** A damaged status makes a check due. */
export function readStatus(value: Buffer | undefined): ArchiveStatus {
  return (value && decodeRow(statusCodec, value)) ?? { checkedMs: value && 0, deletions: 0 }
}

/** Undefined if the value is malformed. */
export function decodeRow<T>(codec: Codec<T>, value: Uint8Array): T | undefined {
  try {
    return decode(codec, value)
  } catch (error) {
    if (CairnError.is(error, 'BAD_MESSAGE')) return undefined
    throw error
  }
}

export const isStateOf = ({ stateChecksum }: Summary, bytes: Uint8Array): boolean =>
  crc32(bytes) === stateChecksum
