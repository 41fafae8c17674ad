/** What the disk refuses, and the errors with which calls are refused then. */
import { CairnError } from '@cairn/core'

export class WriteFailure {
  /** Once set, nothing is written any more, and every call is refused with this error. */
  fence: CairnError | undefined
  /** The disk refuses writes to the index for now. */
  stuck: CairnError | undefined
  /** The last write was refused because the file system is mounted read-only. */
  readOnly = false

  /** Ends all writing. After a failed sync, the next one would report pages as written that were dropped. */
  end(cause: CairnError): void {
    const isDamaged = cause.code === 'STORE_DAMAGED'
    const what = isDamaged ? 'the index is damaged' : 'the disk failed'
    this.fence ??= new CairnError('READ_ONLY', `${what}, so nothing more is written: ${cause.message}`, {
      cause,
      hint: isDamaged
        ? (cause.shellHint ?? '')
        : 'Replace the disk. The other members hold what this one held, and repair without a command.'
    })
  }
}
