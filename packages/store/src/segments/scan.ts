/**
 * Sequential scan of a segment's groups by their records. After a corrupt record it resynchronizes at page
 * boundaries. A record is accepted only if it has this store's nonce and names its own position.
 */
import type { Files } from './files.ts'
import { ALIGN_BYTES } from './format.ts'
import { type GroupRecord, readRecord, recordSectionBytes } from './record.ts'

/**
 * Read size: enough for the record of a group of large blocks, or to probe 20 pages for the next record. It
 * is above that of a small read, whose read-ahead would make a second scan go to the disk again.
 */
const WINDOW_BYTES = 80 * 1024

export interface ScannedGroup {
  record: GroupRecord
  /** The record's section, which contains the proofs at the recorded offsets. */
  section: Buffer
}

export interface SegmentScan {
  files: Pick<Files, 'read'>
  nonce: Buffer
  segment: number
  from: number
  size: number
}

/** Yields every group that fits within the segment. Does not verify block bytes. */
export async function* scanSegment({
  files,
  nonce,
  segment,
  from,
  size
}: SegmentScan): AsyncGenerator<ScannedGroup> {
  let window: Buffer = Buffer.alloc(0)
  let start = 0
  for (let at = from; at + ALIGN_BYTES <= size;) {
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
