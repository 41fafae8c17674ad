/** Write failure state of the store, with the errors that rejected calls receive. */
import { CairnError } from '@cairn/core'

export class WriteFailure {
  /** Once set, nothing more is written and every write is rejected with this error. */
  fence: CairnError | undefined
  /** Index writes are failing and being retried. */
  stuck: CairnError | undefined
  /** The last write failed because the file system is mounted read-only. */
  readOnly = false

  /** Stops all writes for good. After a failed fsync, the next one would report dropped pages as written. */
  end(cause: CairnError): void {
    const isDamaged = cause.code === 'STORE_DAMAGED'
    const what = isDamaged ? 'the index is damaged' : 'the disk failed'
    this.fence ??= new CairnError('READ_ONLY', `${what}, so the store is now read-only: ${cause.message}`, {
      cause,
      hint: isDamaged
        ? (cause.shellHint ?? '')
        : 'Replace the disk. The other nodes restore the missing replicas automatically.'
    })
  }
}
