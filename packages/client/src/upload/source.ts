/**
 * Input adapters: normalize text, buffers, Blobs, streams and iterables to byte chunks, and entries to trees.
 */
import type { ByteSource, TreeEntry } from '@cairn/blocks'
import { bytesIn, CairnError, kindOf } from '@cairn/core'
import { piecesOfStream } from '../nodes/responses.ts'

/** A contiguous buffer: any typed array, a DataView or an ArrayBuffer. */
export type Bytes = ArrayBufferView | ArrayBufferLike

/**
 * A chunk of an iterable must not change until the next is requested. Values may come from another realm,
 * such as an iframe or a test runner's sandbox.
 */
export type Source = Blob | Bytes | string | ReadableStream<Bytes> | AsyncIterable<Bytes> | Iterable<Bytes>

export interface Content {
  pieces: ByteSource
  /** The size in bytes, if known in advance. */
  total: number | undefined
  name?: string
  /** The content type of a Blob. */
  type?: string
}

/** Chunk size into which buffers are sliced, without copying. */
const PIECE_BYTES = 1024 * 1024

/** The small Blobs of a directory that are read at once. A browser needs a millisecond for each. */
const READ_AHEAD = { files: 32, bytes: 256 * 1024 }

const encoder = new TextEncoder()

/** @throws TypeError for an unsupported source; an iterable's chunks are checked when they are read */
export function bytesOf(source: Source): Content {
  if (isPieces(source)) return { pieces: source, total: undefined }
  const bytes = bytesIn(typeof source === 'string' ? encoder.encode(source) : source)
  if (bytes !== undefined) return { pieces: slices(bytes), total: bytes.length }
  if (isBlob(source)) return contentOf(source)
  if (isObject(source) && 'getReader' in source) {
    return { pieces: piecesOfStream(source as ReadableStream<Uint8Array>), total: undefined }
  }
  if (isObject(source) && (Symbol.asyncIterator in source || Symbol.iterator in source)) {
    return { pieces: source as ByteSource, total: undefined }
  }
  throw new TypeError(
    `a put takes text, bytes, a Blob, a ReadableStream or an iterable of bytes, not ${kindOf(source)}`
  )
}

/** The size of a source that can be read repeatedly; for text, the least that it can be. */
export function sizeInMemory(source: unknown): number | undefined {
  if (typeof source === 'string') return source.length
  if (ArrayBuffer.isView(source)) return source.byteLength
  return isBlob(source) ? source.size : undefined
}

/**
 * Fast check for a plain async iterable, as tree files have. The buffer check would throw an error for each.
 */
function isPieces(source: Source): source is AsyncIterable<Uint8Array> {
  return isObject(source) && Symbol.asyncIterator in source && !('getReader' in source)
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}

/** Duck-typed, because `instanceof` fails for a Blob from another realm. */
function isBlob(value: unknown): value is Blob {
  return isObject(value) && 'size' in value && 'slice' in value && 'arrayBuffer' in value
}

function contentOf(blob: Blob): Content {
  const { name, type } = blob as Partial<File>
  const details = { ...(typeof name === 'string' && { name }), ...(type && { type }) }
  return { pieces: new BlobPieces(blob), total: blob.size, ...details }
}

/** Reads by slices, because jsdom's Blob has no `stream`. */
class BlobPieces implements AsyncIterable<Uint8Array> {
  readonly #blob: Blob
  #whole: Promise<ArrayBuffer> | undefined

  constructor(blob: Blob) {
    this.#blob = blob
  }

  /** Starts the read of a small Blob. */
  readAhead(): void {
    if (this.#blob.size > READ_AHEAD.bytes) return
    this.#whole = this.#blob.arrayBuffer()
    this.#whole.catch(() => {}) // its reader gets the error
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    const [blob, whole] = [this.#blob, this.#whole]
    this.#whole = undefined
    // A slice of a file costs Chromium a call to another process.
    if (blob.size <= PIECE_BYTES) return yield new Uint8Array(await (whole ?? blob.arrayBuffer()))
    for (let at = 0; at < blob.size; at += PIECE_BYTES)
      yield new Uint8Array(await blob.slice(at, at + PIECE_BYTES).arrayBuffer())
  }
}

/** Shared memory is copied, so that a block cannot change after it was hashed. */
function* slices(bytes: Uint8Array): Generator<Uint8Array> {
  const isShared = 'growable' in bytes.buffer
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
    const piece = bytes.subarray(at, at + PIECE_BYTES)
    yield isShared ? new Uint8Array(piece) : piece
  }
}

/** A file of a directory: `path` is names joined by slashes. */
export interface PathContent {
  path: string
  content: Source
}
export type DirEntry = PathContent | TreeEntry

/**
 * Normalizes entries to a depth-first walk. An array is sorted; any other source must already be depth first,
 * to keep memory bounded.
 */
export async function* treeOf(
  entries: AsyncIterable<DirEntry> | Iterable<DirEntry>
): AsyncGenerator<TreeEntry> {
  const ordered = Array.isArray(entries) ? readingAhead(entries.map(toEntry).sort(byPath)) : entries
  let first = true
  for await (const entry of ordered) {
    const tree = toEntry(entry)
    // yield the root first, so that a directory with one file is not mistaken for that file
    if (first && tree.path.length > 0) yield { type: 'directory', path: [] }
    first = false
    yield tree
  }
}

function* readingAhead(entries: readonly TreeEntry[]): Generator<TreeEntry> {
  let started = 0
  for (const [i, entry] of entries.entries()) {
    for (; started < i + READ_AHEAD.files; started++) {
      const next = entries[started]
      if (next?.type === 'file' && next.content instanceof BlobPieces) next.content.readAhead()
    }
    yield entry
  }
}

function toEntry(entry: DirEntry): TreeEntry {
  if ('type' in entry) {
    if (entry.type !== 'file' || isPieces(entry.content)) return entry
    return { ...entry, content: bytesOf(entry.content).pieces }
  }
  const path = entry.path.split('/').filter((name) => name !== '' && name !== '.')
  if (path.length === 0) {
    throw new CairnError('BAD_NAME', `invalid path of a file in a directory: ${JSON.stringify(entry.path)}`, {
      hint: 'use a relative path such as a/b.txt'
    })
  }
  const { pieces, total } = bytesOf(entry.content)
  return { type: 'file', path, content: pieces, ...(total === undefined ? {} : { size: total }) }
}

/** Depth-first order: each directory directly precedes its contents. */
function byPath(a: TreeEntry, b: TreeEntry): number {
  for (let i = 0; i < a.path.length && i < b.path.length; i++) {
    const [x, y] = [a.path[i] as string, b.path[i] as string]
    if (x !== y) return x < y ? -1 : 1
  }
  return a.path.length - b.path.length
}
