/** The file system calls of one process, as synchronous functions on its machine's disk. */
import { constants } from 'node:fs'
import { posix } from 'node:path'
import { contentOf, type Inode } from './disk.ts'
import { errnoError, type Process, wallClockMs } from './machine.ts'
import { direntOf, type StatOptions, statsOf } from './stats.ts'

const { O_APPEND, O_CREAT, O_EXCL, O_TRUNC } = constants
const FLAGS: Record<string, number> = { w: O_CREAT | O_TRUNC, a: O_CREAT | O_APPEND, x: O_EXCL }
const UMASK = 0o022
/** Every disk reports 64 GiB, half of it free. A node's `--capacity` is what fills up. */
const FILE_SYSTEM = { type: 0xef53, frsize: 4096, blocks: 2 ** 24, bfree: 2 ** 23, bavail: 2 ** 23 }

export type Path = string | Buffer | URL
export type Data = string | Uint8Array | Iterable<Uint8Array>
export type Encoding = BufferEncoding | { encoding?: BufferEncoding } | undefined
type Time = number | Date

interface OpenFile {
  readonly path: string
  readonly inode: Inode
  readonly appends: boolean
  position: number
}

export type FileCalls = ReturnType<typeof fileCallsOf>

export function absolute(path: Path): string {
  return posix.resolve('/', path instanceof URL ? path.pathname : path.toString())
}

export function buffersOf(data: Data): Uint8Array[] {
  if (typeof data === 'string') return [Buffer.from(data)]
  return ArrayBuffer.isView(data) ? [data as Uint8Array] : [...data]
}

function fail(code: string, subject: unknown): never {
  // The node tells the errors of a disk from its own bugs by this field.
  throw Object.assign(errnoError(code, subject), { syscall: 'simulated' })
}

export function fileCallsOf({ machine }: Pick<Process, 'machine'>) {
  const { disk } = machine
  const files = new Map<number, OpenFile>()
  let lastFd = 2
  const lookup = (path: Path) => disk.lookup(absolute(path))
  const find = (path: Path): Inode => lookup(path) ?? fail('ENOENT', path)
  const fileOf = (fd: number): OpenFile => files.get(fd) ?? fail('EBADF', fd)
  const inodeOf = (file: Path | number) => (typeof file === 'number' ? fileOf(file).inode : find(file))
  const entriesOf = (path: Path) => find(path).entries ?? fail('ENOTDIR', path)
  const entry = (path: Path, inode: Inode | undefined) => {
    const { dir, base } = posix.parse(absolute(path))
    entriesOf(dir)
    return [find(dir), base, inode] as const
  }
  const create = (path: Path, type: 'file' | 'directory', mode: number): Inode => {
    const { device } = find(posix.dirname(absolute(path)))
    const inode = disk.createInode(type, mode & ~UMASK, wallClockMs(machine), device)
    disk.link(entry(path, inode))
    return inode
  }
  const modify = (inode: Inode): Inode => {
    if (disk.writeError !== undefined) fail(disk.writeError, 'write')
    inode.modifiedMs = inode.changedMs = wallClockMs(machine)
    return inode
  }
  const truncate = (file: Path | number, length = 0) => disk.truncate(modify(inodeOf(file)), length)
  const chmod = (file: Path | number, mode: number): void => {
    inodeOf(file).mode = mode & 0o7777
  }
  const utimes = (file: Path | number, _accessed: Time, modified: Time): void => {
    inodeOf(file).modifiedMs = typeof modified === 'number' ? modified * 1000 : +modified
  }
  const stat = (file: Path | number, options?: StatOptions) =>
    options?.throwIfNoEntry === false && !lookup(file as Path) ? undefined : statsOf(inodeOf(file), options)
  const sync = (fd: number): void => disk.sync(fileOf(fd).inode)

  const calls = {
    open(path: Path, flags: string | number = 'r', mode = 0o666): number {
      const bits =
        typeof flags === 'number' ? flags : [...flags].reduce((all, one) => all | (FLAGS[one] ?? 0), 0)
      const found = lookup(path)
      if (found && bits & O_EXCL) fail('EEXIST', path)
      if (found && bits & O_TRUNC) truncate(path)
      const inode = found ?? (bits & O_CREAT ? create(path, 'file', mode) : fail('ENOENT', path))
      files.set(++lastFd, { path: absolute(path), inode, appends: (bits & O_APPEND) !== 0, position: 0 })
      return lastFd
    },
    close: (fd: number): void => void files.delete(fd),
    read(
      fd: number,
      into: Uint8Array,
      offset = 0,
      length = into.length - offset,
      at?: number | null
    ): number {
      const file = fileOf(fd)
      machine.onRead?.(file.path)
      const from = at ?? file.position
      const bytes = contentOf(file.inode).subarray(from, from + length)
      into.set(bytes, offset)
      if (typeof at !== 'number') file.position += bytes.length
      return bytes.length
    },
    writev(fd: number, buffers: readonly Uint8Array[], at?: number | null): number {
      const file = fileOf(fd)
      const bytes = buffers.length === 1 ? buffers[0]! : Buffer.concat(buffers)
      disk.write(modify(file.inode), file.appends ? file.inode.size : (at ?? file.position), bytes)
      if (typeof at !== 'number') file.position += bytes.length
      return bytes.length
    },
    write(fd: number, data: string | Uint8Array, offset = 0, length?: number, at?: number | null): number {
      const bytes = buffersOf(data)[0]!.subarray(offset).subarray(0, length)
      return calls.writev(fd, [bytes], at)
    },
    readFile(file: Path | number, options?: Encoding): string | Buffer {
      const inode = inodeOf(file)
      if (inode.entries) fail('EISDIR', file)
      machine.onRead?.(typeof file === 'number' ? fileOf(file).path : absolute(file))
      const encoding = typeof options === 'string' ? options : options?.encoding
      return encoding === undefined ? Buffer.from(contentOf(inode)) : contentOf(inode).toString(encoding)
    },
    writeFile(path: Path, data: Data, options?: { flag?: string; mode?: number; flush?: boolean }): void {
      const fd = calls.open(path, options?.flag ?? 'w', options?.mode)
      calls.writev(fd, buffersOf(data))
      if (options?.flush) sync(fd)
      calls.close(fd)
    },
    appendFile: (path: Path, data: Data, options?: { mode?: number }): void =>
      calls.writeFile(path, data, { ...options, flag: 'a' }),
    copyFile: (from: Path, to: Path): void => calls.writeFile(to, contentOf(find(from))),
    mkdir(path: Path, options?: { recursive?: boolean; mode?: number }): string | undefined {
      const found = lookup(path)
      if (found) return options?.recursive && found.entries ? undefined : fail('EEXIST', path)
      const first = options?.recursive ? calls.mkdir(posix.dirname(absolute(path)), options) : undefined
      create(path, 'directory', options?.mode ?? 0o777)
      return first ?? absolute(path)
    },
    mkdtemp: (prefix: string) => calls.mkdir(prefix + machine.world.random.bytes(3).toString('hex')),
    readdir(path: Path, options?: { withFileTypes?: boolean; encoding?: string }) {
      const entries = entriesOf(path)
      return [...entries.keys()].sort().map((text) => {
        const name = options?.encoding === 'buffer' ? Buffer.from(text) : text
        return options?.withFileTypes ? direntOf(name, entries.get(text)!) : name
      })
    },
    rename(from: Path, to: Path): void {
      if (lookup(to)?.entries?.size) fail('ENOTEMPTY', to)
      disk.link(entry(from, undefined), entry(to, find(from)))
    },
    rm(path: Path, options?: { force?: boolean; recursive?: boolean }): void {
      if (options?.force && !lookup(path)) return
      if (find(path).entries && !options?.recursive) fail('EISDIR', path)
      disk.link(entry(path, undefined))
    },
    rmdir: (path: Path): void =>
      entriesOf(path).size > 0 ? fail('ENOTEMPTY', path) : calls.rm(path, { recursive: true }),
    unlink: (path: Path): void => calls.rm(path),
    access: (path: Path): void => void find(path),
    realpath: (path: Path): string => find(path) && absolute(path),
    // There are no symbolic links.
    readlink: (path: Path): never => find(path) && fail('EINVAL', path),
    statfs: () => FILE_SYSTEM,
    stat,
    lstat: stat,
    fstat: stat,
    truncate,
    ftruncate: truncate,
    chmod,
    fchmod: chmod,
    utimes,
    lutimes: utimes,
    futimes: utimes,
    fsync: sync,
    fdatasync: sync
  }
  return calls
}
