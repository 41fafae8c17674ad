/** Low-level file output: positional reads and writes, detection of sparse regions, and attributes. */
import type { FileHandle } from 'node:fs/promises'
import { BLOCK_BYTES_MAX } from '@cairn/core'
import type { Attributes } from '../dag/attributes.ts'
import { directoryCalls } from './directory-calls.ts'
import { onDisk } from './error.ts'
import { setMode } from './mode.ts'
import { diskPath } from './path.ts'

export async function readAt(file: FileHandle, start: number, length: number): Promise<Uint8Array> {
  const buffer = Buffer.allocUnsafeSlow(length)
  let filled = 0
  while (filled < length) {
    const { bytesRead } = await file.read(buffer, filled, length - filled, start + filled)
    if (bytesRead === 0) break
    filled += bytesRead
  }
  return buffer.subarray(0, filled)
}

export async function writeAll(file: FileHandle, bytes: Uint8Array, start: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    const { bytesWritten } = await file.write(bytes, done, bytes.length - done, start + done)
    done += bytesWritten
  }
}

/** Whether all bytes are zeros. These are not written: the file is made long enough, with holes. */
export function isZeros(bytes: Uint8Array): boolean {
  return bytes[0] === 0 && Buffer.compare(bytes, ZEROS.subarray(0, bytes.length)) === 0
}

const ZEROS = Buffer.alloc(BLOCK_BYTES_MAX)

/** Sets mode and time. A symlink has a time but no mode, and some disks keep no modes. */
export async function setAttributes(
  path: string,
  { mode, mtime }: Attributes = {},
  { lstat, chmod, lutimes } = directoryCalls()
): Promise<void> {
  if (mode === undefined && mtime === undefined) return
  const fsPath = diskPath(path)
  await onDisk(path, async () => {
    const isLink = (await lstat(fsPath)).isSymbolicLink()
    if (mode !== undefined && !isLink) await setMode(fsPath, mode, chmod)
    if (mtime !== undefined) await lutimes(fsPath, timeText(mtime), timeText(mtime))
  })
}

/** Passed as text: Node replaces a negative number, a time before 1970, with the current time. */
export function timeText({ seconds, nanoseconds }: NonNullable<Attributes['mtime']>): string {
  return String(seconds + nanoseconds / 1e9)
}
