/** Trash API types: deletions and moves that can be undone. */
import type { Edited, PathEdit, Restored, TrashEntry, TrashUpdate, WorkProgress } from '@cairn/blocks'

export interface TrashWork {
  onProgress?: (progress: WorkProgress) => void
  /** Stops the work after the current batch. */
  signal?: AbortSignal
}

export interface TrashStep {
  /** Eight hexadecimal digits. A retry with the same id continues the same entry. */
  id: string
  /** Seven days by default. */
  lifetimeMs?: number
}

export interface TrashEdit extends TrashStep {
  edits: readonly PathEdit[]
  /** Retains nothing. */
  permanent?: boolean
  /** Deletes nothing: the caller is about to overwrite the files. */
  retainOnly?: boolean
}

/** Whole names and pins that a client is about to remove. `root` is a stored directory of their roots. */
export type TrashRemoval = TrashStep &
  Pick<TrashEntry, 'name' | 'root' | 'objects' | 'bytes'> & { replicas: number }

export interface Trash {
  /** What the online nodes know, newest first. Labels of encrypted buckets stay encrypted. */
  list(): Promise<TrashEntry[]>
  /** Deletes or moves paths of a plain bucket. @throws NOT_FOUND, PRECONDITION_FAILED, FULL, NO_PROVIDER */
  edit(name: string, edit: TrashEdit, work?: TrashWork): Promise<Edited>
  /** Stores the entry of an encrypted bucket, which a client has built. @throws BAD_REQUEST, FULL */
  retain(name: string, update: TrashUpdate & TrashStep): Promise<TrashEntry>
  /** Stores the entry of a removal, which a client restores. @throws NO_PROVIDER, FULL */
  retainRemoval(removal: TrashRemoval): Promise<TrashEntry>
  /**
   * Overwrites nothing, and purges the entry if all of it was restored. For an encrypted bucket, `into` is
   * encrypted like the label, and the result lists no keys. @throws NOT_FOUND, WRONG_SECRET
   */
  restore(name: string, id: string, options?: { into?: string } & TrashWork): Promise<Restored>
  /** @throws NOT_FOUND */
  purge(id: string): Promise<void>
}
