/** Public types of the history of a name. */
import type { Restored, TrashEntry } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import type { RefWithReceipts, Replaced } from '../names/ref-types.ts'
import type { List } from '../nodes/list.ts'
import type { Pin, Signalled } from '../nodes/types.ts'
import type { Change } from './tree-diff.ts'

export interface HistoryEntry {
  /**
   * A `proposal` has no quorum yet. A `fork` was acknowledged too, on the other side of a forced recovery.
   */
  type: 'current' | 'earlier' | 'proposal' | 'fork'
  /** `NAME@SEQUENCE` reads a current or earlier state. Undefined for a fork that only a pin retains. */
  sequence: number | undefined
  /** Undefined if the name was removed. */
  root: CID | undefined
  /**
   * When the name began to point to this root, ms since 1970. Undefined for a removal, and if the writer
   * recorded no time, as earlier Cairn versions do not.
   */
  timeMs: number | undefined
  /** Whether the name or a pin retains the content. Other content is readable only until it is collected. */
  isRetained: boolean
  /**
   * The pin that retains it: a backup's state, a replaced version or a fork. A token for one name sees no
   * pins.
   */
  pin: Pin | undefined
}

export interface RollbackOptions extends Signalled {
  /** The state to restore. Default: the one before the last edit. */
  sequence?: number | undefined
  /** Reports the files that have come back from the trash. */
  onProgress?: (files: number, total: number) => void
}

export type Rollback =
  | {
      /** The name points to an earlier root again. */
      type: 'state'
      ref: RefWithReceipts & { replaced?: Replaced }
      restoredSequence: number
      /** The state's stored digests have been collected. Its files are not affected. */
      lacksDigests: boolean
      /** The deletions and moves of this name that are in the trash. The rollback has not undone them. */
      trashEntries: number
    }
  | {
      /** The last edit was a deletion or a move, and was undone from the trash. Check `result.skipped`. */
      type: 'trash'
      entry: TrashEntry
      result: Restored
    }

export interface RefHistory {
  /**
   * The current state of `NAME` or `OWNER/NAME` and up to 16 earlier ones, newest first. Any proposals come
   * before the current state, and any forks after it.
   * @throws NOT_FOUND
   */
  history(name: string, options?: Signalled): List<HistoryEntry>
  /**
   * The files that differ between two states, each given as for `get`. Without `to`, `NAME@SEQUENCE` is
   * compared with the current state, and a name alone shows its last edit. Equal folders are not read.
   * @throws NOT_FOUND, NO_PROVIDER
   */
  diff(from: CID | string, to?: CID | string, options?: Signalled): List<Change>
  /**
   * Restores an earlier state as a new update, also of a name that was removed.
   * @throws NOT_FOUND if there is none; REF_STALE if somebody else updates the name meanwhile
   */
  rollback(name: string, options?: RollbackOptions): Promise<Rollback>
}
