/**
 * Writes past the page cache (O_DIRECT). With syncs this is twice as fast, and takes a tenth of the processor
 * time. Memory, offset and length must lie at page boundaries. Blocks that do (`buffers.ts`) are written from
 * where they are. What lies between them is gathered in one piece of memory that is used again. If a file
 * system has no O_DIRECT, writes go the usual way.
 */
import fs from 'node:fs'
import { promisify } from 'node:util'
import { copyInto } from '@cairn/blocks'
import { isPaged, paged } from '@cairn/blocks/hashing'
import { isErrno } from './disk-errors.ts'
import { ALIGN_BYTES } from './format.ts'

const openFd = promisify(fs.open)
const closeFd = promisify(fs.close)
const writevFd = promisify(fs.writev)

/** Shorter writes go through the cache. They return at once, and one sync brings many of them to disk. */
const DIRECT_BYTES_MIN = 256 * 1024
/** Bytes of the largest group: one block of 2 MiB with a record of claims. */
const SLAB_BYTES = 4 * 1024 * 1024

export interface DirectWriter {
  /** Writes everything at the offset. Returns false if this write must go the usual way. */
  write(path: string, offset: number, buffers: readonly Buffer[]): Promise<boolean>
  /** Closes the file that was last written. */
  close(): Promise<void>
}

/** One write at a time, because they share the memory. */
export function directWriter(): DirectWriter {
  let works = fs.constants.O_DIRECT !== undefined
  let slab: Buffer | undefined
  let file: { path: string; fd: number } | undefined

  const close = async (): Promise<void> => {
    if (file === undefined) return
    const { fd } = file
    file = undefined
    await closeFd(fd)
  }
  const open = async (path: string): Promise<number | undefined> => {
    if (file?.path === path) return file.fd
    await close()
    try {
      file = { path, fd: await openFd(path, fs.constants.O_WRONLY | fs.constants.O_DIRECT) }
    } catch (cause) {
      works = !isErrno(cause, 'EINVAL') // tmpfs and some network file systems do not have it
    }
    return file?.fd
  }
  return {
    close,
    async write(path, offset, buffers) {
      const length = buffers.reduce((sum, { length }) => sum + length, 0)
      const fits = length >= DIRECT_BYTES_MIN && length <= SLAB_BYTES
      if (!works || !fits || length % ALIGN_BYTES !== 0 || offset % ALIGN_BYTES !== 0) return false
      slab ??= paged(SLAB_BYTES)
      const fd = await open(path)
      if (fd === undefined) return false
      try {
        let rest = wholePages(buffers, slab)
        for (let at = offset; rest.length > 0; ) {
          const { bytesWritten } = await writevFd(fd, rest, at)
          // a full disk takes only a part: the usual way reports that
          if (bytesWritten === 0 || bytesWritten % ALIGN_BYTES !== 0) return false
          at += bytesWritten
          rest = after(rest, bytesWritten)
        }
        return true
      } catch (cause) {
        if (!isErrno(cause, 'EINVAL')) throw cause
        works = false // the device wants other boundaries
        return false
      }
    }
  }
}

/** The same bytes as whole pages, in their order. Parts that are none are copied to the slab. */
function wholePages(buffers: readonly Buffer[], slab: Buffer): Buffer[] {
  const pieces: Buffer[] = []
  let [from, to] = [0, 0]
  const gathered = (): void => {
    if (to > from) pieces.push(slab.subarray(from, to))
    from = to
  }
  for (const bytes of buffers) {
    if (to % ALIGN_BYTES === 0 && isPaged(bytes)) {
      gathered()
      pieces.push(bytes)
    } else {
      copyInto(slab, bytes, to)
      to += bytes.length
    }
  }
  gathered()
  return pieces
}

/** What is left to write after some bytes. */
export function after(buffers: readonly Buffer[], written: number): Buffer[] {
  let rest = written
  let i = 0
  while (i < buffers.length && rest >= (buffers[i] as Buffer).length) rest -= (buffers[i++] as Buffer).length
  const left = buffers.slice(i)
  if (rest > 0) left[0] = (left[0] as Buffer).subarray(rest)
  return left
}
