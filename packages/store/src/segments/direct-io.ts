/**
 * O_DIRECT writes: with syncs, twice as fast as buffered writes at a tenth of the CPU time. Memory, offset
 * and length must be page-aligned. Aligned blocks are written in place; everything else is copied into a
 * reused slab. Falls back to buffered writes where O_DIRECT is unsupported.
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

/** Shorter writes are buffered: they return at once, and one sync flushes many. */
const DIRECT_BYTES_MIN = 256 * 1024
/** Fits the largest group: a 2 MiB block with a record full of claims. */
const SLAB_BYTES = 4 * 1024 * 1024

export interface DirectWriter {
  /** Writes all buffers at the offset. Returns false if the caller must do a buffered write instead. */
  write(path: string, offset: number, buffers: readonly Buffer[]): Promise<boolean>
  /** Closes the file that was last written. */
  close(): Promise<void>
}

/** Callers must write one at a time, because writes share the slab. */
export function directWriter(): DirectWriter {
  let isSupported = fs.constants.O_DIRECT !== undefined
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
      isSupported = !isErrno(cause, 'EINVAL') // unsupported on tmpfs and some network file systems
    }
    return file?.fd
  }
  return {
    close,
    async write(path, offset, buffers) {
      const length = buffers.reduce((sum, { length }) => sum + length, 0)
      const fits = length >= DIRECT_BYTES_MIN && length <= SLAB_BYTES
      if (!isSupported || !fits || length % ALIGN_BYTES !== 0 || offset % ALIGN_BYTES !== 0) return false
      slab ??= paged(SLAB_BYTES)
      const fd = await open(path)
      if (fd === undefined) return false
      try {
        let rest = alignedPages(buffers, slab)
        for (let at = offset; rest.length > 0;) {
          const { bytesWritten } = await writevFd(fd, rest, at)
          // A full disk accepts only a part; the buffered write reports the error.
          if (bytesWritten === 0 || bytesWritten % ALIGN_BYTES !== 0) return false
          at += bytesWritten
          rest = after(rest, bytesWritten)
        }
        return true
      } catch (cause) {
        if (!isErrno(cause, 'EINVAL')) throw cause
        isSupported = false // the device needs a different alignment
        return false
      }
    }
  }
}

/** The same bytes as page-aligned buffers. Unaligned parts are copied to the slab. */
function alignedPages(buffers: readonly Buffer[], slab: Buffer): Buffer[] {
  const pieces: Buffer[] = []
  let [from, to] = [0, 0]
  const flushSlab = (): void => {
    if (to > from) pieces.push(slab.subarray(from, to))
    from = to
  }
  for (const bytes of buffers) {
    const pages = bytes.subarray(0, bytes.length - (bytes.length % ALIGN_BYTES))
    const isAligned = to % ALIGN_BYTES === 0 && pages.length > 0 && isPaged(pages)
    if (isAligned) {
      flushSlab()
      pieces.push(pages)
    }
    const rest = isAligned ? bytes.subarray(pages.length) : bytes
    copyInto(slab, rest, to)
    to += rest.length
  }
  flushSlab()
  return pieces
}

/** The remainder of `buffers` after `written` bytes. */
export function after(buffers: readonly Buffer[], written: number): Buffer[] {
  let rest = written
  let i = 0
  while (i < buffers.length && rest >= (buffers[i] as Buffer).length) rest -= (buffers[i++] as Buffer).length
  const left = buffers.slice(i)
  if (rest > 0) left[0] = (left[0] as Buffer).subarray(rest)
  return left
}
