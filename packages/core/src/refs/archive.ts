/**
 * The core's view of the archive: the table on disk that has a node's pins and removed names (`archive.md`).
 * A single ref is read at once. A range is scanned by an action, whose result is an event.
 */
import type { PeerId } from '../base/block.ts'
import type { RefClass } from './rules/partitions.ts'

export interface RefArchive {
  /** The stored state of a ref. Undefined if it is absent, and also if the archive is not available now. */
  read(id: string): { bytes: Uint8Array; digest: string; dueMs: number | undefined } | undefined
  /** False while the archive cannot be read. The node then takes part in no quorum. */
  isAvailable(): boolean
  isEmpty(): boolean
}

/** What the archive indexes of a ref's state. */
export interface ArchiveRow {
  /** The digest of the entry, as anti-entropy compares it. */
  readonly digest: string
  /** The start of the hash of its best record. */
  readonly hash: string
  readonly refClass: RefClass
  /** Its listing keys. */
  readonly keys: readonly string[]
  /** The wall time at which the ref must be loaded again, ms. */
  readonly dueMs: number | undefined
}

/** The `dueMs` of a ref that is loaded at every start. */
export const DUE_AT_START = 0

export interface ArchiveQuery {
  /** Selects the refs that have any of these listing keys. Undefined selects all. */
  readonly keys: readonly string[] | undefined
  readonly owner: PeerId | undefined
  readonly after: string | undefined
  /** The last id that is wanted. */
  readonly through?: string | undefined
  /** The scan may end after so many refs. */
  readonly limit: number
  /** A hint that the refs of the page will be read. */
  readonly needsStates?: boolean
}

export interface ArchivePage {
  /** Sorted by id. */
  readonly refs: readonly { readonly id: string; readonly hash: string }[]
  /** The last id that the page covers, if more may follow. */
  readonly next: string | undefined
}

export const EMPTY_PAGE: ArchivePage = { refs: [], next: undefined }

/** A page, or the reason why the archive could not be read. */
export type ScanResult = ArchivePage | { readonly failure: string }

/** Answer with `ref-archive-scanned`. */
export type ScanAction = { type: 'scan-archive'; token: number; query: ArchiveQuery }
