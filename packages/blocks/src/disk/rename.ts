/**
 * `rename` that waits for other programs on Windows. It refuses a rename while a virus scanner, an indexer or
 * a reader has either file open, usually for some milliseconds.
 */
import type { PathLike } from 'node:fs'
import { rename } from 'node:fs/promises'
import { setTimeout as wait } from 'node:timers/promises'

/** The errors that Windows gives for an open file. It also gives the first two for a lack of permission. */
const IN_USE = ['EPERM', 'EACCES', 'EBUSY']
/** The pauses between attempts, ms. Their sum is far below the time after which a disk counts as hung. */
const PAUSES_MS = [5, 20, 75, 200, 400, 800, 1_000, 1_000, 1_500]

export async function renameWithRetry(from: PathLike, to: PathLike, pausesMs = PAUSES_MS): Promise<void> {
  for (const pauseMs of process.platform === 'win32' ? pausesMs : []) {
    try {
      return await rename(from, to)
    } catch (cause) {
      if (!IN_USE.includes((cause as NodeJS.ErrnoException).code ?? '')) throw cause
    }
    await wait(pauseMs)
  }
  await rename(from, to)
}
