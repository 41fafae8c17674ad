/**
 * Download resumption: finds the blocks that a file on disk already contains, so they are not fetched again.
 */
import { constants, type Stats } from 'node:fs'
import { type FileHandle, lstat, open, unlink } from 'node:fs/promises'
import { BLOCK_BYTES_MAX, CairnError, isError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { CODECS, type GetBlock, verifyBlock } from '../dag/cid.ts'
import { type FilePart, readParts } from '../dag/read-file.ts'
import { diskError, onDisk, systemCode } from './error.ts'
import { setMode } from './mode.ts'
import { diskPath } from './path.ts'
import { readAt } from './write-file.ts'

/** Read-ahead per file, in blocks. */
export const READ_AHEAD_PER_FILE = 16

/** The mode of a part until it gets that of its file. */
export const PART_MODE = 0o600

export async function statOf(path: string): Promise<Stats | undefined> {
  try {
    return await lstat(diskPath(path))
  } catch (cause) {
    if (isError(cause) && systemCode(cause) === 'ENOENT') return undefined
    throw diskError(cause, path)
  }
}

export async function openPart(part: string, mode: number): Promise<FileHandle> {
  const existing = await statOf(part)
  const fsPath = diskPath(part)
  // A hard link, symlink or pipe is not a partial download: unlink it instead of writing through it.
  if (existing !== undefined && (!existing.isFile() || existing.nlink !== 1)) await unlink(fsPath)
  // A restore that ended during the sync has left the part with its final mode.
  else if (existing !== undefined && (existing.mode & PART_MODE) !== PART_MODE)
    await setMode(fsPath, PART_MODE)
  return await open(fsPath, constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW, mode)
}

/** The leaf, if the file already has its bytes at the right offset. */
export async function localPart(
  file: FileHandle,
  part: FilePart,
  length: number
): Promise<Uint8Array | undefined> {
  const { cid, start, size } = part
  if (cid.code !== CODECS.raw || size === undefined || size > BLOCK_BYTES_MAX || start + size > length)
    return undefined
  const bytes = await readAt(file, start, size)
  return isBlock(cid, bytes) ? bytes : undefined
}

function isBlock(cid: CID, bytes: Uint8Array): boolean {
  try {
    verifyBlock(cid, bytes)
    return true
  } catch (error) {
    if (CairnError.is(error, 'BLOCK_CORRUPT')) return false
    throw error
  }
}

/** Whether the file at `path` has exactly the content of `cid`. Fetches only interior nodes, not leaves. */
export async function sameContent(
  job: { getBlock: GetBlock },
  path: string,
  cid: CID,
  length: number
): Promise<boolean> {
  const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK
  const file = await onDisk(path, () => open(diskPath(path), flags))
  try {
    if (cid.code === CODECS.raw)
      return length <= BLOCK_BYTES_MAX && isBlock(cid, await readAt(file, 0, length))
    const getPart = async (part: FilePart): Promise<Uint8Array> => {
      if (part.cid.code !== CODECS.raw) return await job.getBlock(part.cid)
      const local = await localPart(file, part, length)
      if (local === undefined) throw new MismatchError()
      return local
    }
    let end = 0
    for await (const { start, bytes, part } of readParts(cid, getPart, { readAhead: READ_AHEAD_PER_FILE })) {
      const inline = part.cid.code !== CODECS.raw
      if (inline && !Buffer.from(await readAt(file, start, bytes.length)).equals(bytes)) return false
      end = start + bytes.length
    }
    return end === length
  } catch (error) {
    if (error instanceof MismatchError) return false
    throw error
  } finally {
    await file.close()
  }
}

/** Ends a comparison early. It is never thrown out of this file. */
class MismatchError extends Error {}
