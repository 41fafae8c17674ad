/**
 * The files of a store. Segments are numbered, kept open up to a limit, and read and written at positions.
 * The directory is synced after each change of its entries. All errors are typed.
 */
import fs from 'node:fs'
import { access, mkdir, readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { CacheBypass, type Readable } from './cache-bypass.ts'
import { after, type DirectWriter, directWriter } from './direct-io.ts'
import { isErrno, storeError } from './disk-errors.ts'
import { ALIGN_BYTES, IDENTITY_NAME } from './format.ts'
import { InlineReads } from './inline-reads.ts'
import { type Change, type Expected, Presence, statIfThere } from './presence.ts'
import { ReadAhead, STRETCH_BYTES } from './read-ahead.ts'
import type { Position } from './record.ts'
import { syncDirectory } from './sync-directory.ts'

const openFd = promisify(fs.open)
const closeFd = promisify(fs.close)
const readFd = promisify(fs.read)
const writevFd = promisify(fs.writev)
const truncateFd = promisify(fs.ftruncate)
const statFd = promisify(fs.fstat)
const syncFd = promisify(fs.fdatasync)

/** Segments that are open at a time, some twice. 128 of 256 MiB are 32 GiB. Opening one takes some 20 us. */
const OPEN_FILES_MAX = 128
/** So many bytes are copied in some 10 us. */
const AT_ONCE_BYTES = 64 * 1024
const SEGMENT_NAME = /^(\d{8})\.car$/

interface OpenFile extends Readable {
  fd: Promise<number>
  users: number
  closing: boolean
}

export class Files {
  readonly directory: string
  readonly #open = new Map<number, OpenFile>()
  readonly #direct: DirectWriter | undefined
  readonly #once: CacheBypass | undefined
  readonly #atOnce = new InlineReads()
  readonly #stretches = new ReadAhead()
  /** What is read only so that the page cache has it goes here, all over each other. */
  #unwanted: Buffer | undefined
  readonly #presence = new Presence()
  readonly #directory: fs.Stats
  /** Callers that wait to open a segment, because all that may be open are in use. */
  readonly #waiting: (() => void)[] = []

  private constructor(directory: string, found: fs.Stats, direct: boolean) {
    this.directory = directory
    this.#directory = found
    this.#direct = direct ? directWriter() : undefined
    this.#once = direct ? new CacheBypass() : undefined
  }

  /** `direct`: long writes and reads go past the page cache if the file system can do that. */
  static async open(directory: string, { direct = true }: { direct?: boolean } = {}): Promise<Files> {
    try {
      await mkdir(directory, { recursive: true })
      return new Files(directory, await stat(directory), direct)
    } catch (cause) {
      throw storeError(cause, `cannot make ${directory}`)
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
      this.#presence.note(this.path(number), found)
      sizes.set(number, found.size)
    }
    return sizes
  }

  /** Whether the directory is the one that was opened. False once it was removed or unmounted. */
  async isThere(): Promise<boolean> {
    const found = await statIfThere(this.directory)
    if (found?.dev !== this.#directory.dev) return false
    // FAT numbers a folder anew now and then. In the place of one that was removed there is no identity.
    return (
      found.ino === this.#directory.ino ||
      (await statIfThere(join(this.directory, IDENTITY_NAME))) !== undefined
    )
  }

  /** What somebody else did to a segment's file. */
  look(segment: number, expected: Expected): Promise<{ change: Change; size: number } | undefined> {
    return this.#presence.look(this.path(segment), expected)
  }

  /** Up to `length` bytes. Fewer at the segment's end, and zeros where the disk can't read. */
  read(segment: number, offset: number, length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafeSlow(length)
    return readAround(bytes, offset, (part, at) => this.readInto(part, segment, at))
  }

  /** Fills the buffer as far as there are bytes. */
  async readInto<T extends Uint8Array>(bytes: T, segment: number, offset: number): Promise<T> {
    const { length } = bytes
    return this.#using(segment, `cannot read segment ${segment}`, async (fd, file) => {
      let done = 0
      if (length <= AT_ONCE_BYTES) {
        const atOnce = (): number => fs.readSync(fd, bytes, 0, length, offset)
        done = this.#atOnce.read(atOnce) ?? ((await this.#cache(fd, { segment, offset })) ? atOnce() : 0)
      } else if (await this.#once?.read(file, bytes, { segment, offset })) done = length
      while (done < length) {
        const { bytesRead } = await readFd(fd, bytes, done, length - done, offset + done)
        if (bytesRead === 0) break
        done += bytesRead
      }
      return done === length ? bytes : (bytes.subarray(0, done) as T)
    })
  }

  /** Whether a small block is in the page cache now, with its neighbours. The last may end after them. */
  #cache(fd: number, at: Position): Promise<boolean> {
    return this.#stretches.fetch(at, (from) => {
      this.#unwanted ??= Buffer.allocUnsafeSlow(STRETCH_BYTES + AT_ONCE_BYTES)
      return readFd(fd, this.#unwanted, 0, this.#unwanted.length, from)
    })
  }

  async write(segment: number, offset: number, buffers: readonly Buffer[]): Promise<void> {
    await this.#using(segment, `cannot write segment ${segment}`, async (fd) => {
      let rest = [...buffers]
      for (let at = offset; rest.length > 0; ) {
        const { bytesWritten } = await writevFd(fd, rest, at)
        at += bytesWritten
        rest = after(rest, bytesWritten)
      }
    })
  }

  /** Like `write`, for groups: one at a time, whole pages, beginning at a page. */
  async append(segment: number, offset: number, buffers: readonly Buffer[]): Promise<void> {
    try {
      if (await this.#direct?.write(this.path(segment), offset, buffers)) return
    } catch (cause) {
      throw storeError(cause, `cannot write segment ${segment}`)
    }
    await this.write(segment, offset, buffers)
  }

  /** Cuts off what lies beyond `size`. A file that is shorter or gone stays as it is. */
  async truncate(segment: number, size: number): Promise<void> {
    try {
      await this.#using(segment, `cannot cut segment ${segment}`, async (fd) => {
        if ((await statFd(fd)).size > size) await truncateFd(fd, size)
      })
    } catch (cause) {
      if (!isErrno(cause, 'ENOENT')) throw cause
    }
  }

  /** Once it resolves, all that was written to the segment is durable. A failure is final (fsyncgate). */
  async sync(segment: number): Promise<void> {
    await this.#using(segment, `cannot sync segment ${segment}`, (fd) => syncFd(fd))
  }

  /** Makes a new segment that begins with `page`. Its directory entry is durable. */
  async create(segment: number, page: Buffer): Promise<void> {
    try {
      await this.#direct?.close() // closes the segment before, which is sealed now
      this.#mayOpen(segment)
      const fd = await openFd(this.path(segment), 'wx+')
      this.#open.set(segment, openFile(this.path(segment), Promise.resolve(fd)))
      this.#presence.note(this.path(segment), await statFd(fd))
    } catch (cause) {
      throw storeError(cause, `cannot make segment ${segment}`)
    }
    try {
      await this.write(segment, 0, [page])
      await syncDirectory(this.directory)
    } catch (cause) {
      await this.remove(segment).catch(() => undefined) // the first error is the one to report
      throw cause
    }
  }

  /** Removes a segment's file. Reads that are under way can still finish. */
  async remove(segment: number): Promise<void> {
    try {
      await rm(this.path(segment), { force: true })
      this.#presence.forget(this.path(segment))
      await this.#close(segment)
      await syncDirectory(this.directory)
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

  /** Closes all segments that are not in use, because somebody needs file descriptors. */
  async rest(): Promise<void> {
    for (const [segment, { users }] of [...this.#open]) if (users === 0) await this.#close(segment)
  }

  async close(): Promise<void> {
    await this.#direct?.close()
    for (const segment of [...this.#open.keys()]) await this.#close(segment)
  }

  async #using<T>(
    segment: number,
    doing: string,
    work: (fd: number, file: OpenFile) => Promise<T>
  ): Promise<T> {
    while (!this.#mayOpen(segment)) await new Promise<void>((resolve) => this.#waiting.push(resolve))
    const file = this.#acquire(segment)
    try {
      return await work(await file.fd, file)
    } catch (cause) {
      throw storeError(cause, doing)
    } finally {
      file.users--
      this.#waiting.shift()?.()
      await closeUnused(file)
    }
  }

  #acquire(segment: number): OpenFile {
    const file = this.#open.get(segment) ?? openFile(this.path(segment))
    file.users++
    file.fd.catch(() => this.#forget(segment, file))
    this.#open.delete(segment) // add it again: the map is in the order of last use
    this.#open.set(segment, file)
    return file
  }

  /** Closes the segments used longest ago until there is room for this one. False if all are in use. */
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
 * Reads in one go. If the disk reports EIO, reads page by page, and gives a page that it can't read as zeros.
 * So only what lies in that page is lost. Everything that is read from segments is compared with a hash.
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
  const whole = await readable(bytes, offset)
  if (whole !== undefined) return whole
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
