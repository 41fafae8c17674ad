/**
 * Detection of removed, replaced, truncated or modified segment files. An open descriptor still works after
 * an unlink or unmount, so only a stat of the path reveals these.
 */
import type { Stats } from 'node:fs'
import { stat } from 'node:fs/promises'

/** The change to a segment's file. `replaced`: a different inode. `written`: modified externally. */
export type Change = 'gone' | 'replaced' | 'shorter' | 'written'

export interface Expected {
  /** Minimum expected size in bytes. */
  size: number
  /** Whether the segment is immutable. */
  sealed: boolean
}

type File = Pick<Stats, 'dev' | 'ino' | 'size' | 'mtimeMs'>

export class Presence {
  readonly #files = new Map<string, File & { sealed: boolean }>()

  /** Records the expected state of a file. */
  record(path: string, { dev, ino, size, mtimeMs }: File, sealed = false): void {
    this.#files.set(path, { dev, ino, size, mtimeMs, sealed })
  }

  forget(path: string): void {
    this.#files.delete(path)
  }

  /** Undefined if the file is as expected. An external write is reported once. */
  async check(
    path: string,
    { size, sealed }: Expected
  ): Promise<{ change: Change; size: number } | undefined> {
    const found = await statIfExists(path)
    if (found === undefined) return { change: 'gone', size: 0 }
    const known = this.#files.get(path)
    const isSame = known === undefined || (known.dev === found.dev && known.ino === found.ino)
    const isUntouched = known?.size === found.size && known.mtimeMs === found.mtimeMs
    // FAT and some network file systems occasionally change inode numbers.
    if (!isSame && !isUntouched) return { change: 'replaced', size: found.size }
    if (found.size < size) return { change: 'shorter', size: found.size }
    this.record(path, found, sealed)
    return known?.sealed && !isUntouched ? { change: 'written', size: found.size } : undefined
  }
}

/** Undefined if the file or its device is gone. @throws any other error */
export async function statIfExists(path: string): Promise<Stats | undefined> {
  try {
    return await stat(path)
  } catch (cause) {
    const gone = ['ENOENT', 'ENOTDIR', 'ENODEV', 'ENXIO', 'ESTALE', 'EIO', 'ENOTCONN', 'ESHUTDOWN']
    if (gone.includes((cause as NodeJS.ErrnoException).code ?? '')) return undefined
    throw cause
  }
}
