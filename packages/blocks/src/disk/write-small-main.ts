/**
 * The write of a batch of small files, from the creation of their parts to the renames. Threads run the
 * source text of this function, so its dependency is a parameter. It handles only the usual case, and
 * reports how far each file has come.
 */
import type Fs from 'node:fs'

/** A `Buffer` arrives in a thread as a plain array of bytes, which the file system calls take too. */
type Path = string | Buffer

export interface SmallFile {
  readonly path: Path
  readonly part: Path
  readonly partMode: number
  /** Its bytes in those of the batch. A file of zeros has none, and is written as a hole. */
  readonly start: number
  readonly end: number
  readonly size: number
  readonly mode: number | undefined
  /** Seconds since 1970. */
  readonly mtime: string | undefined
}

export interface SmallFiles {
  readonly files: readonly SmallFile[]
  readonly bytes: Uint8Array
}

export interface SystemError {
  readonly code: string | undefined
  readonly message: string
  readonly syscall: string | undefined
}

/** The last step that has succeeded. A failure of the next one is left to the general path. */
export type Step = 'none' | 'written' | 'synced' | 'renamed'

/** @param unsupportedSyncs the codes of a file system that needs no syncs */
export function smallFilesWriter(
  fs: typeof Fs,
  unsupportedSyncs: readonly string[]
): (batch: SmallFiles) => Promise<(Step | SystemError)[]> {
  const { O_CREAT, O_EXCL, O_NOFOLLOW, O_NONBLOCK, O_WRONLY } = fs.constants
  const portable = (error: unknown): SystemError => {
    const { code, message, syscall } = error as NodeJS.ErrnoException
    return { code, message, syscall }
  }

  const write = ({ part, partMode, start, end, size }: SmallFile, bytes: Uint8Array): Step | SystemError => {
    try {
      const descriptor = fs.openSync(part, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, partMode)
      try {
        // ext4 starts to write a file when it is closed after a truncation to zero (`auto_da_alloc`).
        // Otherwise each sync would allocate the file's blocks, and need a journal commit of its own.
        fs.ftruncateSync(descriptor, start === end ? size : 0)
        for (let at = start; at < end;) at += fs.writeSync(descriptor, bytes, at, end - at, at - start)
      } finally {
        fs.closeSync(descriptor)
      }
      return 'written'
    } catch (error) {
      return portable(error).code === 'EEXIST' ? 'none' : portable(error)
    }
  }
  const reopen = ({ part, mode, mtime }: SmallFile): number | undefined => {
    let descriptor: number | undefined
    try {
      descriptor = fs.openSync(part, O_WRONLY | O_NOFOLLOW | O_NONBLOCK)
      if (mtime !== undefined) fs.futimesSync(descriptor, mtime, mtime)
      if (mode !== undefined) fs.fchmodSync(descriptor, mode)
      return descriptor
    } catch {
      if (descriptor !== undefined) fs.closeSync(descriptor)
      return undefined // the general path tolerates the error, or reports it
    }
  }
  /** A failed sync is final, because a second one could succeed without having written anything. */
  const sync = (descriptor: number): Promise<Step | SystemError> =>
    new Promise<Step>((resolve, reject) =>
      fs.fsync(descriptor, (error) => (error ? reject(error) : resolve('synced')))
    ).catch((error) => (unsupportedSyncs.includes(error.code) ? 'synced' : portable(error)))
  const rename = ({ part, path }: SmallFile): Step => {
    try {
      fs.renameSync(part, path)
      return 'renamed'
    } catch {
      return 'synced' // the general path retries, or reports the error
    }
  }

  // All attributes are set before the first sync, so a journaling file system commits once for the batch.
  return async ({ files, bytes }) => {
    const written = files.map((file) => write(file, bytes))
    const descriptors = files.map((file, i) => (written[i] === 'written' ? reopen(file) : undefined))
    const synced = await Promise.all(
      written.map((step, i) => (descriptors[i] === undefined ? step : sync(descriptors[i])))
    )
    for (const descriptor of descriptors) if (descriptor !== undefined) fs.closeSync(descriptor)
    return synced.map((step, i) => (step === 'synced' ? rename(files[i] as SmallFile) : step))
  }
}
