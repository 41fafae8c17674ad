/**
 * Pipelined chunking: several leaves are hashed in worker threads while the next chunks are read into pooled
 * buffers.
 */
import { type Block, CODECS, cidOfDigest } from '../dag/cid.ts'
import { blockBuffers } from '../hashing/buffers.ts'
import { copyInto } from '../memory/copy.ts'
import { type ByteSource, CHUNK_BYTES, type Chunker, chunks } from './file.ts'

/** Chunks hashed concurrently, so that the workers stay busy when the event loop is late. */
const HASHING_MAX = 4

export interface LeavesOptions {
  /** The SHA-256 of a chunk, in hex. */
  sha256(bytes: Uint8Array): Promise<string>
  /** A dynamic limit on the chunks hashed concurrently. */
  ahead?: () => number
  /** Further work on each chunk, awaited before the leaf is yielded. */
  beside?: (bytes: Uint8Array, start: number) => Promise<unknown>
  /** Reuse a leaf's buffer once the next is requested. Otherwise the consumer returns it to the pool. */
  reuse?: boolean
  chunker?: Chunker | undefined
}

/** A pipelined `leaves` for SHA-256. */
export async function* leavesAhead(
  source: ByteSource,
  { sha256, ahead = () => Number.POSITIVE_INFINITY, beside, reuse = false, chunker }: LeavesOptions
): AsyncGenerator<Block> {
  const leafOf = async (bytes: Uint8Array, start: number): Promise<Block> => {
    const [digest] = await Promise.all([sha256(bytes), beside?.(bytes, start)])
    return { cid: cidOfDigest(Buffer.from(digest, 'hex'), CODECS.raw), bytes, start }
  }
  async function* yieldOldest(): AsyncGenerator<Block> {
    const block = await (hashed.shift() as Promise<Block>)
    yield block
    if (reuse) blockBuffers.give(block.bytes)
  }
  const hashed: Promise<Block>[] = []
  let start = 0
  const pooled = chunker ? inPool(chunker.chunks(source)) : chunks(CHUNK_BYTES, blockBuffers.take)(source)
  for await (const bytes of pooled) {
    const leaf = leafOf(bytes, start)
    leaf.catch(() => {}) // awaited below, unless the source fails first
    hashed.push(leaf)
    start += bytes.length
    while (hashed.length >= Math.min(HASHING_MAX, ahead())) yield* yieldOldest()
  }
  while (hashed.length > 0) yield* yieldOldest()
}

async function* inPool(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of source) {
    const copy = blockBuffers.take(chunk.length)
    copyInto(copy, chunk)
    yield copy
  }
}
