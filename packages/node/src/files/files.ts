/** In-process file API: stores a byte stream as blocks on their holders, and reads verified bytes back. */

import {
  type Block,
  CHUNK_BYTES,
  CODECS,
  createOpener,
  decryptingLeaves,
  isEncrypted,
  isInlined,
  joinEncrypted,
  joinFiles,
  READ_AHEAD_BLOCKS,
  type Root,
  readFile,
  sealFile
} from '@cairn/blocks'
import { createUploadWindow, type UploadWindow } from '@cairn/client/internal'
import { distancesOf } from '@cairn/core'
import { blockBuffers } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import type { FileOptions, Files, PutFileOptions, StoredFile } from '../api/files.ts'
import { type ProtectionDeps, protectionOf } from '../blocks/protection.ts'
import { checkServed } from '../blocks/serving-policy.ts'
import type { Shell } from '../shell/shell.ts'
import { putInBatches } from './batches.ts'
import { borrowLeaves } from './borrowed-leaves.ts'
import { chunkFile } from './chunking.ts'
import { createDataKeys, type DataKeysDeps } from './data-keys.ts'
import { inlinedFile, inlineLimit, readIfInlinable } from './inline.ts'
import { acquireMemoryShare, type MemoryShare } from './memory-share.ts'
import { grouped, type Release, type StoreBlocks } from './small-files.ts'

export type FilesDeps = ProtectionDeps & DataKeysDeps & Pick<Shell, 'home' | 'network' | 'reads'>

/** Never decrypts in place, because other readers may share the encrypted block. */
const MEMORY = { take: blockBuffers.take, give: blockBuffers.give, has: () => false }

/** Before the line is measured, a usual S3 part of 8 MiB still takes a single round trip. */
const INITIAL_WINDOW_BYTES = 9 * CHUNK_BYTES
/** The window of each node, for its plain and its encrypted files. */
const windows = new WeakMap<FilesDeps, UploadWindow>()

function uploadedFile({ cid, size }: Root, end: Release, { bucket }: PutFileOptions) {
  let isCommitted = false
  const onCommitted = (): void => {
    isCommitted = true
  }
  const direct = bucket && { upload: { target: bucket, cid, onCommitted } }
  return { cid, size, release: () => end(isCommitted), ...direct }
}

interface StoreFileOptions extends PutFileOptions {
  memory: MemoryShare
}

/** @param secret encrypts every file, for use in an encrypted bucket */
export function createFiles(shell: FilesDeps, secret?: Uint8Array): Files {
  const window = windows.get(shell) ?? createUploadWindow(INITIAL_WINDOW_BYTES)
  windows.set(shell, window)
  const protection = protectionOf(shell)
  /** Starts an upload, which claims its blocks until it is released. */
  const openUpload = ({ bucket, ...options }: PutFileOptions) => {
    const upload = protection.openUpload(bucket)
    const put = (blocks: readonly Block[]) =>
      upload.put(
        blocks.map((block) => ({ ...block, verified: true as const })),
        // By default a cut link must not stall the write: a quorum, then a grace period for the rest.
        {
          ack: 'quorum',
          graceful: options.ack === undefined,
          ...options,
          onReleased: () => releaseBuffers(blocks)
        }
      )
    /** A failure releases all blocks stored so far. */
    const abort = async (error: unknown): Promise<never> => {
      await upload.end(false)
      throw error
    }
    return { put, abort, release: upload.end }
  }
  const store: StoreBlocks = async (blocks, options) => {
    const { put, abort, release } = openUpload(options)
    await put(blocks).catch(abort)
    return release
  }
  const storeSmall = grouped(store, distancesOf(shell.core).isDistant)

  const storeLarge = async (
    first: readonly Block[],
    blocks: AsyncGenerator<Block, Root>,
    { memory, ...options }: StoreFileOptions
  ): Promise<Omit<StoredFile, 'md5'>> => {
    const { put, abort, release } = openUpload(options)
    return uploadedFile(
      await putInBatches(first, blocks, { memory, put, window }).catch(abort),
      release,
      options
    )
  }

  const storeAll = async (
    blocks: AsyncGenerator<Block, Root>,
    options: StoreFileOptions
  ): Promise<Omit<StoredFile, 'md5'>> => {
    const first = (await blocks.next()).value as Block
    const second = await blocks.next()
    if (second.done !== true) return await storeLarge([first, second.value], blocks, options)
    const { cid, size } = second.value
    if (options.inline !== true || first.bytes.length > inlineLimit(shell))
      return uploadedFile(second.value, await storeSmall(first, options), options)
    const bytes = new Uint8Array(first.bytes) // long-lived, so copied out of the pool
    releaseBuffers([first])
    return { cid, size, bytes, release: async () => {} }
  }

  /** Streams the parts, for a join that must encrypt or decrypt them. */
  async function* inOrder(parts: readonly { cid: CID }[], { signal }: FileOptions) {
    for (const { cid } of parts) yield* files.get(cid, { reuse: true, ...(signal && { signal }) })
  }
  /** Reads and decrypts a block. A caller with an encrypted file's CID already had access to its bucket. */
  const plainBlock = async (cid: CID, signal: AbortSignal | undefined): Promise<Uint8Array> => {
    checkServed(shell, cid)
    if (!isEncrypted(cid)) return await shell.reads.get(cid, signal)
    return await createOpener((of: CID) => shell.reads.get(of, signal), await shell.secrets(), MEMORY).fetch(
      cid
    )
  }

  const putAny: Files['put'] = async (source, { dataKey, ...options } = {}) => {
    const memory = acquireMemoryShare()
    // On a slow line, chunks that are read ahead only lengthen the client's wait for its response.
    const maxHashing = () => Math.min(memory.maxHashing(), Math.ceil(window.batchBytes() / CHUNK_BYTES))
    const { blocks: plain, md5 } = chunkFile(source, {
      memory: { grow: memory.grow, maxHashing },
      onChunk: options.onChunk,
      reuse: (secret ?? dataKey) !== undefined,
      dataKey
    })
    const blocks = secret === undefined ? plain : sealFile(secret, dataKey ? releasedAfterUse(plain) : plain)
    try {
      return { ...(await storeAll(blocks, { ...options, memory })), md5: await md5() }
    } catch (error) {
      // Not awaited, because the source may be stalled.
      blocks.return(undefined as never).catch(() => {})
      throw error
    } finally {
      memory.release()
    }
  }

  const files: Files = {
    async put(source, options = {}) {
      if (options.inline !== true || (secret ?? options.dataKey) !== undefined)
        return await putAny(source, options)
      const read = await readIfInlinable(source, inlineLimit(shell))
      return await ('complete' in read ? inlinedFile(read.complete, options) : putAny(read.longer, options))
    },
    async join(parts, options = {}): Promise<StoredFile> {
      if (parts.some(({ cid }) => isEncrypted(cid) !== (secret !== undefined)))
        return await files.put(inOrder(parts, options), options)
      const { blocks, root } = await (secret === undefined ? joinFiles(parts) : joinEncrypted(secret, parts))
      const release = blocks.length === 0 ? async () => {} : await store(blocks, options)
      return { ...uploadedFile(root, release, {}), md5: new Uint8Array() }
    },
    async *get(cid, { range, signal, reuse = false, readAhead = READ_AHEAD_BLOCKS, dataKey } = {}) {
      const release = protection.hold(cid)
      const read = (of: CID) => plainBlock(of, signal)
      const getBlock = dataKey === undefined ? read : decryptingLeaves(dataKey, read, blockBuffers)
      const leaves = reuse ? borrowLeaves(getBlock) : undefined
      try {
        yield* readFile(cid, leaves?.getBlock ?? getBlock, {
          readAhead,
          done: leaves?.done,
          isDecrypted: dataKey !== undefined,
          ...(range === undefined ? {} : { offset: range.start, length: range.end - range.start + 1 })
        })
      } finally {
        leaves?.close()
        release()
      }
    },
    getLeaf: (cid, signal) =>
      cid.code === CODECS.raw && !isInlined(cid) && !isEncrypted(cid) ? plainBlock(cid, signal) : undefined,
    hold: protection.hold,
    dataKeys: createDataKeys(shell)
  }
  return files
}

/** For blocks that are encrypted once more, and so never reach the upload that would release them. */
async function* releasedAfterUse(blocks: AsyncGenerator<Block, Root>): AsyncGenerator<Block, Root> {
  try {
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) {
      yield next.value
      releaseBuffers([next.value])
    }
    return next.value
  } finally {
    await blocks.return(undefined as never)
  }
}

function releaseBuffers(blocks: readonly Block[]): void {
  for (const { bytes } of blocks) blockBuffers.give(bytes)
}
