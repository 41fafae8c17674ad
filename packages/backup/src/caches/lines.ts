/** The lines of a cache file, by their offsets. Reading them in order takes one system call for many. */
import type { CacheFile } from './cache-file.ts'

const NEWLINE = 0x0a
/** The read-ahead. The longest line has a path of 4,096 escaped bytes. */
const WINDOW_BYTES = 64 * 1024

export interface Lines {
  /** The line without its newline, valid until the next call. Undefined after the last. */
  at(offset: number): Buffer | undefined
  close(): void
}

/** Passes each line to `onLine`, as `CacheFile.open` does with pieces. */
export async function openLines(
  file: CacheFile,
  onLine: (line: Buffer, offset: number) => void
): Promise<Lines | undefined> {
  const body = await file.open((piece, { offset, isLast }) => {
    const length = isLast ? piece.length : piece.lastIndexOf(NEWLINE) + 1
    for (let at = 0, end = 0; at < length; at = end + 1) {
      end = lineEnd(piece, at)
      onLine(piece.subarray(at, end), offset + at)
    }
    return length
  })
  if (body === undefined) return undefined
  const buffer = Buffer.allocUnsafeSlow(WINDOW_BYTES)
  let window: Buffer = buffer.subarray(0, 0)
  let start = 0
  return {
    at(offset) {
      const end = offset < start ? -1 : window.indexOf(NEWLINE, offset - start)
      if (end !== -1) return window.subarray(offset - start, end)
      window = body.read(buffer, offset)
      start = offset
      const length = lineEnd(window, 0)
      return length === 0 || length === WINDOW_BYTES ? undefined : window.subarray(0, length)
    },
    close: body.close
  }
}

function lineEnd(bytes: Buffer, start: number): number {
  const end = bytes.indexOf(NEWLINE, start)
  return end === -1 ? bytes.length : end
}
