/**
 * The log file of a node without a terminal. Every line has its time, and a start appends. A full file is
 * copied to `NAME.1.log` and then truncated. It is not renamed, because it is often the process's stderr too,
 * to which Node writes fatal errors.
 */
import { appendFile, appendFileSync, fstat, openSync } from 'node:fs'
import { copyFile, mkdir, readFile, truncate } from 'node:fs/promises'
import { dirname } from 'node:path'
import { Writable } from 'node:stream'
import { promisify } from 'node:util'
import { type BackgroundLog, createBackgroundLog } from './background-log.ts'
import { withTime } from './log-time.ts'

/** The size at which a log is rotated, bytes: about 50,000 lines. Both files take twice that. */
const LOG_BYTES_MAX = 5_000_000

export interface LogFile {
  /** Writes synchronously, so that an error reaches the file before the process ends. */
  stream: Writable & { fd: number }
  /** Writes without blocking, and rotates the file. */
  background: BackgroundLog
}

const previousOf = (path: string): string => `${path.replace(/\.log$/, '')}.1.log`

/**
 * Opens a log for the rest of the process. A full file is rotated at once, which bounds the log of a service
 * that fails at every start.
 */
export async function openLogFile(path: string, bytesMax = LOG_BYTES_MAX): Promise<LogFile> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  const fd = openSync(path, 'a', 0o600)
  const append = (text: string) => promisify(appendFile)(fd, text)
  const rotateIfFull = async (): Promise<void> => {
    if ((await promisify(fstat)(fd)).size < bytesMax) return
    // On a full disk the newer lines matter more.
    const failure = await copyFile(path, previousOf(path)).catch((error: Error) => error)
    await truncate(path) // Windows cannot truncate through a descriptor that appends
    if (failure) await append(withTime(`warning: the older lines of this log are lost: ${failure.message}\n`))
  }
  await rotateIfFull()
  const queue = createBackgroundLog((_fd, text) => rotateIfFull().then(() => append(text)))
  const stream = new Writable({
    write(text: Buffer, _encoding, done) {
      try {
        appendFileSync(fd, withTime(`${text}`))
      } catch {
        // There is nowhere to report it, and a full disk must not stop the node.
      }
      done()
    }
  })
  return {
    stream: Object.assign(stream, { fd }),
    background: { ...queue, write: (to, text) => queue.write(to, withTime(text)) }
  }
}

/** The text that was written since the log had this size, even if it was rotated meanwhile. */
export async function readLogSince(path: string, size: number): Promise<string> {
  const current = await readFile(path)
  if (current.length >= size) return `${current.subarray(size)}`
  const previous = await readFile(previousOf(path)).catch(() => Buffer.alloc(0)) // the copy may have failed
  return `${previous.subarray(size)}${current}`
}
