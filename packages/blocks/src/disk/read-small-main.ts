/**
 * The read of a batch of small files, with their digests. Threads run the source text of this function, so
 * its dependencies are parameters. It handles only the usual case: a file that fails or has changed since
 * the walk examined it gets no result, and the general path reads it again.
 */
import type Crypto from 'node:crypto'
import type Fs from 'node:fs'
import type { DigestName, Digests } from '../digests/digests.ts'

export interface SmallRead extends Pick<Fs.BigIntStats, 'dev' | 'ino' | 'mtimeNs' | 'ctimeNs'> {
  /** A `Buffer` arrives in a thread as a plain array of bytes, which the file system calls take too. */
  readonly path: string | Buffer
  readonly size: number
  /** The offset of its bytes in the batch. */
  readonly start: number
  /** Whether to write its dirty pages to the disk first. */
  readonly flush: boolean
}

export interface SmallReads {
  readonly files: readonly SmallRead[]
  readonly digests: readonly DigestName[]
  /** Has a spare byte after the last file, by which a read shows that a file is longer than its size. */
  readonly bytes: Uint8Array<ArrayBuffer>
}

/** The memory of the batch, and the digests of each file that was read. */
export type SmallResults = [bytes: SmallReads['bytes'], digests: (Digests | undefined)[]]

export function smallFilesReader(
  fs: typeof Fs,
  { hash }: typeof Crypto
): (batch: SmallReads) => SmallResults {
  const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = fs.constants

  const isSameFile = (descriptor: number, file: SmallRead): boolean => {
    const { dev, ino, size, mtimeNs, ctimeNs } = fs.fstatSync(descriptor, { bigint: true })
    const hasSameTimes = mtimeNs === file.mtimeNs && ctimeNs === file.ctimeNs
    return hasSameTimes && dev === file.dev && ino === file.ino && Number(size) === file.size
  }
  const read = (file: SmallRead, bytes: Uint8Array): boolean => {
    try {
      const descriptor = fs.openSync(file.path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK)
      try {
        if (file.flush) fs.fdatasyncSync(descriptor)
        const length = fs.readSync(descriptor, bytes, file.start, file.size + 1, 0)
        return length === file.size && isSameFile(descriptor, file)
      } finally {
        fs.closeSync(descriptor)
      }
    } catch {
      return false // the general path tolerates the error, or reports it
    }
  }

  return ({ files, digests, bytes }) => [
    bytes,
    files.map((file) => {
      if (!read(file, bytes)) return undefined
      const content = bytes.subarray(file.start, file.start + file.size)
      return Object.fromEntries(digests.map((name) => [name, hash(name, content)]))
    })
  ]
}
