/**
 * A long upload runs in passes. A pass ends its walk early, and the tree so far becomes the partial state.
 * The next pass walks from the start, but reads no file that the partial state has.
 *
 * A file is never split, because its digests cover all of it. The blocks of one that is interrupted keep the
 * claims of their upload, so the next run reads that file again, but sends only the rest.
 */
import type { ByteSource, TreeEntry } from '@cairn/blocks'

export const PASS_MS = 10 * 60_000
/** The time that an interrupted pass has to save its tree, ms. */
const SAVE_MS = 30_000
/** An interrupted pass is discarded if it has read less than this, and for a shorter time. */
const WORTH_BYTES = 16 * 1024 * 1024
const WORTH_MS = 60_000
/** An interruption waits for the end of a smaller file. */
const LARGE_FILE_BYTES = 4 * 1024 * 1024
/** A pass lasts at least this many times its way back to the end of the last, which bounds that overhead. */
const RETURN_FACTOR = 4
/** A pass ends before a file that would outlast it, once this share of its time is over. */
const EARLY_END_SHARE = 0.1

export interface Pass {
  /** Aborts the upload: at an interruption, or a little later if the pass is worth saving. */
  readonly signal: AbortSignal
  /** Yields the entries up to the end of the pass. */
  limit<Entry extends TreeEntry>(entries: AsyncIterable<Entry>): AsyncGenerator<Entry, void>
  /** The number of entries before the end. Undefined unless the walk was ended early. */
  stoppedAt(): number | undefined
  close(): void
}

export interface PassOptions {
  interrupt: AbortSignal
  /** `PASS_MS`, or less in a test. */
  passMs: number
  /**
   * The `stoppedAt` of the previous pass. This one gets further, even if it must read the same files again.
   */
  startsAt: number
}

export function startPass({ interrupt, passMs, startsAt }: PassOptions): Pass {
  const aborted = new AbortController()
  const startedMs = performance.now()
  let timer: ReturnType<typeof setTimeout> | undefined
  /** When the pass came to its first new file, and the bytes of such files since. */
  let readingSinceMs: number | undefined
  let readBytes = 0
  let entries = 0
  let stoppedAt: number | undefined
  let isWalking = true

  const readingMs = (): number => (readingSinceMs === undefined ? 0 : performance.now() - readingSinceMs)
  const abort = (): void => aborted.abort(interrupt.reason)
  const onInterrupt = (): void => {
    const isWorthSaving = readBytes >= WORTH_BYTES || (readBytes > 0 && readingMs() >= WORTH_MS)
    if (stoppedAt !== undefined || (isWalking && isWorthSaving)) timer = setTimeout(abort, SAVE_MS)
    else abort()
  }
  const endsBefore = (bytes: number): boolean => {
    if (readingSinceMs === undefined || readBytes === 0) return false
    const lengthMs = passMs * Math.max(1, (RETURN_FACTOR * (readingSinceMs - startedMs)) / PASS_MS)
    const elapsedMs = readingMs()
    return elapsedMs >= EARLY_END_SHARE * lengthMs && elapsedMs * (1 + bytes / readBytes) >= lengthMs
  }

  async function* untilInterrupted(content: ByteSource, position: number): AsyncGenerator<Uint8Array, void> {
    for await (const piece of content) {
      if (interrupt.aborted) stoppedAt = position
      interrupt.throwIfAborted()
      readBytes += piece.length
      yield piece
    }
  }

  async function* limit<Entry extends TreeEntry>(all: AsyncIterable<Entry>): AsyncGenerator<Entry, void> {
    for await (const entry of all) {
      const position = entries++
      const isNew = entry.type === 'file' && entry.known === undefined && position >= startsAt
      if (interrupt.aborted || (isNew && endsBefore(entry.size ?? 0))) stoppedAt ??= position
      if (stoppedAt !== undefined) return
      if (isNew) readingSinceMs ??= performance.now()
      // A single file has no tree without it.
      if (isNew && entry.path.length > 0 && (entry.size ?? 0) >= LARGE_FILE_BYTES) {
        const skip = (cause: unknown): boolean => stoppedAt !== undefined || entry.skip?.(cause) === true
        yield { ...entry, content: untilInterrupted(entry.content, position), skip }
        continue
      }
      if (isNew && entry.path.length > 0) readBytes += entry.size ?? 0
      yield entry
    }
    isWalking = false
  }

  if (interrupt.aborted) abort()
  interrupt.addEventListener('abort', onInterrupt)
  return {
    signal: aborted.signal,
    limit,
    stoppedAt: () => stoppedAt,
    close() {
      clearTimeout(timer)
      interrupt.removeEventListener('abort', onInterrupt)
    }
  }
}
