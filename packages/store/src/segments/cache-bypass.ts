/**
 * Page cache bypass (O_DIRECT) for large reads. Most large blocks are read once, by a restore or a repair;
 * caching them costs more CPU than hashing them, and evicts hot data. A large block is therefore cached only
 * on its second recent read.
 */

import fs from 'node:fs'
import { promisify } from 'node:util'
import { isShared } from '@cairn/blocks/hashing'
import { createLru } from '@cairn/core'
import { isErrno } from './disk-errors.ts'
import { ALIGN_BYTES } from './format.ts'
import type { Position } from './record.ts'

const openFd = promisify(fs.open)
const readFd = promisify(fs.read)

/** Smaller blocks gain more from the kernel's read-ahead. */
const LARGE_BYTES = 256 * 1024
/** Number of recent large reads tracked: a few gigabytes, about the size of a page cache. */
export const RECENT_READS_MAX = 4_096

/** An open segment. The code that closes it must also close `direct`. */
export interface Readable {
  readonly path: string
  direct?: Promise<number> | undefined
}

export class CacheBypass {
  #isSupported = fs.constants.O_DIRECT !== undefined
  readonly #recentReads = createLru<string, true>({ max: RECENT_READS_MAX })

  /**
   * Fills `bytes`, and may overwrite the rest of their last page. Returns false if the caller must do a
   * buffered read, which also reports disk errors. `onRequest` is called just before the read is requested.
   */
  async read(file: Readable, bytes: Uint8Array, at: Position, onRequest?: () => void): Promise<boolean> {
    const pages = this.#isSupported ? pagesOf(bytes, at) : undefined
    if (pages === undefined || this.#wasRead(at)) return false
    file.direct ??= openFd(file.path, fs.constants.O_RDONLY | fs.constants.O_DIRECT)
    try {
      const fd = await file.direct
      onRequest?.()
      const { bytesRead } = await readFd(fd, pages, 0, pages.length, at.offset)
      return bytesRead >= bytes.length
    } catch (cause) {
      if (isErrno(cause, 'EINVAL')) this.#isSupported = false // this file system does not support O_DIRECT
      return false
    }
  }

  #wasRead({ segment, offset }: Position): boolean {
    const positionKey = `${segment} ${offset}`
    const wasRead = this.#recentReads.peek(positionKey) !== undefined
    this.#recentReads.set(positionKey, true)
    return wasRead
  }
}

/** The read target rounded up to whole pages, if it is a large, aligned block in its own pooled buffer. */
function pagesOf({ buffer, byteOffset, length }: Uint8Array, { offset }: Position): Uint8Array | undefined {
  if (length < LARGE_BYTES || offset % ALIGN_BYTES !== 0 || byteOffset !== 0 || !isShared(buffer))
    return undefined
  const aligned = Math.ceil(length / ALIGN_BYTES) * ALIGN_BYTES
  return aligned <= buffer.byteLength ? new Uint8Array(buffer, 0, aligned) : undefined
}
