/**
 * Segment file I/O: numbered files, a bounded pool of open descriptors, and positional reads and writes. The
 * directory is synced after every create and remove. All errors are CairnErrors.
 */
import fs from 'node:fs'
import { access, mkdir, readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { syncDirectory } from '@cairn/blocks/node'
import { CacheBypass, type Readable } from './cache-bypass.ts'
import { createStoreCounters } from './counters.ts'
import { after, type DirectWriter, directWriter } from './direct-io.ts'
import { isErrno, storeError } from './disk-errors.ts'
import { ALIGN_BYTES, IDENTITY_NAME } from './format.ts'
import { InlineReads } from './inline-reads.ts'
import { type Change, type Expected, Presence, statIfExists } from './presence.ts'
import { READ_AHEAD_BYTES, ReadAhead } from './read-ahead.ts'
import type { Position } from './record.ts'
import { Watchdog } from './watchdog.ts'

const openFd = promisify(fs.open)
const closeFd = promisify(fs.close)
const readFd = promisify(fs.read)
const writevFd = promisify(fs.writev)
const truncateFd = promisify(fs.ftruncate)
const statFd = promisify(fs.fstat)
const syncFd = promisify(fs.fdatasync)

/** Maximum open segments (each may have two descriptors): 32 GiB of data. Opening one takes about 20 µs. */
const OPEN_FILES_MAX = 128
/** Largest synchronous read. Copying this much takes about 10 µs. */
const SYNC_READ_BYTES_MAX = 64 * 1024
export const SEGMENT_NAME = /^(\d{8})\.car$/

interface OpenFile extends Readable {
  fd: Promise<number>
  users: number
  closing: boolean
}

/**
 * A short range that lies shortly before a read. If the read goes to the disk, the two are requested together
 * and share a seek. `bytes` is then set, unless the range is unreadable.
 */
export interface Lead {
  readonly offset: number
  readonly length: number
  bytes?: Buffer
}

export class Files {
  readonly directory: string
  readonly watchdog: Watchdog
  /** An open store replaces them with its caller's. */
  counters = createStoreCounters()
  /** When a segment was last read or written, on the monotonic clock. The scrub does not count. */
  usedAtMs = performance.now()
  readonly #open = new Map<number, OpenFile>()
  readonly #direct: DirectWriter | undefined
  readonly #cacheBypass: CacheBypass | undefined
  readonly #inlineReads = new InlineReads()
  readonly #readAhead = new ReadAhead()
  /** Shared scratch buffer for reads that only warm the page cache. */
  #scratch: Buffer | undefined
  readonly #presence = new Presence()
  readonly #directory: fs.Stats
  /** Callers waiting for a descriptor, because all are in use. */
  readonly #waiting: (() => void)[] = []

  private constructor(directory: string, found: fs.Stats, direct: boolean, watchdog: Watchdog) {
    this.watchdog = watchdog
    this.directory = directory
    this.#directory = found
    this.#direct = direct ? directWriter() : undefined
    this.#cacheBypass = direct ? new CacheBypass() : undefined
  }

  /** `direct`: use O_DIRECT for large reads and writes where the file system supports it. */
  static async open(
    directory: string,
    {
      direct = true,
      watchdog = new Watchdog(directory)
    }: { direct?: boolean; watchdog?: Watchdog | undefined } = {}
  ): Promise<Files> {
    try {
      await mkdir(directory, { recursive: true })
      return new Files(directory, await stat(directory), direct, watchdog)
    } catch (cause) {
      throw storeError(cause, `cannot create ${directory}`)
    }
  }

  path(segment: number): string {
    return join(this.directory, `${String(segment).padStart(8, '0')}.car`)
  }

  /** The segments that exist, with their sizes. */
  async list(): Promise<Map<number, number>> {
    const sizes = new Map<number, number>()
    for (const name of (await readdir(this.directory)).sort()) {
      const number = Number(SEGMENT_NAME.exec(name)?.[1])
      if (number === 0 || Number.isNaN(number)) continue
      const found = await stat(join(this.directory, name))
      this.#presence.record(this.path(number), found)
      sizes.set(number, found.size)
    }
    return sizes
  }

  /** Whether the directory is the one that was opened. False once it was removed or unmounted. */
  async isPresent(): Promise<boolean> {
    const found = await this.watchdog.watch(statIfExists(this.directory))
    if (found?.dev !== this.#directory.dev) return false
    // FAT may renumber a directory. A recreated directory has no identity file.
    return (
      found.ino === this.#directory.ino ||
      (await statIfExists(join(this.directory, IDENTITY_NAME))) !== undefined
    )
  }

  /** Detects external changes to a segment's file. */
  check(segment: number, expected: Expected): Promise<{ change: Change; size: number } | undefined> {
    return this.watchdog.watch(this.#presence.check(this.path(segment), expected))
  }

  /** Reads up to `length` bytes: fewer at the segment's end, and zeros for unreadable pages. */
  read(segment: number, offset: number, length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafeSlow(length)
    return readAround(bytes, offset, (part, at) => this.readInto(part, segment, at))
  }

  /** Fills the buffer, up to the end of the file. */
  async readInto<T extends Uint8Array>(bytes: T, segment: number, offset: number, lead?: Lead): Promise<T> {
    const { length } = bytes
    return this.#using(segment, `cannot read segment ${segment}`, async (fd, file) => {
      let leading: Promise<void> | undefined
      const onRequest = (): void => {
        leading ??= lead && readLead(fd, lead)
      }
      let done = 0
      try {
        if (length <= SYNC_READ_BYTES_MAX) {
          const readSync = (): number => fs.readSync(fd, bytes, 0, length, offset)
          const read = this.watchdog.isStalled ? 0 : this.#inlineReads.read(readSync)
          done = read ?? ((await this.#cache(fd, { segment, offset })) ? readSync() : 0)
        } else if (await this.#cacheBypass?.read(file, bytes, { segment, offset }, onRequest)) done = length
        while (done < length) {
          onRequest()
          const { bytesRead } = await readFd(fd, bytes, done, length - done, offset + done)
          if (bytesRead === 0) break
          done += bytesRead
        }
      } finally {
        if (leading !== undefined) await leading
      }
      return done === length ? bytes : (bytes.subarray(0, done) as T)
    })
  }

  /**
   * Reads ahead around a small block, with slack for one that crosses the end. Returns whether it is cached.
   */
  #cache(fd: number, at: Position): Promise<boolean> {
    return this.#readAhead.fetch(at, (from) => {
      this.#scratch ??= Buffer.allocUnsafeSlow(READ_AHEAD_BYTES + SYNC_READ_BYTES_MAX)
      return readFd(fd, this.#scratch, 0, this.#scratch.length, from)
    })
  }

  async write(segment: number, offset: number, buffers: readonly Buffer[]): Promise<void> {
    await this.#using(segment, `cannot write segment ${segment}`, async (fd) => {
      let rest = [...buffers]
      for (let at = offset; rest.length > 0;) {
        const { bytesWritten } = await writevFd(fd, rest, at)
        at += bytesWritten
        rest = after(rest, bytesWritten)
      }
    })
  }

  /** Like `write`, for groups: one at a time, with page-aligned offset and length. */
  async append(segment: number, offset: number, buffers: readonly Buffer[]): Promise<void> {
    for (const { length } of buffers) this.counters.bytesAppended += length
    try {
      const direct = this.#direct?.write(this.path(segment), offset, buffers)
      if (direct !== undefined && (await this.watchdog.watch(direct))) return
    } catch (cause) {
      throw storeError(cause, `cannot write segment ${segment}`)
    }
    await this.write(segment, offset, buffers)
  }

  /** Truncates a segment to `size`. Does nothing if the file is shorter or missing. */
  async truncate(segment: number, size: number): Promise<void> {
    try {
      await this.#using(segment, `cannot truncate segment ${segment}`, async (fd) => {
        if ((await statFd(fd)).size > size) await truncateFd(fd, size)
      })
    } catch (cause) {
      if (!isErrno(cause, 'ENOENT')) throw cause
    }
  }

  /** Once it resolves, all that was written to the segment is durable. A failure is final (fsyncgate). */
  async sync(segment: number): Promise<void> {
    this.counters.syncs++
    await this.#using(segment, `cannot sync segment ${segment}`, (fd) => syncFd(fd))
  }

  /** Creates a segment that begins with `page`, and makes its directory entry durable. */
  async create(segment: number, page: Buffer): Promise<void> {
    try {
      await this.#direct?.close() // closes the previous segment, which is now sealed
      this.#mayOpen(segment)
      const fd = await this.watchdog.watch(openFd(this.path(segment), 'wx+'))
      this.#open.set(segment, openFile(this.path(segment), Promise.resolve(fd)))
      this.#presence.record(this.path(segment), await statFd(fd))
    } catch (cause) {
      throw storeError(cause, `cannot create segment ${segment}`)
    }
    try {
      await this.write(segment, 0, [page])
      await this.watchdog.watch(syncDirectory(this.directory))
    } catch (cause) {
      await this.remove(segment).catch(() => undefined) // the first error is the one to report
      throw cause
    }
  }

  /** Removes a segment's file. Reads in flight can still finish. */
  async remove(segment: number): Promise<void> {
    try {
      await this.watchdog.watch(rm(this.path(segment), { force: true }))
      this.#presence.forget(this.path(segment))
      await this.#close(segment)
      await this.watchdog.watch(syncDirectory(this.directory))
    } catch (cause) {
      throw storeError(cause, `cannot remove segment ${segment}`)
    }
  }

  /** False if the file system is mounted read-only. */
  async writable(): Promise<boolean> {
    return access(this.directory, fs.constants.W_OK).then(
      () => true,
      () => false
    )
  }

  /** Closes all idle segments, to free file descriptors. */
  async closeIdle(): Promise<void> {
    for (const [segment, { users }] of [...this.#open]) if (users === 0) await this.#close(segment)
  }

  async close(): Promise<void> {
    await this.#direct?.close()
    for (const segment of [...this.#open.keys()]) await this.#close(segment)
  }

  async #using<T>(
    segment: number,
    operation: string,
    work: (fd: number, file: OpenFile) => Promise<T>
  ): Promise<T> {
    while (!this.#mayOpen(segment)) await new Promise<void>((resolve) => this.#waiting.push(resolve))
    const file = this.#acquire(segment)
    try {
      return await this.watchdog.watch(file.fd.then((fd) => work(fd, file)))
    } catch (cause) {
      throw storeError(cause, operation)
    } finally {
      file.users--
      this.#waiting.shift()?.()
      await closeUnused(file)
    }
  }

  #acquire(segment: number): OpenFile {
    const file = this.#open.get(segment) ?? openFile(this.path(segment))
    file.users++
    this.usedAtMs = performance.now()
    file.fd.catch(() => this.#forget(segment, file))
    this.#open.delete(segment) // reinsert: the map is in LRU order
    this.#open.set(segment, file)
    return file
  }

  /** Closes least recently used idle segments until this one may be opened. False if all are in use. */
  #mayOpen(segment: number): boolean {
    if (this.#open.has(segment)) return true
    for (const [other, file] of this.#open) {
      if (this.#open.size < OPEN_FILES_MAX) break
      if (file.users > 0) continue
      this.#forget(other, file)
      file.closing = true
      closeUnused(file).catch(() => undefined) // it was only read from
    }
    return this.#open.size < OPEN_FILES_MAX
  }

  #forget(segment: number, file: OpenFile): void {
    if (this.#open.get(segment) === file) this.#open.delete(segment)
  }

  async #close(segment: number): Promise<void> {
    const file = this.#open.get(segment)
    if (file === undefined) return
    this.#open.delete(segment)
    file.closing = true
    await closeUnused(file)
  }
}

function readLead(fd: number, lead: Lead): Promise<void> {
  return readFd(fd, Buffer.allocUnsafeSlow(lead.length), 0, lead.length, lead.offset).then(
    ({ buffer, bytesRead }) => {
      if (bytesRead === lead.length) lead.bytes = buffer
    },
    () => undefined // the caller reads the range by itself, which reports the error
  )
}

async function closeUnused(file: OpenFile): Promise<void> {
  if (!file.closing || file.users > 0) return
  file.users = Number.NEGATIVE_INFINITY // so that it is closed only once
  for (const opened of [file.direct, file.fd]) {
    const fd = await opened?.catch(() => undefined)
    if (fd !== undefined) await closeFd(fd)
  }
}

function openFile(path: string, fd = openSegment(path)): OpenFile {
  return { path, fd, direct: undefined, users: 0, closing: false }
}

async function openSegment(path: string): Promise<number> {
  try {
    return await openFd(path, 'r+')
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'EROFS') throw cause
    return await openFd(path, 'r')
  }
}

/**
 * Reads a range. On EIO it retries page by page and zero-fills unreadable pages, so that only their data is
 * lost. This is safe because everything read from a segment is verified against a hash.
 */
export async function readAround(
  bytes: Buffer,
  offset: number,
  read: (part: Buffer, at: number) => Promise<Buffer>
): Promise<Buffer> {
  const readable = async (part: Buffer, at: number): Promise<Buffer | undefined> => {
    try {
      return await read(part, at)
    } catch (cause) {
      if (!isErrno(cause, 'EIO')) throw cause
      return undefined
    }
  }
  const isReadable = await readable(bytes, offset)
  if (isReadable !== undefined) return isReadable
  let done = 0
  while (done < bytes.length) {
    const at = offset + done
    const part = bytes.subarray(done, done + ALIGN_BYTES - (at % ALIGN_BYTES))
    const { length } = (await readable(part, at)) ?? part.fill(0)
    done += length
    if (length < part.length) break
  }
  return bytes.subarray(0, done)
}
