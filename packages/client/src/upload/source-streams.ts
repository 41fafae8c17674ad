/**
 * The streams that a put was given. The put owns them from the moment of the call: an error of a stream that
 * it has not begun to read must not end the process, and a failed put must leave no stream open.
 */
import { piecesOfReader } from '../nodes/responses.ts'
import type { DirEntry, Source } from './source.ts'

type Entries = AsyncIterable<DirEntry> | Iterable<DirEntry>

interface NodeStream {
  on(event: 'error' | 'close', listener: () => void): unknown
  destroy(): unknown
}

export interface SourceStreams {
  /** Returns the source to read in its place. */
  own(source: Source): Source
  /** The same for the contents of a directory: all at once for an array, else each as it is yielded. */
  ownEntries(entries: Entries): Entries
  /** Closes the streams that are still open, and any that is yielded later. */
  close(): void
}

export function createSourceStreams(): SourceStreams {
  const open = new Set<() => void>()
  let isClosed = false

  /** Returns the function to call when the stream has ended. */
  const track = (close: () => void): (() => void) => {
    if (isClosed) close()
    else open.add(close)
    return () => void open.delete(close)
  }
  const ownNodeStream = (stream: NodeStream): void => {
    stream.on('error', () => {}) // the stream throws it again when it is read
    stream.on(
      'close',
      track(() => stream.destroy())
    )
  }
  const own = (source: Source): Source => {
    if (isNodeStream(source)) ownNodeStream(source)
    if (!hasMethod(source, 'getReader')) return source
    // Only the reader can cancel a web stream while a read is pending.
    const reader = (source as ReadableStream<Uint8Array>).getReader()
    const untrack = track(() => reader.cancel().catch(() => {})) // the put has its own error
    reader.closed.then(untrack, untrack)
    return piecesOfReader(reader)
  }
  const ownEntry = (entry: DirEntry): DirEntry => {
    const { content } = (entry ?? {}) as { content?: Source }
    const owned = content && own(content)
    return owned === content ? entry : ({ ...entry, content: owned } as DirEntry)
  }
  async function* ownYielded(entries: Entries): AsyncGenerator<DirEntry, void> {
    for await (const entry of entries) yield ownEntry(entry)
  }
  return {
    own,
    ownEntries(entries) {
      if (Array.isArray(entries)) return entries.map(ownEntry)
      if (isNodeStream(entries)) ownNodeStream(entries)
      return ownYielded(entries)
    },
    close() {
      isClosed = true
      for (const close of open) close()
    }
  }
}

/** Closes the streams of a call that is refused before it begins. */
export function discardStreams(source: unknown): void {
  const streams = createSourceStreams()
  if (Array.isArray(source)) streams.ownEntries(source)
  else streams.own(source as Source)
  streams.close()
}

/** Duck-typed, because this module also runs in browsers. */
function isNodeStream(value: unknown): value is NodeStream {
  return hasMethod(value, 'on') && hasMethod(value, 'destroy')
}

function hasMethod(value: unknown, name: string): boolean {
  return typeof (value as Record<string, unknown> | undefined)?.[name] === 'function'
}
