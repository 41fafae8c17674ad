/**
 * Files in HOME/cache. Each has a line with its SHA-256, a line with its key, and a body. A body can be
 * larger than all other memory of a run, so it is read and written in pieces.
 */
import { createHash } from 'node:crypto'
import { closeSync, openSync, readSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, stat, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as nextTick } from 'node:timers/promises'
import { ifExists, replaceFile } from '@cairn/blocks/node'
import type { LimitTracker } from './incremental-limits.ts'
import { createSpool, PIECE_BYTES } from './spool.ts'

export interface CacheFile {
  /** Empty if the file is unreadable or fails its checksum. */
  read(): Promise<Buffer>
  /**
   * Passes the body to `index` in pieces, and leaves the file open. Undefined if the file is unreadable or
   * fails its checksum, in which case those pieces are void.
   */
  open(index: Indexer): Promise<Body | undefined>
  write(body: Iterable<Uint8Array>): Promise<void>
  createWriter(): BodyWriter
  /** Counts as a write for the eviction. */
  touch(): Promise<void>
}

/** Returns the number of bytes that it has taken. The next piece starts with the others. */
export type Indexer = (piece: Buffer, at: { offset: number; isLast: boolean }) => number

/** A cache file is only ever replaced, so an open one stays as it was checked. */
export interface Body {
  /** Returns the filled part of the buffer, which is empty after `close`. */
  read(into: Buffer, offset: number): Buffer
  close(): void
}

export interface BodyWriter {
  /** Copies the bytes. If the disk refuses them, `commit` fails. */
  append(bytes: Uint8Array): void
  /** Reads what was appended. Undefined after a failure of the disk. */
  read(offset: number, length: number): Buffer | undefined
  /** Replaces the file. An empty body removes it. */
  commit(): Promise<void>
  close(): void
}

interface CacheFileId {
  /** Selects the file. */
  key: string
  extension: string
  /** Follows the key in its line. A file that was written with other settings counts as empty. */
  settings?: string
}

/** An obsolete format of the stat cache, which may have missed writes through a memory mapping. */
const OBSOLETE_EXTENSION = '.stats'
/** The first line. */
const CHECKSUM_BYTES = 65

export function openCacheFile(
  home: string,
  { key, extension, settings = '' }: CacheFileId,
  limits: LimitTracker
): CacheFile {
  const directory = join(home, 'cache')
  const path = join(directory, `${createHash('sha256').update(key).digest('hex').slice(0, 32)}.${extension}`)
  const keyLine = `${key}${settings}\n`
  const bodyStart = CHECKSUM_BYTES + Buffer.byteLength(keyLine)
  const startChecksum = () => createHash('sha256').update(keyLine)
  const headerOf = (checksum: ReturnType<typeof startChecksum>) =>
    Buffer.from(`${checksum.digest('hex')}\n${keyLine}`)

  const createWriter = (): BodyWriter => {
    const checksum = startChecksum()
    const spool = createSpool(`${path}.${process.pid}.spool`, (piece) => checksum.update(piece))
    return {
      append: spool.append,
      read: spool.read,
      async commit() {
        const pieces = spool.end()
        if (pieces === undefined) return await rm(path, { force: true })
        await mkdir(directory, { recursive: true, mode: 0o700 })
        // Flushed, or a power cut after a backup would make the next one read every file.
        await replaceFile(path, chain(headerOf(checksum), pieces), { flush: true })
        await evict(directory, extension, limits)
      },
      close: spool.close
    }
  }
  const scan = async (file: number, index: Indexer): Promise<boolean> => {
    const [checksum, buffer] = [startChecksum(), Buffer.allocUnsafeSlow(PIECE_BYTES)]
    for (let offset = 0, isLast = false; !isLast; await nextTick()) {
      const bytes = buffer.subarray(0, readSync(file, buffer, 0, buffer.length, bodyStart + offset))
      isLast = bytes.length < buffer.length
      const piece = bytes.subarray(0, index(bytes, { offset, isLast }))
      if (piece.length === 0) break
      checksum.update(piece)
      offset += piece.length
    }
    const header = Buffer.alloc(bodyStart)
    readSync(file, header, 0, bodyStart, 0)
    return headerOf(checksum).equals(header)
  }
  return {
    createWriter,
    async read() {
      const bytes = await readFile(path).catch(() => Buffer.alloc(0))
      const body = bytes.subarray(bodyStart)
      return headerOf(startChecksum().update(body)).equals(bytes.subarray(0, bodyStart))
        ? body
        : Buffer.alloc(0)
    },
    async open(index) {
      let file: number | undefined
      try {
        file = openSync(path, 'r')
        if (await scan(file, index)) return bodyOf(file, bodyStart)
      } catch (error) {
        if ((error as NodeJS.ErrnoException).syscall === undefined) throw error
      }
      if (file !== undefined) closeSync(file)
      return undefined
    },
    async write(body) {
      const writer = createWriter()
      try {
        for (const part of body) writer.append(part)
        await writer.commit()
      } finally {
        writer.close()
      }
    },
    async touch() {
      const usedAt = new Date()
      await ifExists(utimes(path, usedAt, usedAt))
    }
  }
}

function* chain(first: Uint8Array, rest: Iterable<Uint8Array>): Generator<Uint8Array, void> {
  yield first
  yield* rest
}

function bodyOf(file: number, start: number): Body {
  let isOpen = true
  return {
    read: (into, offset) =>
      into.subarray(0, isOpen ? readSync(file, into, 0, into.length, start + offset) : 0),
    close() {
      if (isOpen) closeSync(file)
      isOpen = false
    }
  }
}

async function evict(directory: string, extension: string, { max, exceeded }: LimitTracker): Promise<void> {
  const names: string[] = []
  for (const name of await readdir(directory)) {
    if (name.endsWith(OBSOLETE_EXTENSION)) await rm(join(directory, name), { force: true })
    else if (name.includes(`.${extension}`)) names.push(name)
  }
  if (names.length <= max.folders) return
  exceeded.add('folders')
  const aged = await Promise.all(
    names.map(async (name) => ({ name, ms: (await stat(join(directory, name))).mtimeMs }))
  )
  aged.sort((a, b) => b.ms - a.ms)
  for (const { name } of aged.slice(max.folders)) await rm(join(directory, name), { force: true })
}
