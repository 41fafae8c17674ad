/**
 * Which reads go past the page cache (O_DIRECT). Most long blocks are read once, by a restore or a repair. To
 * fill the cache with them takes more of the processor than hashing them does, and drives out what is read
 * often. So a long block goes through the cache only when it is read again before long.
 */
import fs from 'node:fs'
import { promisify } from 'node:util'
import { isShared } from '@cairn/blocks/hashing'
import { isErrno } from './disk-errors.ts'
import { ALIGN_BYTES } from './format.ts'
import type { Position } from './record.ts'

const openFd = promisify(fs.open)
const readFd = promisify(fs.read)

/** Shorter blocks gain more by what the system reads ahead of them. */
const LONG_BYTES = 256 * 1024
/** How many reads of long blocks are remembered: of some gigabytes, about what a page cache holds. */
export const REMEMBERED_MAX = 4_096

/** A segment that is open. Whoever closes it closes `direct`, too. */
export interface Readable {
  readonly path: string
  direct?: Promise<number> | undefined
}

export class CacheBypass {
  #works = fs.constants.O_DIRECT !== undefined
  readonly #lately = new Set<string>()

  /**
   * Fills `bytes`, and may overwrite the rest of their last page. False if they must be read the usual way,
   * which also reports what is wrong with the disk.
   */
  async read(file: Readable, bytes: Uint8Array, at: Position): Promise<boolean> {
    const pages = this.#works ? pagesOf(bytes, at) : undefined
    if (pages === undefined || this.#wasRead(at)) return false
    file.direct ??= openFd(file.path, fs.constants.O_RDONLY | fs.constants.O_DIRECT)
    try {
      const { bytesRead } = await readFd(await file.direct, pages, 0, pages.length, at.offset)
      return bytesRead >= bytes.length
    } catch (cause) {
      if (isErrno(cause, 'EINVAL')) this.#works = false // this file system has no such reads
      return false
    }
  }

  #wasRead({ segment, offset }: Position): boolean {
    const place = `${segment} ${offset}`
    const wasRead = this.#lately.delete(place)
    this.#lately.add(place) // as the latest
    if (this.#lately.size > REMEMBERED_MAX) this.#lately.delete(this.#lately.keys().next().value as string)
    return wasRead
  }
}

/** The whole pages that a long block begins, where it has one of the buffers for blocks to itself. */
function pagesOf({ buffer, byteOffset, length }: Uint8Array, { offset }: Position): Uint8Array | undefined {
  if (length < LONG_BYTES || offset % ALIGN_BYTES !== 0 || byteOffset !== 0 || !isShared(buffer))
    return undefined
  const whole = Math.ceil(length / ALIGN_BYTES) * ALIGN_BYTES
  return whole <= buffer.byteLength ? new Uint8Array(buffer, 0, whole) : undefined
}
