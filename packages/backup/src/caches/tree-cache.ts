/**
 * Local copy of the interior blocks of a name's last put, like restic's cache of trees. The next put learns
 * from them what its name retains, without reading the whole tree from the nodes. The blocks stay on the
 * disk, and only an index of them is in memory.
 */
import { type Block, idOfCid } from '@cairn/blocks'
import type { TreeCache } from '@cairn/client'
import { type Body, type Indexer, openCacheFile } from './cache-file.ts'
import { type LimitTracker, trackLimits } from './incremental-limits.ts'

const VERSION = 1
/** A record has the lengths of the multihash (1 byte) and of the block (4), and then both. */
const HEADER_BYTES = 5
/** Above the length of any block. */
const LENGTH_LIMIT = 2 ** 22
/** Most blocks are tiny, and their neighbours are needed next, so the file is read in pages. */
const PAGE_BYTES = 16 * 1024

const fileOf = (home: string, name: string, limits: LimitTracker) =>
  openCacheFile(home, { key: JSON.stringify([VERSION, name]), extension: 'trees' }, limits)

export const touchTreeCache = (home: string, name: string, limits: LimitTracker): Promise<void> =>
  fileOf(home, name, limits).touch()

export interface OpenTreeCache extends TreeCache {
  /** Stores the blocks that were read or added since the cache was opened. */
  save(): Promise<void>
  /** Call it in any case, last. */
  close(): void
}

export async function openTreeCache(
  home: string,
  name: string,
  limits = trackLimits()
): Promise<OpenTreeCache> {
  const file = fileOf(home, name, limits)
  const { max, exceeded } = limits
  /** The spans of blocks in the previous file, and in the next. */
  const [stored, used] = [new Map<string, number>(), new Map<string, number>()]
  const previous = await file.open(indexer(stored))
  const readPrevious = previous && pagedReader(previous)
  const next = file.createWriter()
  let usedBytes = 0
  const use = (key: string, bytes: Uint8Array): void => {
    if (used.has(key)) return
    const header = Buffer.allocUnsafe(HEADER_BYTES + key.length)
    const start = usedBytes + header.length
    if (used.size >= max.treeBlocks) return void exceeded.add('treeBlocks')
    if (start + bytes.length > max.treeBytes) return void exceeded.add('treeBytes')
    header.write(key, header.writeUInt32BE(bytes.length, header.writeUInt8(key.length)), 'latin1')
    next.append(header)
    next.append(bytes)
    stored.delete(key)
    used.set(key, spanOf(start, bytes.length))
    usedBytes = start + bytes.length
  }
  const read = (key: string): Buffer | undefined => {
    const span = used.get(key) ?? stored.get(key)
    if (span === undefined) return undefined
    const [start, length] = [Math.floor(span / LENGTH_LIMIT), span % LENGTH_LIMIT]
    const bytes = used.has(key) ? next.read(start, length) : readPrevious?.(start, length)
    return bytes?.length === length ? bytes : undefined
  }
  return {
    get(cid) {
      const key = keyOf(cid)
      const bytes = read(key)
      if (bytes === undefined) return undefined
      use(key, bytes)
      return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
    },
    add: ({ cid, bytes }) => use(keyOf(cid), bytes),
    async save() {
      previous?.close()
      await next.commit()
    },
    close() {
      previous?.close()
      next.close()
    }
  }
}

const keyOf = ({ multihash }: Block['cid']): string => idOfCid(multihash.bytes)

/** Returns copies. */
function pagedReader(body: Body): (start: number, length: number) => Buffer {
  const buffer = Buffer.allocUnsafeSlow(PAGE_BYTES)
  let page: Buffer = buffer.subarray(0, 0)
  let pageStart = -1
  return (start, length) => {
    const [bytes, at] = [Buffer.allocUnsafe(length), start % PAGE_BYTES]
    if (at + length > PAGE_BYTES) return body.read(bytes, start)
    if (pageStart !== start - at) {
      page = body.read(buffer, start - at)
      pageStart = start - at
    }
    return page.copy(bytes, 0, Math.min(at, page.length)) === length ? bytes : bytes.subarray(0, 0)
  }
}

/** One number, because an object for each block would double the use of the heap. */
const spanOf = (start: number, length: number): number => start * LENGTH_LIMIT + length

/** Takes each piece up to a header that it has only in part. */
function indexer(spans: Map<string, number>): Indexer {
  let nextOffset = 0
  return (piece, { offset }) => {
    for (let at = nextOffset - offset; at < piece.length; at = nextOffset - offset) {
      const start = at + HEADER_BYTES + piece.readUInt8(at)
      if (start > piece.length) return at
      const length = piece.readUInt32BE(at + 1)
      spans.set(piece.toString('latin1', at + HEADER_BYTES, start), spanOf(offset + start, length))
      nextOffset = offset + start + length
    }
    return piece.length
  }
}
