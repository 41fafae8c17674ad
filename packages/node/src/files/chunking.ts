/** Chunking of a streamed file. Block hashes and the MD5 are computed on worker threads. */
import {
  type Block,
  type ByteSource,
  CHUNK_BYTES,
  encryptedFileOver,
  fileOver,
  type Root
} from '@cairn/blocks'
import { leavesAhead, openSum, sha256Soon } from '@cairn/blocks/hashing'
import { blockBuffers } from '@cairn/store'
import type { PutFileOptions } from '../api/files.ts'
import type { MemoryShare } from './memory-share.ts'

export interface ChunkedFile {
  /** See `fileBlocks`. */
  blocks: AsyncGenerator<Block, Root>
  /** The file's MD5, available after its last block. */
  md5(): Promise<Uint8Array>
}

export interface ChunkOptions {
  memory: Pick<MemoryShare, 'grow' | 'maxHashing'>
  /** See `Files.put`. */
  onChunk: PutFileOptions['onChunk']
  /** See `leavesAhead`. */
  reuse: boolean
  dataKey?: Uint8Array | undefined
}

export function chunkFile(
  source: ByteSource,
  { memory, reuse, onChunk, dataKey }: ChunkOptions
): ChunkedFile {
  let md5 = Promise.resolve('')
  async function* leaves(): AsyncGenerator<Block> {
    const sum = openSum()
    const sha256 = async (bytes: Uint8Array): Promise<string> => {
      const isLast = bytes.length < CHUNK_BYTES
      if (!isLast) memory.grow()
      const hashing = sha256Soon(bytes)
      const [digest] = await Promise.all([hashing, sum.add(bytes, isLast), onChunk?.(bytes, hashing)])
      return digest
    }
    try {
      yield* leavesAhead(source, { sha256, ahead: memory.maxHashing, reuse })
    } finally {
      md5 = sum.end()
      md5.catch(() => {}) // not awaited if the file fails
    }
  }
  return {
    blocks: dataKey === undefined ? fileOver(leaves()) : encryptedFileOver(dataKey, leaves(), blockBuffers),
    md5: async () => Buffer.from(await md5, 'hex')
  }
}
