/** Downloads: a file as a stream of verified bytes, and trees of files. */
import {
  bytesAt,
  CODECS,
  canName,
  parseCid,
  readFile,
  resolvePath,
  stat,
  type TreeEntry,
  type WalkEntry
} from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { receiveBuffers } from '../nodes/receive-buffers.ts'
import type { FetchBlock } from './fetch-blocks.ts'

/** Read-ahead in blocks. Half of it keeps three requests in flight to each of five holders. */
export const READ_AHEAD_BLOCKS = 32
/** Tree read-ahead: entries, and bytes of the small files among them. */
const PREFETCH_ENTRIES = 1_024
const PREFETCH_BYTES = 8 * 1024 * 1024
/** Entries whose small files are requested together. */
const BATCH_ENTRIES = 256

export interface GetOptions {
  range?: Range
  /** Blocks are always verified. This option only lets code state that. */
  verify?: true
  /** Reuse buffers: faster, but a chunk may be overwritten once the next is requested. */
  reuse?: boolean
  signal?: AbortSignal | undefined
}

/** A file or a range of it. Its bytes can be read once, in one of these ways. */
export interface Got extends AsyncIterable<Uint8Array> {
  readonly cid: CID
  /** Size of the whole file in bytes. */
  readonly size: number
  /** Size of the requested range in bytes. */
  readonly length: number
  /** The stored content type. Only `bucket.get` reports one. */
  readonly type?: string | undefined
  /** For `ifMatch`. Only `bucket.get` reports one. */
  readonly etag?: string | undefined
  readonly body: ReadableStream<Uint8Array>
  bytes(): Promise<Uint8Array>
  arrayBuffer(): Promise<ArrayBuffer>
  /** The Blob has the stored content type, unless `type` replaces it. */
  blob(options?: { type?: string }): Promise<Blob>
  text(): Promise<string>
  json<T = unknown>(): Promise<T>
  /** Another range of the same file, without a new lookup. May be called repeatedly and concurrently. */
  range(range: Range): Got
}

/** An inclusive byte range. Without `end`, it extends to the end of the file. */
export interface Range {
  start: number
  end?: number
}

/** The CID at the end of `CID/path/to/it`. */
export async function locate(
  fetchBlock: FetchBlock,
  target: CID | string,
  signal?: AbortSignal | undefined
): Promise<CID> {
  if (typeof target !== 'string') return parseCid(target)
  const text = target.replace(/^(ipfs:\/\/|\/ipfs\/)/, '')
  const slash = text.indexOf('/')
  if (slash < 0) return parseCid(text)
  return resolvePath(parseCid(text.slice(0, slash)), text.slice(slash + 1), (cid) =>
    fetchBlock(cid, { signal })
  )
}

export async function getFile(
  fetchBlock: FetchBlock,
  target: CID | string,
  { type, etag, ...options }: GetOptions & Pick<Got, 'type' | 'etag'> = {}
): Promise<Got> {
  checkRange(options.range)
  const { signal } = options
  const cid = await locate(fetchBlock, target, signal)
  // for a small file, this is the whole content
  const root = await bytesAt(cid, () => fetchBlock(cid, { signal }))
  const info = await stat(cid, async () => root)
  let wasRead = false
  const fetchWithRoot: FetchBlock = async (blockCid, fetchOptions) => {
    // With `reuse`, a leaf's buffer is recycled after the first read, so later reads fetch it again.
    const isRecycled = wasRead && options.reuse === true && cid.code === CODECS.raw
    wasRead = true
    return blockCid === cid && !isRecycled ? root : await fetchBlock(blockCid, fetchOptions)
  }
  // Throws the appropriate error.
  if (info.type !== 'file') await readRange(fetchWithRoot, cid, options).next()
  return partOf(fetchWithRoot, { cid, size: info.size ?? 0, type, etag }, options)
}

/** @throws RangeError */
function checkRange({ start, end = start }: Range = { start: 0 }): void {
  const isValid = Number.isSafeInteger(start) && start >= 0 && Number.isSafeInteger(end)
  if (!isValid) throw new RangeError(`invalid range ${start} to ${end}: use integer offsets from 0`)
}

function partOf(
  fetchBlock: FetchBlock,
  file: Pick<Got, 'cid' | 'size' | 'type' | 'etag'>,
  options: GetOptions
): Got {
  const { cid, size } = file
  const { range } = options
  const length = Math.max(0, Math.min(size, (range?.end ?? size - 1) + 1) - (range?.start ?? 0))
  let read = false
  const readOnce = (): AsyncGenerator<Uint8Array, void> => {
    if (read) throw new TypeError('the body of a get can be read only once')
    read = true
    return readRange(fetchBlock, cid, options)
  }
  const bytes = async (): Promise<Uint8Array<ArrayBuffer>> => {
    // one allocation; the reader validates the declared size against the blocks
    const all = new Uint8Array(length)
    let at = 0
    for await (const piece of readOnce()) {
      all.set(piece, at)
      at += piece.length
    }
    return all.subarray(0, at)
  }
  const text = async (): Promise<string> => new TextDecoder().decode(await bytes())
  return {
    ...file,
    length,
    get body() {
      return streamOf(readOnce())
    },
    bytes,
    async arrayBuffer() {
      const { buffer, length: filled } = await bytes()
      return filled === buffer.byteLength ? buffer : buffer.slice(0, filled)
    },
    blob: async ({ type = file.type ?? '' } = {}) => new Blob([await bytes()], { type }),
    text,
    json: async <T>() => JSON.parse(await text()) as T,
    range(range) {
      checkRange(range)
      return partOf(fetchBlock, file, { ...options, range })
    },
    [Symbol.asyncIterator]: () => readOnce()
  }
}

async function* readRange(
  fetchBlock: FetchBlock,
  cid: CID,
  { range, signal, reuse = false }: GetOptions
): AsyncGenerator<Uint8Array, void> {
  const readAheadAbort = new AbortController() // cancels the read-ahead when the reader stops
  const own = signal === undefined ? readAheadAbort.signal : AbortSignal.any([signal, readAheadAbort.signal])
  const offset = range?.start ?? 0
  const length = range?.end === undefined ? undefined : Math.max(0, range.end - offset + 1)
  try {
    yield* readFile(cid, (blockCid) => fetchBlock(blockCid, { signal: own }), {
      offset,
      done: reuse ? receiveBuffers.give : undefined,
      readAhead: READ_AHEAD_BLOCKS,
      ...(length === undefined ? {} : { length })
    })
  } finally {
    readAheadAbort.abort()
  }
}

/** Walks the tree below a CID, starting with the CID itself. */
export async function* walkFrom(
  fetchBlock: FetchBlock,
  target: CID | string,
  signal?: AbortSignal | undefined
): AsyncGenerator<WalkEntry, void> {
  const root = await locate(fetchBlock, target, signal)
  const { walk } = await import('./walks.ts')
  yield* walk(root, (cid) => fetchBlock(cid, { signal }), { readAhead: READ_AHEAD_BLOCKS })
}

/**
 * Yields a tree in the form that `putDir` accepts, so that it can be copied to another network. Small files
 * are prefetched in batches, to avoid a round trip for each.
 */
export async function* treeFrom(
  fetchBlock: FetchBlock,
  target: CID | string,
  { signal, reuse = false }: Pick<GetOptions, 'signal' | 'reuse'> = {}
): AsyncGenerator<TreeEntry, void> {
  const readAheadAbort = new AbortController()
  const own = signal === undefined ? readAheadAbort.signal : AbortSignal.any([signal, readAheadAbort.signal])
  const entries = walkFrom(fetchBlock, target, own)
  const prefetched: { entry: WalkEntry; block: Promise<Uint8Array> | undefined; bytes: number }[] = []
  let bytes = 0
  const end: { reached: boolean; error?: unknown } = { reached: false }
  let readingAhead: Promise<void> | undefined
  const readAhead = async (): Promise<void> => {
    const found: WalkEntry[] = []
    try {
      while (!end.reached && found.length < BATCH_ENTRIES && bytes < PREFETCH_BYTES) {
        const next = await entries.next()
        if (next.done === true) end.reached = true
        else {
          found.push(next.value)
          bytes += smallBytes(next.value)
        }
      }
    } catch (error) {
      Object.assign(end, { reached: true, error }) // thrown after the preceding entries
    }
    for (const entry of found) {
      const small = smallBytes(entry)
      const block = small > 0 ? fetchBlock(entry.cid, { signal: own }) : undefined
      block?.catch(() => {}) // the file's reader gets the error
      prefetched.push({ entry, block, bytes: small })
    }
    readingAhead = undefined
  }
  try {
    for (;;) {
      const hasCapacity = prefetched.length < PREFETCH_ENTRIES && bytes < PREFETCH_BYTES
      if (!end.reached && hasCapacity) readingAhead ??= readAhead()
      const first = prefetched.shift()
      if (first !== undefined) {
        bytes -= first.bytes
        yield treeEntry(first.entry, first.block, { fetchBlock, signal: own, reuse })
      } else if (readingAhead !== undefined) await readingAhead
      else if ('error' in end) throw end.error
      else return
    }
  } finally {
    readAheadAbort.abort()
    await entries.return(undefined)
  }
}

/** The size of a single-leaf file, or 0 for any other entry. */
function smallBytes(entry: WalkEntry): number {
  return entry.type === 'file' && entry.cid.code === CODECS.raw && canName(entry.cid) ? entry.size : 0
}

function treeEntry(
  entry: WalkEntry,
  block: Promise<Uint8Array> | undefined,
  { fetchBlock, ...fetchOptions }: Pick<GetOptions, 'signal' | 'reuse'> & { fetchBlock: FetchBlock }
): TreeEntry {
  const { path } = entry
  const own = entry.attributes === undefined ? {} : { attributes: entry.attributes }
  if (entry.type === 'directory') return { type: 'directory', path, ...own }
  if (entry.type === 'symlink') return { type: 'symlink', path, target: entry.target, ...own }
  const { cid, size } = entry
  const content =
    block === undefined ? readRange(fetchBlock, cid, fetchOptions) : onlyBlock(block, fetchOptions)
  return { type: 'file', path, size, content, ...own }
}

/** The content of a single-leaf file: a cheap `readRange` for trees of many small files. */
async function* onlyBlock(
  block: Promise<Uint8Array>,
  { reuse }: Pick<GetOptions, 'reuse'>
): AsyncGenerator<Uint8Array, void> {
  const bytes = await block
  if (bytes.length > 0) yield bytes
  if (reuse === true) receiveBuffers.give(bytes)
}

export function streamOf(pieces: AsyncGenerator<Uint8Array, void>): ReadableStream<Uint8Array> {
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const { done, value } = await pieces.next()
        if (done === true) controller.close()
        else controller.enqueue(value)
      },
      async cancel() {
        await pieces.return(undefined)
      }
    },
    { highWaterMark: 0 } // blocks are read ahead already
  )
}
