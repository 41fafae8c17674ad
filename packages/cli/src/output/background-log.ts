/**
 * Asynchronous writes to a log file. Node writes stdout and stderr synchronously if they are files, so a log
 * on a hung disk would freeze the node with the very line that reports the hang.
 */
import { fstatSync, statSync, write } from 'node:fs'
import { promisify } from 'node:util'
import { withTime } from './log-time.ts'

const writeFd = promisify(write)

/** Text that may wait for the disk, in characters. Further lines are dropped and counted. */
const QUEUED_CHARS_MAX = 1024 * 1024

export interface BackgroundLog {
  write(fd: number, text: string): void
  /** Resolves once nothing is queued. */
  flushed(): Promise<void>
}

/** Whether a descriptor is a file on the file system of `folder`. */
export function isFileIn(fd: number, folder: string): boolean {
  const file = fstatSync(fd, { bigint: true })
  return file.isFile() && file.dev === statSync(folder, { bigint: true }).dev
}

export function createBackgroundLog(
  append: (fd: number, text: string) => Promise<unknown> = writeFd
): BackgroundLog {
  let last: Promise<unknown> = Promise.resolve()
  let queued = 0
  let dropped = 0
  return {
    write(fd, line) {
      if (queued >= QUEUED_CHARS_MAX) return void dropped++
      const text =
        dropped === 0 ? line : withTime(`warning: ${dropped} lines of this log were dropped\n`) + line
      dropped = 0
      queued += text.length
      last = last
        .then(() => append(fd, text))
        .catch(() => dropped++)
        .finally(() => {
          queued -= text.length
        })
    },
    flushed: async () => void (await last)
  }
}
