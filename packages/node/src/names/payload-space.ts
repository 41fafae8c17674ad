/** Space for the payloads of bucket logs in the write-ahead log. */
import type { RefFiles } from '../home/ref-files.ts'
import type { Shell } from '../shell/shell.ts'

/** Free capacity below which this node asks for ordinary writes, which a full store can refuse, bytes. */
const FREE_BYTES_MIN = 64 * 1024 * 1024
/** Logged bytes above which it asks for the same. */
const BACKLOG_BYTES_HIGH = 32 * 1024 * 1024

export function hasPayloadSpace({ store }: Pick<Shell, 'store'>, files: RefFiles): boolean {
  const { full, readOnly, diskFull = false, diskBytes, capacity } = store.usage()
  const isWritable = !full && !readOnly && !diskFull && capacity - diskBytes >= FREE_BYTES_MIN
  return isWritable && files.backlogBytes() < BACKLOG_BYTES_HIGH
}
