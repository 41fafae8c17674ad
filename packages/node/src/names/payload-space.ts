/** Space for the payloads of commits in the write-ahead log. */
import type { Message } from '@cairn/core'
import { matchesKey } from '@cairn/store'
import type { RefFiles } from '../home/ref-files.ts'
import type { Shell } from '../shell/shell.ts'

type PayloadSpaceDeps = Pick<Shell, 'core' | 'store' | 'dispatch'>

/** Free capacity below which this node asks for ordinary writes, which a full store can refuse, bytes. */
const FREE_BYTES_MIN = 64 * 1024 * 1024
/** Logged bytes above which it asks for the same, and above which it drops inline proposals. */
const BACKLOG_BYTES_HIGH = 32 * 1024 * 1024
const BACKLOG_BYTES_MAX = 64 * 1024 * 1024

/** Tells the core if the free space has changed. */
export function reportSpace({ store, core, dispatch }: PayloadSpaceDeps, files: RefFiles): void {
  const { full, readOnly, diskFull = false, diskBytes, capacity } = store.usage()
  const isWritable = !full && !readOnly && !diskFull && capacity - diskBytes >= FREE_BYTES_MIN
  const hasSpace = isWritable && files.backlogBytes() < BACKLOG_BYTES_HIGH
  if (hasSpace !== core.refs.inline.hasSpace) dispatch({ type: 'ref-space', hasSpace })
}

/** Whether the core may see a peer's inline proposal. It would log the blocks and vote. */
export function admitInline(files: RefFiles, { blocks }: Message & { type: 'ref-inline' }): boolean {
  return files.backlogBytes() < BACKLOG_BYTES_MAX && blocks.every(({ key, bytes }) => matchesKey(key, bytes))
}
