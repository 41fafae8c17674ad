/**
 * Reads a segment group by group, by its records alone. After a damaged record it looks for the next at each
 * page boundary. Only a record with this store's nonce that names its own place counts.
 */
import type { Files } from './files.ts'
import { ALIGN_BYTES } from './format.ts'
import { type GroupRecord, readRecord, recordSectionBytes } from './record.ts'

/** Bytes read at a time: the record of a group of a few large blocks, or 16 pages to look for the next. */
const WINDOW_BYTES = 64 * 1024

export interface ScannedGroup {
  record: GroupRecord
  /** The section of the record. Proofs lie in it at the record's offsets. */
  section: Buffer
}

export interface SegmentScan {
  files: Files
  nonce: Buffer
  segment: number
  from: number
  /** The segment's size in bytes. */
  size: number
}

/** Every whole group, as far as its length tells. The bytes of its blocks are not looked at. */
export async function* scanSegment({
  files,
  nonce,
  segment,
  from,
  size
}: SegmentScan): AsyncGenerator<ScannedGroup> {
  let window: Buffer = Buffer.alloc(0)
  let start = 0
  for (let at = from; at + ALIGN_BYTES <= size; ) {
    if (at < start || at + ALIGN_BYTES > start + window.length) {
      window = await files.read(segment, at, Math.min(WINDOW_BYTES, size - at))
      start = at
    }
    const bytes = recordSectionBytes(window.subarray(at - start))
    if (bytes === undefined || at + bytes > size) {
      at += ALIGN_BYTES
      continue
    }
    const inWindow = at + bytes <= start + window.length
    const section = inWindow
      ? window.subarray(at - start, at - start + bytes)
      : await files.read(segment, at, bytes)
    const record = readRecord(section, nonce, { segment, offset: at })
    if (record === undefined || at + record.length > size || record.length < bytes) {
      at += ALIGN_BYTES
      continue
    }
    yield { record, section }
    at += record.length
  }
}
