/**
 * The records of the write-ahead log in `uploads/`. Each holds the changes of one group commit to the
 * journals of uploads (`shared-journal.ts`).
 */
import {
  bytes,
  CairnError,
  type Decoded,
  decode,
  encode,
  list,
  struct,
  text,
  u8,
  union,
  varint
} from '@cairn/core'

const VERSION = 1
export const RECORD_CHANGES_MAX = 1_024
/** Far above the keys of one put. */
const ROWS_BYTES_MAX = 256 * 1024 * 1024

const fileName = text(255)
const anyBytes = bytes(ROWS_BYTES_MAX)
const changeCodec = union(
  {
    append: struct({ file: fileName, header: anyBytes, rows: anyBytes }),
    rename: struct({ file: fileName, to: fileName }),
    remove: struct({ file: fileName })
  },
  { append: 1, rename: 2, remove: 3 }
)
const recordCodec = struct({ version: u8, timeMs: varint, changes: list(changeCodec, RECORD_CHANGES_MAX) })

export type JournalChange = Decoded<typeof changeCodec>

export interface LogRecord {
  /** Ms since 1970. */
  timeMs: number
  changes: JournalChange[]
}

/** The journals that exist only in the log, by the name of the file that a checkpoint would write. */
export type LoggedJournals = Map<string, { parts: Uint8Array[]; modifiedMs: number }>

export function encodeRecord(record: LogRecord): Uint8Array {
  return encode(recordCodec, { version: VERSION, ...record })
}

/** @throws CairnError NEWER_VERSION */
export function decodeRecord(record: Uint8Array): LogRecord {
  if (record[0] === VERSION) return decode(recordCodec, new Uint8Array(record))
  throw new CairnError('NEWER_VERSION', 'the log in uploads/ was written by a newer version of Cairn', {
    hint: 'start and stop that version once'
  })
}

export function applyRecord(journals: LoggedJournals, { timeMs, changes }: LogRecord): void {
  for (const change of changes) {
    const journal = journals.get(change.file)
    if (change.type === 'append') {
      const parts = journal?.parts ?? [change.header]
      parts.push(change.rows)
      journals.set(change.file, { parts, modifiedMs: timeMs })
      continue
    }
    journals.delete(change.file)
    if (change.type === 'rename' && journal !== undefined) journals.set(change.to, journal)
  }
}
