/**
 * Consistent reads of files that may be changing: yields the content as of open. A recently modified file is
 * checksummed while it is read; if it changes, its prefix is reread, and a pure append is accepted.
 */
import { type BigIntStats, closeSync, constants, fdatasyncSync, fstatSync, openSync, readSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { CairnError } from '@cairn/core'
import { CHUNK_BYTES, type SmallSource } from '../tree/file.ts'
import { diskError } from './error.ts'

export interface ReadFileOptions {
  /** The path as the filesystem takes it. */
  fsPath: string | Buffer
  /** The flags of `open`, besides those for reading. */
  flags: number
  memory: Memory
  /** Whether to write the file's dirty pages to the disk before it is read. */
  shouldFlush?: ((stats: BigIntStats, openedMs: number) => boolean) | undefined
  /** Called after a file was read, with its stats as of open. */
  onRead: (stats: BigIntStats, openedMs: number, wasFlushed: boolean) => void
}

export type Memory = (length: number) => Buffer

/** With O_NONBLOCK, since a pipe in the file's place must not hang the walk. */
const READ = constants.O_RDONLY | constants.O_NONBLOCK
/** Size limit for synchronous calls. A cached read takes 0.1 ms, less than the calls in the thread pool. */
export const SMALL_BYTES = 512 * 1024
/** Attempts to read a small file that keeps changing. */
const SMALL_TRIES_MAX = 3
/**
 * A file modified within this time, plus the time a slow disk needs to read it, may change again. Only then
 * is the checksum worth its half millisecond per MiB.
 */
const RECENT_MS = 10_000
const SLOW_BYTES_PER_MS = 10_000

/**
 * Yields a file in chunks, reading one ahead.
 * @throws CairnError FILE_CHANGED if its original content cannot be established
 */
export async function* contentOf(path: string, options: ReadFileOptions): AsyncGenerator<Uint8Array, void> {
  let file: FileHandle | undefined
  let next: Promise<Buffer> | undefined
  try {
    const openedMs = Date.now()
    file = await open(options.fsPath, READ | options.flags)
    const before = await file.stat({ bigint: true })
    if (!before.isFile()) throw changed(path)
    const wasFlushed = options.shouldFlush?.(before, openedMs) === true && tryFlush(file.fd)
    const size = Number(before.size)
    let sum = wasRecentlyModified(before, openedMs) ? 0 : undefined
    next = readPiece(file, options.memory(pieceBytes(size)), 0)
    for (let offset = 0; offset < size;) {
      const piece = await next
      if (piece.length === 0) throw changed(path)
      offset += piece.length
      next = readPiece(file, options.memory(pieceBytes(size - offset)), offset)
      next.catch(() => {}) // the loop awaits it, unless the consumer leaves early
      if (sum !== undefined) sum = crc32(piece, sum)
      yield piece
    }
    await checkEnd(file, path, { before, sum, extraBytes: (await next).length })
    options.onRead(before, openedMs, wasFlushed)
  } catch (cause) {
    throw diskError(cause, path)
  } finally {
    await next?.catch(() => {})
    await file?.close()
  }
}

/** False if the file system cannot flush the file. It can be read all the same. */
function tryFlush(file: number): boolean {
  try {
    fdatasyncSync(file)
    return true
  } catch {
    return false
  }
}

function wasRecentlyModified({ mtimeMs, size }: BigIntStats, nowMs: number): boolean {
  return nowMs - Number(mtimeMs) < RECENT_MS + Number(size) / SLOW_BYTES_PER_MS
}

/** @param extraBytes bytes that were found after the expected end */
async function checkEnd(
  file: FileHandle,
  path: string,
  { before, sum, extraBytes }: { before: BigIntStats; sum: number | undefined; extraBytes: number }
): Promise<void> {
  const after = await file.stat({ bigint: true })
  const isSame = after.size === before.size && after.mtimeNs === before.mtimeNs
  if (isSame && extraBytes === 0) return
  if (isSame) {
    throw new CairnError('BAD_NAME', `${path} is longer than its reported size, like the files in /proc`, {
      hint: 'pipe its content instead: cat FILE | cairn put -'
    })
  }
  if (after.size < before.size || sum === undefined) throw changed(path)
  if ((await sumOf(file, Number(before.size))) !== sum) throw changed(path)
}

async function sumOf(file: FileHandle, size: number): Promise<number> {
  const buffer = Buffer.allocUnsafeSlow(Math.min(size, CHUNK_BYTES))
  let sum = 0
  for (let at = 0; at < size;) {
    const piece = await readPiece(file, buffer.subarray(0, size - at), at)
    if (piece.length === 0) break
    sum = crc32(piece, sum)
    at += piece.length
  }
  return sum
}

/** As `contentOf`, but a small file is read synchronously and comes in one piece. */
export function contentSync(path: string, options: ReadFileOptions): SmallSource {
  return {
    readSmall: () => readSmall(path, options),
    [Symbol.asyncIterator]: () => piecesSync(path, options)
  }
}

async function* piecesSync(path: string, options: ReadFileOptions): AsyncGenerator<Uint8Array, void> {
  const bytes = readSmall(path, options)
  if (bytes === undefined) yield* contentOf(path, options)
  else if (bytes.length > 0) yield bytes
}

/** Reads a small file whole. Undefined if it is too large or changes on every attempt. */
function readSmall(path: string, options: ReadFileOptions): Buffer | undefined {
  try {
    return readSmallSync(path, options)
  } catch (cause) {
    throw diskError(cause, path)
  }
}

function readSmallSync(path: string, options: ReadFileOptions): Buffer | undefined {
  const { fsPath, flags, memory, shouldFlush, onRead } = options
  const file = openSync(fsPath, READ | flags)
  try {
    for (let tries = 0; tries < SMALL_TRIES_MAX; tries++) {
      const openedMs = Date.now()
      const before = fstatSync(file, { bigint: true })
      if (!before.isFile()) throw changed(path)
      if (before.size > SMALL_BYTES) return undefined
      const wasFlushed = shouldFlush?.(before, openedMs) === true && tryFlush(file)
      const size = Number(before.size)
      const buffer = memory(size + 1) // one byte more, to see whether the file grows
      let filled = readSync(file, buffer, 0, buffer.length, 0)
      for (let more = filled; more > 0 && filled < size; filled += more) {
        more = readSync(file, buffer, filled, buffer.length - filled, filled)
      }
      const after = fstatSync(file, { bigint: true })
      if (after.mtimeNs !== before.mtimeNs || after.size !== before.size || filled !== size) continue
      onRead(before, openedMs, wasFlushed)
      return buffer.subarray(0, filled)
    }
    return undefined
  } finally {
    closeSync(file)
  }
}

/** Two alternating buffers, allocated lazily. */
export function doubleBuffer(): Memory {
  let [last, first]: (Buffer | undefined)[] = []
  return (length) => {
    const buffer = first ?? Buffer.allocUnsafeSlow(CHUNK_BYTES)
    first = last
    last = buffer
    return buffer.subarray(0, length)
  }
}

/** The next piece's length: at most a chunk, and at the end one byte more, to see whether the file grows. */
function pieceBytes(left: number): number {
  return Math.min(CHUNK_BYTES, Math.max(left, 1))
}

/** Fills the buffer. The result is empty only at the end of the file. */
async function readPiece(file: FileHandle, buffer: Buffer, offset: number): Promise<Buffer> {
  let filled = 0
  while (filled < buffer.length) {
    const { bytesRead } = await file.read(buffer, filled, buffer.length - filled, offset + filled)
    if (bytesRead === 0) break
    filled += bytesRead
  }
  return buffer.subarray(0, filled)
}

function changed(path: string): CairnError {
  return new CairnError('FILE_CHANGED', `${path} changed while it was read`, {
    hint: 'run the command again when nothing is writing to the file'
  })
}
