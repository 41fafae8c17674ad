/** Public types of refs, for applications, the gateway and the CLI. */
import type { PeerId, RefTerms, RefWant } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** A requested update. Omitted fields keep their values. */
export interface RefRequest
  extends Omit<RefWant, 'owner' | 'name' | 'root' | 'metadata' | 'ifRoot' | 'recoveryId' | 'promoted'> {
  /** The new root. 'same' keeps the present one, and undefined removes the ref. */
  root: CID | 'same' | undefined
  metadata?: Record<string, string>
  ifRoot?: CID
}

/** A request to count the copies of trees that a ref retains. */
export interface CopyCheck {
  readonly roots: readonly CID[]
  /** The replication factor to count up to. */
  readonly replicas: number
  /** Claims the states of the backup with the ref's name again in any case. */
  readonly backup?: boolean | undefined
  /** A root whose blocks are known to have their copies, and are not counted again. */
  readonly base?: CID | undefined
  readonly signal?: AbortSignal | undefined
}

export interface RefReceiptView {
  peer: PeerId
  name: string
  /** When the voter signed, by its own clock, ms since 1970. */
  timeMs: number
  /** The receipt, as the voter signed it. */
  receipt: Uint8Array
}

export interface RefRecordView extends RefTerms {
  /** Absent once the ref is removed. */
  root?: CID
  /** The voters on the next record. */
  electorate: { peer: PeerId; name: string }[]
  history: { sequence: number; root?: CID }[]
  metadata: Record<string, string>
  /** The record, as the owner signed it. */
  record: Uint8Array
}

/** A record with the receipts that commit it. */
export interface RefUpdate extends RefRecordView {
  receipts: RefReceiptView[]
}

export interface RefView extends RefUpdate {
  /** Later proposals that are not committed. */
  rivals: RefRecordView[]
  /** Committed records that this one does not descend from, until they are resolved. */
  forks: RefRecordView[]
  /** Whether a majority of the voters was asked. */
  quorum: boolean
  /** Its lifetime is over: it is no longer listed or resolved, and its data is being collected. */
  expired?: boolean | undefined
}

/**
 * A draft for a client that signs with its own key, or the reason why there is none. Records are bytes, so
 * that the client can verify them.
 */
export type RefDraft =
  | { type: 'draft'; body: Uint8Array; chain: { record: Uint8Array; receipts: Uint8Array[] }[] }
  | { type: 'finish'; record: Uint8Array }
  | { type: 'split'; rivals: Uint8Array[] }
  | { type: 'moved'; best?: { record: Uint8Array; receipts: Uint8Array[] } }
  | { type: 'absent' }
  | { type: 'unknown' }

export type RefOutcome =
  | { type: 'acknowledged'; receipts: RefReceiptView[] }
  | { type: 'refused' }
  | { type: 'too-few'; silent: string[] }
  | { type: 'failed'; reason: string }

/** A page of a listing, sorted by name. It may be short or empty although more follow. */
export interface RefPage {
  refs: RefRecordView[]
  /** The cursor of the next page. Undefined after the last. */
  next: string | undefined
}
