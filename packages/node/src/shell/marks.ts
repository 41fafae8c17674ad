/** What garbage collection asks before it deletes. */
import type { KnownCopy } from '@cairn/store'

/** The check of the records before a deletion (`core/src/gc/mark.ts`). */
export interface Marks {
  /**
   * Those of these unclaimed blocks that no record retains. It may wait for hours, until the next mark has
   * ended. It never rejects: after a failure, no block is confirmed.
   */
  confirmGarbage(due: readonly KnownCopy[]): Promise<KnownCopy[]>
  /** For `gc --now`: the next mark begins without a pause. */
  expedite(): void
  /** For how long a mark has been running, and why the last one withheld some blocks. */
  status(): { runningMs: number; doubt: string | undefined }
  close(): void
}
