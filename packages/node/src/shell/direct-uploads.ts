/** Uploads that claim their blocks for a name, before the name has them. */
import type { BlockKey, RefRecord } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { DirectUpload, UploadTarget } from '../api/files.ts'
import type { ClaimForOptions, Outcome, PutOptions } from '../api/node.ts'
import type { Added, Pending, WriteMode } from './uploads.ts'

/** An upload that has begun. Its blocks stay claimed until it ends. */
export interface OpenUpload {
  put(blocks: readonly Pending[], options: PutOptions & WriteMode): Promise<Outcome>
  /** @param isCommitted the bucket that it claims for has accepted all its blocks */
  end(isCommitted: boolean): Promise<void>
}

/** The durable claims of one upload. */
export interface ClaimedByUpload {
  has(cid: CID): boolean
  /** Whether the block and all below it are known to be claimed. */
  hasTree(cid: CID): boolean
}

/** Direct uploads that span several requests of a client, by their ids. */
export interface ClientUploads {
  /** Returns false if the upload must have claims of its own. @param name as the ref stores it */
  begin(id: string, name: string, options: ClaimForOptions): Promise<boolean>
  /** Undefined unless the upload is direct. */
  putOf(id: string): OpenUpload['put'] | undefined
  /** The uploads that have made these claims already. */
  claimedFor(claims: Omit<UploadTarget, 'name'>): ClaimedByUpload[]
  /** The upload that has claimed exactly the blocks of this file, for a commit by the bucket's leader. */
  find(name: string, cid: CID): DirectUpload | undefined
  /** Deletes the journals of the uploads whose blocks this record retains. */
  onCommitted(record: RefRecord, added: Added | undefined): void
  end(id: string): Promise<void>
  /** Forgets idle uploads. @param now also those that only wait for the state of their backup */
  expire(options: { now: boolean }): Promise<void>
}

/** The journals of proposals that create a name or pin. */
export interface Creations {
  /**
   * Call before the first claim of the proposal. Durable once it resolves.
   * @param unlogged the blocks that it claims without writing their root to the name's log
   */
  begin(proposal: RefRecord, unlogged: readonly { cid: CID }[]): Promise<void>
  /** Call with each committed record. */
  observe(record: RefRecord): Promise<void>
}

/** Uploads that claim for a name instead of for themselves. */
export interface DirectUploads {
  readonly clients: ClientUploads
  readonly creations: Creations
  open(target: UploadTarget): OpenUpload
  /** Takes over the claims of another upload, which no commit needs. */
  abandon(target: Pick<UploadTarget, 'id' | 'sequence'>, keys: readonly BlockKey[]): Promise<void>
  /** Ends the claims of abandoned uploads. @param now also of those that were abandoned just now */
  releaseAbandoned(options?: { now?: boolean }): Promise<void>
  /** The ids of the refs with uploads that are open, or whose claims have yet to end. */
  pending(): Promise<string[]>
  /** Whether one of those uploads has claimed for this ref, with at most this sequence. */
  has(target: Pick<UploadTarget, 'id' | 'sequence'>): Promise<boolean>
  start(): void
  close(): void
}
